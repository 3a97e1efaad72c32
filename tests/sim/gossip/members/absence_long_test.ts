/** What nodes believe after they were down or cut off. */
import { assert, assertEquals } from "@std/assert";
import { encodeMessage } from "../../../../lib/base/msgpack_codec.ts";
import {
  encodeContent,
  ENTRY,
  entryOf,
  nextContent,
} from "../../../../lib/gossip/replication/entry.ts";
import { FORGET_RECORD, FORGOTTEN } from "../../../../lib/gossip/identity/forgotten.ts";
import { DaemonWorld, repaired, type WorldDaemon } from "../../simulator/daemons.ts";

const SEED = Number(Deno.env.get("ABSENCE_SEED") ?? 1);
const KEYED = { encryptionKey: btoa("0123456789abcdef") };

async function summary(node: WorldDaemon) {
  return (await node.gcheck("list-members")).stdout.trim().split("\n").at(-1);
}

Deno.test("nodes that were off together run no removed repair, and accept no revoked token", async () => {
  using world = await DaemonWorld.of(3, { seed: SEED, settings: KEYED });
  const [up, ...rack] = world.daemons;
  await up.addSchedule("old", "-every 2s", repaired("motd"));
  const token = (await up.gcheck("token create ci -role admin")).stdout.match(/gct_\w+/)[0];
  for (const node of rack) node.kill();
  await up.gcheck("schedule remove old");
  await up.gcheck("token revoke ci");
  world.partition([up]);
  for (const node of rack) await node.start();
  // A new node knows no more than they do.
  const added = await world.add("new", { peers: [rack[0].peer] });
  for (const node of [...rack, added]) node.break("motd");
  await world.pass(20_000);
  assertEquals(rack.map(({ daemon }) => daemon.tokens.callerOf(token)), [undefined, undefined]);
  await world.pass(40_000);
  world.heal();
  await world.passUntil(
    () => world.daemons.every((n) => !n.daemon.schedules.list().length),
    60_000,
  );
  assertEquals(world.repairs, []);
});

Deno.test("nodes that hear of a forgetting before an exchange is cut run no removed repair", async () => {
  using world = await DaemonWorld.of(3, { seed: SEED });
  const [gone, ...rack] = world.daemons;
  await gone.addSchedule("old", "-every 2s", repaired("motd"));
  for (const node of rack) node.kill();
  const later = await world.add("later", { peers: [gone.peer] });
  await world.pass(20_000);
  gone.kill();
  await world.pass(20_000);
  await later.gcheck("schedule remove old");
  await later.gcheck(`forget ${gone.name}`);
  world.partition([later]);
  for (const node of rack) await node.start();
  await world.pass(5_000);
  for (const node of rack) node.break("motd");
  // The network is cut again as soon as one of them has heard of the forgetting.
  world.heal();
  const hasHeard = ({ daemon }) => daemon.replication.find(FORGOTTEN).get(gone.name);
  for (const node of world.running) {
    node.callsPass = ({ to }) => ![node.name, to].includes(later.name) || !rack.some(hasHeard);
  }
  await world.passUntil(() => rack.some(hasHeard), 120_000);
  world.partition([later]);
  await world.pass(120_000);
  assertEquals(world.repairs, []);
});

Deno.test("a cluster that lost power repairs as soon as its members are back", async () => {
  using world = await DaemonWorld.of(12, { seed: SEED });
  const [gone, late, ...others] = world.daemons.toReversed();
  await late.addSchedule("base", "-every 2s", repaired("motd"));
  // One fails for good while another one is down: neither waits for it later.
  others[0].kill();
  gone.kill();
  await world.pass(20_000);
  await others[0].start();
  await world.pass(5_000);
  for (const node of world.running) node.cutPower();
  for (const node of [late, ...others]) node.break("motd");
  for (const node of others) await node.start();
  await world.pass(15_000);
  assertEquals(world.repairs, []);
  await late.start();
  await world.passUntil(() => world.repairs.length === 11, 15_000);
});

