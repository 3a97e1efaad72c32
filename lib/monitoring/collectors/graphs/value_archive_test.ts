import { assert, assertEquals, assertLess } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { GRAPHED, GraphMember } from "../../../../tests/support/fakes/graph_member.ts";
import { StoreError } from "../../../base/errors.ts";
import { RETENTION_MS } from "./graph_clock.ts";
import { DAY_MS } from "./time_series.ts";
import { LONG_SAMPLES_MAX } from "./value_archive.ts";

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;

function test(name: string, body: (member: GraphMember) => Promise<void>): void {
  Deno.test(name, async () => {
    const root = Deno.makeTempDirSync();
    const member = new GraphMember({ root, name: "a" });
    try {
      member.start("first");
      await body(member);
    } finally {
      await member.archive.close();
      Deno.removeSync(root, { recursive: true });
    }
  });
}

/** Measures `x` once for each of the values. */
async function measure(member: GraphMember, values: number[], everyMs = MINUTE_MS): Promise<void> {
  for (const value of values) {
    member.run(`x=${value}`, { gapMs: 2.5 * everyMs });
    await member.time.pass(everyMs);
  }
}

/** The values of `x`, with `|` for each gap. */
function draw(member: GraphMember, spanMs = RETENTION_MS): string {
  const samples = member.read(spanMs).x ?? [];
  return samples.map(({ value, followsGap }, at) => (at && followsGap ? "| " : "") + value).join(
    " ",
  );
}

function countRows(member: GraphMember, table: string): number {
  const database = new DatabaseSync(member.path);
  const { rows } = database.prepare(`SELECT count(*) AS rows FROM ${table}`).get();
  database.close();
  return rows;
}

test("a restart keeps samples, thresholds and marks, and makes no gap if no run is missed", async (member) => {
  member.run("x=1;5;9");
  member.store.mark("deploy", "base");
  await member.time.pass(MINUTE_MS);
  member.run("x=12;5;9", { status: "fail" });
  const read = () => [member.store.read(GRAPHED, 0), member.store.listMarks(GRAPHED, 0)];
  const before = [read(), member.read(DAY_MS)];
  await member.archive.close();
  member.start("first");
  assertEquals([read(), member.read(DAY_MS)], before);
  await member.time.pass(MINUTE_MS);
  await measure(member, [3]);
  assertEquals([draw(member), member.logged], ["1 12 3", []]);
});

test("a crash at any time loses less than a minute, with about one write a minute", async (member) => {
  for (const seconds of [61, 100, 110, 115, 600]) {
    member.writes = 0;
    await measure(member, Array(seconds).fill(seconds), 1_000);
    const crashMs = member.time.wallMs();
    assertLess(member.writes, seconds / 55 + 2);
    await member.crash();
    await member.time.pass(HOUR_MS);
    member.start(`boot ${seconds}`);
    assertLess(crashMs - member.read(DAY_MS).x.at(-1).atMs, 57_000);
    assertEquals(member.store.listMarks(GRAPHED, crashMs).map(({ kind }) => kind), ["reboot"]);
  }
  assertEquals(draw(member).split("|").length, 5);
  assertEquals(member.store.listMarks(GRAPHED, 0).length, 5);
});

test("nothing is written while nothing is measured", async (member) => {
  await measure(member, [1]);
  await member.time.pass(DAY_MS);
  member.writes = 0;
  await member.time.pass(DAY_MS);
  assertEquals([member.writes, member.time.pending, draw(member)], [0, 0, "1"]);
});

