/** Schedules through the real programs: commands, repairs, restarts, crashes and signatures. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { TestCluster, withCluster } from "../../support/cluster.ts";
import type { GossipcheckNode } from "../../support/gossipcheck_node.ts";
import { eventually } from "../../support/process.ts";
import { newSigner } from "../../support/samples/signers.ts";

async function schedule(node: GossipcheckNode, line: string, status = 0): Promise<string> {
  const { code, stdout, stderr } = await node.gcheck(["schedule", ...line.split(" ")]);
  assertEquals(code, status, `${line}: ${stdout}${stderr}`);
  return stdout + stderr;
}

function logged(node: GossipcheckNode, event: string, fields: Record<string, unknown> = {}) {
  return node.events.wait(
    (line) =>
      line.event === event && Object.entries(fields).every(([k, v]) => line.fields[k] === v),
    { what: `${event} ${JSON.stringify(fields)} on ${node.name}` },
  );
}

/** A check of the file `NAME-NODE`; its action stamps the run, and then runs `then`. */
function fileCheck(cluster: TestCluster, name: string, then: string, more = {}): string {
  const action = `echo "$GOSSIPCHECK_NODE" >> ${cluster.path("runs")}; ${then}`;
  const path = cluster.path(`${name}-{{node.name}}`);
  return cluster.writeChecks(`${name}.json`, {
    [name]: { type: "file_exists", path, action, ...more },
  });
}

function auditOf(cluster: TestCluster, node: string): Record<string, unknown>[] {
  const text = Deno.readTextFileSync(cluster.path(`state/${node}/audit.log`));
  return text.trim().split("\n").map((line) => JSON.parse(line));
}

Deno.test("a schedule is added, repairs, halts, survives restarts, and is removed", (t) =>
  withCluster({ size: 3 }, async (cluster) => {
    const touch = `touch ${cluster.path("motd")}-$GOSSIPCHECK_NODE`;
    const file = fileCheck(cluster, "motd", touch);
    const add = `add base -file ${file} -every 1s -max-repairing 1`;
    await eventually(async () => {
      for (const node of cluster.nodes) assertEquals((await node.members()).size, 3);
    });

    await t.step("add reaches all members, and each repairs once", async () => {
      const printed = await schedule(cluster.origin, add);
      assertEquals(printed, "schedule base added, version 1: on 3 of 3 members\n");
      for (const node of cluster.nodes) await logged(node, "repair_ended", { outcome: "repaired" });
      assertEquals(cluster.stamps(), cluster.names);
      assertEquals(
        auditOf(cluster, "n01").map(({ event, schedule, origin }) => [event, schedule, origin]),
        ["schedule_changed", "action_started", "action_ended", "recheck_ended"]
          .map((event) => [event, "base", "n00"]),
      );
    });

    await t.step("the same schedule changes nothing; another shows its difference", async () => {
      assertStringIncludes(await schedule(cluster.node(1), add), "base unchanged, version 1: on 3");
      assertEquals(
        await schedule(cluster.node(2), `${add.replace("-every 1s", "-every 2s")} -dry-run`),
        "- every: 1s\n+ every: 2s\nschedule base would be replaced; nothing was sent\n",
      );
      assertMatch(
        await schedule(cluster.node(2), "list"),
        /\nbase +1 +active +every 1s +1 +all\n$/,
      );
      assertStringIncludes(await schedule(cluster.origin, "show base"), "arbiters: n00,n01,n02\n");
      assertStringIncludes(await schedule(cluster.origin, "run bas", 2), "known one is base");
    });

    await t.step("a bad repair runs on one member, and on one more after resume", async () => {
      Deno.removeSync(cluster.path("runs"));
      const bad = fileCheck(cluster, "bad", "exit 1");
      const line = `add bad -file ${bad} -every 1s -max-repairing 1 -max-failures 1`;
      await schedule(cluster.origin, line);
      for (const node of cluster.nodes) await logged(node, "repair_held", { why: "halted" });
      assertEquals(cluster.stamps().length, 1);
      await schedule(cluster.node(1), "resume bad");
      await eventually(async () => {
        assertEquals(cluster.stamps().length, 2);
        assertMatch(await schedule(cluster.origin, "list"), /bad +1 +halted/);
      });
    });

    await t.step("a member that was down learns of a removal, and keeps the rest", async () => {
      await cluster.node(2).kill();
      assertStringIncludes(await schedule(cluster.origin, "remove bad", 3), "n02: unreachable");
      Deno.removeSync(cluster.path("motd-n02"));
      const node = await cluster.restart(2);
      await logged(node, "schedule_changed", { change: "removed" });
      await logged(node, "repair_ended", { schedule: "base", outcome: "repaired" });
    });

    await t.step("a new member gets the schedule from a cluster that has restarted", async () => {
      await Promise.all(cluster.nodes.map((node) => node.leave()));
      for (const index of [0, 1, 2]) await cluster.restart(index);
      await logged(await cluster.add("n03"), "repair_ended", { outcome: "repaired" });
    });
  }));

