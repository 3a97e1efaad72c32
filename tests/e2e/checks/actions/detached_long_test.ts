/** Actions that outlive the daemon, shown with real programs. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { utf8Length } from "../../../../lib/base/utf8.ts";
import { type Answer, PATIENCE_MS, TestCluster } from "../../../support/cluster.ts";
import { eventually, isRunning } from "../../../support/process.ts";
import { RestartingCluster } from "../../../support/restarting_cluster.ts";

/** A check that fails, with a detached action. */
function detached(cluster: TestCluster, action: string) {
  return {
    type: "file_exists",
    path: cluster.path("never-there"),
    action,
    detach: true,
    recheck: "0",
  };
}

async function send(cluster: TestCluster, options: { file: string; flags?: string[] }) {
  const args = [`-file=${options.file}`, "-no-wait", "-output=json", ...options.flags ?? []];
  const { code, stdout, stderr } = await cluster.origin.gcheck([...args, "check"]);
  assertEquals(code, 0, stderr);
  return (JSON.parse(stdout) as { batch: string }).batch;
}

/** Waits for all results, also while the origin is away. */
async function allDone(cluster: TestCluster, batch: string): Promise<Answer> {
  return await cluster.results(batch, ({ states }) => {
    assertEquals(states, { done: cluster.names });
  });
}

/** The version tag of each member that is alive, as the first node sees them. */
async function versions(cluster: TestCluster): Promise<unknown[]> {
  const members = await cluster.origin.members();
  return cluster.names.map((name) => {
    const member = members.get(name);
    return [name, member?.state, member?.tags];
  });
}

for (
  const { size, flags } of [
    { size: 5, flags: [] },
    { size: 3, flags: ["-batch-size=1", "-max-failures=100"] },
  ]
) {
  const how = flags.length === 0 ? "at once" : "one after another";
  Deno.test(`one batch upgrades a cluster of ${size} ${how}: every node comes back, and the result says so`, async () => {
    await using cluster = new RestartingCluster();
    for (let index = 0; index < size; index++) await cluster.addNode(`n${index}`);
    await cluster.together();
    const first = cluster.nodes.map(({ pid }) => pid);
    const file = cluster.writeChecks("upgrade.json", {
      // A check that is not decided when the daemon stops is skipped.
      upgrade: { ...detached(cluster, cluster.upgrade), depends_on: "plain" },
      plain: { type: "file_exists", path: "/bin/sh" },
    });
    const batch = await send(cluster, {
      file,
      flags,
    });
    const answer = await allDone(cluster, batch);
    for (const name of cluster.names) {
      const { status, reason, action } = answer.result(name, "upgrade") ?? {};
      const end = [status, action?.end, action?.code, action?.output];
      assertEquals(end, ["fail", "exited", 0, "upgraded\n"], name);
      assertEquals(reason, `${cluster.path("never-there")} does not exist`);
      assertEquals(answer.result(name, "plain")?.status, "pass");
    }
    const expected = cluster.names.map((name) => [name, "alive", { version: "2" }]);
    await eventually(async () => assertEquals(await versions(cluster), expected), {
      timeoutMs: PATIENCE_MS,
    });
    // Each ran once, in a new process, and nothing is left of it.
    assertEquals(cluster.stamps(), cluster.names);
    assertEquals(cluster.pids().filter((pid) => first.includes(pid)), []);
    for (const name of cluster.names) {
      const left = [...Deno.readDirSync(cluster.path(`state/${name}/detached`))];
      assertEquals(left, []);
    }
  });
}

/** An action that writes its process id, and waits for a file with the name `go`. */
function waiting(cluster: TestCluster, then = "echo went on"): string {
  const [pid, go] = ["action-pid", "go"].map((name) => cluster.path(name));
  return `echo "$GOSSIPCHECK_NODE" >> '${
    cluster.path("runs")
  }'; echo before; echo $$ > '${pid}.new'` +
    `; mv '${pid}.new' '${pid}'; until [ -e '${go}' ]; do [ -d '${cluster.directory}' ] || exit; sleep 0.1; done; ${then}`;
}

