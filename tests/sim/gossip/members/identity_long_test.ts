/** The identity of a cluster: machines that are moved, keys that are replaced, and state of 0.2.0. */
import { assert, assertEquals, assertNotEquals, assertRejects } from "@std/assert";
import { UsageError } from "../../../../lib/base/errors.ts";
import { formatKeyringFile } from "../../../../lib/gossip/wire/keyring.ts";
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

const REFUSED: Record<string, [(node: WorldDaemon) => Promise<unknown>, string]> = {
  "a key": [(node) => configure(node, [NEW], []).start(), "shares no key"],
  "a reloaded key": [(node) => configure(node, [NEW], []).reload(), "shares no key"],
  "no key": [(node) => node.start({ keyringFile: undefined }), "give -keyring-file"],
  "a label": [(node) => node.start({ label: "eu" }), 'label has changed from "" to "eu"'],
};

for (const [what, [change, reason]] of Object.entries(REFUSED)) {
  Deno.test(`without an id, a used state is refused with ${what} of its own`, async () => {
    using world = new DaemonWorld({ seed: SEED });
    const nodes = await cluster(world, "prod", PRODUCTION, 2);
    const { id } = stateOf(nodes[0]);
    const { message } = await assertRejects(() => change(nodes[1]), UsageError, reason);
    assert(message.includes(`cluster-id: "${id}"`), message);
    await configure(nodes[1], [PRODUCTION], [nodes[0]]).start();
    await world.pass(5_000);
    await assertWhole(nodes, "prod");
  });
}

type Move = (node: WorldDaemon, clusterId: string, peers: WorldDaemon[]) => Promise<unknown>;
const MOVES: Record<string, Move> = {
  "gets the learned id of its new cluster": (node, clusterId, peers) =>
    configure(node, [PRODUCTION], peers, { clusterId }).start(),
  "loses its state directory": (node, _, peers) => {
    node.wipe();
    return configure(node, [PRODUCTION], peers).start();
  },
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
    await move(node, id, [production[0]]);
    for (const each of [...production, node]) each.break("stag");
    await world.pass(25_000);
    assertEquals(stateOf(node).id, id);
    assertEquals(world.repairs.map(({ node, check }) => [node, check]), [["stag1", "batch"]]);
    await assertWhole([...production, node], "prod");
    for (const each of [production[0], node]) {
      const { stdout } = await each.gcheck("list-members");
      assert(stdout.includes("3 members: 3 alive") && !stdout.includes("staging"), stdout);
    }
  });
}

Deno.test("a member of a young cluster moves without an id, and leaves its batches behind", async () => {
  using world = new DaemonWorld({ seed: SEED });
  const [production] = await cluster(world, "prod", PRODUCTION, 1);
  const node = configure(machine(world, "young"), [STAGING], []);
  await node.start();
  for (const each of world.daemons) each.break("batch");
  await node.gcheck("check -file c.json", { file: repaired("batch") });
  configure(node, [PRODUCTION], [production]);
  await assertRejects(() => node.reload(), UsageError, "needs a restart");
  await node.start();
  await world.pass(25_000);
  assertEquals(world.repairs.map(({ node }) => node), ["young"]);
  await assertWhole(world.daemons, "prod");
});

Deno.test("a machine with the state of 0.2.0 shares nothing with another cluster", async () => {
  using world = new DaemonWorld({ seed: SEED });
  const production = await cluster(world, "prod", PRODUCTION, 1);
  const [node] = await cluster(world, "stag", STAGING, 1);
  await configure(asOfRelease(node), [PRODUCTION], production).start();
  await world.pass(20_000);
  assertEquals(world.daemons.map((each) => stateOf(each).schedules), [["prod"], ["stag"]]);
  assert(world.daemons.every(({ logged }) => logged.some((l) => l.event === "cluster_foreign")));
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

Deno.test("state that was set aside comes back with -restore-cluster", async () => {
  using world = new DaemonWorld({ seed: SEED });
  const production = await cluster(world, "prod", PRODUCTION, 1);
  const [node] = await cluster(world, "stag", STAGING, 1);
  await node.gcheck("check -file c.json", { file: repaired("any") });
  const before = [stateOf(node), (await node.gcheck("-output json results")).stdout];
  await configure(node, [PRODUCTION], production).start({ clusterId: stateOf(production[0]).id });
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

type Change = (world: DaemonWorld, nodes: WorldDaemon[], clusterId?: string) => Promise<unknown>;
const inTurn =
  (
    pauseMs: number,
    change: (node: WorldDaemon, seed: WorldDaemon, id?: string) => unknown,
  ): Change =>
  async (world, nodes, clusterId) => {
    for (const node of nodes.toReversed()) {
      await change(node, nodes[0], clusterId);
      await world.pass(pauseMs);
    }
  };
const rekey = (node: WorldDaemon, seed: WorldDaemon, clusterId?: string) =>
  configure(node, [NEW], [seed], { clusterId }).start();
const rotate = async (world: DaemonWorld, nodes: WorldDaemon[]) => {
  for (const keys of [[PRODUCTION, NEW], [NEW, PRODUCTION], [NEW]]) {
    for (const node of nodes) await configure(node, keys, [nodes[0]]).start();
    await world.pass(1_000);
  }
};
const addNew = async (world: DaemonWorld, key: Uint8Array) => {
  const added = ["new0", "new1"].map((name) => machine(world, name));
  for (const node of added) await configure(node, [key], world.daemons).start();
  await world.pass(3_000);
};
const CHANGES: Record<string, Change> = {
  "a key is rotated without an id": rotate,
  "a stolen key is replaced node by node, with the id": inTurn(20_000, rekey),
  "the stolen seed is installed anew first": async (world, [seed, ...others], id) => {
    seed.wipe();
    await configure(seed, [NEW], []).start();
    await inTurn(10_000, (node) => rekey(node, seed, id))(world, others);
  },
  "the label changes, with the id": inTurn(
    0,
    (node, _, clusterId) => node.start({ label: "production", clusterId }),
  ),
  "a node has missed a rotation, and gets the id": async (world, [seed, other, late], id) => {
    late.kill();
    await rotate(world, [seed, other]);
    await rekey(late, seed, id);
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
    await change(world, nodes, id);
    await world.pass(30_000);
    assertEquals(setAside(world.daemons), []);
    await assertWhole(world.daemons, "prod");
    if (!what.includes("upgraded")) assertEquals(stateOf(nodes[0]).id, id);
  });
}

Deno.test("a first key needs no id", async () => {
  using world = await DaemonWorld.of(2, { seed: SEED });
  await world.daemons[0].addSchedule();
  const before = stateOf(world.daemons[0]);
  await inTurn(2_000, rekey)(world, world.daemons);
  assertEquals(world.daemons.map(stateOf), [before, before]);
});

Deno.test("encryption is turned on without an id", async () => {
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
});
