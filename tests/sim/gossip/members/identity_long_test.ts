/** The identity of a cluster: machines that are moved, keys that are replaced, and state of 0.2.0. */
import { assert, assertEquals, assertNotEquals, assertRejects } from "@std/assert";
import { UsageError } from "../../../../lib/base/errors.ts";
import { formatKeyringFile } from "../../../../lib/gossip/wire/keyring.ts";
import { SETTLE_MS } from "../../../../lib/gossip/identity/cluster_identity.ts";
import { encodeMessage } from "../../../../lib/base/msgpack_codec.ts";
import { FORGET_RECORD, FORGOTTEN } from "../../../../lib/gossip/identity/forgotten.ts";
import { DaemonWorld, repaired, WorldDaemon } from "../../simulator/daemons.ts";

const [STAGING, PRODUCTION, NEW] = [1, 2, 3].map((byte) => new Uint8Array(32).fill(byte));
const SEED = Number(Deno.env.get("IDENTITY_SEED") ?? 1);

/** Gives a node keys and peers for its next start or reload. */
function configure(node: WorldDaemon, keys: Uint8Array[], peers: WorldDaemon[], more = {}) {
  node.files.set("keys", formatKeyringFile(keys));
  node.settings = { keyringFile: "keys", peers: peers.map(({ peer }) => peer), ...more };
  return node;
}

function machine(world: DaemonWorld, name: string) {
  const node = new WorldDaemon(world, name);
  world.daemons.push(node);
  return node;
}

/** A cluster whose first node has no peer. Its schedule, token and silence are named after it. */
async function cluster(world: DaemonWorld, name: string, key: Uint8Array, size: number) {
  const nodes = Array.from({ length: size }, (_, index) => machine(world, `${name}${index}`));
  for (const node of nodes) {
    await configure(node, [key], node === nodes[0] ? [] : [nodes[0]]).start();
  }
  await world.pass(3_000);
  await nodes[0].addSchedule(name, "-every 5s", repaired(name));
  await nodes[0].gcheck(`token create ${name} -role admin`);
  await nodes[0].gcheck(`silence add -for 2h -nodes ${name}0 -comment ${name}`);
  return nodes;
}

/** Stops a node, and removes what 0.2.0 does not store. */
function asOfRelease(node: WorldDaemon) {
  node.kill();
  node.disk.query("DELETE FROM record WHERE collection = 'cluster' RETURNING key");
  return node;
}

function stateOf({ daemon }: WorldDaemon) {
  return {
    id: daemon.cluster.id,
    schedules: daemon.schedules.list().map(({ name }) => name),
    tokens: daemon.tokens.list().map(({ name }) => name),
    silences: daemon.silences.list().length,
  };
}

function setAside(nodes: WorldDaemon[]) {
  return nodes.filter(({ logged }) => logged.some(({ event }) => event === "state_set_aside"))
    .map(({ name }) => name);
}

/** Asserts that all nodes hold the state of `name`, and work together. */
async function assertWhole(nodes: WorldDaemon[], name: string) {
  const { id } = stateOf(nodes[0]);
  for (const node of nodes) {
    assertEquals(stateOf(node), { id, schedules: [name], tokens: [name], silences: 1 }, node.name);
  }
  const { stdout } = await nodes.at(-1).gcheck("check -file c.json", { file: repaired("any") });
  assert(stdout.includes(`${nodes.length} nodes answered: ${nodes.length} passed`), stdout);
}

Deno.test("members agree on the id of their cluster, and keep it", async () => {
  using world = await DaemonWorld.of(3, { seed: 1 });
  using other = await DaemonWorld.of(1, { seed: 2, settings: { clusterName: "staging" } });
  const ids = () => [...new Set(world.daemons.map(({ daemon }) => daemon.cluster.id))];
  const [id] = ids();
  for (const node of world.daemons) node.kill();
  for (const node of world.daemons) await node.start();
  await world.add();
  await world.pass(3_000);
  assertEquals(ids(), [id]);
  assertEquals(world.daemons[0].daemon.cluster.name, id.slice(0, 8));
  assertNotEquals(other.daemons[0].daemon.cluster.id, id);
  assertEquals(other.daemons[0].daemon.cluster.name, "staging");
});

type Move = (moved: WorldDaemon[], production: WorldDaemon[]) => Promise<unknown>;
const MOVES: Record<string, Move> = {
  "calls its new peers": ([node], [seed]) => configure(node, [PRODUCTION], [seed]).start(),
  "is called first": async ([node], [, member]) => {
    await configure(node, [PRODUCTION], []).start();
    await member.start({ peers: [node.peer] });
  },
  "has the state of 0.2.0": ([node], [seed]) =>
    configure(asOfRelease(node), [PRODUCTION], [seed]).start(),
  "is reloaded": ([node], [seed]) => configure(node, [PRODUCTION], [seed]).reload(),
};

