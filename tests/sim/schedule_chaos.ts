/**
 * Schedules under loss, partitions, crashes and wrong clocks, and their traffic at rest. As a program
 * it tries the seeds from the first argument to the second (default: 1 to 2,000); with `figures` it
 * measures ten days, and 10,000 nodes.
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { memoryInUseBytes } from "../support/heap.ts";
import { CHECK, FILE, type ScheduleNode, ScheduleWorld } from "./simulator/schedule_world.ts";

const WINDOW_MS = 120_000;
const MAX_REPAIRS = 2;
const YEAR_MS = 365 * 24 * 3_600_000;
const WITH_BRAKES = {
  timing: { type: "every", everyMs: 60_000 },
  brakes: { maxRepairing: { type: "count", count: 1 }, arbiters: ["n0", "n1", "n2"] },
} as const;

/** Runs one seed and returns the number of repairs. Raises an error that names the seed. */
export async function scheduleChaos(seed: number): Promise<number> {
  const world = new ScheduleWorld(4 + seed % 4, seed);
  const { nodes, random } = world;
  const slots = 1 + random.below(2);
  const maxFailures = 1 + random.below(2);
  // `resume` and `remove` release the other brakes, so these are tested without both.
  const kind = random.pick(["operated", "good", "bad"]);
  const schedule = () => ({
    timing: { type: "every", everyMs: random.pick([5_000, 10_000, 20_000]) } as const,
    checks: [{ ...CHECK, action: kind === "bad" ? "true" : "fix" }],
    brakes: {
      maxRepairing: seed % 3 === 0
        ? { type: "percent", percent: 100 * slots / nodes.length } as const
        : { type: "count", count: slots } as const,
      ...(kind === "bad" && { maxFailures }),
      maxRepairs: MAX_REPAIRS,
      repairWindowMs: WINDOW_MS,
      arbiters: nodes.slice(0, nodes.length > 5 ? 5 : 3).map(({ name }) => name),
    },
  });
  const up = () => nodes.filter(({ session }) => session !== undefined);
  const operate = (node: ScheduleNode) => {
    const steps = ["add", "run", ...(kind === "operated" ? ["pause", "resume", "remove"] : [])];
    const step = random.pick(steps);
    if (step === "add") void node.add(schedule());
    else if (step === "remove") node.remove();
    else node.control(step as "run");
  };
  const faults = [
    () => nodes.forEach((node) => node.break()),
    () => random.pick(nodes).crash(),
    () => random.pick(nodes).start(),
    () => world.byName.get(world.actions.at(-1)?.node ?? "")?.start(),
    () => nodes.forEach((node) => node.side = random.below(2)),
    () => nodes.forEach((node) => node.side = 0),
    () => random.pick(nodes).wallOffsetMs = (random.next() - 0.5) * random.pick([60_000, YEAR_MS]),
    () => up().length > 0 && operate(random.pick(up())),
    () =>
      nodes.forEach((node) => {
        node.distrusted.clear();
        const lost = nodes.filter((other) => other.side !== node.side || !other.session);
        for (const { name } of lost) if (name !== node.name) node.distrusted.add(name);
      }),
  ];

  for (const node of nodes) node.rate = 0.97 + 0.06 * random.next();
  world.loss = random.pick([0, 0.05, 0.2]);
  world.latencyMs = () => random.chance(0.03) ? 8_000 * random.next() : 50 * random.next();
  world.actionMs = () => 30_000 * random.next() ** 2;
  void random.pick(nodes).add(schedule());
  nodes.forEach((node) => node.break());
  for (let step = 0; step < 30; step++) {
    await world.pass(random.below(15_000));
    random.pick(faults)();
  }

  world.loss = 0;
  world.latencyMs = () => 10 * random.next();
  world.actionMs = () => 500;
  for (const node of nodes) {
    node.side = 0;
    node.distrusted.clear();
    if (node.session === undefined) node.start();
  }
  await world.pass(kind === "good" ? 300_000 : 100_000);

  const at = `seed ${seed}`;
  const [first, ...others] = nodes.map(({ session }) =>
    session!.schedules.list().map(({ version, paused, haltedBy }) => ({
      version,
      paused,
      haltedBy,
    }))
  );
  for (const other of others) assertEquals(other, first, `${at}: the nodes disagree`);
  assert(world.mostAtOnce <= slots, `${at}: ${world.mostAtOnce} nodes repaired at once`);
  const repairs = Map.groupBy(world.actions, ({ node }) => node);
  for (const actions of kind === "operated" ? [] : repairs.values()) {
    for (const [index, { startMs }] of actions.slice(MAX_REPAIRS).entries()) {
      assert(startMs - actions[index]!.startMs > 0.95 * WINDOW_MS, `${at}: too many repairs`);
    }
  }
  if (kind === "bad") {
    assert(repairs.size < maxFailures + slots, `${at}: a bad repair ran on ${repairs.size} nodes`);
  }
  if (kind === "good" && first!.length > 0) {
    assert(nodes.every(({ machine }) => machine.files.has(FILE)), `${at}: a node stays broken`);
  }
  return world.actions.length;
}

/** What a node sends in a minute for replication and leases while a schedule with brakes passes. */
export async function trafficAtRest(size: number): Promise<{ messages: number; bytes: number }> {
  const world = new ScheduleWorld(size);
  void world.nodes[0]!.add(WITH_BRAKES);
  await world.pass(20_000);
  assert(world.nodes.every(({ session }) => session!.schedules.list().length === 1));
  Object.assign(world.sent, { messages: 0, bytes: 0 });
  await world.pass(60_000);
  return { messages: world.sent.messages / size, bytes: world.sent.bytes / size };
}

/** Heap and stored bytes of three nodes after each day of a run a minute and a repair an hour. */
async function* days(count: number): AsyncGenerator<{ heapBytes: number; storedBytes: number }> {
  const world = new ScheduleWorld(3);
  void world.nodes[0]!.add(WITH_BRAKES);
  for (let hour = 1; hour <= 24 * count; hour++) {
    for (const node of world.nodes) node.break();
    await world.pass(3_600_000);
    const storedBytes = Math.max(...world.nodes.map(({ stored }) => stored.bytes));
    // What the world itself keeps.
    const kept = world.nodes.flatMap(({ events, machine }) => [events, machine.asked]);
    for (const list of [world.actions, ...kept]) list.length = 0;
    if (hour % 24 === 0) yield { heapBytes: memoryInUseBytes(), storedBytes };
  }
}

function print(line: string): void {
  Deno.stdout.writeSync(new TextEncoder().encode(`${line}\n`));
}

async function trySeeds(first: number, last: number = first): Promise<void> {
  let repairs = 0;
  for (let seed = first; seed <= last; seed++) repairs += await scheduleChaos(seed);
  print(`seeds ${first} to ${last}: all nodes agree, and ${repairs} repairs kept their brakes`);
}

async function measure(): Promise<void> {
  for await (const { heapBytes, storedBytes } of days(10)) {
    print(
      `another day: heap ${(heapBytes / 1e6).toFixed(2)} MB, ${storedBytes} bytes stored a node`,
    );
  }
  for (const size of [100, 1_000, 10_000]) {
    const { messages, bytes } = await trafficAtRest(size);
    print(
      `${size} nodes: ${messages.toFixed(1)} messages, ${bytes.toFixed(0)} bytes a node and minute`,
    );
  }
}

if (import.meta.main) {
  const [first, last] = Deno.args;
  if (first === "figures") await measure();
  else if (first === undefined) await trySeeds(1, 2_000);
  else await trySeeds(Number(first), Number(last ?? first));
}
