/**
 * Schedules under loss, partitions, crashes and wrong clocks, and their traffic at rest. As a program
 * it tries the seeds from the first argument to the second (default: 1 to 100); with `figures` it
 * measures two days, and clusters of up to 100 nodes.
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { encodeMessage } from "../../lib/base/msgpack_codec.ts";
import { memoryInUseBytes } from "../support/heap.ts";
import { PromiseTally } from "./promise_tally.ts";
import { print, trySeeds } from "./seed_program.ts";
import { DaemonWorld, mostAtOnce, repaired, type WorldDaemon } from "./simulator/daemons.ts";

const WINDOW_MS = 120_000;
const MAX_REPAIRS = 2;
const YEAR_MS = 365 * 24 * 3_600_000;
const WITH_LIMITS = "-every 1m -max-repairing 1";

const TALLY = new PromiseTally([
  "all members agree on a schedule that was changed during a partition",
  "a working repair reaches all members",
  "-max-repairing holds while more members need a repair",
  "-max-repairs holds for a member that needs more",
  "-max-failures stops a bad repair",
]);

/** Runs one seed, and counts its repairs. */
export async function scheduleChaos(seed: number): Promise<{ repairs: number }> {
  using world = await DaemonWorld.of(4 + seed % 4, { seed });
  const { daemons, random, network } = world;
  const slots = 1 + random.below(2);
  const maxFailures = 1 + random.below(2);
  // Allowance "released limits": `resume` and `remove` release the other limits, so those are tested without both.
  const kind = random.pick(["operated", "good", "bad"]);
  const arbiters = daemons.slice(0, daemons.length > 5 ? 5 : 3).map(({ name }) => name);
  const add = () =>
    `add base -file checks.json -every ${random.pick([5, 10, 20])}s ` +
    `-max-repairing ${seed % 3 === 0 ? `${Math.floor(100 * slots / daemons.length)}%` : slots} ` +
    `-max-repairs ${MAX_REPAIRS} -repair-window ${WINDOW_MS}ms -arbiters ${arbiters}` +
    (kind === "bad" ? ` -max-failures ${maxFailures}` : "");
  const command = (daemon: WorldDaemon, words: string) =>
    daemon.gcheck(`schedule ${words}`, { file: repaired("motd") });
  let isDivided = false;
  const operate = (daemon: WorldDaemon) => {
    const steps = ["add", "run", ...(kind === "operated" ? ["pause", "resume", "remove"] : [])];
    const step = random.pick(steps);
    if (isDivided && step !== "run") {
      TALLY.note("all members agree on a schedule that was changed during a partition");
    }
    return command(daemon, step === "add" ? add() : `${step} base`);
  };
  const breakAll = () => daemons.forEach((daemon) => daemon.break("motd"));
  const faults = [
    breakAll,
    () => random.pick(daemons).kill(),
    () => random.pick(daemons).start(),
    () => daemons.find(({ name }) => name === world.repairs.at(-1)?.node)?.start(),
    () => {
      world.heal();
      const side = daemons.filter(() => random.chance(0.5));
      world.partition(side);
      isDivided = side.length > 0 && side.length < daemons.length;
    },
    () => {
      world.heal();
      isDivided = false;
    },
    () => random.pick(daemons).setClock((random.next() - 0.5) * random.pick([60_000, YEAR_MS])),
    () => world.running.length > 0 && operate(random.pick(world.running)),
    () => random.pick(daemons).host.pause(8_000 * random.next()),
  ];

  for (const daemon of daemons) {
    daemon.clockRate = 0.97 + 0.06 * random.next();
    daemon.disk.commitMs = 5;
    daemon.machine.repairHelps = kind !== "bad";
    daemon.machine.repairMs = () => 30_000 * random.next() ** 2;
  }
  await world.pass(1_000);
  for (const daemon of daemons) await daemon.start();
  await world.pass(2_000);
  const added = await command(random.pick(daemons), add());
  assertEquals(added.status, 0, added.stderr);
  const calm = network.quality;
  const loss = random.pick([0, 0.05, 0.2]);
  network.quality = { loss, duplicate: loss, delayMs: 1, jitterMs: 50 };
  breakAll();
  for (let step = 0; step < 30; step++) {
    await world.pass(random.below(15_000));
    await random.pick(faults)();
  }

  network.quality = calm;
  world.heal();
  for (const daemon of daemons) {
    daemon.machine.repairMs = () => 500;
    if (!daemon.host.running) await daemon.start();
  }
  await world.pass(100_000);
  const [first, ...others] = daemons.map(({ daemon }) =>
    daemon.schedules.list().map(({ version, paused, haltedBy }) => ({ version, paused, haltedBy }))
  );
  for (const other of others) assertEquals(other, first, "the nodes disagree");
  if (kind === "good") {
    TALLY.note("a working repair reaches all members");
    await world.passUntil(() => daemons.every(({ machine }) => !machine.broken.size), 200_000);
  }

  const { repairs } = world;
  // Each story begins with a failure on all members.
  if (mostAtOnce(repairs) === slots) {
    TALLY.note("-max-repairing holds while more members need a repair");
  }
  assert(mostAtOnce(repairs) <= slots, `${mostAtOnce(repairs)} nodes repaired at once`);
  const byNode = Map.groupBy(repairs, ({ node }) => node);
  for (const own of kind === "operated" ? [] : byNode.values()) {
    for (const [index, { startMs }] of own.slice(MAX_REPAIRS).entries()) {
      TALLY.note("-max-repairs holds for a member that needs more");
      // A clock may run 3 % fast.
      assert(startMs - own[index]!.startMs > 0.95 * WINDOW_MS, "too many repairs");
    }
  }
  if (kind === "bad") {
    if (byNode.size >= maxFailures) TALLY.note("-max-failures stops a bad repair");
    // Allowance "running repairs": those that have begun are not stopped.
    assert(byNode.size < maxFailures + slots, `a bad repair ran on ${byNode.size} nodes`);
  }
  return { repairs: repairs.length };
}

