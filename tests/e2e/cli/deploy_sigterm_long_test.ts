/** A cancelled CI job sends SIGTERM to `gcheck`. */
import { assertEquals } from "@std/assert";
import { startCluster } from "../../support/cluster.ts";
import { gcheck } from "../../support/fakes/fake_daemon.ts";
import { TestProcess } from "../../support/process.ts";

Deno.test("after SIGTERM, deploy and rollback say how to continue, and exit with 143", async () => {
  await using cluster = await startCluster({ size: 2 });
  const path = cluster.path("conf-{{node.name}}");
  const deploy = (content) => {
    const conf = { type: "file_equals", path, content, mode: "0644", repair: true };
    return ["deploy", cluster.writeChecks("app.json", { conf }), "-nodes=*"];
  };
  const finish = async (args) => {
    const { code, stdout, stderr } = await cluster.origin.gcheck([...args, "-stage-delay=0s"]);
    assertEquals(code, 0, stdout + stderr);
  };
  const terminate = async (args) => {
    const server = ["-server", cluster.origin.clientAddress];
    await using client = new TestProcess(gcheck(...server, ...args, "-stage-delay=1m"));
    await client.stdout.wait((line) => line.includes("watching"), { what: "watch of the canary" });
    assertEquals((await client.stop("SIGTERM")).code, 143);
    const advice = "gcheck: interrupted; repeat the command to continue";
    await client.stderr.wait((line) => line.startsWith(advice), { what: "advice" });
  };
  await finish(deploy("one"));
  await terminate(deploy("two"));
  await finish(deploy("two"));
  await terminate(["rollback", "app"]);
});