for (const [how, move] of Object.entries(MOVES)) {
  Deno.test(`a moved machine brings nothing along if it ${how}`, async () => {
    using world = new DaemonWorld({ seed: SEED });
    const production = await cluster(world, "prod", PRODUCTION, 2);
    const [seed, node] = await cluster(world, "stag", STAGING, 2);
    const { id } = stateOf(production[0]);
    await seed.gcheck("tags set from=staging -nodes stag1");
    for (const each of [...production, node]) each.break("batch");
    await seed.gcheck("check -file c.json", { file: repaired("batch") });
    await move([node], production);
    await world.pass(1_000);
    for (const each of [...production, node]) each.break("stag");
    await world.pass(25_000);
    assertEquals([setAside(world.daemons), stateOf(node).id], [["stag1"], id]);
    assertEquals(world.repairs.map(({ node, check }) => [node, check]), [["stag1", "batch"]]);
    await assertWhole([...production, node], "prod");
    for (const each of [production[0], node]) {
      const { stdout } = await each.gcheck("list-members");
      assert(stdout.includes("3 members: 3 alive") && !stdout.includes("staging"), stdout);
    }
  });
}

Deno.test("machines that are moved together do not vouch for each other", async () => {
  for (const prepare of [(node: WorldDaemon) => node, asOfRelease]) {
    using world = new DaemonWorld({ seed: SEED });
    const production = await cluster(world, "prod", PRODUCTION, 1);
    const moved = await cluster(world, "stag", STAGING, 3);
    world.partition(production);
    for (const node of moved) await configure(prepare(node), [PRODUCTION], production).start();
    await world.pass(10_000);
    world.heal();
    await world.pass(50_000);
    assertEquals(setAside(world.daemons), ["stag0", "stag1", "stag2"]);
    await assertWhole(world.daemons, "prod");
  }
});

Deno.test("machines with the state of 0.2.0 are moved one by one", async () => {
  using world = new DaemonWorld({ seed: SEED });
  const production = await cluster(world, "prod", PRODUCTION, 1);
  for (const node of (await cluster(world, "stag", STAGING, 3)).map(asOfRelease)) {
    await configure(node, [PRODUCTION], production).start();
    await world.pass(10_000);
  }
  await assertWhole(world.daemons, "prod");
});

Deno.test("a cluster without schedules and tokens takes none from a moved machine", async () => {
  using world = new DaemonWorld({ seed: SEED });
  const [node] = await cluster(world, "stag", STAGING, 1);
  const production = configure(machine(world, "prod"), [PRODUCTION], []);
  await production.start();
  await configure(node, [PRODUCTION], [production]).start();
  await world.pass(15_000);
  assertEquals(world.daemons.map((each) => stateOf(each).schedules), [[], []]);
});

Deno.test("a moved machine that cannot reach its new peers runs no old repair", async () => {
  using world = new DaemonWorld({ seed: SEED });
  const [node] = await cluster(world, "stag", STAGING, 1);
  await configure(node, [PRODUCTION], [machine(world, "prod")]).start();
  node.break("stag");
  await world.pass(11 * 60_000);
  assertEquals(world.repairs, []);
});

Deno.test("a machine that has left its cluster begins a new one without state", async () => {
  using world = new DaemonWorld({ seed: SEED });
  const [, node] = await cluster(world, "stag", STAGING, 2);
  const value = encodeMessage(FORGET_RECORD, { atMs: 1, user: "", leaving: true });
  await node.daemon.replication.find(FORGOTTEN).write(node.name, value);
  await configure(node, [NEW], []).start();
  await world.pass(10_000);
  assertEquals([setAside(world.daemons), stateOf(node).schedules], [["stag1"], []]);
});

Deno.test("two whole clusters that are given one key stay apart, and say so", async () => {
  using world = new DaemonWorld({ seed: SEED });
  const [production] = await cluster(world, "prod", PRODUCTION, 1);
  const staging = await cluster(world, "stag", STAGING, 2);
  for (const node of staging) await configure(node, [PRODUCTION], [staging[0]]).start();
  await world.pass(5_000);
  await production.start({ peers: [staging[0].peer] });
  await world.pass(30_000);
  assertEquals(world.daemons.map((each) => stateOf(each).schedules), [
    ["prod"],
    ["stag"],
    ["stag"],
  ]);
  assert(world.daemons.every(({ logged }) => logged.some((l) => l.event === "cluster_foreign")));
});