/** The process id of the action of a batch. If that does not start, the error says how far it came. */
async function pidOf(cluster: TestCluster, batch: string): Promise<number> {
  try {
    return await eventually(() => Number(Deno.readTextFileSync(cluster.path("action-pid"))));
  } catch (cause) {
    const { stdout, stderr } = await cluster.origin.gcheck(["-output=json", "results", batch]);
    const logs = cluster.nodes.map(({ name, lines }) => [`${name}:`, ...lines.all].join("\n  "));
    const message = [`the action of ${batch} has not started`, stdout + stderr, ...logs].join("\n");
    throw new Error(message, { cause });
  }
}

/** Kills a node's daemon or lets it stop, and starts it again with the same name. */
async function restart(
  cluster: TestCluster,
  options: { index: number; how: "killed" | "stopped" },
) {
  const node = cluster.node(options.index);
  if (options.how === "killed") await node.kill();
  else await node.leave();
  return await cluster.restart(options.index);
}

/** A cluster of two: the first is the origin, the second runs the batches. */
async function pair(): Promise<TestCluster> {
  const cluster = new TestCluster();
  await cluster.add("one");
  await cluster.add("two");
  await cluster.together();
  return cluster;
}

const ON_TWO = ["-nodes=two"];

for (const how of ["killed", "stopped"] as const) {
  Deno.test(`a detached action goes on while its daemon is ${how}, and the next one reports its end`, async () => {
    await using cluster = await pair();
    const action = waiting(cluster, "echo after; exit 7");
    const file = cluster.writeChecks("wait.json", { wait: detached(cluster, action) });
    const batch = await send(cluster, { file, flags: ON_TWO });
    const pid = await pidOf(cluster, batch);
    if (how === "killed") await cluster.node(1).kill();
    else await cluster.node(1).leave();
    assert(isRunning(pid));
    // The origin knows that the node may be away, and waits for it.
    const { code, stdout } = await cluster.origin.gcheck(["results", batch]);
    assertEquals(code, 3);
    assertStringIncludes(stdout, "not answered, running a detached action");
    const json = await cluster.origin.gcheck(["-output=json", "results", batch]);
    assertMatch(json.stdout, /"state":\s*"unanswered",\s*"detached":\s*true/);
    await cluster.restart(1);
    assert(isRunning(pid));
    Deno.writeTextFileSync(cluster.path("go"), "");
    const answer = await cluster.results(batch, ({ states }) => {
      assertEquals(states, { done: ["two"] });
    });
    const { status, reason, action: ended } = answer.result("two", "wait") ?? {};
    assertEquals([status, ended?.end, ended?.code], ["fail", "exited", 7]);
    assertEquals(reason, `${cluster.path("never-there")} does not exist`);
    assertEquals(ended?.output, "before\nafter\n");
    assertEquals(cluster.stamps(), ["two"]);
    const audit = Deno.readTextFileSync(cluster.path("state/two/audit.log"));
    assertEquals(audit.match(/"event":"action_\w+"/g), [
      '"event":"action_started"',
      '"event":"action_ended"',
    ]);
  });
}

Deno.test("a detached action ends while no daemon runs, and is found with its exit code and output", async () => {
  await using cluster = await pair();
  const action = waiting(cluster, "head -c 100000 /dev/zero | tr '\\0' x; exit 3");
  const file = cluster.writeChecks("wait.json", { wait: detached(cluster, action) });
  const batch = await send(cluster, { file, flags: ON_TWO });
  const pid = await pidOf(cluster, batch);
  await cluster.node(1).kill();
  Deno.writeTextFileSync(cluster.path("go"), "");
  await eventually(() => assert(!isRunning(pid)));
  await cluster.restart(1);
  const answer = await cluster.results(batch, ({ states }) => {
    assertEquals(states, { done: ["two"] });
  });
  const ended = answer.result("two", "wait")?.action;
  const gapBytes = utf8Length("\n…\n");
  assertEquals([ended?.end, ended?.code, utf8Length(ended?.output)], ["exited", 3, 65_536]);
  assertEquals(ended?.dropped_bytes, 100_007 - 65_536 + gapBytes);
});

Deno.test("the next daemon checks again after a detached action that has ended with 0, and says repaired", async () => {
  await using cluster = await pair();
  const action = waiting(cluster, `touch '${cluster.path("never-there")}'`);
  const check = { ...detached(cluster, action), recheck: "1m" };
  const batch = await send(cluster, {
    file: cluster.writeChecks("wait.json", { wait: check }),
    flags: ON_TWO,
  });
  const pid = await pidOf(cluster, batch);
  await cluster.node(1).kill();
  Deno.writeTextFileSync(cluster.path("go"), "");
  await eventually(() => assert(!isRunning(pid)));
  await cluster.restart(1);
  const answer = await cluster.results(batch, ({ states }) => {
    assertEquals(states, { done: ["two"] });
  });
  assertEquals([answer.code, answer.result("two", "wait")?.status], [0, "repaired"]);
});

