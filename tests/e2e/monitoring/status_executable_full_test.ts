/** `gcheck status` and `gcheck history` with real daemons. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type { StatusRecord } from "../../../lib/model/views/records/fleet_records.ts";
import { withCluster } from "../../support/cluster.ts";
import type { GossipcheckNode } from "../../support/gossipcheck_node.ts";
import { eventually } from "../../support/process.ts";
import { commandOf } from "../../support/programs.ts";
import { CONTROL_C, TerminalSession } from "../../support/terminal.ts";

async function gcheck(node: GossipcheckNode, line: string, status = 0): Promise<string> {
  const { code, stdout, stderr } = await node.gcheck(line.split(" "));
  assertEquals(code, status, `${line}: ${stdout}${stderr}`);
  return stdout + stderr;
}

/** Waits until the members that are not `ok` are these. */
async function until(node: GossipcheckNode, wanted: Record<string, string>): Promise<StatusRecord> {
  let record: StatusRecord;
  await eventually(async () => {
    record = JSON.parse((await node.gcheck(["status", "-output", "json"])).stdout);
    const bad = record.nodes.filter(({ standing }) => standing !== "ok");
    assertEquals(Object.fromEntries(bad.map(({ node, standing }) => [node, standing])), wanted);
  });
  return record!;
}

Deno.test("status and history survive a killed collector, a restart of all, and a new node", (t) =>
  withCluster({ size: 4 }, async (cluster) => {
    const at = (name: string) => cluster.node(cluster.names.indexOf(name));
    const file = cluster.writeChecks("base.json", {
      motd: {
        type: "file_exists",
        path: cluster.path("motd-{{node.name}}"),
        action: `touch ${cluster.path("motd")}-$GOSSIPCHECK_NODE; echo written`,
      },
      data: { type: "file_exists", path: cluster.path("data-{{node.name}}") },
    });
    const fix = (name: string) => Deno.writeTextFileSync(cluster.path(`data-${name}`), "");
    for (const name of [...cluster.names, "n04"]) fix(name);
    assertStringIncludes(await gcheck(cluster.origin, "status", 3), "there is no schedule");
    await cluster.together();
    await gcheck(cluster.origin, `schedule add base -file ${file} -every 1s`);
    const { collectors } = await until(cluster.origin, {});
    const victim = collectors[0]!;
    const reader = cluster.names.findLast((name) => name !== victim)!;

    await t.step(
      "a failure shows on another node, also with -watch, and -nodes selects",
      async () => {
        await using watch = new TerminalSession(
          commandOf("gcheck", ["-server", at(reader).clientAddress, "status", "-watch"]),
        );
        await watch.waitFor(/PASS/);
        Deno.removeSync(cluster.path(`data-${victim}`));
        await watch.waitFor(/PASS[^]*\[J[^]*FAIL {2}1 check fails on /);
        await watch.type(CONTROL_C);
        assertEquals((await watch.ended()).code, 130);
        await until(at(reader), { [victim]: "failing" });
        assertMatch(await gcheck(at(reader), "status", 1), RegExp(`\n${victim} +base/data +fail `));
        assertMatch(await gcheck(at(victim), `status -v -nodes ${reader}`), /base\/data +pass/);
        assertStringIncludes(await gcheck(at(reader), "status -output nagios", 2), "CRITICAL");
        assertStringIncludes(await gcheck(at(reader), "status -nodes n9", 2), "no member is named");
      },
    );

    await t.step("a killed collector is failed, with its last known state", async () => {
      await at(victim).kill();
      await at(reader).waitFor("failed", { name: victim });
      await until(at(reader), { [victim]: "failed" });
      assertMatch(await gcheck(at(reader), "status", 3), /base\/data +fail +last known: /);
      await eventually(async () => {
        const history = await gcheck(at(reader), "history", 3);
        assertMatch(history, RegExp(`${victim} +member failed +seen by`));
      });
    });

    await t.step("the state and the history are there after a restart of all", async () => {
      await Promise.all(cluster.nodes.filter(({ name }) => name !== victim).map((n) => n.leave()));
      for (const index of cluster.names.keys()) await cluster.restart(index);
      await until(at(reader), { [victim]: "failing" });
      const history = await gcheck(at(reader), "history -v -since 1h base");
      assertMatch(history, /base\/motd +repaired .*exit 0: written/);
      assertEquals(history.match(/base\/data +fail/g)?.length, 1);
      assertStringIncludes(await gcheck(at(reader), "history mtod"), 'check is named "mtod"');
    });

    await t.step("a new node is in the status, and has that of the others", async () => {
      fix(victim);
      const added = await cluster.add("n04");
      await eventually(async () => {
        assertEquals(await gcheck(added, "status"), "PASS  5 nodes answered: 10 passed\n");
      });
    });
  }));