Deno.test("state that was set aside comes back with -restore-cluster", async () => {
  using world = new DaemonWorld({ seed: SEED });
  const production = await cluster(world, "prod", PRODUCTION, 1);
  const [node] = await cluster(world, "stag", STAGING, 1);
  await node.gcheck("check -file c.json", { file: repaired("any") });
  const before = [stateOf(node), (await node.gcheck("-output json results")).stdout];
  await configure(node, [PRODUCTION], production).start();
  await world.pass(10_000);
  configure(node, [STAGING], []);
  await assertRejects(
    () => node.start({ restoreCluster: "0".repeat(16) }),
    UsageError,
    before[0].id,
  );
  for (const _ of ["restores", "changes nothing"]) {
    await node.start({ restoreCluster: before[0].id });
    assertEquals([stateOf(node), (await node.gcheck("-output json results")).stdout], before);
  }
});

type Change = (world: DaemonWorld, nodes: WorldDaemon[]) => Promise<unknown>;
const inTurn =
  (pauseMs: number, change: (node: WorldDaemon, seed: WorldDaemon) => unknown): Change =>
  async (world, nodes) => {
    for (const node of nodes.toReversed()) {
      await change(node, nodes[0]);
      await world.pass(pauseMs);
    }
  };
const rekey = (node: WorldDaemon, seed: WorldDaemon) => configure(node, [NEW], [seed]).start();
const addNew = async (world: DaemonWorld, key: Uint8Array) => {
  const added = ["new0", "new1"].map((name) => machine(world, name));
  for (const node of added) await configure(node, [key], world.daemons).start();
  await world.pass(3_000);
};
const CHANGES: Record<string, Change> = {
  "a stolen key is replaced node by node": inTurn(20_000, rekey),
  "a stolen key is replaced by reloads": inTurn(
    200,
    (node, seed) => configure(node, [NEW], [seed]).reload(),
  ),
  "the stolen seed is installed anew first": async (world, [seed, ...others]) => {
    seed.wipe();
    await configure(seed, [NEW], []).start();
    await inTurn(10_000, (node) => rekey(node, seed))(world, others);
  },
  "new nodes get the new key first": async (world, nodes) => {
    await addNew(world, NEW);
    await inTurn(10_000, rekey)(world, nodes);
  },
  "the label changes": inTurn(0, (node) => node.start({ label: "production" })),
  "a node has missed a regular change of keys": async (world, [seed, other, late]) => {
    late.kill();
    for (const keys of [[PRODUCTION, NEW], [NEW, PRODUCTION], [NEW]]) {
      for (const node of [seed, other]) await configure(node, keys, [seed]).start();
      await world.pass(1_000);
    }
    await rekey(late, seed);
  },
  "a fleet is upgraded at once, beside new nodes": async (world, nodes) => {
    nodes.forEach(asOfRelease);
    await addNew(world, PRODUCTION);
    await inTurn(0, (node) => node.start())(world, nodes);
  },
  "a fleet is upgraded and gets a new key": async (world, nodes) => {
    nodes.forEach(asOfRelease);
    await inTurn(5_000, rekey)(world, nodes);
  },
};

for (const [what, change] of Object.entries(CHANGES)) {
  Deno.test(`nothing is lost if ${what}`, async () => {
    using world = new DaemonWorld({ seed: SEED });
    const nodes = await cluster(world, "prod", PRODUCTION, 3);
    const { id } = stateOf(nodes[0]);
    await change(world, nodes);
    await world.pass(30_000);
    assertEquals(setAside(world.daemons), []);
    await assertWhole(world.daemons, "prod");
    if (!what.includes("upgraded")) assertEquals(stateOf(nodes[0]).id, id);
  });
}

Deno.test("members that are upgraded while they are cut off from each other become one cluster", async () => {
  using world = new DaemonWorld({ seed: SEED });
  const [seed, ...others] = (await cluster(world, "prod", PRODUCTION, 3)).map(asOfRelease);
  seed.clockRate = 20;
  await seed.start({ peers: [] });
  await world.pass(SETTLE_MS / seed.clockRate + 1_000);
  seed.kill();
  for (const node of others) await node.start({ peers: others.map(({ peer }) => peer) });
  await world.pass(5_000);
  seed.clockRate = 1;
  await seed.start();
  await world.pass(10_000);
  await assertWhole(world.daemons, "prod");
});

Deno.test("encryption is turned on without any doubt about the cluster", async () => {
  using world = await DaemonWorld.of(2, { seed: SEED });
  const [seed] = world.daemons;
  await seed.addSchedule();
  const before = stateOf(seed);
  for (const plaintext of ["send", "accept", "refuse"]) {
    await inTurn(2_000, (node) => configure(node, [NEW], [seed], { plaintext }).start())(
      world,
      world.daemons,
    );
  }
  assertEquals(world.daemons.map(stateOf), [before, before]);
  assert(!world.daemons.some(({ logged }) => logged.some((l) => l.event === "cluster_in_doubt")));
});