test("30 days keep each peak at its time and each outage, and older days are deleted", async (member) => {
  const startMs = member.time.wallMs();
  const stepMs = 20 * MINUTE_MS;
  const peaks = new Map([[DAY_MS, 900], [6 * DAY_MS + stepMs, 800], [30 * DAY_MS - stepMs, -7]]);
  for (let atMs = 0; atMs < 34 * DAY_MS; atMs += stepMs) {
    await measure(member, [peaks.get(atMs) ?? 10 + atMs / stepMs % 7], stepMs);
    if (atMs !== 12 * DAY_MS + 7 * stepMs) continue;
    // The outage lasts longer than samples stay in memory.
    await member.crash();
    await member.time.pass(2 * DAY_MS);
    atMs += 2 * DAY_MS;
    member.start("second");
  }
  const find = (spanMs: number, isFound) =>
    member.read(spanMs).x.filter(isFound).map(({ atMs, value }) => [atMs - startMs, value]);
  const isPeak = ({ value }) => value < 10 || value > 16;
  assertEquals(
    [find(RETENTION_MS, isPeak), find(7 * DAY_MS, isPeak)],
    [[...peaks].slice(1), [...peaks].slice(2)],
  );
  const { x: samples } = member.read(RETENTION_MS);
  const gaps = samples.flatMap(({ followsGap, atMs }, at) =>
    at > 0 && followsGap ? [samples[at - 1].atMs - startMs, atMs - startMs] : []
  );
  assertEquals(gaps, [12 * DAY_MS + 7 * stepMs, 14 * DAY_MS + 8 * stepMs]);
  assertLess(samples[0].atMs - startMs, 4 * DAY_MS + HOUR_MS);
  assertLess(samples.length, LONG_SAMPLES_MAX);
  await member.archive.close();
  assertEquals([countRows(member, "history"), countRows(member, "change")], [29, 1]);
});

test("many fast values keep their peaks over a crash", async (member) => {
  const others = Array.from({ length: 99 }, (_, at) => `v${at}=1`).join(" ");
  for (let run = 0; run < 58; run++) {
    member.run(`x=${run === 31 ? 500 : 1} ${others}`);
    await member.time.pass(1_000);
  }
  await member.crash();
  member.start();
  const values = member.read(DAY_MS).x.map(({ value }) => value);
  assert(values.includes(500) && values.length < 15, `${values}`);
});

test("what a full disk has refused is saved once there is room", async (member) => {
  await measure(member, [1]);
  member.writeError = new StoreError("disk is full");
  await measure(member, [2, 3, 4]);
  assertEquals([draw(member), member.archive.isStored], ["1 2 3 4", false]);
  member.writeError = undefined;
  await member.time.pass(MINUTE_MS);
  await member.crash();
  member.start();
  assertEquals([draw(member), member.logged], ["1 2 3 4", ["graphs_not_stored", "graphs_stored"]]);
});

const DAMAGES = {
  "is no database": (path) => Deno.writeTextFileSync(path, "x".repeat(9_000)),
  "is cut off": (path) => Deno.truncateSync(path, 5_000),
  "has a bad change": (path) => runSql(path, "UPDATE change SET data = substr(data, 1, 40)"),
  "has a bad history": (path) => runSql(path, "UPDATE history SET samples = x'00'"),
};

function runSql(path: string, sql: string): void {
  const database = new DatabaseSync(path);
  database.exec(sql);
  database.close();
}

for (const [name, damage] of Object.entries(DAMAGES)) {
  test(`a file that ${name} is replaced`, async (member) => {
    await measure(member, [1]);
    await member.archive.close();
    damage(member.path);
    member.start();
    draw(member);
    await measure(member, [2, 3]);
    await member.crash();
    member.start();
    assertEquals(draw(member).slice(-3), "2 3");
    assertEquals(member.logged, ["graphs_damaged", "graphs_stored"]);
  });
}

test("a file that is deleted while it is open comes back with the last day", async (member) => {
  await measure(member, [1]);
  Deno.removeSync(member.path);
  await measure(member, [2, 3, 4]);
  await member.crash();
  member.start();
  assertEquals(draw(member), "1 2 3 4");
});

test("the file of a later release is left as it is", async (member) => {
  await member.archive.close();
  runSql(member.path, "PRAGMA user_version = 99");
  const before = Deno.readFileSync(member.path);
  member.start();
  await measure(member, [1, 2]);
  assertEquals([draw(member), member.logged], ["1 2", ["graphs_not_stored"]]);
  assertEquals(Deno.readFileSync(member.path), before);
});

test("the values of a check that becomes secret leave the disk", async (member) => {
  await measure(member, [1, 2], 2 * HOUR_MS);
  member.store.review(() => "secret");
  await member.time.pass(MINUTE_MS);
  await member.crash();
  assertEquals(countRows(member, "history"), 0);
  member.start();
  assertEquals(draw(member), "");
});

