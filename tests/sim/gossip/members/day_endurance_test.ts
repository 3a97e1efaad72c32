/**
 * Ten hours of a large cluster in virtual time. The whole day, `deno task sim --day`, takes longer than a
 * part of `.ci/run all` may.
 */
import { assertEquals, assertLess } from "@std/assert";
import { print } from "../../../../scripts/print.ts";
import { dayCommand, runDay } from "../../day.ts";

/** Hours until every bounded table has reached its bound. */
const FULL_AFTER_HOURS = 6;

Deno.test("ten hours of 500 nodes under churn and loss, a batch a minute: each runs once, memory is flat", async () => {
  const options = { seed: 1, nodes: 500, minutes: 600, expiresMinutes: 60 };
  const { violations, hours } = await runDay({
    ...options,
    violated: print,
    hourEnded: ({ hour, runs, memoryBytes }) =>
      print(`    hour ${hour}: ${runs} runs, ${Math.round(memoryBytes / 2 ** 20)} MiB in use`),
  });
  assertEquals(violations, [], `again with: ${dayCommand(options)}`);
  const bytes = hours.map(({ memoryBytes }) => memoryBytes);
  const full = Math.max(...bytes.slice(0, FULL_AFTER_HOURS));
  assertLess(Math.max(...bytes.slice(FULL_AFTER_HOURS)), 1.05 * full, `bytes by hour: ${bytes}`);
});
