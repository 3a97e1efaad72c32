/**
 * What is left of a batch after `gcheck check` has ended, with real programs: members that may still
 * run it, its results at its origin and at other nodes, and its end.
 */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type {
  BatchRecord,
  NodeRecord,
  ReportRecord,
} from "../../../../lib/model/views/records/json_types.ts";
import { nodeName, PATIENCE_MS, startCluster, type TestCluster } from "../../../support/cluster.ts";
import type { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import { eventually } from "../../../support/process.ts";

const [N0, N1, N2] = [0, 1, 2].map(nodeName) as [string, string, string];
const MINUTE_MS = 60_000;

async function startThree(): Promise<TestCluster> {
  await using starting = new AsyncDisposableStack();
  const cluster = starting.use(await startCluster({ size: 3, flags: ["-advertise-interval=1s"] }));
  await cluster.node(1).waitFor("join", { name: N2, timeoutMs: PATIENCE_MS });
  starting.move();
  return cluster;
}

/** Kills the last node and waits until the first one holds it failed. */
async function loseLast(cluster: TestCluster): Promise<void> {
  await cluster.node(2).kill();
  await cluster.origin.waitFor("failed", { name: N2, timeoutMs: PATIENCE_MS });
}

function nodeOf(report: ReportRecord, name: string): NodeRecord | undefined {
  return report.nodes.find(({ node }) => node === name);
}

async function lineOf(node: GossipcheckNode, batch: string): Promise<string> {
  const { stdout } = await node.gcheck(["results"]);
  return stdout.split("\n").find((line) => line.startsWith(batch)) ?? "";
}

function passingFile(cluster: TestCluster): string {
  return cluster.writeChecks("passing.json", {
    folder: { type: "file_exists", path: cluster.directory },
  });
}

Deno.test("members that may still run a batch are named, and until when; with an action for 15 minutes", async () => {
  await using cluster = await startThree();
  const withAction = cluster.writeStampCheck();
  await loseLast(cluster);
  for (const [file, minutes] of [[withAction, 15], [passingFile(cluster), 60]] as const) {
    const { report } = await cluster.check(file);
    const leftMs = Date.parse(String(report.expires_at)) - Date.now();
    assert(leftMs > (minutes - 3) * MINUTE_MS && leftMs <= minutes * MINUTE_MS, `${leftMs}`);
    assertEquals(nodeOf(report, N2)?.owed_until, report.expires_at);
    assertEquals(nodeOf(report, N1)?.owed_until, undefined);
    assertEquals(report.summary["owed"], 1);
  }
  const text = await cluster.origin.gcheck([`-file=${withAction}`, "check"]);
  const owed = /^still to run the batch, until \d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ \(1\): n02$/m;
  assertMatch(text.stdout, owed);
  const batch = /^batch (\S+)/.exec(text.stdout)?.[1] ?? "";
  assertMatch((await cluster.origin.gcheck(["results", batch])).stdout, owed);
  assertMatch(await lineOf(cluster.origin, batch), /1 still to run it, expires in 1[34]m .* 2\/3 /);
  const listed = await cluster.origin.gcheck(["-output=json", "results"]);
  const { batches } = JSON.parse(listed.stdout) as { batches: BatchRecord[] };
  assertEquals(batches.find((each) => each.batch === batch)?.counts?.["owed"], 1);
  const sent = await cluster.origin.gcheck([`-file=${withAction}`, "-no-wait", "check"]);
  assertMatch(sent.stderr, /^gcheck: still to run the batch, until \S+Z \(1\): n02$/m);

  const cancelled = await cluster.origin.gcheck(["cancel", sent.stdout.trim()]);
  assertEquals(cancelled.code, 0);
  const after = await cluster.origin.gcheck(["results", sent.stdout.trim()]);
  assertEquals(/still to run/.test(after.stdout), false, after.stdout);

  const before = cluster.stamps().filter((name) => name === N2).length;
  await cluster.restart(2);
  await cluster.results(batch, ({ states }) => assertEquals(states, { done: [N0, N1, N2] }));
  const done = await cluster.origin.gcheck(["results", batch]);
  assertEquals(/still to run/.test(done.stdout), false, done.stdout);
  assertMatch(await lineOf(cluster.origin, batch), / finished .* 3\/3 /);
  await eventually(() => {
    // The two with the action that were not cancelled.
    assertEquals(cluster.stamps().filter((name) => name === N2).length, before + 2);
  }, { timeoutMs: PATIENCE_MS });
});

Deno.test("without the origin, the results of another node are said to be a part", async () => {
  await using cluster = await startThree();
  const { report } = await cluster.check(passingFile(cluster));
  const batch = String(report.batch);
  const other = cluster.node(1);
  const cancelled = await other.gcheck(["cancel", batch]);
  assertStringIncludes(
    cancelled.stdout,
    "is cancelled wherever it had not ended",
  );
  await cluster.origin.leave();
  await other.waitFor("left", { name: N0 });
  const text = await other.gcheck(["results", batch]);
  assertEquals(text.code, 3);
  assertStringIncludes(text.stdout, "INCOMPLETE");
  assertStringIncludes(text.stdout, `${N0} has the results of all nodes, and does not answer`);
  assertEquals(text.stdout.includes("PASS"), false);
  const asJson = await other.gcheck(["-output=json", "results", batch]);
  const document = JSON.parse(asJson.stdout) as ReportRecord;
  assertEquals([asJson.code, document.exit_status], [3, 3]);
  assertEquals([document.partial, document.origin], [true, N0]);
  assertEquals(document.nodes.map(({ node }) => node), [N1]);
  const asLines = await other.gcheck(["-output=jsonl", "results", batch]);
  assertEquals(asLines.code, 3);
  const last = JSON.parse(asLines.stdout.trim().split("\n").at(-1) ?? "") as ReportRecord;
  assertEquals([last.batch, last.partial, last.origin], [batch, true, N0]);
});

Deno.test("a batch that has ended says so when it is cancelled, and is listed as finished", async () => {
  await using cluster = await startThree();
  const { report } = await cluster.check(passingFile(cluster));
  const batch = String(report.batch);
  assertMatch(await lineOf(cluster.origin, batch), / finished /);
  const text = await cluster.origin.gcheck(["cancel", batch]);
  assertEquals(text.code, 0);
  assertStringIncludes(text.stdout, `batch ${batch} had ended: all 3 nodes had reported`);
  const second = await cluster.check(passingFile(cluster));
  const asJson = await cluster.origin.gcheck([
    "-output=json",
    "cancel",
    String(second.report.batch),
  ]);
  assertEquals(JSON.parse(asJson.stdout), {
    batch: second.report.batch,
    cancelled: true,
    ended: true,
  });
  // What every member had run stays a success.
  assertEquals((await cluster.origin.gcheck(["results", batch])).code, 0);
  const again = await cluster.origin.gcheck(["cancel", batch]);
  assertStringIncludes(again.stdout, "is cancelled");
});

Deno.test("results of a batch are shown as they stand, and with -timeout are waited for", async () => {
  await using cluster = await startThree();
  const goOn = cluster.path("go-on");
  const file = cluster.writeStampCheck({
    before: `while [ -e '${cluster.directory}' ] && ! [ -e '${goOn}' ]; do sleep 0.05; done`,
  });
  const sent = await cluster.origin.gcheck([`-file=${file}`, "-no-wait", "check"]);
  const batch = sent.stdout.trim();
  const now = await cluster.origin.gcheck(["results", batch]);
  assertEquals(now.code, 3);
  const soon = await cluster.origin.gcheck(["results", batch, "-timeout=1s"]);
  assertEquals(soon.code, 3);
  const waiting = cluster.origin.gcheck(["results", batch, `-timeout=${PATIENCE_MS}ms`], {
    timeoutMs: 2 * PATIENCE_MS,
  });
  Deno.writeTextFileSync(goOn, "");
  const whole = await waiting;
  assertEquals(whole.code, 1, whole.stdout);
  assertStringIncludes(whole.stdout, "3 nodes answered");
  const help = await cluster.origin.gcheck(["help", "results"]);
  assertStringIncludes(help.stdout.replace(/\s+/g, " "), "With -timeout it waits");
});
