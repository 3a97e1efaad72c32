/**
 * Members that cannot answer count in every verdict, with real programs: failed, suspect, left,
 * known from before a restart of the origin, and those that return.
 */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type { NodeRecord, ResultRecord } from "../../../../lib/model/views/records/json_types.ts";
import { nodeName, PATIENCE_MS, TestCluster } from "../../../support/cluster.ts";
import { eventually } from "../../../support/process.ts";

const [N0, N1, N2] = [0, 1, 2].map(nodeName) as [string, string, string];

/** Three daemons in two zones; the last one is in zone b alone. */
async function startThree(): Promise<TestCluster> {
  await using starting = new AsyncDisposableStack();
  const cluster = starting.use(new TestCluster({ flags: ["-advertise-interval=1s"] }));
  for (const [index, zone] of ["a", "a", "b"].entries()) {
    await cluster.add(nodeName(index), { tags: { role: "web", zone } });
  }
  await cluster.together();
  await cluster.node(1).waitFor("join", { name: N2, timeoutMs: PATIENCE_MS });
  starting.move();
  return cluster;
}

/** Kills the last node and waits until the two others hold it failed. */
async function loseLast(cluster: TestCluster): Promise<void> {
  await cluster.node(2).kill();
  for (const node of cluster.nodes.slice(0, 2)) {
    await node.waitFor("failed", { name: N2, timeoutMs: PATIENCE_MS });
  }
}

function passingFile(cluster: TestCluster): string {
  return cluster.writeChecks("passing.json", {
    folder: { type: "file_exists", path: cluster.directory },
  });
}

function member(nodes: readonly NodeRecord[], name: string): NodeRecord | undefined {
  return nodes.find(({ node }) => node === name);
}

Deno.test("a member has failed", async (test) => {
  await using cluster = await startThree();
  await loseLast(cluster);
  for (const [name, step] of Object.entries(WITH_FAILED)) {
    await test.step(name, () => step(cluster));
  }
});

/** What is tested in a cluster whose last node has failed, in this order: the last one adds a node. */
const WITH_FAILED: Readonly<Record<string, (cluster: TestCluster) => Promise<void>>> = {
  "it counts as unreached in every output and for every kind of target": countsAsUnreached,
  "a batch that is not waited for names the members that cannot get it now": namesUnreached,
  "-alive-only leaves out members that are not alive, and says which": leavesOut,
  "a node that joined after a member failed counts it too": countsAtNewcomer,
};

async function countsAsUnreached(cluster: TestCluster): Promise<void> {
  const file = passingFile(cluster);
  const targets = [
    { flags: [], done: [N0, N1] },
    { flags: [`-nodes=${N2}`], done: [] },
    { flags: [`-nodes=${N2},${N0}`], done: [N0] },
    { flags: ["-nodes=n*"], done: [N0, N1] },
    { flags: ["-target=role=web"], done: [N0, N1] },
    { flags: ["-target=zone=b"], done: [] },
    { flags: ["-target=zone!=a"], done: [] },
    { flags: ["-batch-size=1"], done: [N0, N1] },
    { flags: ["-limit=100%"], done: [N0, N1] },
    { flags: ["-limit=3"], done: [N0, N1] },
  ];
  for (const { flags, done } of targets) {
    const shown = flags.join(" ");
    const answer = await cluster.check(file, flags);
    assertEquals(answer.code, 3, shown);
    assertEquals(answer.report.exit_status, 3, shown);
    assertEquals(answer.states["unreached"], [N2], shown);
    assertEquals(answer.states["done"] ?? [], done, shown);
    assertEquals(member(answer.report.nodes, N2)?.member_state, "failed", shown);
  }
  assertEquals((await cluster.check(file, ["-target=zone=a"])).code, 0);
  assertEquals((await cluster.check(file, ["-limit=2"])).states["done"], [N0, N1]);

  const text = await cluster.origin.gcheck([`-file=${file}`, "check"]);
  assertEquals(text.code, 3);
  assertStringIncludes(text.stdout, `unreached, failed (1): ${N2}`);
  assertMatch(text.stdout, /^INCOMPLETE {2}2 of 3 nodes answered, 1 unreached: 2 passed/m);
  const lines = await cluster.origin.gcheck([`-file=${file}`, "-output=jsonl", "check"]);
  assertEquals(lines.code, 3);
  const records = lines.stdout.trim().split("\n").map((line) => JSON.parse(line) as ResultRecord);
  assertEquals(records.filter(({ node }) => node === N2).map(({ status }) => status), [
    "unreached",
  ]);
  // Asked through another node it is the same.
  const other = await cluster.node(1).gcheck([`-file=${file}`, "check"]);
  assertEquals(other.code, 3);
  assertStringIncludes(other.stdout, `unreached, failed (1): ${N2}`);
}

async function namesUnreached(cluster: TestCluster): Promise<void> {
  const file = passingFile(cluster);
  const sent = await cluster.origin.gcheck([`-file=${file}`, "-no-wait", "check"]);
  assertEquals(sent.code, 3);
  assertMatch(sent.stdout, /^[0-9A-Z]{26}\n$/);
  assertStringIncludes(sent.stderr, `unreached, failed (1): ${N2}`);
  const asJson = await cluster.origin.gcheck([
    `-file=${file}`,
    "-no-wait",
    "-output=json",
    "check",
  ]);
  const record = JSON.parse(asJson.stdout) as { batch: string; unreached: NodeRecord[] };
  const [missing, ...others] = record.unreached;
  assertEquals(
    [missing?.node, missing?.state, missing?.member_state, others],
    [...[N2, "unreached", "failed", []]],
  );
  const later = await cluster.results(sent.stdout.trim(), ({ states }) => {
    assertEquals(states, { done: [N0, N1], unreached: [N2] });
  });
  assertEquals(later.code, 3);
}

