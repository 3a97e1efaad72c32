/** A kept file and a command that restart the daemon which runs them. */
import { assertEquals, assertMatch } from "@std/assert";
import { PATIENCE_MS, withCluster } from "../../../support/cluster.ts";
import { eventually } from "../../../support/process.ts";
import { RestartingCluster } from "../../../support/restarting_cluster.ts";

const kept = (cluster, action) => ({
  conf: {
    type: "file_equals",
    path: cluster.path("conf"),
    content: "new\n",
    mode: "0644",
    repair: true,
    action,
  },
});

for (const sender of [["check", "-no-wait"], ["schedule", "add", "self", "-every=1h"]]) {
  Deno.test(`a kept file of ${sender[0]} restarts its daemon once, and passes`, async () => {
    await using cluster = new RestartingCluster();
    await cluster.addNode("n0");
    const file = cluster.writeChecks("self.json", kept(cluster, cluster.upgrade));
    await cluster.origin.gcheck([...sender, "-file", file]);
    await eventually(async () => {
      assertEquals(cluster.pids().length, 1);
      const { stdout } = await cluster.origin.gcheck(["-output=json", "check", "-dry-run", file]);
      assertEquals(JSON.parse(stdout).verdict, "pass");
      assertEquals([...Deno.readDirSync(cluster.path("state/n0/detached"))], []);
    }, { timeoutMs: PATIENCE_MS });
    assertEquals(cluster.stamps(), ["n0"]);
  });
}

Deno.test("a stop of the daemon does not let a kept file pass whose action then fails", () =>
  withCluster({ size: 1 }, async (cluster) => {
    const [began, go] = ["began", "go"].map((name) => cluster.path(name));
    const action = `touch ${began}; until [ -e ${go} ]; do
      [ -e ${began} ] || exit; sleep 0.1; done; exit 4`;
    Deno.writeTextFileSync(cluster.path("conf"), "old\n");
    const file = cluster.writeChecks("slow.json", kept(cluster, action));
    const batch = (await cluster.origin.gcheck(["check", "-no-wait", file])).stdout.trim();
    await eventually(() => Deno.statSync(began));
    await cluster.node(0).leave();
    const { name } = await cluster.restart(0);
    assertEquals((await cluster.node(0).gcheck(["check", "-dry-run", file])).code, 1);
    Deno.writeTextFileSync(go, "");
    const answer = await cluster.results(batch, ({ states }) => {
      assertEquals(states, { done: [name] });
    });
    const { status, action: { code } } = answer.result(name, "conf");
    assertEquals([status, code, Deno.readTextFileSync(cluster.path("conf"))], ["fail", 4, "old\n"]);
  }));

Deno.test("run -detach has the result of a command, also over a restart of its origin", async () => {
  await using cluster = new RestartingCluster();
  await cluster.addNode("n0");
  const run = async (words, input?) => {
    const args = ["-output=json", "run", "-detach", ...words];
    const { code, stdout } = await cluster.origin.gcheck(args, { input });
    const [{ status, reason, output, exit_status }] = JSON.parse(stdout).nodes[0].results;
    return { seen: [code, status, output, exit_status], reason };
  };
  Deno.writeTextFileSync(cluster.path("job"), 'echo "$1"; cat; echo "error: no" >&2; exit 3\n');
  const failed = await run(["-script", cluster.path("job"), "-stdin", "a b"], "input\n");
  assertEquals(failed.seen, [1, "fail", "a b\ninput\nerror: no", 3]);
  assertMatch(failed.reason, /status is 3 \(error: no\), expected 0$/);
  const killed = await run(["-kill-after=1s", "echo begun; sleep 30"]);
  assertEquals([killed.seen.slice(0, 3), killed.reason], [[1, "error", "begun"], "timed out"]);
  await run(["-dry-run", cluster.upgrade]);
  assertEquals((await run([cluster.upgrade])).seen, [0, "pass", "upgraded", 0]);
  assertEquals(cluster.stamps(), ["n0"]);
  assertEquals((await cluster.origin.gcheck(["run", "-detach", "-follow", "true"])).code, 2);
});
