/** The files of a daemon are removed or replaced while it runs. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { join } from "@std/path";
import { TestCluster } from "../../../support/cluster.ts";
import { httpUrlOf } from "../../../support/http_client.ts";
import { runCommand } from "../../../support/process.ts";

/** By node: what happens to the files in its directory, and what its result then says. */
const FAULTS: Readonly<Record<string, readonly [(path: string) => unknown, string]>> = {
  directory: [(path) => Deno.removeSync(path, { recursive: true }), "No such file or directory"],
  database: [(path) => Deno.removeSync(join(path, "state.db")), "was removed or replaced"],
  log: [(path) => Deno.removeSync(join(path, "state.db-wal")), "was removed or replaced"],
  fifo: [async (path) => {
    const audit = join(path, "audit.log");
    Deno.removeSync(audit);
    await runCommand({ program: "mkfifo", args: [audit] });
  }, "is not a regular file; move it away"],
};

Deno.test("a node whose state or audit log was removed or replaced says so, and starts no action", async () => {
  await using cluster = new TestCluster();
  await cluster.add("origin");
  for (const name of Object.keys(FAULTS)) {
    await cluster.add(name, { stateDirectory: cluster.path(`own-${name}`) });
  }
  await cluster.together();
  const file = cluster.writeStampCheck();
  await cluster.check(file);
  assertEquals(cluster.stamps(), cluster.names.toSorted());
  for (const [name, [cause]] of Object.entries(FAULTS)) {
    await cause(join(cluster.path(`own-${name}`), name));
  }
  const answer = await cluster.check(file);
  assertEquals(cluster.stamps(), [...cluster.names, "origin"].toSorted());
  for (const [name, [, expected]] of Object.entries(FAULTS)) {
    const result = answer.result(name, "stamp");
    assertStringIncludes(result?.action?.reason ?? result?.reason ?? "", expected, name);
  }
});

Deno.test("HTTP is still served after the state directory was removed", async () => {
  await using cluster = new TestCluster();
  const node = await cluster.add("a", { flags: ["-http=127.0.0.1:0"] });
  Deno.removeSync(cluster.path("state/a"), { recursive: true });
  const ask = async () => await (await fetch(`${httpUrlOf(node)}readyz`)).text();
  assertEquals(await Promise.all([ask(), ask(), ask()]), ["ok\n", "ok\n", "ok\n"]);
  await node.leave();
});
