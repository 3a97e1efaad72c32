/** Nodes with the setting `cluster-id`. `identity_long_test.ts` has those that learn their id. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { UsageError } from "../../../../lib/base/errors.ts";
import { formatKeyringFile } from "../../../../lib/gossip/wire/keyring.ts";
import { DaemonWorld, repaired, WorldDaemon } from "../../simulator/daemons.ts";

const [STAGING, PRODUCTION] = ["a", "b"].map((digit, index) => ({
  key: new Uint8Array(32).fill(index),
  clusterId: digit.repeat(16),
}));

/** Starts a node, or starts it again, with a key, an id and peers. */
async function start(node: WorldDaemon, { key, ...more }, peers: WorldDaemon[] = []) {
  node.files.set("keys", formatKeyringFile([key]));
  node.settings = { keyringFile: "keys", peers: peers.map(({ peer }) => peer), ...more };
  await node.start();
}

async function add(world: DaemonWorld, name: string, cluster, peers: WorldDaemon[] = []) {
  const node = new WorldDaemon(world, name);
  world.daemons.push(node);
  await start(node, cluster, peers);
  return node;
}

/** A node whose schedule is named after it. */
async function founder(world: DaemonWorld, name: string, cluster) {
  const node = await add(world, name, cluster);
  await node.addSchedule(name, "-every 5s", repaired(name));
  return node;
}

const stateOf = ({ daemon }: WorldDaemon) =>
  [daemon.cluster.id, ...daemon.schedules.list().map(({ name }) => name)].join(" ");
const hasLogged = ({ logged }: WorldDaemon, name: string) =>
  logged.some(({ event }) => event === name);

Deno.test("a node without an id learns the configured one", async () => {
  using world = new DaemonWorld({ seed: 1 });
  const first = await founder(world, "prod", PRODUCTION);
  await add(world, "with", PRODUCTION, [first]);
  await add(world, "without", { key: PRODUCTION.key }, [first]);
  await world.pass(5_000);
  for (const node of world.daemons) assertEquals(stateOf(node), `${PRODUCTION.clusterId} prod`);
});

for (const hasId of [true, false]) {
  Deno.test(`another id sets state ${hasId ? "with" : "without"} an id aside at once`, async () => {
    using world = new DaemonWorld({ seed: 1 });
    const first = await founder(world, "prod", PRODUCTION);
    const moved = await founder(world, "stag", STAGING);
    moved.kill();
    if (!hasId) moved.disk.query("DELETE FROM record WHERE collection = 'cluster' RETURNING key");
    for (const node of world.daemons) node.break("stag");
    await start(moved, PRODUCTION);
    assertEquals(stateOf(moved), PRODUCTION.clusterId);
    await start(moved, PRODUCTION, [first]);
    await world.pass(10_000);
    for (const node of world.daemons) assertEquals(stateOf(node), `${PRODUCTION.clusterId} prod`);
    assertEquals(world.repairs, []);

    await start(moved, {
      key: STAGING.key,
      restoreCluster: hasId ? STAGING.clusterId : "0".repeat(16),
    });
    assert(stateOf(moved).endsWith(" stag"));
  });
}

Deno.test("a new key keeps the state, also if the only peer is a new host", async () => {
  using world = new DaemonWorld({ seed: 1 });
  const old = await founder(world, "prod", PRODUCTION);
  const rekeyed = { ...PRODUCTION, key: STAGING.key };
  await start(old, rekeyed, [await add(world, "new", rekeyed)]);
  await world.pass(10_000);
  for (const node of world.daemons) assertEquals(stateOf(node), `${PRODUCTION.clusterId} prod`);
});

Deno.test("clusters with one key and two ids stay apart, and say so", async () => {
  using world = new DaemonWorld({ seed: 1 });
  const first = await founder(world, "prod", PRODUCTION);
  const other = await founder(world, "stag", { ...STAGING, key: PRODUCTION.key });
  await other.start({ peers: [first.peer] });
  await world.pass(20_000);
  assertEquals(world.daemons.map(stateOf), [
    `${PRODUCTION.clusterId} prod`,
    `${STAGING.clusterId} stag`,
  ]);
  assert(world.daemons.every((node) => hasLogged(node, "cluster_foreign")));
});

Deno.test("a cluster can be given the id that it has learned, and no other", async () => {
  using world = new DaemonWorld({ seed: 1 });
  const { key } = PRODUCTION;
  const first = await founder(world, "prod", { key });
  const second = await add(world, "second", { key }, [first]);
  await world.pass(5_000);
  const clusterId = first.daemon.cluster.id;
  await assertRejects(
    () => start(second, PRODUCTION, [first]),
    UsageError,
    `belongs to cluster ${clusterId}`,
  );
  await start(second, { key, clusterId }, [first]);
  await world.pass(5_000);
  await second.addSchedule("second", "-every 5s", repaired("second"));
  for (const node of world.daemons) assertEquals(stateOf(node), `${clusterId} prod second`);
});
