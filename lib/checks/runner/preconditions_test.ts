/** Tests of the fields that decide whether, when and how often a check runs. */
import { assertEquals } from "@std/assert";
import { runnerBench } from "../../../tests/support/fakes/runner_bench.ts";
import { settle } from "../../../tests/support/fakes/virtual_time.ts";
import { encodeBody, readBody } from "../../model/body.ts";
import type { Check, CheckResult } from "../../model/check.ts";
import { parseCheckFile } from "../../../tests/support/samples/check_file.ts";

/** The checks of a file; each is `file_exists` of `/NAME` if it does not say otherwise. */
function checks(file: Readonly<Record<string, object>>): readonly Check[] {
  const entries = Object.entries(file).map(([name, fields]) => {
    const own = Object.hasOwn(fields, "type") ? {} : { type: "file_exists", path: `/${name}` };
    return [name, { ...own, ...fields }];
  });
  const parsed = parseCheckFile(
    new TextEncoder().encode(JSON.stringify(Object.fromEntries(entries))),
  );
  // As another node gets them.
  const body = readBody(encodeBody({ type: "checks", checks: parsed }));
  return body.type === "checks" ? body.checks : [];
}

function lines(results: readonly CheckResult[]): readonly string[] {
  return results.map(({ check, outcome }) =>
    [check, outcome.status, ...(outcome.reason === undefined ? [] : [outcome.reason])].join(" ")
  );
}

const MISSING = (name: string) => `/${name} does not exist`;

Deno.test("a check waits for those that it depends on, and is skipped if one does not pass", async () => {
  const { host, run, started, end } = runnerBench({ maxParallel: 1 });
  host.files.set("/config", "").set("/good", "").set("/free", "");
  const running = run(checks({
    config: { depends_on: "package" },
    package: { action: "install" },
    after: { depends_on: ["good", "bad"], action: "never" },
    later: { depends_on: "after" },
    bad: {},
    good: {},
    free: {},
  }));
  await settle();
  assertEquals(started(), ["install"]);
  host.files.set("/package", "");
  await end(0);
  assertEquals(lines(await running), [
    "config pass",
    `package repaired ${MISSING("package")}`,
    'after skipped it depends on "bad", which failed',
    'later skipped it depends on "after", which was skipped',
    `bad fail ${MISSING("bad")}`,
    "good pass",
    "free pass",
  ]);
  assertEquals(started(), ["install"]);
});

Deno.test("actions of one serial have their turns in the order of the dependencies", async () => {
  const { run, started, end, host } = runnerBench();
  const apt = (action: string) => ({ action, serial: "apt" });
  const running = run(checks({ b: { ...apt("b"), depends_on: "a" }, a: apt("a") }));
  await settle();
  assertEquals(started(), ["a"]);
  host.files.set("/a", "");
  await end(0);
  assertEquals(started(), ["a", "b"]);
  host.files.set("/b", "");
  await end(1);
  assertEquals((await running).map(({ outcome }) => outcome.status), ["repaired", "repaired"]);
});

Deno.test("only_if and skip say on which nodes a check runs; what they leave out is a success", async () => {
  const self = () => ({ name: "web-1", tags: new Map([["role", "web"]]) });
  const file = checks({
    web: { only_if: "role=web" },
    db: { only_if: "role=db,zone!=b", action: "never" },
    nginx: { only_if: { type: "file_exists", path: "/etc/nginx" } },
    apache: { only_if: { type: "file_exists", path: "/etc/apache2" } },
    unknown: { only_if: { type: "file_contains", path: "/secret", check: "x" } },
    off: { skip: true, action: "never" },
    after: { depends_on: "off" },
  });
  const { host, run, started } = runnerBench({ self });
  host.files.set("/web", "").set("/nginx", "").set("/etc/nginx", { kind: "directory" })
    .set("/secret", { kind: "denied" });
  const results = await run(file);
  assertEquals(lines(results), [
    "web pass",
    "db skipped only_if is not met: role=db,zone!=b",
    "nginx pass",
    "apache skipped only_if is not met: /etc/apache2 does not exist",
    "unknown error cannot decide only_if: /secret cannot be read: permission denied",
    "off skipped the check file says skip",
    'after skipped it depends on "off", which was skipped',
  ]);
  const planned = results.map(({ outcome }) => outcome.status === "skipped" && outcome.planned);
  assertEquals(planned, [false, true, false, true, false, true, true]);
  assertEquals(started(), []);
  const [local] = await runnerBench().run(file);
  assertEquals(local?.outcome, {
    status: "error",
    reason: "cannot decide only_if role=web: only a daemon knows the tags of its node",
  });
});

Deno.test("the check in only_if obeys the policy of the node", async () => {
  const policy = {
    refusal: () => undefined,
    commandRefusal: () => undefined,
    checkTypeAllowed: (type: string) => type === "file_exists",
  };
  const { run } = runnerBench({ policy });
  const [result] = await run(checks({
    a: { only_if: { type: "file_contains", path: "/shadow", check: "root" } },
  }));
  assertEquals(result?.outcome.status, "error");
  assertEquals(result?.outcome.reason?.startsWith("only_if: "), true, result?.outcome.reason);
});

Deno.test("retry runs a check again, without a slot in between, before it has failed", async () => {
  const { host, time, run, started } = runnerBench({ maxParallel: 1 });
  const retry = { attempts: 3, delay: "2s" };
  const done: string[] = [];
  const running = run(checks({ slow: { retry }, never: { retry, action: "fix" }, other: {} }), {
    onResult: ({ check }) => done.push(check),
  });
  await time.pass(1_999);
  assertEquals([done, started()], [["other"], []]);
  host.files.set("/slow", "");
  await time.pass(1);
  assertEquals([done, started()], [["other", "slow"], []]);
  await time.pass(2_000);
  assertEquals(started(), ["fix"]);
  host.shells[0]?.end({ end: { type: "exited", code: 1 } });
  const results = await running;
  assertEquals(lines(results), [
    "slow pass",
    `never fail ${MISSING("never")}`,
    `other fail ${MISSING("other")}`,
  ]);
  assertEquals(results.map(({ durationMs }) => durationMs), [2_000, 4_000, 0]);
});

Deno.test("a cancelled check that waits for its next attempt has what it found before", async () => {
  const { time, run } = runnerBench();
  const cancelled = new AbortController();
  const file = checks({ a: { retry: { attempts: 100, delay: "1h" } } });
  const running = run(file, { signal: cancelled.signal });
  await time.pass(1_000);
  cancelled.abort("cancelled");
  assertEquals(lines(await running), [`a fail ${MISSING("a")}`]);
});

Deno.test("a check has its own timeout, and severity makes a failure a warning", async () => {
  const { host, time, run, started, end } = runnerBench();
  host.hanging.add("/hangs");
  const running = run(checks({
    hangs: { timeout: "1500ms", severity: "warning" },
    full: { severity: "warning", action: "tidy", title: "Disk", description: "See the wiki." },
    bad: { depends_on: "full" },
  }));
  await time.pass(1_500);
  assertEquals(started(), ["tidy"]);
  await end(0);
  await time.pass(60_000);
  const results = await running;
  assertEquals(lines(results), [
    "hangs error timed out after 1.5 s",
    `full warning still failing 10s after the action: ${MISSING("full")}`,
    'bad skipped it depends on "full", which has a warning',
  ]);
  assertEquals([results[1]?.title, results[1]?.description], ["Disk", "See the wiki."]);
});