Deno.test("a detached action that never ends is ended by the next daemon at its timeout, which counts from its start", async () => {
  await using cluster = await pair();
  const action = `trap '' TERM; ${waiting(cluster)}`;
  const file = cluster.writeChecks("wait.json", {
    wait: { ...detached(cluster, action), action_timeout: "6s" },
  });
  const batch = await send(cluster, { file, flags: ON_TWO });
  const pid = await pidOf(cluster, batch);
  await restart(cluster, { index: 1, how: "stopped" });
  const answer = await cluster.results(batch, ({ states }) => {
    assertEquals(states, { done: ["two"] });
  });
  const ended = answer.result("two", "wait")?.action;
  assertEquals([ended?.end, ended?.output], ["timed_out", "before\n"]);
  assert(!isRunning(pid));
});

Deno.test("a cancellation ends a detached action: at once, in the next session, and after the daemon was down", async () => {
  await using cluster = await pair();
  for (const how of ["at once", "restarted", "down"] as const) {
    const file = cluster.writeChecks("wait.json", { wait: detached(cluster, waiting(cluster)) });
    const batch = await send(cluster, { file, flags: ON_TWO });
    const pid = await pidOf(cluster, batch);
    if (how === "restarted") await restart(cluster, { index: 1, how: "killed" });
    if (how === "down") await cluster.node(1).leave();
    const { code, stderr } = await cluster.origin.gcheck(["cancel", batch]);
    assertEquals(code, 0, stderr);
    if (how === "down") await cluster.restart(1);
    const answer = await cluster.results(batch, ({ states }) => {
      assertEquals(states, { done: ["two"] });
    });
    assertEquals(answer.result("two", "wait")?.action?.end, "aborted", how);
    await eventually(() => assert(!isRunning(pid)));
    Deno.removeSync(cluster.path("action-pid"));
  }
});

Deno.test("an action that a reboot ended is interrupted, and not started again; its check decides", async () => {
  await using cluster = await pair();
  const rebooted = cluster.path("rebooted");
  const wait = { ...detached(cluster, waiting(cluster)), path: rebooted, recheck: "1m" };
  const file = cluster.writeChecks("wait.json", { wait });
  const batch = await send(cluster, { file, flags: ON_TWO });
  const pid = await pidOf(cluster, batch);
  await cluster.node(1).kill();
  // As a reboot does it: nothing is left but the files.
  const group = Deno.readTextFileSync(`/proc/${pid}/stat`).split(") ")[1]?.split(" ")[2];
  Deno.kill(-Number(group), "SIGKILL");
  await eventually(() => assert(!isRunning(pid)));
  Deno.writeTextFileSync(rebooted, "");
  await cluster.restart(1);
  const answer = await cluster.results(batch, ({ states }) => {
    assertEquals(states, { done: ["two"] });
  });
  const { status, action } = answer.result("two", "wait") ?? {};
  assertEquals([status, action?.end], ["repaired", "interrupted"]);
  assertEquals(cluster.stamps(), ["two"]);
});

Deno.test("a detached action without a state directory is refused, and one that says nothing is an error", async () => {
  await using cluster = new TestCluster();
  await cluster.add("one", { stateDirectory: "none" });
  const file = cluster.writeChecks("wait.json", { wait: detached(cluster, waiting(cluster)) });
  const action = (await cluster.check(file)).result("one", "wait")?.action;
  assertEquals(action?.end, "refused");
  assertStringIncludes(action?.reason ?? "", "this node has -state-dir none");
  assertEquals(cluster.stamps(), []);
  const { type, path } = detached(cluster, "");
  const bad = cluster.writeChecks("bad.json", {
    alone: { type, path, detach: true },
    text: { ...detached(cluster, "true"), detach: "true" },
  });
  const { code, stdout, stderr } = await cluster.origin.gcheck([`-file=${bad}`, "validate"]);
  assertEquals(code, 2);
  assertMatch(stdout + stderr, /check "alone", field "detach": has no effect without an action/);
  assertMatch(stdout + stderr, /check "text", field "detach": must be true or false, not a string/);
});
