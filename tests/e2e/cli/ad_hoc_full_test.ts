/** Dry runs, and batches for the members that failed in an earlier one, with real programs. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { exists } from "../../../lib/base/deno/storage/exists.ts";
import { TestCluster } from "../../support/cluster.ts";
import { TestBuild } from "../../support/test_build.ts";

/** A node of a version from before dry runs. */
const BEFORE = [{ file: "lib/model/body.ts", find: " dry_run: {", replace: " other_kind: {" }];

Deno.test("a dry run starts nothing on any node, whatever its version, and the failed can be asked again", async () => {
  await using cluster = new TestCluster();
  using before = new TestBuild(BEFORE);
  const free = await cluster.add("free");
  const strict = await cluster.add("strict", { flags: ["-no-actions", "-tags=role=db"] });
  await cluster.add("old", { wrap: before.wrap });
  await cluster.together();
  const made = cluster.path("made");
  const action = `touch '${made}'`;
  const file = cluster.writeChecks("checks.json", {
    missing: { type: "file_exists", path: made, action },
    there: { type: "file_exists", path: "/", action },
  });

  const dry = await cluster.check(file, ["-dry-run", "-batch-size=1"]);
  const found = (node: string, check: string) => {
    const { status, action, reason = "" } = dry.result(node, check) ?? {};
    return [status, action?.command ?? action?.reason ?? reason];
  };
  const refusal = "this node runs no actions (-no-actions)";
  assertEquals([dry.code, dry.states], [1, { done: ["free", "old", "strict"] }]);
  assertEquals(found("free", "missing"), ["fail", action]);
  assertEquals(found("free", "there"), ["pass", ""]);
  assertEquals(found("strict", "missing"), ["fail", refusal]);
  assertEquals(found("strict", "there"), ["pass", refusal]);
  const [ofOld] = dry.report.nodes.find(({ node }) => node === "old")?.results ?? [];
  assertMatch(ofOld?.reason ?? "", /^unsupported: this node cannot read the batch/);

  const command = await free.gcheck(["-dry-run", "run", action]);
  assertEquals(command.code, 1);
  assertMatch(command.stdout, /strict +command +error +this node runs no actions/);
  assertStringIncludes(command.stdout, "nothing was changed; target (3): free, old, strict\n");
  assertEquals(exists(made), false);
  assertMatch((await free.gcheck(["results"])).stdout, / dry run: \$ /);

  const onDb = { type: "file_exists", path: made, only_if: "role=db" };
  const first = await cluster.check(cluster.writeChecks("db.json", { db: onDb }));
  assertEquals(first.code, 1);
  const batch = String(first.report.batch);
  Deno.writeTextFileSync(made, "");
  const again = await cluster.check(file, [`-failed-of=${batch}`]);
  assertEquals([again.code, again.states], [0, { done: ["strict"] }]);
  assertEquals(again.stderr, `gcheck: target (1): strict: 1 failed in batch ${batch}\n`);
  const nobody = await free.gcheck([`-failed-of=${again.report.batch}`, "run", `rm '${made}'`]);
  assertEquals([nobody.code, nobody.stdout], [0, ""]);
  assertMatch(
    nobody.stderr,
    /^gcheck: no member of the target failed in batch .*: nothing was sent/,
  );
  const elsewhere = await strict.gcheck([`-failed-of=${batch}`, "run", "true"]);
  assertEquals(elsewhere.stderr, again.stderr);
});
