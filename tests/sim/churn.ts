/**
 * A fleet whose members are all replaced three times over, amid partitions, power cuts, wiped and
 * restored state and wrong clocks. As a program it tries the seeds from the first argument to the
 * second (default: 1 to 500); of a single seed it also prints what happened.
 *
 * Three cases are left out, since the cluster cannot know what only a lost disk has held:
 *
 * - Allowance "lost quorum": a host is retired, wiped or restored only when `schedule list` has shown no missing voter.
 * - Allowance "restored voter": a restore takes longer than a lease lasts.
 * - Allowance "lost log": a host that is about to lose its state does not reach the receiver. If it is cut
 *   off, no other member learns of its notifications, and none sends their recoveries.
 * @module
 */
import { assert } from "@std/assert";
import { PromiseTally } from "./promise_tally.ts";
import { print, trySeeds } from "./seed_program.ts";
import { Removals } from "./removals.ts";
import { check, repaired, type WorldDaemon } from "./simulator/daemons.ts";
import { Trial } from "./trial.ts";
import { JUDGED_PROMISES, listTested } from "./trial_promises.ts";

const GENERATIONS = 3;
/** Small fleets come closest to the loss of a majority, and cost least. */
const SIZES = [3, 3, 4, 3, 5, 3, 4];
const MINUTE_MS = 60_000;
/** How wrong a clock may be, in either direction. */
const CLOCK_ERRORS_MS = [MINUTE_MS, 3 * 60 * MINUTE_MS, 200 * 24 * 60 * MINUTE_MS];
/** The longest that a voter holds a lease for the repair of `motd`. */
const LEASE_MS = MINUTE_MS;
const CHECKS = { ...check("disk"), ...check("cert"), ...repaired("motd") };

const TALLY = new PromiseTally([
  ...Object.keys(JUDGED_PROMISES),
  "what was removed does not return with a forgotten host",
  "what was removed does not return with a backup",
  "a voter is replaced although nobody forgets it",
]);

/** Runs one seed, and counts what happened. Rejects with what does not hold. */
export async function churn(
  seed: number,
  show?: (story: string) => void,
): Promise<Record<string, number>> {
  using trial = new Trial(seed);
  const { world, steps } = trial;
  let allowed;
  try {
    await new Churn(trial).run(SIZES[seed % SIZES.length]!);
    allowed = trial.judge();
    for (const promise of listTested(JUDGED_PROMISES, trial.evidence)) TALLY.note(promise);
  } finally {
    if (show) show(trial.story().join("\n"));
  }
  const count = (word: string) => steps.filter(({ text }) => text.startsWith(word)).length;
  return {
    hosts: world.daemons.length,
    partitions: count("cut off"),
    "power cuts": count("cutPower"),
    wipes: count("wipe"),
    restores: count("restore"),
    repairs: world.repairs.length,
    notifications: world.web.notifications.length,
    ...allowed,
  };
}

class Churn {
  readonly #trial: Trial;
  readonly #world: Trial["world"];
  readonly #random: Trial["world"]["random"];
  readonly #removals: Removals;
  /** By member: puts back a state that has what was removed since. */
  readonly #backups = new Map<WorldDaemon, () => void>();
  #endRefusal: (() => void) | undefined;

  constructor(trial: Trial) {
    this.#trial = trial;
    this.#world = trial.world;
    this.#random = trial.world.random;
    this.#removals = new Removals(trial);
  }

