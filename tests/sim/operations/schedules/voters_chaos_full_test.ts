/** Voters change while calls are lost, proposers die, the network splits and state is wiped. */
import { assert } from "@std/assert";
import { DaemonWorld, mostAtOnce } from "../../simulator/daemons.ts";

/** Runs one seed. Returns how often voters were replaced, and the last state of the schedule. */
export async function arbiterChaos(seed) {
  using world = await DaemonWorld.of(4 + seed % 3, { seed });
  const { random } = world;
  const fleet = [...world.daemons];
  const slots = 1 + random.below(2);
  const maxFailures = seed % 2 === 0 ? 2 + random.below(2) : undefined;
  const flags = `-every 5s -max-repairs 1000 -max-repairing ${slots}` +
    (maxFailures ? ` -max-failures ${maxFailures}` : "");
  let isCalm = false;

  const prepare = (daemon) => {
    daemon.machine.repairMs = () => 29_000 * random.next();
    daemon.machine.repairHelps = !maxFailures;
    daemon.callsPass = ({ method }) => {
      if (isCalm || !/^(arbiters|repair)\./.test(method)) return true;
      const isFatal = method.startsWith("arbiters.") && random.chance(0.02);
      if (isFatal) world.operator.after(random.below(20), () => daemon.cutPower());
      return !random.chance(0.1);
    };
  };
  const peers = () => ({ peers: fleet.map(({ peer }) => peer) });
  const startAll = async () => {
    for (const daemon of fleet) if (!daemon.host.running) await daemon.start(peers());
  };
  // It fails if the daemon dies meanwhile, or knows of no member that is down.
  const forget = async () => {
    const names = world.daemons.filter((daemon) => !fleet.includes(daemon)).map(({ name }) => name);
    const asked = random.pick(fleet);
    for (const name of names.slice(-2)) {
      if (asked.host.running) await asked.gcheck(`forget ${name}`);
    }
  };
  const lose = async (daemon) => {
    if (random.chance(0.5)) {
      daemon.wipe();
      return await daemon.start(peers());
    }
    daemon.cutPower();
    fleet.splice(fleet.indexOf(daemon), 1);
    fleet.push(await world.add(undefined, peers()));
    prepare(fleet.at(-1));
    await world.pass(10_000);
    await forget();
  };
  const faults = [
    () => world.partition(fleet.filter(() => random.chance(0.3))),
    () => random.pick(fleet).cutPower(),
    () => random.pick(fleet).start(peers()),
    () => world.heal(),
  ];

  fleet.forEach(prepare);
  isCalm = true;
  await fleet[0].addSchedule("base", flags);
  await world.pass(5_000);
  isCalm = false;
  for (let round = 0; round < 6; round++) {
    for (const step of [random.pick(faults), () => lose(random.pick(fleet)), random.pick(faults)]) {
      for (const daemon of fleet) if (!maxFailures || random.chance(0.05)) daemon.break("motd");
      await step();
      await world.pass(random.below(10_000));
    }
    world.heal();
    await startAll();
    await world.pass(10_000);
    await forget();
    await world.pass(random.below(30_000));
  }

  isCalm = true;
  await world.pass(1_000);
  await startAll();
  for (const daemon of fleet) daemon.break("motd");
  await world.pass(90_000);
  const at = `seed ${seed}`;
  const stateOf = async () =>
    JSON.parse((await fleet[0].gcheck("schedule list -output json")).stdout).schedules[0].state;
  const isDone = async () =>
    await stateOf() !== "active" ||
    (!maxFailures && fleet.every(({ machine }) => machine.broken.size === 0));
  await world.passUntil(isDone, 600_000, 10_000);
  assert(mostAtOnce(world.repairs) <= slots, `${at}: too many members repaired at once`);
  const reached = new Set(world.repairs.map(({ node }) => node)).size;
  assert(!maxFailures || reached < maxFailures + slots, `${at}: a bad repair reached ${reached}`);
  const logged = world.daemons.flatMap(({ logged }) => logged);
  const replaced = logged.filter(({ event }) => event === "arbiters_replaced").length;
  return { replaced, state: await stateOf() };
}

Deno.test("the repair limits hold while the voters change amid faults", async () => {
  let replaced = 0;
  // Not a share of the seeds: some replace no voter.
  for (const seed of [1, 2, 3]) replaced += (await arbiterChaos(seed)).replaced;
  assert(replaced > 0, "no arbiter was replaced, so the seeds have tried nothing");
});
