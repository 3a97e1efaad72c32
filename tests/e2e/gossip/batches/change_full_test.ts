/**
 * Changes through the real programs: the order of batches on a node that returns, and roll-outs that
 * stop, pause and resume, in a script and on a terminal.
 * @module
 */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type { ReportRecord } from "../../../../lib/model/views/records/json_types.ts";
import { PATIENCE_MS, startCluster, TestCluster } from "../../../support/cluster.ts";
import type { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import { eventually, mustRun } from "../../../support/process.ts";
import { commandOf } from "../../../support/programs.ts";
import { CONTROL_C, TerminalSession } from "../../../support/terminal.ts";

/** Runs the current `gcheck`, also for a daemon of an earlier release. */
function gcheck(node: GossipcheckNode, ...args: string[]) {
  return node.gcheck(args, { unwrapped: true, timeoutMs: 2 * PATIENCE_MS });
}

async function report(node: GossipcheckNode, ...args: string[]): Promise<ReportRecord> {
  const { stdout, stderr } = await gcheck(node, "-output=json", ...args);
  assert(stdout !== "", stderr);
  return JSON.parse(stdout);
}

function lines(path: string): string[] {
  return Deno.readTextFileSync(path).split("\n").slice(0, -1);
}

function soon(check: () => void): Promise<void> {
  return eventually(check, { timeoutMs: PATIENCE_MS });
}

/** The flag that signs with a new key. */
async function signFlag(cluster: TestCluster): Promise<string> {
  const key = cluster.path("key");
  await mustRun(commandOf("gcheck", ["keygen", "-sign", `-out=${key}`]));
  return `-sign=${key}`;
}

Deno.test("changes to a cluster of three", async (test) => {
  await using cluster = await startCluster({ size: 3 });
  const { origin } = cluster;

  await test.step("a node that returns runs what it missed in order, signed batches too", async () => {
    const sign = await signFlag(cluster);
    const log = `${cluster.path("log")}-$GOSSIPCHECK_NODE`;
    const onlyLate = `[ $GOSSIPCHECK_NODE != n02 ] ||`;
    await cluster.node(2).leave();
    await report(origin, "run", `${onlyLate} sleep 1; echo 1 >> ${log}`);
    await report(cluster.node(1), sign, "run", `${onlyLate} sleep 0.5; echo 2 >> ${log}`);
    await report(origin, "run", `echo 3 >> ${log}`);
    await cluster.restart(2, { join: [origin.address] });
    await soon(() => assertEquals(lines(cluster.path("log-n02")), ["1", "2", "3"]));
  });

  await test.step("a guarded repair that is sent three times at once acts once", async () => {
    const [path, gate] = [cluster.path("guarded"), cluster.path("open")];
    const action = `until [ -e ${gate} ]; do sleep 0.1; done; echo line >> ${path}`;
    const file = cluster.writeChecks("guard.json", { line: { type: "file_exists", path, action } });
    const send = () => report(origin, `-file=${file}`, "-nodes=n01", "-no-wait", "check");
    const sent = [await send(), await send(), await send()];
    Deno.writeTextFileSync(gate, "");
    for (const { batch } of sent) {
      assertEquals((await gcheck(origin, `-timeout=${PATIENCE_MS}ms`, "results", batch!)).code, 0);
    }
    assertEquals(lines(path), ["line"]);
  });

  await test.step("a canary fails, -failed-of names the skipped, and resume runs on them", async () => {
    const [ready, ran] = [cluster.path("ready"), cluster.path("ran")];
    const command = `echo $GOSSIPCHECK_NODE >> ${ran}; test -e ${ready}`;
    const stages = ["-batch-size=1,100%", "-max-failures=10%", "-stage-delay=100ms"];
    const stopped = await report(origin, ...stages, "run", command);
    const stage = { stage: 1, stages: 2, failures: 1, max_failures: 0, stopped: true };
    assertEquals(stopped.rollout, stage);
    const again = await gcheck(origin, `-failed-of=${stopped.batch}`, "run", "true");
    assertMatch(again.stderr, /left out, skipped in batch \w+ \(2\): n.* resume /);
    Deno.writeTextFileSync(ready, "");
    const { summary } = await report(cluster.node(1), "resume", stopped.batch!);
    assertEquals([summary.passed, summary.failed, lines(ran).sort()], [2, 1, cluster.names]);
  });

  await test.step("Control-C on a terminal pauses, and says how to continue", async () => {
    const ran = cluster.path("canary");
    const args = ["-batch-size=1,2", "-stage-delay=1h", "run", `echo x >> ${ran}`];
    await using session = new TerminalSession(
      commandOf("gcheck", ["-server", origin.clientAddress, ...args]),
    );
    await session.waitFor(/stage 2/);
    await session.type(CONTROL_C);
    const { code, screen } = await session.ended();
    assertEquals(code, 130);
    const [, id = ""] = /roll-out (\w+) is paused[^]* resume \1\n.* cancel \1\n/.exec(screen) ??
      [];
    assert(id !== "", screen);
    assertStringIncludes((await gcheck(origin, "results", id)).stdout, "paused at stage 1 of 2");
    assertEquals([(await gcheck(cluster.node(2), "pause", id)).code, lines(ran).length], [0, 1]);
    assertEquals([(await gcheck(origin, "resume", id)).code, lines(ran).length], [0, 3]);
  });

  await test.step("an -expires that may be too short gets a warning, one that is gets refused", async () => {
    const tight = await gcheck(origin, "-batch-size=1", "-expires=50s", "run", "true");
    assertEquals(tight.code, 0);
    assertStringIncludes(tight.stderr, "-expires 50s may end the roll-out early: it has 3 stages");
    const short = await gcheck(
      origin,
      "-batch-size=1",
      "-stage-delay=1m",
      "-expires=2m",
      "run",
      "true",
    );
    assertEquals([short.code, short.stderr.includes("raise -expires")], [2, true]);
  });
});