  async run(size: number): Promise<void> {
    const [trial, world, random] = [this.#trial, this.#world, this.#random];
    for (let count = 0; count < size; count++) await this.#join();
    await world.pass(5_000);
    const maxRepairing = size > 3 ? 1 + random.below(2) : 1;
    const flags = `-every 20s -max-repairing ${maxRepairing} -max-repairs 5 -repair-window 1m`;
    await world.daemons[0]!.addSchedule("base", flags, CHECKS);
    const windowMs = 0.95 * MINUTE_MS;
    trial.evidence.bounds.push({ schedule: "base", maxRepairing, maxRepairs: 5, windowMs });
    // To wait for the replacement of a voter that nobody forgets takes ten minutes.
    const lingersIn = random.below(8 * GENERATIONS);
    const wakesAfter = random.below(GENERATIONS);
    const retired: WorldDaemon[][] = [];
    for (let generation = 0; generation < GENERATIONS; generation++) {
      retired.push(await this.#replaceAll(generation === lingersIn));
      if (generation === wakesAfter) await this.#wake(random.pick(retired));
      trial.break(random.pick([...trial.members]), "base/cert");
      await this.#calm();
    }
  }

  /** Returns the first one or two hosts, which have missed a removal. */
  async #replaceAll(lingers: boolean): Promise<WorldDaemon[]> {
    const [trial, random, removals] = [this.#trial, this.#random, this.#removals];
    const old = [...trial.members].map((daemon) => ({ daemon, place: random.next() }))
      .sort((a, b) => a.place - b.place).map(({ daemon }) => daemon);
    const first = old.splice(0, 1 + random.below(2));
    await removals.add();
    for (const daemon of old) this.#backups.set(daemon, daemon.backUp());
    for (const daemon of first) await this.#replace(daemon, false);
    await removals.remove(() => this.#recover());
    for (const daemon of old) await this.#replace(daemon, lingers && daemon === old[0]);
    return first;
  }

  /** `lingers`: the host is forgotten only when the cluster has done without it. */
  async #replace(daemon: WorldDaemon, lingers: boolean): Promise<void> {
    const random = this.#random;
    if (random.chance(0.3)) await this.#loseState();
    await this.#prepareLoss(daemon);
    const joinsFirst = random.chance(0.5);
    if (joinsFirst) await this.#join();
    await this.#disturb();
    if (daemon.host.running) {
      await this.#trial.end(daemon, lingers || random.chance(0.5) ? "cutPower" : "shutDown");
    } else daemon.cutPower();
    await this.#disturb(daemon);
    if (!joinsFirst) await this.#join();
    if (lingers) {
      const isVoter = this.#world.running.some((each) =>
        each.daemon.schedules.list().some(({ brakes }) => brakes.arbiters?.includes(daemon.name))
      );
      if (isVoter) TALLY.note("a voter is replaced although nobody forgets it");
      await this.#awaitArbiters(daemon);
    }
    await this.#forget(daemon);
    await this.#disturb();
  }

  async #join(): Promise<void> {
    const daemon = await this.#trial.join();
    daemon.disk.commitMs = 5;
    daemon.machine.repairMs = () => 25_000 * this.#random.next() ** 2;
    this.#removals.tempt(daemon);
  }