Deno.test("a node that returns lists no member that the others have forgotten meanwhile", async () => {
  using world = await DaemonWorld.of(4, { seed: SEED, settings: { forgetAfterMs: 60_000 } });
  const [seed, off, retired, failed] = world.daemons;
  off.kill();
  retired.kill();
  await world.pass(55_000);
  failed.kill();
  await world.pass(25_000);
  await off.start();
  await world.pass(3_000);
  for (const node of [seed, off]) assertEquals(await summary(node), "3 members: 2 alive, 1 failed");
});

Deno.test("a wrong clock undoes no forgetting", async () => {
  using world = await DaemonWorld.of(3, { seed: SEED });
  const [seed, ahead, retired] = world.daemons;
  await retired.shutDown();
  ahead.setClock(400 * 86_400_000);
  await seed.gcheck("forget n2");
  await world.pass(1_000);
  assertEquals(await summary(ahead), "2 members: 2 alive");
});

Deno.test("the oldest forgotten names make room for new ones", async () => {
  using world = await DaemonWorld.of(1, { seed: SEED });
  const [node] = world.daemons;
  const rows = Array.from({ length: 19_510 }, (_, atMs) => {
    const value = encodeMessage(FORGET_RECORD, { atMs, user: "" });
    const change = { collection: FORGOTTEN, key: `old${atMs}`, writer: "n0", value };
    const entry = entryOf(encodeContent(nextContent(undefined, change)));
    return `('replica.${FORGOTTEN}', '${entry.key}', x'${encodeMessage(ENTRY, entry).toHex()}')`;
  });
  node.disk.query(`INSERT INTO record VALUES ${rows} RETURNING 1`);
  await node.start();
  await world.pass(1_000);
  const map = node.daemon.replication.find(FORGOTTEN);
  assertEquals([map.entries().length, map.get("old9")], [19_500, undefined]);
});

Deno.test("a new node that was never told of a failed member makes nobody forget it", async () => {
  using world = await DaemonWorld.of(2, { seed: SEED });
  const [seed, failed] = world.daemons;
  failed.kill();
  await seed.start();
  await world.add();
  await world.pass(10_000);
  await seed.start();
  await world.pass(11 * 60_000);
  assertEquals(await summary(seed), "3 members: 2 alive, 1 failed");
});

Deno.test("a roll-out that is resumed leaves out a member that was forgotten", async () => {
  using world = await DaemonWorld.of(4, { seed: SEED });
  const [origin] = world.daemons;
  const file = { file: { gate: { type: "file_exists", path: "/checks/gate" } } };
  for (const node of world.daemons) node.break("gate");
  const { stdout, stderr } = await origin.gcheck(
    "check -file c.json -batch-size 1 -max-failures 0",
    file,
  );
  const [batch] = (stdout + stderr).match(/\b[0-9A-Z]{26}\b/);
  for (const node of world.daemons) node.fix("gate");
  const [, first] = stdout.match(/^(n\d) +gate/m);
  const retired = world.daemons.findLast(({ name }) => name !== first);
  await retired.shutDown();
  await origin.gcheck(`forget ${retired.name}`);
  const resumed = await origin.gcheck(`resume ${batch}`);
  assert(
    / 2 passed/.test(resumed.stdout) && !/unreached/.test(resumed.stdout),
    resumed.stdout + resumed.stderr,
  );
});

Deno.test("two halves that have forgotten each other join again", async () => {
  using world = await DaemonWorld.of(5, { seed: SEED, settings: { forgetAfterMs: 60_000 } });
  const [seed, ...nodes] = world.daemons;
  await seed.shutDown();
  world.partition(nodes.slice(0, 2));
  await world.pass(180_000);
  assertEquals(await summary(nodes[0]), "2 members: 2 alive");
  world.heal();
  await world.pass(40_000);
  for (const node of nodes) assertEquals(await summary(node), "4 members: 4 alive");
});