test("a wrong system clock neither reorders nor expires samples", async (member) => {
  const readAges = () =>
    member.read(RETENTION_MS).x.map(({ atMs }) => (member.store.clock.read() - atMs) / MINUTE_MS);
  for (const errorMs of [0, -HOUR_MS, 0, 400 * DAY_MS]) {
    member.clockErrorMs = errorMs;
    await measure(member, [1]);
  }
  assertEquals(readAges(), [4, 3, 2, 1]);
  // A host without a hardware clock boots in 1970, and then learns the time.
  await member.archive.close();
  await member.time.pass(10 * MINUTE_MS);
  member.clockErrorMs = -member.time.wallMs();
  member.start("second");
  assertEquals(readAges(), [4, 3, 2, 1]);
  member.clockErrorMs = 0;
  assertEquals(readAges(), [14, 13, 12, 11]);
  await member.archive.close();
  await member.time.pass(40 * DAY_MS);
  member.start("third");
  assertEquals(draw(member), "");
});

test("a clock that was ahead for a while moves no sample, also after a restart", async (member) => {
  const readAges = (spanMs = RETENTION_MS) => {
    const { clock } = member.store;
    const nowMs = clock.correct(clock.read());
    return member.read(spanMs).x.map(({ atMs }) =>
      Math.round((nowMs - clock.correct(atMs)) / MINUTE_MS)
    );
  };
  for (const errorMs of [0, 3 * HOUR_MS, 0, 2 * HOUR_MS, 0]) {
    member.clockErrorMs = errorMs;
    await measure(member, [1]);
  }
  assertEquals(readAges(HOUR_MS), [5, 4, 3, 2, 1]);
  await member.archive.close();
  await member.time.pass(6 * HOUR_MS);
  member.start("second");
  assertEquals(readAges(DAY_MS), [365, 364, 363, 362, 361]);
});

test("each deploy has a mark, which its repairs share", async (member) => {
  for (let deploys = 0; deploys < 2; deploys++) {
    member.store.mark("deploy", "app");
    await member.time.pass(5_000);
    member.store.markRepair("app");
  }
  assertEquals(member.store.listMarks({ schedule: "app", check: "x" }, 0).length, 2);
});

test("a start with the clock far ahead hides the samples only until the clock is set", async (member) => {
  await measure(member, [1, 2], 2 * DAY_MS);
  member.clockErrorMs = 400 * DAY_MS;
  for (const value of [3, 4]) {
    await member.archive.close();
    member.start();
    member.store.review(() => "scheduled");
    await measure(member, [value]);
  }
  assertEquals(draw(member), "3 4");
  member.clockErrorMs = 0;
  await measure(member, [5]);
  assertEquals(draw(member).replaceAll("| ", ""), "1 2 3 4 5");
  assertEquals(member.store.clock.read(), member.time.wallMs());
});

test("after 40 days without power, only new samples are shown, at their age", async (member) => {
  await measure(member, [1]);
  await member.archive.close();
  await member.time.pass(40 * DAY_MS);
  member.start("second");
  await measure(member, [2]);
  await member.archive.close();
  await member.time.pass(HOUR_MS);
  member.start("third");
  const nowMs = member.store.clock.read();
  const ages = member.read(RETENTION_MS).x.map(({ value, atMs }) => [value, nowMs - atMs]);
  assertEquals(ages, [[2, HOUR_MS + MINUTE_MS]]);
});

test("nothing is written while the journal's reserve cannot be refilled", async (member) => {
  const reserve = member.path.replace(/graphs\.db$/, "state.db-reserve");
  await measure(member, [1]);
  Deno.truncateSync(reserve, 1_000);
  await measure(member, [2]);
  assertEquals(Deno.statSync(reserve).size, 4 * 1024 * 1024);
  Deno.removeSync(reserve);
  Deno.mkdirSync(reserve);
  const { size } = Deno.statSync(`${member.path}-wal`);
  await measure(member, [3]);
  assertEquals(
    [Deno.statSync(`${member.path}-wal`).size, member.logged],
    [size, [
      "graphs_not_stored",
    ]],
  );
});
