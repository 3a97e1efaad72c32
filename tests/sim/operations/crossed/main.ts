/**
 * The crossed simulation: an operator uses all commands that touch schedules, holds and secrets, while
 * several members have different faults. As a program it tries the seeds from the first argument to the second
 * (default: 1 to 500), and prints the pairs of command and fault that they cover; of a single seed it
 * also prints what happened.
 *
 * Some faults may continue during that wait: a member may stay down, keep a full disk, keep crashing, or
 * keep losing large packets. These faults do not continue if another member was restored from a backup.
 * The two faults together could cost the schedule its quorum, which would block all repairs.
 *
 * The receivers are Alertmanager and two webhooks. One webhook gets no reminders, because a reminder would
 * hide the loss of an alert. A seed takes about 4 s of CPU time. A pair of a command and a fault counts as
 * covered if a daemon accepted the command while the fault was active.
 * @module
 */
import { sample } from "../../../../lib/gossip/batches/sample.ts";
import { type Case, FLAP_WINDOW_MS, Truth } from "../../../drill/judge/truth.ts";
import { PromiseTally } from "../../promise_tally.ts";
import { print, trySeeds } from "../../seed_program.ts";
import type { WorldDaemon } from "../../simulator/daemons.ts";
import { JUDGED_PROMISES, listTested, OPERATED_PROMISES } from "../../trial_promises.ts";
import { addSchedules, COMMANDS } from "./commands.ts";
import { Coverage } from "./coverage.ts";
import { FAULTS, type Lift } from "./faults.ts";
import { CHECKS, Fleet } from "./fleet.ts";
import { Operator } from "./operator.ts";

const ROUNDS = 2;
const COMMANDS_A_ROUND = 5;
/** Long enough for a member to be declared failed, and for the second sender's turn. */
const ROUND_MS = 40_000;
/** Less than a stale status would last if it waited for the heartbeats of its member. */
const PATIENCE_MS = 180_000;
/** Each seed that is a multiple of this waits for the end of its flapping alerts. */
const WAITING_SEED = 5;
/** Each multiple of this begins with a maintenance, since amid faults all members seldom confirm one. */
const SILENCED_SEED = 7;
const SECRETS_WEIGHT = 4;

const PROMISES = { ...JUDGED_PROMISES, ...OPERATED_PROMISES };
const SECRET_PROMISE = "a secret reaches only the members of its target";
const TALLY = new PromiseTally([...Object.keys(PROMISES), SECRET_PROMISE]);

/** Options of `crossed`. */
export interface CrossedOptions {
  /** Gets the pairs of command and fault. */
  readonly coverage?: Coverage;
  /** Gets all that has happened, as lines. */
  readonly show?: ((story: string) => void) | undefined;
}

/** Runs one seed, and counts what happened. Rejects with what does not hold. */
export async function crossed(
  seed: number,
  { coverage = new Coverage(), show }: CrossedOptions = {},
): Promise<Record<string, number>> {
  using fleet = new Fleet(seed);
  try {
    await new Rounds(fleet, coverage).run();
    for (const promise of listTested(PROMISES, fleet.evidence)) TALLY.note(promise);
    return { notifications: fleet.world.web.notifications.length, ...fleet.judge() };
  } finally {
    show?.(fleet.story().join("\n"));
  }
}

class Rounds {
  readonly #fleet: Fleet;
  readonly #operator: Operator;
  readonly #coverage: Coverage;
  readonly #backups = new Map<WorldDaemon, (() => void)[]>();

  constructor(fleet: Fleet, coverage: Coverage) {
    this.#fleet = fleet;
    this.#operator = new Operator(fleet);
    this.#coverage = coverage;
  }

