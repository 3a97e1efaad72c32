/** One fault at a time, on clusters of the daemon's own classes in virtual time. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { IdentityError } from "../../../../lib/base/errors.ts";
import type { SwimEvent } from "../../../../lib/gossip/swim/types.ts";
import { seeds } from "../../../support/seeds.ts";
import { World, type WorldEvent } from "../../simulator/world.ts";

async function cluster(size: number, seed = 1) {
  const world = new World({ seed });
  const nodes = world.addCluster(size);
  // Whom the gossip missed learns from the next push/pull, within half a minute.
  const joinedMs = await world.passUntil(() => world.converged(), { withinMs: 60_000 });
  assert(joinedMs !== undefined, "the cluster never came together");
  await world.pass(10_000);
  const events: WorldEvent[] = [];
  world.listen((event) => events.push(event));
  const count = (type: SwimEvent["type"]) =>
    events.filter(({ event }) => event.type === type).length;
  return { world, nodes, events, count };
}

Deno.test("a killed member is held failed by all within seconds", async () => {
  const { world, nodes } = await cluster(20);
  nodes[7]!.kill();
  const ms = await world.passUntil(() => world.converged(), { withinMs: 30_000 });
  assert(ms !== undefined && ms < 15_000, `${ms} ms`);
});

Deno.test("a member that leaves is seen to have left, not failed", async () => {
  const { world, nodes, count } = await cluster(20);
  nodes[7]!.leave();
  await world.pass(3_000);
  assertEquals([count("member_left"), count("member_failed")], [19, 0]);
  await world.pass(60_000);
  assert(world.running.every((node) => node.sees("node-7")?.state === "left"));
});

Deno.test("two halves of a healed partition find each other within a minute", async () => {
  for (const seed of seeds(5)) {
    const { world, nodes } = await cluster(20, seed);
    const addresses = nodes.map(({ address }) => address);
    world.network.partition([addresses.slice(0, 10), addresses.slice(10)]);
    await world.pass(180_000);
    assertEquals(nodes[0]!.membership.size, 10);
    world.network.heal();
    const ms = await world.passUntil(() => world.converged(), { withinMs: 60_000 });
    assert(ms !== undefined, `not within a minute, seed ${seed}`);
  }
});

Deno.test("one that was cut off alone comes back by itself", async () => {
  const { world, nodes } = await cluster(10);
  const [lone, ...others] = nodes.map(({ address }) => address);
  world.network.partition([[lone!], others]);
  await world.pass(300_000);
  assertEquals(nodes[0]!.membership.size, 1);
  world.network.heal();
  assert(await world.passUntil(() => world.converged(), { withinMs: 60_000 }) !== undefined);
});

Deno.test("a whole cluster restarted at once under its old names holds nobody dead for long", async () => {
  const { world, nodes } = await cluster(20);
  for (const node of nodes.slice(1)) node.membership.updateMeta(new Uint8Array([1]));
  await world.pass(5_000);
  for (const node of nodes) node.kill();
  await world.pass(2_000);
  for (const node of nodes) {
    node.start();
    node.membership.join(nodes.slice(0, 3).map(({ address }) => address));
    await world.pass(300);
  }
  assert(await world.passUntil(() => world.converged(), { withinMs: 60_000 }) !== undefined);
});

Deno.test("a restarted member comes back above the incarnation that others held", async () => {
  const { world, nodes } = await cluster(5);
  for (let change = 0; change < 7; change++) {
    nodes[4]!.membership.updateMeta(new Uint8Array([change]));
  }
  await world.pass(2_000);
  nodes[4]!.kill();
  await world.pass(40_000);
  assertEquals(nodes[0]!.sees("node-4")?.state, "dead");
  nodes[4]!.start();
  nodes[4]!.membership.join([nodes[0]!.address]);
  assert(await world.passUntil(() => world.converged(), { withinMs: 20_000 }) !== undefined);
  assert(nodes[0]!.sees("node-4")!.incarnation > 8);
});

Deno.test("a member that comes back under another address takes its name with it", async () => {
  const { world, nodes } = await cluster(5);
  nodes[4]!.kill();
  await world.pass(60_000);
  const moved = world.addNode({ name: "node-4", address: { host: "10.9.9.9", port: 7946 } });
  moved.membership.join([nodes[0]!.address]);
  assert(await world.passUntil(() => world.converged(), { withinMs: 60_000 }) !== undefined);
  assertEquals(nodes[1]!.sees("node-4")?.address.host, "10.9.9.9");
});

Deno.test("two nodes of one name: all concerned are told, the second does not join and ends", async () => {
  const { world, nodes, events } = await cluster(4);
  const twin = world.addNode({ name: "node-3", address: { host: "10.9.9.9", port: 7946 } });
  twin.membership.join([nodes[0]!.address]);
  await assertRejects(
    () => world.pass(30_000),
    IdentityError,
    "in use by the live member at 10.0.0.",
  );
  assertEquals(twin.membership.size, 1);
  const told = events.filter(({ event }) => event.type === "name_conflict");
  assert(told.some(({ node }) => node === nodes[0]) && told.some(({ node }) => node === nodes[3]));
  assert(told.length < 12, `${told.length} in half a minute`);
  assertEquals(nodes[1]!.sees("node-3")?.address, nodes[3]!.address);
});

Deno.test("a stopped process blames nobody when it goes on, and is taken back", async () => {
  const { world, nodes, events } = await cluster(20);
  nodes[3]!.host.pause(60_000);
  await world.pass(61_000);
  assert(await world.passUntil(() => world.converged(), { withinMs: 30_000 }) !== undefined);
  const blamed = events.filter(({ event }) =>
    event.type === "member_failed" && event.member.name !== "node-3"
  );
  assertEquals(blamed.length, 0);
});

Deno.test("a clock that jumps an hour ahead blames nobody", async () => {
  const { world, nodes, count } = await cluster(10);
  for (let jump = 0; jump < 20; jump++) {
    nodes[3]!.host.jumpClock({ monotonicMs: 3_600_000, wallMs: -7_200_000 });
    await world.pass(2_700);
  }
  assertEquals(count("member_failed"), 0);
});

Deno.test("one link that fails, in one direction or both, costs nobody its membership", async () => {
  const { world, nodes, count } = await cluster(10);
  world.network.cut(nodes[2]!.address, nodes[5]!.address);
  await world.pass(120_000);
  world.network.cut(nodes[5]!.address, nodes[2]!.address);
  await world.pass(120_000);
  assertEquals(count("member_failed"), 0);
});

Deno.test("a member without UDP stays, and all notice; likewise one without TCP", async () => {
  for (const [cut, way] of [["cutPackets", "tcp"], ["cutStreams", "udp"]] as const) {
    const { world, nodes } = await cluster(8);
    world.network[cut](nodes[2]!.address);
    const others = nodes.filter((node) => node !== nodes[2]);
    const views = () => others.map((node) => node.sees("node-2"));
    // A node without batches opens a connection to one random member every 30 s.
    const noticed = () => views().every((member) => member?.degraded === way);
    const ms = await world.passUntil(noticed, { withinMs: 1_800_000 });
    assert(ms !== undefined, `${cut}: ${views().map((member) => member?.degraded)}`);
    assert(views().every((member) => member?.state === "alive"), cut);
    world.network.heal();
    await world.pass(90_000);
    for (const node of nodes) assertEquals(node.sees("node-2")?.degraded, undefined);
  }
});

Deno.test("churn: thousands of names come and go, and nobody's table or push/pull grows", async () => {
  const { world, nodes } = await cluster(3);
  for (let round = 0; round < 150; round++) {
    const passing = Array.from({ length: 5 }, () => world.addNode());
    for (const node of passing) node.membership.join([nodes[round % 3]!.address]);
    await world.pass(1_500);
    for (const node of passing) node.leave();
    await world.pass(2_000);
  }
  await world.pass(60_000);
  const before = world.network.traffic.streamBytes;
  await world.pass(60_000);
  assert(world.network.traffic.streamBytes - before < 50_000, "push/pulls hold the living alone");
  assertEquals(nodes[0]!.membership.size, 3);
});