async function countsAtNewcomer(cluster: TestCluster): Promise<void> {
  const file = passingFile(cluster);
  const late = await cluster.add("late", { join: [cluster.node(1).address] });
  await late.waitFor("join", { name: N0, timeoutMs: PATIENCE_MS });
  const { code, stdout } = await late.gcheck([`-file=${file}`, "check"]);
  assertEquals(code, 3);
  assertStringIncludes(stdout, `unreached, failed (1): ${N2}`);
}

async function leavesOut(cluster: TestCluster): Promise<void> {
  const file = passingFile(cluster);
  for (const flags of [[], ["-batch-size=1"], [`-nodes=${N0},${N2}`]]) {
    const answer = await cluster.check(file, ["-alive-only", ...flags]);
    assertEquals([answer.code, answer.states["skipped"]], [0, [N2]], flags.join(" "));
    assertEquals(member(answer.report.nodes, N2)?.skip_reason, "not_alive");
  }
  const text = await cluster.origin.gcheck([`-file=${file}`, "-alive-only", "check"]);
  assertEquals(text.code, 0);
  assertStringIncludes(text.stdout, `left out, failed or suspect (1): ${N2}`);
  const batch = /^batch (\S+)/.exec(text.stdout)?.[1] ?? "";
  const again = await cluster.origin.gcheck(["results", batch]);
  assertEquals(again.code, 0);
  assertStringIncludes(again.stdout, `left out, failed or suspect (1): ${N2}`);
  const nobody = await cluster.origin.gcheck([
    `-file=${file}`,
    "-alive-only",
    `-nodes=${N2}`,
    "check",
  ]);
  assertEquals(nobody.code, 2);
  assertStringIncludes(nobody.stderr, "names no member that is alive");
}

Deno.test("a suspect member is unreached at the timeout, and answers if it recovers", async () => {
  await using cluster = await startThree();
  const file = passingFile(cluster);
  const sleeper = cluster.node(2);
  sleeper.signal("SIGSTOP");
  try {
    await eventually(async () => {
      assert((await cluster.origin.members()).get(N2)?.state !== "alive");
    }, { timeoutMs: PATIENCE_MS });
    const soon = await cluster.check(file, ["-timeout=3s"]);
    assertEquals([soon.code, soon.states["unreached"]], [3, [N2]]);
    const waiting = cluster.check(file);
    await eventually(async () => {
      const { stdout } = await cluster.origin.gcheck(["results"]);
      assertStringIncludes(stdout, "2/3");
    }, { timeoutMs: PATIENCE_MS });
    sleeper.signal("SIGCONT");
    const answer = await waiting;
    // The node may have been declared failed before it went on; its report still counts later.
    const whole = await cluster.results(
      String(answer.report.batch),
      ({ states }) => assertEquals(states, { done: [N0, N1, N2] }),
    );
    assertEquals(whole.code, 0);
  } finally {
    sleeper.signal("SIGCONT");
  }
});

Deno.test("after a restart of the origin a failed member still counts, and one that left does not", async () => {
  await using cluster = await startThree();
  const file = passingFile(cluster);
  await loseLast(cluster);
  await cluster.origin.leave();
  await cluster.restart(0);
  await cluster.origin.waitFor("join", { name: N1, timeoutMs: PATIENCE_MS });
  const members = await cluster.origin.members();
  assertEquals(members.get(N2)?.state, "failed");
  assertEquals(members.get(N2)?.tags, { role: "web", zone: "b" });
  const answer = await cluster.check(file, ["-target=role=web"]);
  assertEquals([answer.code, answer.states], [3, { done: [N0, N1], unreached: [N2] }]);

  await cluster.restart(2, { join: [cluster.node(1).address] });
  await cluster.origin.waitFor("join", { name: N2, timeoutMs: PATIENCE_MS });
  assertEquals((await cluster.check(file)).code, 0);
  await cluster.node(2).leave();
  await cluster.origin.waitFor("left", { name: N2, timeoutMs: PATIENCE_MS });
  const left = await cluster.check(file);
  assertEquals([left.code, left.states], [0, { done: [N0, N1] }]);
  await cluster.origin.leave();
  await cluster.restart(0);
  await cluster.origin.waitFor("join", { name: N1, timeoutMs: PATIENCE_MS });
  const after = await cluster.check(file);
  assertEquals([after.code, after.states], [0, { done: [N0, N1] }]);
});

Deno.test("a member that left while the origin was down does not count after the restart", async () => {
  await using cluster = await startThree();
  const file = passingFile(cluster);
  await cluster.origin.kill();
  await cluster.node(2).leave();
  await cluster.node(1).waitFor("left", { name: N2, timeoutMs: PATIENCE_MS });
  await cluster.restart(0);
  await cluster.origin.waitFor("join", { name: N1, timeoutMs: PATIENCE_MS });
  const answer = await eventually(async () => {
    const latest = await cluster.check(file);
    assertEquals(latest.states, { done: [N0, N1] });
    return latest;
  }, { timeoutMs: PATIENCE_MS });
  assertEquals(answer.code, 0);
  assert((await cluster.origin.members()).get(N2)?.state !== "failed");
});