  async run(): Promise<void> {
    const [fleet, { world }] = [this.#fleet, this.#fleet];
    await fleet.form();
    await addSchedules(this.#operator);
    if (fleet.isKeyed) await this.#operator.secrets.set("apply");
    this.#backUp();
    this.#changeChecks();
    await this.#calm(false);
    if (world.seed % SILENCED_SEED === 0) await COMMANDS["maintenance start"]!(this.#operator);
    for (let round = 1; round <= ROUNDS; round++) {
      fleet.note(`round ${round}`);
      this.#backUp();
      const lasting = await this.#round();
      await this.#calm(lasting !== undefined);
      if (lasting === undefined) continue;
      await lasting();
      await world.pass(10_000);
    }
    // A failure under a hold must not delay the recovery of the others.
    await this.#fix((item) => !new Truth(fleet.evidence).mayBeHeld(item, "alerts", world.nowMs));
    await this.#fix(() => true);
    // What is untrue often comes late.
    const hasFlapped = fleet.evidence.notices.some(({ state }) => state === "flapping");
    const waits = hasFlapped && world.seed % WAITING_SEED === 0;
    await world.pass(waits ? FLAP_WINDOW_MS + PATIENCE_MS : 10_000);
    await this.#calm(false);
  }

  #backUp(): void {
    for (const each of this.#fleet.members) {
      this.#backups.set(each, [...this.#backups.get(each) ?? [], each.backUp()]);
    }
  }

  /** Fixes some of the checks that fail, and waits for a calm. */
  async #fix(isChosen: (item: Case) => boolean): Promise<void> {
    const fleet = this.#fleet;
    const before = fleet.steps.length;
    for (const member of fleet.members) {
      const chosen = CHECKS.filter((about) =>
        isChosen({ kind: "check", about, node: member.name })
      );
      for (const check of chosen) fleet.fix(member, check);
    }
    if (fleet.steps.length > before) await this.#calm(false);
  }

  /** Injects faults, runs commands amid them, and lifts them. Returns how to lift one that lasts. */
  async #round(): Promise<Lift | undefined> {
    const [fleet, { world }] = [this.#fleet, this.#fleet];
    const { random } = world;
    const names = this.#drawFaults();
    // Allowance "lost quorum": no fault lasts beside a lost state.
    const mayLast = random.chance(0.5) && !names.some((name) => FAULTS[name]!.losesState);
    const lasting = mayLast ? names.find((name) => FAULTS[name]!.mayLast) : undefined;
    const members = sample(world.daemons, world.daemons.length, random);
    const lifts = new Map<string, Lift>();
    for (const [index, name] of names.entries()) {
      const member = members[index]!;
      const target = { fleet, member, backups: this.#backups.get(member)! };
      lifts.set(name, await FAULTS[name]!.inject(target));
      await world.pass(random.below(2_000));
    }
    const endMs = world.nowMs + ROUND_MS;
    for (let count = 0; count < COMMANDS_A_ROUND; count++) {
      this.#changeChecks();
      await this.#command(names);
      await world.pass(random.below(7_000));
    }
    await world.pass(Math.max(0, endMs - world.nowMs));
    for (const [name, lift] of lifts) if (name !== lasting) await lift();
    return lasting === undefined ? undefined : lifts.get(lasting);
  }

  /** Faults of up to three members, and perhaps one of the receivers or the network. */
  #drawFaults(): string[] {
    const { random } = this.#fleet.world;
    const { ofMembers = [], others = [] } = Object.groupBy(
      Object.keys(FAULTS),
      (name) => FAULTS[name]!.of === "member" ? "ofMembers" : "others",
    );
    return [
      ...sample(ofMembers, random.pick([1, 2, 2, 3]), random),
      ...sample(others, random.below(2), random),
    ];
  }

  /** A pair is covered if a daemon has taken the command while the fault was on. */
  async #command(faults: readonly string[]): Promise<void> {
    const operator = this.#operator;
    // There is seldom a member to forget.
    const hasDown = [...this.#fleet.members].some((each) => this.#fleet.isDown(each));
    const forgets = hasDown && operator.random.chance(0.1);
    const name = forgets ? "forget" : operator.random.pick(this.#listCommands());
    operator.onCommand = (words) => {
      if (name.split(" ").every((word) => words.includes(word))) this.#coverage.add(name, faults);
    };
    await COMMANDS[name]!(operator);
  }

  /** A cluster with a key gets the commands on secrets more often than others, and any other none. */
  #listCommands(): string[] {
    const { ofSecrets = [], others = [] } = Object.groupBy(
      Object.keys(COMMANDS),
      (name) => name.startsWith("secret ") ? "ofSecrets" : "others",
    );
    if (!this.#fleet.isKeyed) return others;
    return [...others, ...Array(SECRETS_WEIGHT).fill([...ofSecrets, "secret set"]).flat()];
  }

  /** Most changes are of a check that fails somewhere, so that members share its alert. */
  #changeChecks(): void {
    const [fleet, operator] = [this.#fleet, this.#operator];
    const { random } = operator;
    if (random.chance(0.15)) fleet.break(operator.member(), "base/motd", { repairable: true });
    const open = fleet.evidence.failures
      .filter(({ check, untilMs }) => untilMs === undefined && CHECKS.includes(check));
    const known = open.length > 0 && random.chance(0.7) ? random.pick(open) : undefined;
    const own = random.chance(0.6) && [...fleet.members].find(({ name }) => name === known?.node);
    fleet.flip(own || operator.member(), known?.check ?? random.pick(CHECKS));
  }

  async #calm(hasLastingFault: boolean): Promise<void> {
    const { holds } = this.#operator;
    await this.#fleet.calm((statuses) => {
      holds.review(statuses);
      return [];
    }, PATIENCE_MS);
    holds.reopen({ hasLastingFault });
    if (!this.#fleet.isKeyed) return;
    this.#operator.secrets.judge();
    if (this.#fleet.world.daemons.some(({ secretFiles }) => secretFiles.size > 0)) {
      TALLY.note(SECRET_PROMISE);
    }
  }
}

if (import.meta.main) {
  const coverage = new Coverage();
  const show = Deno.args.length === 1 ? print : undefined;
  await trySeeds((seed) => crossed(seed, { coverage, show }), 500, show ? undefined : TALLY);
  if (!show) print(coverage.table());
  // Only the whole run must cover all pairs.
  if (Deno.args.length === 0 && coverage.missing().length > 0) Deno.exitCode = 1;
}
