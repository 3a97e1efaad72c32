/** Repairs that are verified: the check runs again after its action, with real programs. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { PATIENCE_MS, type TestCluster, withCluster } from "../../../support/cluster.ts";
import type { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import { eventually } from "../../../support/process.ts";

/** A check that `touch`es its own path, as the first example of the documentation. */
function touching(path: string, more: Readonly<Record<string, string>> = {}) {
  return { type: "file_exists", path, action: `touch '${path}'`, ...more };
}

/** A check whose action exits with 0 and does not help, and how often the action ran. */
function useless(cluster: TestCluster, more: Readonly<Record<string, string>> = {}) {
  const action = `echo "$GOSSIPCHECK_NODE" >> '${cluster.path("runs")}'`;
  return { type: "file_exists", path: cluster.path("never-there"), action, ...more };
}

/** The records of a node's audit log with an event, without their times. */
function audited(cluster: TestCluster, event: string): Record<string, unknown>[] {
  const path = `${cluster.path("state")}/${cluster.origin.name}/audit.log`;
  const records = Deno.readTextFileSync(path).trimEnd().split("\n")
    .map((line) => JSON.parse(line) as Record<string, unknown>);
  return records.filter((record) => record["event"] === event);
}

async function send(node: GossipcheckNode, file: string): Promise<string> {
  const { code, stdout, stderr } = await node.gcheck([`-file=${file}`, "-no-wait", "check"]);
  assertEquals([code, stderr], [0, ""]);
  return stdout.trim();
}

/** Waits until the action of the batch has ended and the check is about to run again. */
async function repairing(cluster: TestCluster): Promise<void> {
  await eventually(() => assertEquals(audited(cluster, "action_ended").length, 1), {
    timeoutMs: PATIENCE_MS,
  });
}

Deno.test("a repair that helped is repaired in every output, and a roll-out continues after it", async () => {
  await withCluster({ size: 2 }, async (cluster) => {
    const path = cluster.path("made");
    const file = cluster.writeChecks("touch.json", { r: touching(path) });
    const answer = await cluster.check(file, ["-batch-size=1"]);
    assertEquals(answer.code, 0, answer.stderr);
    assertEquals(answer.states, { done: cluster.names });
    const { passed, repaired, failed } = answer.report.summary;
    assertEquals([passed, repaired, failed], [1, 1, 0]);
    const results = answer.report.nodes.flatMap(({ results = [] }) => results);
    assertEquals(results.map(({ status }) => status).sort(), ["pass", "repaired"]);
    const found = results.find(({ status }) => status === "repaired");
    assertEquals([found?.reason, found?.action?.code], [`${path} does not exist`, 0]);

    const batch = String(answer.report.batch);
    const cases: [string[], number, string][] = [
      [["results", batch], 0, "PASS  2 nodes answered: 1 passed, 1 repaired"],
      [["results", batch], 0, `  repaired  ${path} does not exist  exit 0`],
      [["results", batch, "-strict"], 1, "FAIL  2 nodes answered: 1 passed, 1 repaired"],
      [["results", batch, "-output=jsonl"], 0, '"status":"repaired"'],
    ];
    for (const [args, code, text] of cases) {
      const shown = await cluster.origin.gcheck(args);
      assertEquals([shown.code, shown.stderr], [code, ""]);
      assertStringIncludes(shown.stdout, text);
    }
    const strictJson = await cluster.origin.gcheck(["results", batch, "-strict", "-output=json"]);
    assertEquals(JSON.parse(strictJson.stdout).exit_status, 1);

    // Nothing to repair the second time: the strict status is 0.
    assertEquals((await cluster.check(file, ["-strict"])).code, 0);
  });
});

Deno.test("the log and the audit log say that an action helped, and that one did not", async () => {
  await withCluster({ size: 1 }, async (cluster) => {
    const file = cluster.writeChecks("both.json", {
      helped: touching(cluster.path("made")),
      did_not: useless(cluster, { recheck: "300ms" }),
      exits: useless(cluster, { action: "exit 3" }),
      once: useless(cluster, { recheck: "0" }),
    });
    const answer = await cluster.check(file);
    const never = `${cluster.path("never-there")} does not exist`;
    const outcomes = answer.report.nodes[0]?.results
      ?.map(({ check, status, reason, action }) => [check, status, reason, action?.code]);
    assertEquals(
      [answer.code, outcomes],
      [1, [
        ["helped", "repaired", `${cluster.path("made")} does not exist`, 0],
        ["did_not", "fail", `still failing 300ms after the action: ${never}`, 0],
        ["exits", "fail", never, 3],
        ["once", "fail", never, 0],
      ]],
    );
    const done = await cluster.origin.events.wait(({ event }) => event === "batch_done", {
      what: "the end of the batch",
    });
    const { checks, notPassing, repaired, actions } = done.fields;
    assertEquals([checks, notPassing, repaired, actions], [4, 3, 1, 4]);
    const ended = audited(cluster, "action_ended").map(({ check, outcome }) => [check, outcome]);
    assertEquals(ended.sort(), [
      ["did_not", "exit 0"],
      ["exits", "exit 3"],
      ["helped", "exit 0"],
      ["once", "exit 0"],
    ]);
    const again = audited(cluster, "recheck_ended").map(({ check, outcome }) => [check, outcome]);
    assertEquals(again.sort(), [
      ["did_not", `fail: still failing 300ms after the action: ${never}`],
      ["helped", "repaired"],
    ]);
  });
});