Deno.test("after a crash a repair is not started again, and a detached one is awaited", async () => {
  await using cluster = new TestCluster();
  const first = await cluster.add("n00");
  const go = cluster.path("go");
  const wait = `for i in $(seq 600); do [ -e ${go} ] && break; sleep 0.1; done`;
  const files = {
    plain: fileCheck(cluster, "plain", wait),
    apart: fileCheck(cluster, "apart", `${wait}; touch ${cluster.path("apart-n00")}`, {
      detach: true,
    }),
  };
  for (const [name, file] of Object.entries(files)) {
    await schedule(first, `add ${name} -file ${file} -every 1s -max-repairs 1 -max-repairing 1`);
  }
  await eventually(() => assertEquals(cluster.stamps().length, 2));
  await first.kill();
  const second = await cluster.restart(0);
  await logged(second, "repair_ended", { schedule: "plain", action: "interrupted" });
  await logged(second, "repair_held", { schedule: "plain", why: "max_repairs" });
  Deno.writeTextFileSync(go, "");
  await logged(second, "repair_ended", { schedule: "apart", outcome: "repaired" });
  assertEquals(cluster.stamps().length, 2);
});

Deno.test("a node with trusted keys runs only signed schedules, while it trusts the key", async () => {
  await using cluster = new TestCluster();
  const [ada, bob] = ["ada", "bob"].map((name) => newSigner(name, { folder: cluster.directory }));
  const keys = cluster.path("trusted");
  Deno.writeTextFileSync(keys, ada!.trustedLine, { mode: 0o600 });
  const open = await cluster.add("open");
  const strict = await cluster.add("strict", { flags: [`-trusted-keys=${keys}`] });
  await cluster.together();
  const file = fileCheck(cluster, "motd", `touch ${cluster.path("motd")}-$GOSSIPCHECK_NODE`);
  const add = `add base -file ${file} -every 1s -nodes strict`;
  assertStringIncludes(await schedule(strict, add, 2), "it is not signed");
  assertStringIncludes(await schedule(open, add, 1), "strict: refused: it is not signed");
  assertEquals(cluster.stamps(), []);

  await schedule(open, `${add} -sign ${ada!.keyFile}`);
  await logged(strict, "repair_ended", { outcome: "repaired" });
  assert(auditOf(cluster, "strict").every(({ signer }) => signer === "ada"));
  for (const step of ["pause", "remove"]) await schedule(strict, `${step} base`, 2);

  Deno.writeTextFileSync(keys, bob!.trustedLine);
  strict.signal("SIGHUP");
  await logged(strict, "schedule_distrusted");
  Deno.removeSync(cluster.path("motd-strict"));
  assertStringIncludes(await schedule(strict, `${add} -sign ${bob!.keyFile}`), "version 3");
  await eventually(() => assertEquals(cluster.stamps().length, 2));
  assertEquals(auditOf(cluster, "strict").findLast(({ command }) => command)?.signer, "bob");
});