  /** Waits until the cluster can do without the state of a member. */
  async #prepareLoss(daemon: WorldDaemon): Promise<void> {
    const world = this.#world;
    this.#keepFromReceiver(daemon);
    await this.#awaitArbiters();
    const ledgers = () =>
      world.running.map(({ daemon }) => daemon.replication.find("notify_logs")!.get("ops")?.hash);
    // In this time a sender joins two ledgers, and a voter notices that it has lost its state.
    await world.passUntil(async () => {
      const before = ledgers();
      await world.pass(3_000);
      return new Set([...before, ...ledgers()]).size === 1;
    }, 3 * MINUTE_MS);
    await this.#awaitArbiters();
  }

  /** Lets all members but one reach the receiver. */
  #keepFromReceiver(daemon: WorldDaemon | undefined): void {
    this.#endRefusal?.();
    this.#endRefusal = daemon && this.#trial.refusal();
    this.#world.web.reachable = (from) => from !== daemon?.name;
  }

  /** Installs a member anew, or puts back its backup. */
  async #loseState(): Promise<void> {
    const [trial, random] = [this.#trial, this.#random];
    const daemon = random.pick([...trial.members]);
    await this.#prepareLoss(daemon);
    await this.#disturb();
    if (daemon.host.running) await trial.end(daemon, "cutPower");
    else daemon.cutPower();
    const restore = random.chance(0.4) ? this.#backups.get(daemon) : undefined;
    trial.note(`${restore ? "restore" : "wipe"} ${daemon.name}`);
    if (restore) {
      restore();
      await this.#world.pass(LEASE_MS);
    } else daemon.wipe();
    this.#keepFromReceiver(undefined);
    this.#removals.doubt(daemon);
    await trial.start(daemon);
    if (restore && this.#removals.returned([daemon]).length > 0) {
      TALLY.note("what was removed does not return with a backup");
    }
    await this.#removals.tryTokens(daemon);
    await this.#world.pass(random.below(15_000));
  }

  /** Starts forgotten hosts again, at first perhaps with no other member in reach, and retires them. */
  async #wake(sleepers: readonly WorldDaemon[]): Promise<void> {
    const [trial, random, removals] = [this.#trial, this.#random, this.#removals];
    await this.#awaitArbiters();
    this.#keepFromReceiver(undefined);
    for (const daemon of sleepers) {
      removals.doubt(daemon);
      removals.tempt(daemon);
      await trial.start(daemon);
      if (removals.returned([daemon]).length > 0) {
        TALLY.note("what was removed does not return with a forgotten host");
      }
    }
    if (random.chance(0.5)) trial.partition(sleepers);
    for (const ms of [100, 3_000, 15_000]) {
      await this.#world.pass(ms);
      for (const daemon of sleepers) await removals.tryTokens(daemon);
    }
    await this.#calm();
    for (const daemon of sleepers) {
      await this.#prepareLoss(daemon);
      await trial.end(daemon, "shutDown");
      await this.#forget(daemon);
    }
  }

  /** Breaks checks, causes a fault, and lets some time pass. A `retired` host is not started. */
  async #disturb(retired?: WorldDaemon): Promise<void> {
    const [trial, world, random] = [this.#trial, this.#world, this.#random];
    const members = [...trial.members].filter((daemon) => daemon !== retired);
    for (const daemon of members.filter(() => random.chance(0.5))) {
      trial.break(daemon, "base/motd", { repairable: true });
    }
    const one = random.pick(members);
    const powerCycle = async (daemons: readonly WorldDaemon[]) => {
      for (const each of daemons) if (each.host.running) await trial.end(each, "cutPower");
      await world.pass(random.below(20_000));
      for (const each of daemons) await trial.start(each);
    };
    await random.pick([
      () => trial.partition([one]),
      () => trial.partition(members.filter((each) => each === one || random.chance(0.3))),
      () => trial.heal(),
      () => trial.lose(0.2 * random.next()),
      () => powerCycle(members.filter((each) => each === one || random.chance(0.3))),
      () => powerCycle(random.chance(0.3) ? members : []),
      () => one.host.running && trial.end(one, "kill"),
      () => trial.setClock(one, (2 * random.next() - 1) * random.pick(CLOCK_ERRORS_MS)),
      () => trial[one.machine.broken.has("disk") ? "fix" : "break"](one, "base/disk"),
    ])();
    await world.pass(random.below(10_000));
    this.#removals.assertGone();
  }

  /** Forgets a host at any member, as soon as one has it as failed or left. */
  async #forget(daemon: WorldDaemon): Promise<void> {
    const [trial, world] = [this.#trial, this.#world];
    for (let attempt = 0; attempt < 30; attempt++) {
      if (attempt === 10 || world.running.length === 0) await this.#recover(daemon);
      if (await trial.forget(daemon, this.#random.pick(world.running))) return;
      await world.pass(3_000);
    }
    assert(false, `no member forgets ${daemon.name}`);
  }

  /** Heals the network, and starts all members but a `retired` one. */
  async #recover(retired?: WorldDaemon): Promise<void> {
    this.#trial.heal();
    for (const daemon of this.#trial.members) {
      if (daemon !== retired && !daemon.host.running) await this.#trial.start(daemon);
    }
  }

  /** Waits until all members name the same voters, and miss none of them. */
  async #awaitArbiters(retired?: WorldDaemon): Promise<void> {
    const world = this.#world;
    await this.#recover(retired);
    const endMs = world.nowMs + (retired ? 13 : 3) * MINUTE_MS;
    while (true) {
      const wrong = this.#wrongArbiters();
      if (wrong.length === 0) break;
      assert(world.nowMs < endMs, wrong.join("\n"));
      await world.pass(1_000);
    }
  }

  #wrongArbiters(): string[] {
    const { running } = this.#world;
    const seen = running.map(({ daemon }) =>
      daemon.schedules.list().find((it) => it.name === "base")
    );
    return seen.flatMap((base, index) => {
      const { arbiters = [] } = base?.brakes ?? {};
      const isRight = arbiters.length >= 3 && base?.missingArbiters === undefined &&
        `${arbiters}` === `${seen[0]?.brakes.arbiters}` &&
        arbiters.every((voter) => running.some(({ name }) => name === voter));
      const text = `has the arbiters [${arbiters}], and misses [${base?.missingArbiters ?? ""}]`;
      return isRight ? [] : [`${running[index]!.name} ${text}`];
    });
  }

  async #calm(): Promise<void> {
    await this.#recover();
    this.#keepFromReceiver(undefined);
    await this.#trial.calm(() => [...this.#wrongArbiters(), ...this.#removals.returned()]);
    const repairs = this.#removals.repairs();
    assert(repairs.length === 0, `a removed schedule has repaired ${repairs}`);
  }
}

if (import.meta.main) {
  await trySeeds((seed) => churn(seed, Deno.args.length === 1 ? print : undefined), 500, TALLY);
}
