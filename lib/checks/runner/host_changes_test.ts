import { assertEquals, assertMatch } from "@std/assert";
import { runnerBench } from "../../../tests/support/fakes/runner_bench.ts";
import { settle } from "../../../tests/support/fakes/virtual_time.ts";
import { HOST_WAIT_MAX_MS } from "./host_changes.ts";
import { PRIORITY_AFTER_MS, PRIORITY_MAX_MS } from "./reboot_priority.ts";

const change = (name) => ({
  name,
  type: "file_exists",
  fields: { path: `/${name}` },
  action: name,
  actionTimeoutMs: 30_000,
});
const reboot = (fields = {}) => ({ ...change("reboot"), type: "reboot", fields });
const INHIBITORS = 'a(ssssuu) 3 "shutdown" "a" "x" "delay" 0 5 "sleep" "b" "x" "block" 0 6 ' +
  '"sleep:shutdown" "backup" "nightly copy" "block" 0 7';

/** A runner, and what its checks have said that they wait for. */
function bench() {
  const made = runnerBench({ boot: { id: "boot", finished: () => Promise.resolve() } });
  const waits = [];
  const send = async (check, more = {}) => {
    const ended = made.run([check], { onWait: (_, what) => waits.push(what), ...more });
    await settle();
    return { ended };
  };
  const pass = async (ms) => {
    await made.time.pass(ms);
    await settle();
  };
  return { ...made, waits, send, pass };
}

Deno.test("a reboot waits for all changes, and holds up none at first", async () => {
  const { send, started, end, waits } = bench();
  await send(change("first"), { schedule: "weekly" });
  const held = [];
  await send(reboot(), { beforeAction: () => Promise.resolve(void held.push("drain")) });
  await send({ ...change("run"), type: "command", fields: { command: "ls", output: true } });
  assertEquals([started().length, held], [2, []]);
  await end(0);
  assertEquals(started().length, 2);
  await end(1);
  assertEquals(started()[2], "reboot");
  assertEquals(waits, [
    'the change "first" of schedule weekly',
    'the change "run" of batch b1',
    undefined,
  ]);
});

Deno.test("a change that begins during the drain of a reboot is not cut short", async () => {
  const { send, started, end } = bench();
  const drain = Promise.withResolvers();
  await send(reboot(), { beforeAction: () => drain.promise });
  await send(change("late"));
  drain.resolve(undefined);
  await settle();
  assertEquals(started(), ["late"]);
  await end(0);
  assertEquals(started(), ["late", "reboot"]);
});

Deno.test("no change starts while the host goes down, but one does if it stays up", async () => {
  for (const goesDown of [true, false]) {
    const { host, send, started, end, waits } = bench();
    if (goesDown) host.inspections.set("30", "down\n");
    await send({ ...reboot(), recheckMs: 30_000 });
    await send(change("next"));
    assertEquals([started(), waits], [["reboot"], ['the reboot "reboot" of batch b1']]);
    await end(0);
    assertEquals(started().includes("next"), !goesDown);
  }
});

Deno.test("without systemd, changes wait after a reboot command until the reboot has failed", async () => {
  const { host, send, started, end, pass } = bench();
  host.inspections.set("30", "unknown\n");
  await send({ ...reboot(), recheckMs: 30_000 });
  await send(change("next"));
  await end(0);
  await pass(20_000);
  assertEquals(started(), ["reboot"]);
  for (let second = 0; second < 15; second++) await pass(1_000);
  assertEquals(started(), ["reboot", "next"]);
});

Deno.test("a reboot waits for the package manager, and for inhibitors if it is asked to", async () => {
  const lock = "the package manager's lock, which dpkg (pid 9) holds";
  const rows = [
    [{}, [lock, undefined]],
    [{ inhibitors: true }, [lock, "the inhibitor of backup (pid 7): nightly copy", undefined]],
    [{ force: true }, []],
  ];
  for (const [fields, expected] of rows) {
    const { host, send, pass, started, waits } = bench();
    host.inspections.set("package-lock", "dpkg (pid 9)\n").set("ListInhibitors", INHIBITORS);
    await send(reboot(fields));
    assertEquals(started().length, fields.force ? 1 : 0);
    for (const ended of ["package-lock", "ListInhibitors"]) {
      host.inspections.delete(ended);
      await pass(2_000);
    }
    assertEquals([started().length, waits], [1, expected]);
  }
});

