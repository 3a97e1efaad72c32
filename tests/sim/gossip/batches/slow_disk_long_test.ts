/** Nodes and daemons whose disk takes two seconds for each commit: only what must wait for it waits. */
import { assert, assertEquals } from "@std/assert";
import { encodeBody } from "../../../../lib/model/body.ts";
import type { Request } from "../../../../lib/daemon/api/protocol.ts";
import { type GossipNode, GossipWorld } from "../../simulator/gossip_world.ts";
import { seeds } from "../../../support/seeds.ts";
import { DaemonWorld, type WorldDaemon } from "../../simulator/daemons.ts";

const COMMIT_MS = 2_000;

/** A check that fails, and runs `action`. */
function batch(action: string): Request {
  const check = { name: "a", type: "file_exists", fields: { path: `/${action}` } };
  const body = encodeBody({
    type: "checks",
    checks: [{ ...check, actionTimeoutMs: 60_000, action }],
  });
  const order = { type: "unsigned", body, target: {}, expiresInMs: 3_600_000 } as const;
  return { type: "check", order, wait: true };
}

Deno.test("nodes with slow disks forward a batch at once, and start its actions when that is recorded", async () => {
  using world = new GossipWorld({ seed: 1, nodes: 20, runMs: () => 10 });
  const [origin, ...others] = [...world.nodes.values()] as [GossipNode, ...GossipNode[]];
  for (const { disk } of others) disk.commitMs = COMMIT_MS;
  const { id } = await origin.submit();
  await world.pass(300);
  for (const node of others) assertEquals(node.of("batch_accepted").length, 1, node.name);
  assertEquals(world.runs(id), [1, ...others.map(() => 0)], "no action before its record");
  await world.pass(2 * COMMIT_MS);
  assertEquals(world.runs(id), Array(20).fill(1));
  await world.passUntil(() => origin.allDone(id), 10_000);
});

Deno.test("a node that crashes after forwarding a batch and before its commit has run nothing, and gets it again", async () => {
  using world = new GossipWorld({ seed: 2, nodes: 5, settings: { advertiseIntervalMs: 2_000 } });
  const [origin, victim] = [world.node(0), world.node(1)];
  victim.disk.commitMs = COMMIT_MS;
  const { id } = await origin.submit();
  await world.pass(500);
  assertEquals(victim.of("batch_accepted").length, 1);
  victim.kill();
  assertEquals(victim.disk.query("SELECT * FROM batch"), []);
  await world.pass(1_000);
  assertEquals(world.runs(id)[1], 0);
  victim.start();
  await world.passUntil(() => origin.allDone(id), 60_000);
  assertEquals(world.runs(id), [1, 1, 1, 1, 1]);
});

Deno.test("nodes with slow disks that crash at random moments, losing what is not on the disk, never run twice", async () => {
  let ran = 0;
  const tried = seeds(10);
  for (const seed of tried) {
    using world = new GossipWorld({ seed, nodes: 6 });
    for (const { disk } of world.nodes.values()) {
      disk.commitMs = world.random.next() * COMMIT_MS;
    }
    const batches: [GossipNode, string][] = [];
    for (let step = 0; step < 20; step++) {
      const node = world.random.pick([...world.nodes.values()]);
      if (world.random.chance(0.5)) {
        node.kill();
        world.setState(node, "dead");
        await world.pass(world.random.next() * 3_000);
        node.start();
        world.setState(node, "alive");
      } else batches.push([node, (await node.submit()).id]);
      await world.pass(world.random.next() * 2_500);
    }
    await world.pass(300_000);
    for (const [origin, id] of batches) {
      const detail = `seed ${seed} ${id} ${world.runs(id)}`;
      // An origin may have crashed before it issued the batch, a node between acceptance and action.
      const issued = origin.machine?.progress(id) !== undefined;
      assert(world.runs(id).every((count) => count <= (issued ? 1 : 0)), detail);
      assert(!issued || origin.allDone(id), detail);
      ran += world.runs(id).filter((count) => count === 1).length;
    }
  }
  assert(ran > 50 * tried.length, `${ran} runs`);
});

Deno.test("a daemon with a slow disk answers probes and clients, and runs checks of other batches meanwhile", async () => {
  using world = new DaemonWorld({ seed: 3 });
  for (const name of ["a", "b", "slow"]) await world.add(name);
  await world.pass(10_000);
  const [a, , slow] = world.daemons as [WorldDaemon, WorldDaemon, WorldDaemon];
  slow.disk.commitMs = COMMIT_MS;
  const asked: Promise<unknown>[] = [];
  for (const action of ["one", "two", "three"]) {
    asked.push(a.ask(batch(action)));
    await world.pass(500);
    assert(slow.machine.asked.includes(`/${action}`), `the check before "${action}"`);
    const members = slow.ask({ type: "members" });
    assertEquals((await world.until(members, 100))[0]?.type, "members");
  }
  assertEquals([a.actions, slow.actions], [["one", "two", "three"], []]);
  for (let round = 0; round < 20; round++) {
    for (const { machine } of world.daemons) for (const shell of machine.shells) shell.end();
    await world.pass(500);
  }
  assertEquals(slow.actions, ["one", "two", "three"]);
  await Promise.all(asked.map((each) => world.until(each, 10_000)));
  const failed = world.daemons.flatMap(({ logged }) => logged)
    .filter(({ event }) => /^member_(failed|suspected)$/.test(event));
  assertEquals(failed, []);
});

Deno.test("a daemon with a slow disk stores everything before it ends", async () => {
  using world = new DaemonWorld({ seed: 4 });
  for (const name of ["a", "slow"]) await world.add(name);
  await world.pass(10_000);
  const [a, slow] = world.daemons as [WorldDaemon, WorldDaemon];
  const asked = a.ask(batch("fix"));
  await world.pass(1_000);
  for (const { machine } of world.daemons) machine.shells[0]?.end();
  slow.disk.commitMs = COMMIT_MS;
  await world.pass(100);
  await world.until(slow.stop({ graceMs: 10_000 }), 30_000);
  assertEquals(slow.disk.query("SELECT passed, settled FROM outcome").length, 1);
  assertEquals((await world.until(asked, 10_000)).at(-1), { type: "settled" });
});