/** The calls of a node in a minute, with their responses, while a schedule with repair limits passes. */
export async function trafficAtRest(size: number): Promise<{ calls: number; bytes: number }> {
  using world = await DaemonWorld.of(size);
  await world.daemons[0]!.addSchedule("base", WITH_LIMITS);
  await world.pass(20_000);
  assert(world.daemons.every(({ runs }) => runs.length > 0));
  const sent = { calls: 0, bytes: 0 };
  for (const { daemon: { calls } } of world.daemons) {
    const { call } = calls;
    calls.call = async (to, method, request, timeoutMs) => {
      const result = await call(to, method, request, timeoutMs);
      if (method.name.startsWith("fleet.") || !result.ok) return result;
      sent.calls++;
      sent.bytes += encodeMessage(method.request, request).length +
        encodeMessage(method.response, result.response).length;
      return result;
    };
  }
  await world.pass(60_000);
  return { calls: sent.calls / size, bytes: sent.bytes / size };
}

/** Heap and stored bytes of three nodes after each day of a run a minute and a repair an hour. */
async function* days(count: number): AsyncGenerator<{ heapBytes: number; storedBytes: number }> {
  using world = await DaemonWorld.of(3);
  await world.daemons[0]!.addSchedule("base", WITH_LIMITS);
  for (let hour = 1; hour <= 24 * count; hour++) {
    for (const daemon of world.daemons) daemon.break("motd");
    await world.pass(3_600_000);
    for (const daemon of world.daemons) daemon.clearRecords();
    const storedBytes = Math.max(...world.daemons.map((each) => each.stored("schedules.").bytes));
    if (hour % 24 === 0) yield { heapBytes: memoryInUseBytes(), storedBytes };
  }
}

async function measure(): Promise<void> {
  for await (const { heapBytes, storedBytes } of days(2)) {
    print(
      `another day: heap ${(heapBytes / 1e6).toFixed(2)} MB, ${storedBytes} bytes stored a node`,
    );
  }
  for (const size of [10, 30, 100]) {
    const { calls, bytes } = await trafficAtRest(size);
    print(`${size} nodes: ${calls.toFixed(1)} calls, ${bytes.toFixed(0)} bytes a node and minute`);
  }
}

if (import.meta.main) {
  await (Deno.args[0] === "figures" ? measure() : trySeeds(scheduleChaos, 100, TALLY));
}
