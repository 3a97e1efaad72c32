import { Buffer } from "node:buffer";
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { logBench, PATH } from "../../../../tests/support/log_bench.ts";
import { findNews } from "../../../model/log_reason.ts";

/** A check that runs each minute. `told` has the reasons for which a sender would send a message. */
async function watch(fields = {}) {
  const disk = logBench({ regex: ".", ...fields });
  await disk.run();
  const told = [];
  let known;
  const run = async (...lines) => {
    disk.wallMs += 60_000;
    disk.write(Buffer.from(lines.map((line) => `${line}\n`).join("")).toString("latin1"));
    const { reason = "" } = await disk.run();
    const news = findNews({ reason }) || known;
    if (news !== known) told.push(reason);
    known = news;
    return reason;
  };
  return { run, told };
}

/** A word without a digit for each number. */
const word = (number) => `${number}`.replace(/\d/g, (digit) => "klmnopqrst"[digit]).padEnd(4, "x");
const times = (count, make) => Array.from({ length: count }, (_, at) => make(at));
const sentence = (at) => `ERROR ${word(at)} ${word(at + 1)} ${word(at + 2)}`;

Deno.test("log tells new words before, amid and after many known lines", async () => {
  for (const known of [(at) => `ERROR cache miss ${at}`, (at) => `mail to ${word(at)} bounced`]) {
    const { run, told } = await watch();
    const many = times(1_200, known);
    await run(...many);
    await run("FATAL disk", ...many);
    await run(...many, "FATAL queue", ...many);
    await run(...many, "FATAL card");
    await run(...many);
    assertEquals(told.slice(1).map((reason) => findNews({ reason })), [
      "FATAL disk",
      "FATAL queue",
      "FATAL card",
    ]);
  }
});

Deno.test("log quotes a whole burst, or its first line and how many are left out", async () => {
  const { run } = await watch();
  const burst = ["FATAL corrupt", "request failed", "worker exits", "retry gives up"];
  assertEquals(await run(...burst), `4 lines within 15m in ${PATH}: "${burst.join('", "')}"`);
  const reason = await run(...times(150, sentence));
  assertStringIncludes(reason, `: "${sentence(0)}", "FATAL corrupt", "${sentence(1)}"`);
  assertMatch(reason, /", and \d+ more with other words$/);
  assertStringIncludes(await run(...times(1_100, (at) => sentence(at + 200))), sentence(200));
});

Deno.test("log has no news for another name, address or number", async () => {
  const lines = [
    (at) => `Dec ${at} Failed password for ${word(at)} from 10.0.0.${at} port ${at}`,
    (at) => `Invalid user ${word(at)} from fe80::${"abcdef"[at % 6]}`,
    (at) => `FATAL: role "${word(at)}" does not exist`,
    (at) => `to=<${word(at)}@${word(at)}.org> relay=${word(at)}.example.com bounced`,
    (at) => `open() "/srv/${word(at)}" failed, referrer: https://${word(at)}/`,
    (at) => `{"level":"error","user":"${word(at)}","pod":"api-7d9-${word(at)}"}`,
    (at) => `ERROR took ${7 ** at} ms ${"and more words ".repeat(30)}`,
  ];
  for (const line of lines) {
    const { run, told } = await watch({ within: "3m" });
    for (let at = 0; at < 8; at++) await run(line(at));
    assertEquals(told.length, 1, told.join("\n"));
  }
});

Deno.test("log learns from three lines which words are names", async () => {
  const lines = [
    (at) => `mail to ${word(at)} bounced`,
    (at) => `ERROR parcel of ${word(at)} to ${word(at + 50)} is lost`,
  ];
  for (const line of lines) {
    const { run, told } = await watch({ within: "3m" });
    for (let at = 0; at < 9; at++) await run(line(at));
    assertEquals(told.length, 3, told.join("\n"));
    assertStringIncludes(await run(line(9)), line(9));
  }
});

Deno.test("log tells each line that has other words", async () => {
  const lines = [
    ...["disk", "queue", "card", "pool", "link"].map((what) => `ERROR ${what} full`),
    ...["locked", "deleted"].map((what) => `ERROR admin user ${what}`),
    ...["timeout", "corrupt"].map((what) => `{"level":"error","msg":"${what}"}`),
    ...["java.io.IOException", "java.lang.OutOfMemoryError", "payment.failed", "db.corrupt"],
    ...["连接失败3次", "磁盘损坏3次"],
  ];
  const { run, told } = await watch();
  for (const line of lines) {
    await run(line);
    assertStringIncludes(told.at(-1), `: ${JSON.stringify(line)}`);
  }
});

Deno.test("log tells new words that stand beyond the length of a quote", async () => {
  const { run, told } = await watch({ regex: "error" });
  const line = (message) => `{"level":"error","trace":"${"0a".repeat(200)}","msg":"${message}"}`;
  for (const message of ["cache miss", "disk is corrupt", "disk is corrupt", "cache miss"]) {
    await run(line(message));
  }
  assertEquals(told.length, 2);
  assertStringIncludes(told[1], "disk is corrupt");
});

Deno.test("log has no news when a line expires, or when known words return", async () => {
  const { run, told } = await watch({ within: "2m" });
  await run("ERROR cache");
  await run("ERROR cache", "FATAL disk");
  await run("ERROR cache", "FATAL queue");
  await run("ERROR cache");
  const reason = await run("ERROR cache");
  assertEquals(reason, `2 lines within 2m in ${PATH}, none with new words: "ERROR cache"`);
  assertStringIncludes(await run("FATAL disk"), "FATAL disk");
  assertEquals(told.length, 3);
  // The alert may outlast the runs that pass.
  for (let count = 0; count < 3; count++) await run();
  await run("FATAL queue", "FATAL card");
  assert(told.at(-1).includes("FATAL card"));
});

Deno.test("log finds a line through colours, and after the null bytes of a truncation", async () => {
  const lines = ["\x1b[1;31mERROR\x1b[0m\x1b[K: pay", "\0\0ERROR: pay"];
  assertMatch(await (await watch({ regex: "^ERROR: pay" })).run(...lines), /^2 .*"ERROR: pay"$/);
  assertMatch(await (await watch({ regex: "\\x1b\\[1;31m" })).run(...lines), /^1 line/);
});
