/** Forgotten members among whole daemons in virtual time: nodes that are down, new or cut off. */
import { assert, assertEquals } from "@std/assert";
import { nextEntry } from "../../../../lib/daemon/api/entry_changes.ts";
import type { Request } from "../../../../lib/daemon/api/protocol.ts";
import { encodeMessage } from "../../../../lib/base/msgpack_codec.ts";
import type { Requester } from "../../../../lib/cli/commands/context.ts";
import { FORGET_RECORD, FORGOTTEN } from "../../../../lib/gossip/identity/forgotten.ts";
import { pause } from "../../../../lib/base/platform/on_abort.ts";
import { DaemonWorld, type WorldDaemon } from "../../simulator/daemons.ts";
import { startCommand } from "../../simulator/gcheck.ts";
import { SeededRandom } from "../../simulator/time.ts";

const SEEDS = Array.from({ length: Number(Deno.env.get("FORGET_SEEDS") ?? 2) }, (_, seed) => seed);

async function start(world: DaemonWorld): Promise<[WorldDaemon, WorldDaemon, WorldDaemon]> {
  for (const name of ["a", "b", "c", "x"]) await world.add(name);
  await world.pass(5_000);
  return [world.daemons[0]!, world.daemons[1]!, world.daemons[3]!];
}

/** Asks a daemon to forget x, and returns the type of its reply. */
async function forget(world: DaemonWorld, at: WorldDaemon): Promise<string | undefined> {
  const key = { collection: FORGOTTEN, key: "x" };
  const [current] = await world.until(at.ask({ type: "entry", ...key }), 30_000);
  assert(current?.type === "entry");
  const value = encodeMessage(FORGET_RECORD, {
    atMs: Math.floor(at.host.clock.wallMs()),
    user: "",
  });
  const entry = nextEntry(current, { ...key, value });
  const [reply] = await world.until(at.ask({ type: "put_entry", entry, confirm: false }), 30_000);
  return reply?.type;
}

async function assertState(world: DaemonWorld, names: string, expected: string | undefined) {
  for (const daemon of world.daemons.filter(({ name }) => names.includes(name))) {
    const [reply] = await world.until(daemon.ask({ type: "members" }), 5_000);
    assert(reply?.type === "members");
    const state = reply.members.find(({ name }) => name === "x")?.state;
    assertEquals(state, expected, `seed ${world.seed}, at ${daemon.name}`);
  }
}

function eachSeed(name: string, test: (world: DaemonWorld) => Promise<void>): void {
  Deno.test(name, async () => {
    for (const seed of SEEDS) {
      using world = new DaemonWorld({ seed });
      await test(world);
    }
  });
}

eachSeed(
  "nodes that were down, restart or are new do not list a forgotten member",
  async (world) => {
    const [a, b, x] = await start(world);
    assertEquals(await forget(world, a), "error");
    b.kill();
    x.kill();
    await world.pass(30_000);
    await assertState(world, "ac", "failed");
    assertEquals(await forget(world, a), "entry_put");
    a.kill();
    await a.start();
    await b.start();
    await world.add("d");
    await world.pass(30_000);
    await assertState(world, "abcd", undefined);
  },
);

eachSeed("the next failure of a member that has returned counts everywhere", async (world) => {
  const [a, b, x] = await start(world);
  await world.until(x.stop({ graceMs: 0 }), 30_000);
  await world.pass(1_000);
  await forget(world, a);
  await world.pass(1_000);
  await assertState(world, "abc", undefined);
  // It misses the return, and holds the entry that forgets x.
  b.kill();
  await x.start();
  await world.pass(10_000);
  await assertState(world, "ac", "alive");
  x.kill();
  await world.pass(60_000);
  await b.start();
  await world.add("d");
  await world.pass(30_000);
  await assertState(world, "abcd", "failed");
  await forget(world, b);
  await world.pass(1_000);
  await assertState(world, "abcd", undefined);
});

eachSeed("a member that was only cut off returns without a restart", async (world) => {
  const [a, , x] = await start(world);
  const others = world.daemons.filter((daemon) => daemon !== x);
  world.network.partition([[x.host.address], others.map(({ host }) => host.address)]);
  await world.pass(60_000);
  assertEquals(await forget(world, a), "entry_put");
  world.network.heal();
  await world.pass(90_000);
  await assertState(world, "abc", "alive");
  x.kill();
  await world.pass(60_000);
  await assertState(world, "abc", "failed");
});

Deno.test("-forget-after counts from the failure, over a restart", async () => {
  using world = new DaemonWorld({ seed: 1 });
  const [a, , x] = await start(world);
  x.kill();
  await world.pass(60_000);
  await world.until(a.stop({ graceMs: 0 }), 30_000);
  await a.start({ forgetAfterMs: 90_000 });
  await assertState(world, "ab", "failed");
  await world.pass(60_000);
  await assertState(world, "a", undefined);
  await assertState(world, "b", "failed");
});

Deno.test("a node that joins while a member is suspect does not take it for forgotten", async () => {
  using world = new DaemonWorld({ seed: 1 });
  const [a, , x] = await start(world);
  x.kill();
  const isSuspect = async () => (await a.status()).members.some(({ state }) => state === "suspect");
  await world.passUntil(isSuspect, 30_000);
  await world.pass(2_000);
  await world.add("d");
  await world.pass(30_000);
  await assertState(world, "abcd", "failed");
});

Deno.test("a member that retires, joins again and soon fails is not forgotten", async () => {
  using world = new DaemonWorld({ seed: 1 });
  const [, , x] = await start(world);
  for (const isWiped of [false, true]) {
    const value = encodeMessage(FORGET_RECORD, { atMs: 1, user: "", leaving: true });
    await world.until(x.daemon.replication.find(FORGOTTEN).write("x", value), 5_000);
    await world.pass(5_000);
    await world.until(x.stop({ graceMs: 0 }), 30_000);
    await world.pass(1_000);
    await assertState(world, "abc", undefined);
    if (isWiped) x.wipe();
    await x.start();
    await world.pass(3_000);
    x.kill();
    await world.pass(20_000);
    await assertState(world, "abc", "failed");
    await x.start();
    await world.pass(3_000);
  }
});

Deno.test("a node learns that a member which answers over UDP cannot connect to it", async () => {
  using world = new DaemonWorld({ seed: 1 });
  const [a, , x] = await start(world);
  const reply = async () =>
    (await world.until(x.ask({ type: "connect_back", node: "a" }), 10_000))[0]?.type;
  assertEquals(await reply(), "done");
  world.network.cutStreams(a.host.address);
  assertEquals(await reply(), "error");
});

Deno.test("the first change of forget does not wait behind the reads of all other names", async () => {
  using world = new DaemonWorld();
  const [a] = await start(world);
  for (const daemon of world.daemons.slice(1)) daemon.kill();
  await world.pass(120_000);
  // A daemon handles a few entries at a time, in their order. This one takes a second for each.
  let queue = Promise.resolve();
  const client: Requester = {
    async *request(request, { signal }) {
      queue = queue.then(() => pause(1_000, world.operator, new AbortController().signal));
      await queue;
      signal.throwIfAborted();
      yield* await a.ask(request as Request);
    },
  };
  const { ended } = await startCommand(["forget", "-timeout=2500ms", "b", "c", "x"], {
    file: {},
    client,
    clock: world.operator.host.clock,
    timers: world.operator,
    random: new SeededRandom("gcheck"),
  });
  const { status, stderr } = await world.until(ended, 60_000);
  assertEquals([status, stderr], [0, ""]);
  await assertState(world, "a", undefined);
});
