import { assertEquals, assertThrows } from "@std/assert";
import { UsageError } from "../../base/errors.ts";
import { cronTimes } from "./cron.ts";

/** Asserts the times after `from`, all in UTC, forwards and backwards. */
function assertTimes(expression, zone, from, expected) {
  const { after, before } = cronTimes(expression, zone);
  const shown = (ms) => new Date(ms).toISOString().slice(5, 16);
  let ms = Date.parse(`2027-${from}Z`);
  const step = (move) => {
    ms = move(ms);
    return shown(ms);
  };
  assertEquals(expected.map(() => step(after)), expected, expression);
  const earlier = expected.slice(0, -1).toReversed();
  assertEquals(earlier.map(() => step(before)), earlier, expression);
}

Deno.test("day and weekday must both match if one begins with a star, else either", () => {
  const cases = {
    "0 0 1-7 * */7": ["01-03", "02-07", "03-07"],
    "0 0 */2 * mon": ["01-11", "01-25", "02-01"],
    "0 0 *,5 * 1": ["01-04", "01-11"],
    "0 0 0 1-7 * */7": ["01-03", "02-07"],
    "0 0 1-31/14 * MON": ["01-04", "01-11", "01-15"],
    "0 0 5 * 0-6": ["01-02", "01-03"],
    "0 0 * * 7": ["01-03", "01-10"],
    "0 0 * * sun-sun": ["01-03", "01-10"],
    "0 0 * * 6-7": ["01-02", "01-03", "01-09"],
    "0 0 1 */5 *": ["06-01", "11-01"],
    "0 0 1 feb-Jun/2 *": ["02-01", "04-01", "06-01"],
    "@weekly": ["01-03", "01-10"],
    // Beyond cron.
    "0 0 * * fri-sun": ["01-02", "01-03", "01-08"],
    "0 0 L * *": ["01-31", "02-28"],
    "0 0 ? * 5#2": ["01-08", "02-12"],
  };
  for (const [expression, days] of Object.entries(cases)) {
    assertTimes(expression, "UTC", "01-01T00:00", days.map((day) => `${day}T00:00`));
  }
});

Deno.test("a day that February lacks does not hide the first of March", () => {
  assertTimes("0 4 */2 * *", "UTC", "02-27T12:00", ["03-01T04:00", "03-03T04:00"]);
  assertTimes("0 */12 1,30 * *", "Asia/Tokyo", "02-02T00:00", ["02-28T15:00", "03-01T03:00"]);
});

Deno.test("a day with an L runs on that day and on the last one", () => {
  for (const expression of ["0 0 5L * *", "0 0 0 5l * *"]) {
    assertTimes(expression, "UTC", "01-06T00:00", ["01-31T00:00", "02-05T00:00", "02-28T00:00"]);
  }
  assertTimes("0 0 * * 5L", "UTC", "01-06T00:00", ["01-29T00:00", "02-26T00:00"]);
});

Deno.test("a fixed time that summer time skips runs at the change; a wildcard does not", () => {
  const spring = (expression, ...times) =>
    assertTimes(expression, "Europe/Berlin", "03-27T12:00", times);
  spring("30 2 * * *", "03-28T01:00", "03-29T00:30");
  spring("15,45 2 * * *", "03-28T01:00", "03-29T00:15");
  spring("30 1-3 * * *", "03-28T00:30", "03-28T01:00", "03-28T01:30", "03-28T23:30");
  spring("*/30 2 * * *", "03-29T00:00", "03-29T00:30");
  assertTimes("@daily", "America/Santiago", "09-04T12:00", ["09-05T04:00", "09-06T03:00"]);
});

Deno.test("a fixed time that repeats in autumn runs once; a wildcard runs twice", () => {
  const autumn = (expression, ...times) =>
    assertTimes(expression, "Europe/Berlin", "10-30T23:45", times);
  autumn("30 2 * * *", "10-31T00:30", "11-01T01:30");
  autumn("30 2,14 * * *", "10-31T00:30", "10-31T13:30");
  autumn("0-59/30 2-3 * * *", "10-31T00:00", "10-31T00:30", "10-31T02:00");
  autumn("30 */2 * * *", "10-31T00:30", "10-31T01:30", "10-31T03:30");
  autumn("@hourly", "10-31T00:00", "10-31T01:00", "10-31T02:00");
  const { after, before } = cronTimes("30 2,14 * * *", "Europe/Berlin");
  const repeatedMs = Date.parse("2027-10-31T01:10Z");
  assertEquals(after(repeatedMs), Date.parse("2027-10-31T13:30Z"));
  assertEquals(before(repeatedMs), Date.parse("2027-10-31T00:30Z"));
});

Deno.test("a stored schedule with an abbreviation for its zone still has its times", () => {
  assertTimes("0 4 * * *", "BST", "01-01T00:00", ["01-01T22:00"]);
});

Deno.test("the rest of a line of a crontab is no field", () => {
  for (const expression of ["0 4 * * * # nightly", "0 4 * * * root", "0 22-2 * * *", "@reboot"]) {
    assertThrows(() => cronTimes(expression, "UTC"), UsageError, "is not a cron expression");
  }
});

Deno.test("a refusal names the flaw of an expression", () => {
  const flaws = { "": "(it is empty)", "0 4 *": "(it has 3 fields)", "0 4 1, 15 * *": 'list "1,"' };
  for (const [expression, flaw] of Object.entries(flaws)) {
    assertThrows(() => cronTimes(expression, "UTC"), UsageError, flaw);
  }
});
