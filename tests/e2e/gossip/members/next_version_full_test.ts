/**
 * Clusters whose nodes have different versions, as during an upgrade: other nodes run as changed copies
 * of the programs, with what a later version may bring.
 */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { PATIENCE_MS, TestCluster } from "../../../support/cluster.ts";
import { type Patch, TestBuild } from "../../../support/test_build.ts";

const VERSIONS = "{ min: 3, max: 5, current: 3 }";

/** The next version: neighbours in a batch's content, a check, a kind of body, an outcome, an end. */
const NEXT: readonly Patch[] = [
  { file: "lib/base/version.ts", find: VERSIONS, replace: "{ min: 3, max: 6, current: 3 }" },
  {
    file: "lib/model/batch.ts",
    find: "    hasDeadline: trailing(boolean),\n",
    replace: `    hasDeadline: trailing(boolean),
    later: { encode: () => "kept", decode: (it) => (console.error("later: " + it), it) },\n`,
  },
  {
    file: "lib/model/check_codec.ts",
    find: "    // A check that needs no later item",
    replace: `    items.push(check.name === "later_setting" || null);\n    //`,
  },
  {
    file: "lib/model/check_codec.ts",
    find: "further.every((item) => item === null)",
    replace: "true",
  },
  {
    file: "lib/model/body.ts",
    find: "  return encodeMessage(SHORTEST_BODY, body);\n",
    replace: `  const value = BODY.encode(body);
    if (body.checks?.[0].name === "later_kind") value[0] = "later";
    return encodeMessage({ encode: () => value }, body);\n`,
  },
  {
    file: "lib/model/body.ts",
    find: "codec: BODY,",
    replace: `codec: {
      decode: ([kind, ...rest], at) =>
        BODY.decode([kind === "later" ? "checks" : kind, ...rest], at),
    },`,
  },
  {
    file: "lib/model/report.ts",
    find: "  return encodeMessage(REPORT, bounded(report));\n",
    replace: `  const value = REPORT.encode(bounded(report));
    for (const result of value[1]) {
      if (result[0] === "later_outcome") result[1] = ["later", 7];
      if (result[0] === "later_end") result[3][0] = ["later", 7];
    }
    return encodeMessage({ encode: () => value }, report);\n`,
  },
];

/** A version after that one, which no longer reads what this one writes. */
const AFTER_NEXT: readonly Patch[] = [
  { file: "lib/base/version.ts", find: VERSIONS, replace: "{ min: 4, max: 6, current: 4 }" },
];

const there = { type: "file_exists", path: "/" };

Deno.test("nodes of neighbouring versions exchange batches, and say at once what they do not support", async () => {
  await using cluster = new TestCluster({ flags: ["-advertise-interval=300ms"] });
  using next = new TestBuild(NEXT);
  const origin = await cluster.add("next", { wrap: next.wrap });
  const old = await cluster.add("old");
  await cluster.together();

  const setting = await cluster.check(
    cluster.writeChecks("setting.json", { plain: there, later_setting: there }),
  );
  assertEquals([setting.code, setting.states], [1, { done: ["next", "old"] }]);
  const statuses = (node: string) =>
    ["plain", "later_setting"].map((check) => setting.result(node, check)?.status);
  assertEquals([statuses("next"), statuses("old")], [["pass", "pass"], ["pass", "error"]]);
  assertMatch(setting.result("old", "later_setting")?.reason ?? "", /^unsupported: .* setting/);

  const kind = await cluster.check(cluster.writeChecks("kind.json", { later_kind: there }));
  assertEquals([kind.code, kind.states], [1, { done: ["next", "old"] }]);
  const [, ofOld] = kind.report.nodes;
  assertMatch(ofOld?.results?.[0]?.reason ?? "", /^unsupported: this node cannot read the batch/);

  const never = { type: "file_exists", path: cluster.path("never"), action: "true", recheck: "0" };
  const file = cluster.writeChecks("later.json", {
    plain: there,
    later_outcome: there,
    later_end: never,
  });
  const asked = await old.gcheck([`-file=${file}`, "-nodes=next", "-output=json", "check"]);
  const results = JSON.parse(asked.stdout).nodes[0].results;
  assertEquals(
    results.map((
      { status, action }: { status: string; action?: { end: string } },
    ) => [status, action?.end]),
    [["pass", undefined], ["error", undefined], ["fail", "unknown"]],
  );
  assertStringIncludes(results[1].reason, 'unsupported outcome "later"');

  // What an old node does not know of a batch it hands on nevertheless.
  await origin.kill();
  const late = await cluster.add("late", {
    wrap: next.wrap,
    join: [old.address],
    // In the common one it would find what the other node of this machine ran.
    stateDirectory: cluster.path("state-of-late"),
  });
  await late.lines.wait((line) => line === "later: kept", {
    what: "a batch as it was issued",
    timeoutMs: PATIENCE_MS,
  });
});

Deno.test("a node whose version is too far off is reported as unsupported at once", async () => {
  await using cluster = new TestCluster();
  using after = new TestBuild(AFTER_NEXT);
  const old = await cluster.add("old");
  const far = await cluster.add("far", { wrap: after.wrap });
  await cluster.together();
  const file = cluster.writeChecks("plain.json", { plain: there });
  for (const [node, other, versions] of [[old, "far", [4, 3]], [far, "old", [3, 4]]] as const) {
    const { code, stdout } = await node.gcheck([`-file=${file}`, "-output=json", "check"]);
    const { nodes } = JSON.parse(stdout);
    const [theirs, own] = versions;
    const reason = `unsupported: it speaks version ${theirs} of the protocol between nodes, and ` +
      `this node version ${own}; upgrade the older one`;
    assertEquals(code, 1);
    const refused = nodes.find(({ state }: { state: string }) => state === "refused");
    assertEquals([refused.node, refused.reason], [other, reason]);
    const members = (await node.gcheck(["list-members"])).stdout;
    assertMatch(members, new RegExp(`${other} .* alive +unsupported`));
  }
});
