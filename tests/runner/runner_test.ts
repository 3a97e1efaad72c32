/** Every test runs somewhere, and the runner hides no failure. */
import { assert, assertEquals, assertGreater, assertStringIncludes } from "@std/assert";
import { PromiseTally } from "../sim/promise_tally.ts";
import { PROJECT } from "../support/programs.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { findTestFiles } from "./files.ts";
import { runJob } from "./job.ts";
import { runInLanes } from "./lanes.ts";
import { listPartJobs, listTierJobs, PARTS } from "./parts.ts";
import { listDue, nameInRecord, planFullRun } from "./passes.ts";
import { describeCostly, describeFailure, describeProgress } from "./report.ts";

Deno.test("each test file is in exactly one part of .ci/run all", () => {
  const jobs = Object.keys(PARTS).flatMap((name) => listPartJobs(name, 1));
  const run = jobs.flatMap(({ command }) => command).filter((word) => word.endsWith("_test.ts"));
  assertGreater(run.length, 0);
  assertEquals(run.sort(), findTestFiles(), "add its folder to tests/runner/parts.ts");
});

Deno.test("a model's part plays consecutive seeds, and names them", () => {
  const names = listPartJobs("changes", 5_000).map(({ name }) => name.split("sim:changes ")[1]);
  assertEquals(names, ["5000 5024", "5025 5049", "5050 5074", "5075 5099"]);
});

Deno.test("each model gets fresh seeds in .ci/run all", () => {
  const { tasks } = JSON.parse(Deno.readTextFileSync(new URL("../../deno.json", import.meta.url)));
  const names = Object.keys(PARTS).flatMap((name) => listPartJobs(name, 1)).map((it) => it.name);
  const played = new Set(names.flatMap((name) => /\bsim:\w+/.exec(name)?.[0] ?? []));
  assertEquals(played, new Set(Object.keys(tasks).filter((name) => name.startsWith("sim:"))));
});

Deno.test("the quick tests need no build", () => {
  assertEquals(listTierJobs("quick").filter(({ needs }) => needs), []);
});

Deno.test("after a failed build, no job that could need it runs", async () => {
  const ran = [];
  const jobs = ["computing", "real", "exclusive"].map((lane) => ({ name: lane, lane }));
  await runInLanes([{ name: "build" }], jobs, ({ name }) => {
    ran.push(name);
    return Promise.resolve(name !== "build");
  });
  assertEquals(ran.sort(), ["build", "computing"]);
});

Deno.test("each job of .ci/run all has its own name in the record, whatever the seed", () => {
  const listNames = (seed) =>
    Object.keys(PARTS).flatMap((part) =>
      listPartJobs(part, seed).map((it) => nameInRecord(part, it))
    );
  const names = listNames(1);
  assertEquals(listNames(5_000), names);
  assertEquals(new Set(names).size, names.length);
});

Deno.test("the jobs that have waited longest run first, and none that has passed at this commit", () => {
  const part = (name, ...jobs) => ({ name, jobs: jobs.map((name) => ({ name })) });
  const parts = [part("x", "recent", "done", "old"), part("y", "dirty", "new")];
  const passes = {
    "x: recent": { commit: "b", atMs: 3 },
    "x: done": { commit: "c", atMs: 4 },
    "x: old": { commit: "a", atMs: 1 },
    "y: dirty": { atMs: 5 },
  };
  const due = [part("y", "new"), part("x", "old", "recent"), part("y", "dirty")];
  assertEquals(listDue(parts, passes, "c"), due);
  assertEquals(listDue(parts, passes, undefined), due.with(1, part("x", "old", "recent", "done")));
});

Deno.test("a model's part fails and stays due until some seed has tested each promise", () =>
  inTemporaryFolder((folder) => {
    const jobs = [{ name: "first" }, { name: "second" }];
    const options = { limitMs: Infinity, repeats: true };
    const { full } = planFullRun([{ name: "x", jobs }], options, `${folder}/passes.json`);
    const finish = (job, ...tested) => {
      const tally = new PromiseTally(["common", "rare", "rarest"]);
      for (const name of tested) tally.note(name);
      tally.endSeed();
      return full.record("x", job, { passed: 1, failed: 0, skipped: 0, output: tally.describe() });
    };
    assertEquals(finish(jobs[0], "common", "rare").failed, 0);
    const { failed, output } = finish(jobs[1], "common");
    assertEquals([failed, output], [1, 'no seed of the part "x" has tested: rarest']);
    assertEquals(full.listDue(), [{ name: "x", jobs: [jobs[1]] }]);
    assertEquals(finish(jobs[1], "rarest").failed, 0);
    assertEquals(full.listDue(), []);
  }));

Deno.test("a full run that has no time left says what is due, and does not fail", () =>
  inTemporaryFolder(async (folder) => {
    const { code, stdout } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", "tests/runner/main.ts", "all", "changes", "--minutes=0.000001"],
      env: { CI_PASSES: `${folder}/passes.json`, CI_LOGS: folder },
      cwd: PROJECT,
    }).output();
    const lines = new TextDecoder().decode(stdout).trim().split("\n").slice(-2);
    assertEquals(lines, ["jobs that are still due: changes (4)", "0 passed, 0 failed, 0 skipped"]);
    assertEquals(code, 0);
  }));

Deno.test("a run ends with its ten most costly jobs", () => {
  const results = Array.from(
    { length: 12 },
    (_, index) => ({ name: `j${index}`, cpuSeconds: index }),
  );
  assertEquals(describeCostly(results).match(/j\d+/g).join(), "j11,j10,j9,j8,j7,j6,j5,j4,j3,j2");
});

const PASSING = 'Deno.test("fine", () => {});';
/** A test file, its numbers of passed, failed and skipped tests, and a text of the report. */
const FILES = {
  "passes": [PASSING, [1, 0, 0], " ok "],
  "fails": [
    `${PASSING} Deno.test("b", () => { throw Error("the cause"); });`,
    [1, 1, 0],
    "the cause",
  ],
  "skips a test": [`${PASSING} Deno.test.ignore("needs Go", () => {});`, [1, 0, 1], "needs Go"],
  "skips a step": [
    'Deno.test("a", async (t) => { await t.step({ name: "needs root", ignore: true, fn() {} }); });',
    [1, 0, 1],
    "skipped: needs root",
  ],
  "has no test": ["", [0, 1, 0], "FAILED"],
  "does not parse": ["Deno.test(", [0, 1, 0], "FAILED"],
  "is killed": ['Deno.test("a", () => Deno.kill(Deno.pid, "SIGKILL"));', [0, 1, 0], "FAILED"],
};

for (const [name, [source, counts, text]] of Object.entries(FILES)) {
  Deno.test(`the runner reports a file that ${name}`, () =>
    inTemporaryFolder(async (logFolder) => {
      const path = `${logFolder}/a_test.js`;
      Deno.writeTextFileSync(path, source);
      const command = [Deno.execPath(), "test", "--no-config", "--no-check", "-A", path];
      const job = { name, command, lane: "real", hasTests: true };
      const result = await runJob(job, { logFolder, signal: new AbortController().signal });
      assertEquals([result.passed, result.failed, result.skipped], counts, result.output);
      const report = describeProgress(result, 1, 1) +
        (result.failed ? describeFailure(result) : "");
      assertStringIncludes(report, text);
      assert(!report.includes("fine ..."), report);
    }));
}