Deno.test("a forced reboot passes a change, and a reboot that waits for it", async () => {
  const { send, started } = bench();
  for (const check of [change("stuck"), reboot(), reboot({ force: true })]) await send(check);
  assertMatch(started().join("\n"), /^stuck\nreboot \|\| .* reboot\.target; }$/);
});

Deno.test("a wait ends with a refusal that says what it was for", async () => {
  const { host, send, pass, started } = bench();
  host.inspections.set("package-lock", "dpkg (pid 9)\n");
  const cancel = new AbortController();
  const runs = [await send(reboot(), { signal: cancel.signal }), await send(reboot())];
  cancel.abort("the batch was cancelled");
  await pass(HOST_WAIT_MAX_MS);
  await pass(2_000);
  const [[cancelled], [late]] = await Promise.all(runs.map(({ ended }) => ended));
  assertMatch(cancelled.action.end.reason, /^not started: .* cancelled; it was waiting for .*dpkg/);
  assertMatch(late.action.end.reason, /^not started: it has waited 1h for .*dpkg/);
  assertEquals(started(), []);
});

/** A batch that runs, and a reboot that has waited for it until it has priority. */
async function benchWithPriority() {
  const made = bench();
  const cancel = new AbortController();
  await made.send(change("long"), { rank: 1 });
  await made.send(reboot(), { rank: 10, signal: cancel.signal });
  await made.pass(PRIORITY_AFTER_MS + 2_000);
  return { ...made, cancel };
}

Deno.test("later batches stop overtaking a reboot that has waited", async () => {
  const { send, started, end, waits } = await benchWithPriority();
  const exempt = [];
  const gate = {
    enter: (_, { isExempt }) => void exempt.push(isExempt),
    takeSlot: (slot, signal) => slot.take(signal),
    pass() {},
  };
  await send(change("later"), { rank: 11, gate });
  assertEquals([waits.at(-1), exempt], ['the reboot "reboot" of batch b1, which is next', [true]]);
  await end(0);
  assertEquals(started(), ["long", "reboot"]);
});

Deno.test("the priority of a reboot delays no earlier batch, and no schedule", async () => {
  const { send, started } = await benchWithPriority();
  await send(change("earlier"), { rank: 2 });
  await send(change("repair"), { schedule: "web" });
  assertEquals(started(), ["long", "earlier", "repair"]);
});

Deno.test("batches that have waited for a cancelled reboot start in their order", async () => {
  const { send, started, pass, cancel } = await benchWithPriority();
  for (const [index, name] of ["a", "b", "c"].entries()) {
    await send(change(name), { rank: 11 + index });
    await pass(900);
  }
  cancel.abort("the batch was cancelled");
  await settle();
  assertEquals(started(), ["long", "a", "b", "c"]);
});

Deno.test("the priority runs out, and returns only when the change that outlasted it has ended", async () => {
  const { send, started, pass, end } = await benchWithPriority();
  await send(change("a"), { rank: 11 });
  await pass(PRIORITY_MAX_MS - 5_000);
  assertEquals(started(), ["long"]);
  await pass(5_000 + 2 * PRIORITY_AFTER_MS);
  await send(change("b"), { rank: 12 });
  assertEquals(started(), ["long", "a", "b"]);
  await end(0);
  await pass(PRIORITY_AFTER_MS + 2_000);
  await send(change("c"), { rank: 13 });
  await end(1);
  await end(2);
  assertEquals(started(), ["long", "a", "b", "reboot"]);
});

Deno.test("no batch waits for a reboot that awaits another program's lock", async () => {
  const { host, send, started, pass } = await benchWithPriority();
  await send(change("kill"), { rank: 11 });
  host.inspections.set("package-lock", "dpkg (pid 9)\n");
  await pass(2_000);
  assertEquals(started(), ["long", "kill"]);
});
