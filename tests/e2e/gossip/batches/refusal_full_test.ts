/** Nodes that refuse a batch: the origin learns of it at once, and why, with real programs. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type { BatchRecord } from "../../../../lib/model/views/records/json_types.ts";
import { PATIENCE_MS } from "../../../support/cluster.ts";
import { missingForHook, shiftedClock, withCode } from "../../../support/faults/hooked_node.ts";
import { SignedCluster } from "../../../support/signed_cluster.ts";

const NO_HOOK = missingForHook() !== undefined;
const OPTIONS = { flags: ["-advertise-interval=300ms"] };

Deno.test("a node that refuses a batch is refused with its reason in every output, at once", async () => {
  await using cluster = new SignedCluster(OPTIONS);
  await cluster.add("n1", { flags: cluster.keyed });
  await cluster.add("n2", { flags: [...cluster.keyed, ...cluster.trusting] });
  await cluster.add("n3", { flags: cluster.keyed });
  await cluster.together();
  const file = cluster.writeChecks("root.json", { root: { type: "file_exists", path: "/" } });
  const keys = "a key that this node trusts";
  const cases: [string[], RegExp][] = [
    [[], /^it is not signed by /],
    [[`-sign=${cluster.bob.keyFile}`], /^its signer, SHA256:[\w+/]{43}, is not /],
  ];
  for (const [flags, expected] of cases) {
    const answer = await cluster.check(file, flags);
    assertEquals([answer.code, answer.states], [1, { done: ["n1", "n3"], refused: ["n2"] }]);
    const refused = answer.report.nodes.find(({ node }) => node === "n2");
    assertMatch(refused?.reason ?? "", expected);
    assertStringIncludes(refused?.reason ?? "", keys);
    assertEquals([answer.report.summary["refused"], answer.report.summary["unanswered"]], [1, 0]);
    const log = await cluster.origin.events.wait(
      ({ fields }) =>
        fields["event"] === "batch_refused_by_member" &&
        String(fields["message"]).includes(String(answer.report.batch)),
      {
        what: "the refusal in the log of the origin",
        timeoutMs: PATIENCE_MS,
      },
    );
    assertEquals([log.fields["level"], log.name], ["warn", "n2"]);
  }
  assertEquals((await cluster.check(file, [`-sign=${cluster.alice.keyFile}`])).code, 0);

  const sent = await cluster.origin.gcheck([`-file=${file}`, "-no-wait", "check"]);
  const batch = sent.stdout.trim();
  await cluster.results(batch, ({ states }) => assertEquals(states["refused"], ["n2"]));
  const text = await cluster.origin.gcheck(["results", batch]);
  assertEquals([text.code, text.stderr], [1, ""]);
  assertStringIncludes(text.stdout, `refused (1): n2: it is not signed by ${keys}\n`);
  assertStringIncludes(text.stdout, "FAIL  2 of 3 nodes answered, 1 refused: 2 passed");
  const lines = await cluster.origin.gcheck(["-output=jsonl", "results", batch]);
  const found = lines.stdout.trimEnd().split("\n").map((line) => JSON.parse(line))
    .find(({ node }) => node === "n2");
  assertEquals([found.status, found.reason], ["refused", `it is not signed by ${keys}`]);
  const listed = await cluster.origin.gcheck(["-output=json", "results"]);
  const { batches } = JSON.parse(listed.stdout) as { batches: readonly BatchRecord[] };
  assertEquals(batches.find((each) => each.batch === batch)?.counts?.["refused"], 1);

  const list = await cluster.origin.gcheck(["keys", "list", "-output=json"]);
  assertEquals([list.code, JSON.parse(list.stdout).summary.refused], [1, 1]);
});

Deno.test("a roll-out stops at a node that refuses the batch", async () => {
  await using cluster = new SignedCluster(OPTIONS);
  for (const name of ["n1", "n2", "n3"]) await cluster.add(name);
  await cluster.add("n4", { flags: cluster.trusting });
  await cluster.together();
  const file = cluster.writeChecks("root.json", { root: { type: "file_exists", path: "/" } });
  const { code, report, states } = await cluster.check(file, ["-batch-size=1"]);
  assertEquals([code, states["refused"]], [1, ["n4"]]);
  const { stage = 0, stopped, failures } = report.rollout ?? {};
  assertEquals([failures, stopped], [1, stage < 4]);
  // The stages before that of the node ran, and none after it.
  assertEquals(states["done"]?.length ?? 0, stage - 1);
  assertEquals(states["skipped"]?.length ?? 0, 4 - stage);
});

Deno.test("a node that refused a batch and accepts it later reports on it", async () => {
  await using cluster = new SignedCluster(OPTIONS);
  await cluster.add("n1");
  await cluster.add("n2", { flags: cluster.trusting });
  await cluster.together();
  const file = cluster.writeChecks("root.json", { root: { type: "file_exists", path: "/" } });
  const refused = await cluster.check(file, [`-sign=${cluster.bob.keyFile}`]);
  assertEquals(refused.states, { done: ["n1"], refused: ["n2"] });
  Deno.writeTextFileSync(cluster.trustedKeys, `${cluster.bob.trustedLine}\n`);
  await cluster.node(1).leave();
  await cluster.restart(1, { join: [cluster.origin.address] });
  const later = await cluster.results(String(refused.report.batch), ({ states }) => {
    assertEquals(states, { done: ["n1", "n2"] });
  });
  assertEquals([later.code, later.report.summary["refused"]], [0, 0]);
});

Deno.test("what an origin knows of refusals survives its restart", async () => {
  await using cluster = new SignedCluster(OPTIONS);
  await cluster.add("n1");
  await cluster.add("n2", { flags: cluster.trusting });
  await cluster.together();
  const file = cluster.writeChecks("root.json", { root: { type: "file_exists", path: "/" } });
  const before = await cluster.check(file);
  assertEquals(before.states, { done: ["n1"], refused: ["n2"] });
  // A refusal is shown before it is on disk. The next batch is stored after it.
  await cluster.check(file);
  await cluster.origin.kill();
  await cluster.restart(0);
  const after = await cluster.results(
    String(before.report.batch),
    ({ states }) => assertEquals(states, before.states),
  );
  assertEquals(after.report.nodes, before.report.nodes);
});

Deno.test({
  name: "a node whose clock is off refuses a signed batch and says by how much",
  ignore: NO_HOOK,
  fn: async () => {
    await using cluster = new SignedCluster(OPTIONS);
    await cluster.add("right", { flags: cluster.trusting });
    await cluster.add("slow", {
      flags: cluster.trusting,
      wrap: withCode(shiftedClock(-600_000), { folder: cluster.directory }),
    });
    await cluster.together();
    const file = cluster.writeChecks("root.json", { root: { type: "file_exists", path: "/" } });
    const { code, report, states } = await cluster.check(file, [`-sign=${cluster.alice.keyFile}`]);
    assertEquals([code, states], [1, { done: ["right"], refused: ["slow"] }]);
    const refused = report.nodes.find(({ node }) => node === "slow");
    assertMatch(refused?.reason ?? "", /it was signed (10m|9m\S+|10m1s) from now/);
  },
});