Deno.test("a repair that takes effect after its action has ended is seen", async () => {
  await withCluster({ size: 1 }, async (cluster) => {
    const path = cluster.path("late");
    const action = `(sleep 0.7; touch '${path}') > '${cluster.path("output")}' 2>&1 &`;
    const file = cluster.writeChecks("late.json", { late: touching(path, { action }) });
    const answer = await cluster.check(file);
    assertEquals([answer.code, answer.result("n00", "late")?.status], [0, "repaired"]);
  });
});

Deno.test("cancel ends the wait for a repair, and its result says so", async () => {
  await withCluster({ size: 1 }, async (cluster) => {
    const file = cluster.writeChecks("hour.json", { r: useless(cluster, { recheck: "1h" }) });
    const first = await send(cluster.origin, file);
    await repairing(cluster);
    assertEquals((await cluster.origin.gcheck(["cancel", first])).code, 0);
    const cancelled = await cluster.results(first, ({ states }) => assert("done" in states));
    const { status, reason, action } = cancelled.result("n00", "r") ?? {};
    assertEquals([cancelled.code, status, action?.code], [1, "fail", 0]);
    assertStringIncludes(String(reason), "the batch was cancelled");
  });
});

Deno.test("after SIGTERM or a kill the next session checks again, and runs no action twice", async () => {
  await withCluster({ size: 1 }, async (cluster) => {
    for (const [index, end] of (["leave", "kill"] as const).entries()) {
      const path = cluster.path(end);
      const { action } = useless(cluster, {});
      const check = touching(path, { action, recheck: "1h" });
      const batch = await send(cluster.origin, cluster.writeChecks("hour.json", { r: check }));
      await eventually(() => assertEquals(audited(cluster, "action_ended").length, index + 1));
      // The journal is written after the audit log, and in order: a later batch waits for this record.
      await cluster.check(
        cluster.writeChecks("next.json", { n: { type: "file_exists", path: "/" } }),
      );
      await cluster.origin[end]();
      Deno.writeTextFileSync(path, "");
      await cluster.restart(0);
      const answer = await cluster.results(batch, ({ states }) => assert("done" in states));
      const result = answer.result("n00", "r");
      assertEquals([answer.code, result?.status, result?.action?.code], [0, "repaired", 0]);
    }
    assertEquals(cluster.stamps(), ["n00", "n00"]);
  });
});

Deno.test("recheck is refused where it cannot have a meaning, and local-check repairs nothing", async () => {
  await withCluster({ size: 1 }, async (cluster) => {
    const path = cluster.path("made");
    const cases: [Record<string, unknown>, string][] = [
      [{ type: "file_exists", path, recheck: "5s" }, 'field "recheck": has no effect without'],
      [{ ...touching(path), recheck: "25h" }, 'is out of range: "25h"; expected 0 to 24h'],
      [{ ...touching(path), recheck: "soon" }, 'is not a duration: "soon"'],
      [{ ...touching(path), recheck: 10 }, "must be a string"],
    ];
    for (const [check, text] of cases) {
      const file = cluster.writeChecks("bad.json", { r: check });
      const { code, stderr } = await cluster.origin.gcheck([`-file=${file}`, "check"]);
      assertEquals(code, 2);
      assertStringIncludes(stderr, text);
    }
    const file = cluster.writeChecks("touch.json", { r: touching(path) });
    const strict = await cluster.origin.gcheck([`-file=${file}`, "-no-wait", "-strict", "check"]);
    assertEquals(strict.code, 2);
    assertStringIncludes(strict.stderr, "flag -strict");
    const local = await cluster.origin.gcheck([`-file=${file}`, "local-check"]);
    assertEquals([local.code, local.stdout.includes("fail")], [1, true]);
    assertEquals(
      [...Deno.readDirSync(cluster.directory)].some(({ name }) => name === "made"),
      false,
    );
  });
});
