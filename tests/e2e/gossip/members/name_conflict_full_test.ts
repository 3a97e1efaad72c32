/** Two machines with one name: the second does not join, and what exists nevertheless is shown. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { join } from "@std/path";
import { exists } from "../../../../lib/base/deno/storage/exists.ts";
import { type TestCluster, withCluster } from "../../../support/cluster.ts";
import { freePort } from "../../../support/free_port.ts";
import { GoPeer } from "../../../interop/support/go_peer.ts";
import { buildGoTool, missingForGo } from "../../../support/go_tools.ts";
import { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import { eventually, mustRun } from "../../../support/process.ts";

const missingGo = await missingForGo();
const hasMachineId = ["/etc/machine-id", "/var/lib/dbus/machine-id"]
  .some((path) => exists(path) && /^[0-9a-f]{32}$/m.test(Deno.readTextFileSync(path)));

/** Starts a daemon that is expected to end by itself; its status and its last line. */
async function ends(
  cluster: TestCluster,
  options: Parameters<typeof GossipcheckNode.start>[0],
): Promise<{ code: number; line: string; node: GossipcheckNode }> {
  const node = await GossipcheckNode.start(options);
  await using _ = node;
  const { code } = await node.status;
  assert(cluster.nodes.length > 0);
  // Only then all of its output has been read.
  await node[Symbol.asyncDispose]();
  return { code, line: node.lines.all.at(-1) ?? "", node };
}

Deno.test("a daemon whose name a live member has does not join, says so and ends with status 5", async () => {
  await withCluster({ size: 3, flags: [] }, async (cluster) => {
    const holder = cluster.node(1);
    const { code, line, node } = await ends(cluster, {
      name: holder.name,
      join: [cluster.origin.address],
      stateDirectory: cluster.path("other"),
    });
    assertEquals(
      line,
      `gossipcheckd: the name "n01" is in use by the live member at ${holder.address}; ` +
        "give this node another -name, or stop the other one",
    );
    assertEquals(code, 5);
    assertEquals(node.events.all.filter(({ event }) => event === "join"), []);
    const { states, report } = await cluster.check(cluster.writeStampCheck());
    assertEquals(states, { done: cluster.names });
    assertEquals(cluster.stamps(), cluster.names);
    await eventually(async () => {
      const members = await cluster.origin.members();
      assertEquals(members.get(holder.name)?.address, holder.address);
      assertEquals((await cluster.check(cluster.writeStampCheck())).code, 1);
    }, { timeoutMs: 60_000 });
    assert(report.batch !== undefined);
  });
});

Deno.test("a copied state directory does not join beside its original, and is refused without it", async () => {
  await withCluster({ size: 2, flags: [] }, async (cluster) => {
    const original = cluster.node(1);
    await cluster.check(cluster.writeStampCheck());
    await original.leave();
    const copy = cluster.path("copy");
    await mustRun({ program: "cp", args: ["-a", cluster.path("state"), copy] });
    const start = { name: original.name, stateDirectory: copy };
    const refused = await GossipcheckNode.start(start).then(() => "", String);
    assertStringIncludes(refused, "ended with 5");
    assertMatch(
      refused.split("\n").at(-1) ?? "",
      /^gossipcheckd: state directory .*copy\/n01 is a copy of the state of the node at 127\.0\.0\.1:\d+; if .* give -state-moved once; else delete it/,
    );
    // An operator who copies it on purpose learns that the original is in use.
    const again = await cluster.restart(1);
    await again.waitFor("join", { name: cluster.origin.name, timeoutMs: 60_000 });
    const { code, line } = await ends(cluster, { ...start, flags: ["-state-moved"] });
    assertEquals(code, 5);
    assertStringIncludes(line, `in use by the live member at ${original.address}`);
    assertEquals(cluster.stamps(), cluster.names);
  });
});

Deno.test("state of another machine is refused with status 5, and used with -state-moved", {
  ignore: !hasMachineId,
}, async () => {
  await withCluster({ size: 1, flags: [] }, async (cluster) => {
    const node = await cluster.add("moved");
    await cluster.together();
    await cluster.check(cluster.writeStampCheck());
    assertEquals(cluster.stamps(), ["moved", "n00"]);
    await node.leave();
    const file = join(cluster.path("state"), "moved", "identity.json");
    const identity = JSON.parse(Deno.readTextFileSync(file));
    const machineId = "0123456789abcdef0123456789abcdef";
    Deno.writeTextFileSync(file, JSON.stringify({ ...identity, machineId }));
    const refused = await cluster.restart(1).then(() => "", String);
    assertStringIncludes(refused, "ended with 5");
    assertStringIncludes(
      refused,
      `written on another machine (machine id ${machineId}, here ${identity.machineId})`,
    );
    const moved = await cluster.restart(1, { flags: ["-state-moved"] });
    await cluster.origin.waitFor("join", { name: "moved", since: 0, timeoutMs: 60_000 });
    await moved.leave();
    // The state is this machine's from now on.
    await (await cluster.restart(1)).leave();
    assertEquals(cluster.stamps(), ["moved", "n00"]);
  });
});

Deno.test("a node that was killed comes back at another address, once its old entry has failed", async () => {
  await withCluster({ size: 3, flags: [] }, async (cluster) => {
    const killed = cluster.node(1);
    await killed.kill();
    const bind = `127.0.0.1:${freePort()}`;
    await cluster.restart(1, { bind, join: [cluster.origin.address] });
    await eventually(async () => {
      const member = (await cluster.origin.members()).get(killed.name);
      assertEquals([member?.state, member?.address], ["alive", bind]);
    }, { timeoutMs: 120_000 });
    assertEquals((await cluster.check(cluster.writeStampCheck())).states, { done: cluster.names });
  });
});

Deno.test({
  name: "a conflict that exists is shown by list-members and check, with exit code 3" +
    (missingGo === undefined ? "" : ` (skipped, this machine lacks ${missingGo})`),
  ignore: missingGo !== undefined,
}, async () => {
  await withCluster({ size: 2, flags: [] }, async (cluster) => {
    const program = await buildGoTool("peer");
    // A memberlist node does not end if its name is in use.
    await using intruder = await GoPeer.start({
      program,
      name: cluster.node(1).name,
      join: [cluster.origin.address],
    });
    await eventually(async () => {
      const { stdout } = await cluster.origin.gcheck(["list-members"]);
      assertMatch(stdout, new RegExp(`n01 .*name conflict with ${intruder.address}`));
      assertStringIncludes(stdout, "1 name conflict");
    }, { timeoutMs: 60_000 });
    const file = cluster.writeChecks("root.json", { root: { type: "file_exists", path: "/" } });
    const { code, stdout } = await cluster.origin.gcheck([`-file=${file}`, "check"]);
    assertEquals(code, 3, stdout);
    assertStringIncludes(stdout, `name conflict: the nodes at ${cluster.node(1).address} and`);
    assertStringIncludes(stdout, "INCOMPLETE");
    const { report } = await cluster.check(file);
    assertEquals(report.name_conflicts, [
      { node: "n01", addresses: [cluster.node(1).address, intruder.address] },
    ]);
    const lines = await cluster.origin.gcheck([`-file=${file}`, "-output=jsonl", "check"]);
    assertStringIncludes(lines.stdout, "name conflict: the nodes at");
    await intruder.kill();
    await eventually(async () => assertEquals((await cluster.check(file)).code, 0), {
      timeoutMs: 60_000,
    });
  });
});
