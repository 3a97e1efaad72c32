/**
 * Stories: what happens to a small fleet on an ordinary day. A story is plain data, and stays valid if
 * any of its steps are left out, so that one that fails can be shrunk.
 * @module
 */
import { SeededRandom } from "../../simulator/time.ts";
import { HEALING_MS } from "./partitions.ts";
import type { Receiver } from "./trace.ts";

/** The settings and the checks of a schedule. A number of members is a count or a percentage. */
export interface Version {
  readonly checks: readonly string[];
  readonly everyMs: number;
  readonly alertAfter: number;
  /** Set if `alertAfter` is the default, and not given. */
  readonly isDefault?: boolean | undefined;
  readonly alertWhen?: string | undefined;
  readonly failWhen?: string | undefined;
}

/** What a silence does, by the words of its command. */
export type HoldKind =
  | "maintenance start"
  | "silence add"
  | "silence add -hold alerts"
  | "silence add -hold repairs"
  | "accept"
  | "ack";

/** A silence. Without `node` it covers all members, and without `check` all of a member. */
export interface Silence {
  readonly kind: HoldKind;
  readonly node?: string | undefined;
  /** `SCHEDULE/CHECK`. */
  readonly check?: string | undefined;
  readonly forMs: number;
}

/** What a receiver's `match` selects. */
export interface Match {
  readonly schedule?: string;
  readonly check?: string;
}

/** One thing that happens. */
export type Action =
  /**
   * The outcomes of the next runs, a letter each: pass, warning or failure. The last one stays; after
   * a `*` all repeat.
   */
  | { readonly type: "outcomes"; readonly node: string; readonly check: string; runs: string }
  /** The file of `COMPARED` gets a content. */
  | { readonly type: "content"; readonly node: string; readonly text: string }
  | { readonly type: "repairs help"; readonly node: string; readonly helps: boolean }
  /** Each check of a file takes so long on a member from now on. */
  | { readonly type: "slow"; readonly node: string; readonly forMs: number }
  /** The process of a member does not run for a time, as in a paused virtual machine. */
  | { readonly type: "freeze"; readonly node: string; readonly forMs: number }
  | { readonly type: "silence" } & Silence
  | { readonly type: "end silence" }
  /** `JOB` runs, and has work on these members. */
  | { readonly type: "run job"; readonly nodes: readonly string[] }
  | { readonly type: "define"; readonly schedule: string; readonly version: Version }
  | { readonly type: "pause" | "resume" | "remove"; readonly schedule: string }
  | { readonly type: "shut down" | "crash" | "boot" | "forget" | "join"; readonly node: string }
  /** These members are cut off from the others until `heal`. All reach the receivers. */
  | { readonly type: "partition"; readonly nodes: readonly string[] }
  | { readonly type: "heal" }
  /** A `match` for all receivers, which the senders reload in this order, `gapMs` apart. */
  | { readonly type: "match"; readonly match: Match; order: readonly string[]; gapMs: number };

/** An action, and the time from the one before. */
export type Step = Action & { readonly afterMs: number };

/** A fleet, and what happens to it. */
export interface Story {
  readonly seed: number;
  /** The first one stays up, and takes the commands. */
  readonly members: readonly string[];
  /** The members that have the receivers. */
  readonly senders: readonly string[];
  /** For how many members `CROWD` stands in the status that the senders read. */
  readonly crowd: number;
  /** Whether the daemons save work as if they lacked CPU time, until they restart. */
  readonly isSlow?: boolean;
  /** Whether `LOG` reads a log, and `disk` is a measured value. */
  readonly isMeasured: boolean;
  readonly waitMs: number;
  readonly repeatMs: number;
  readonly leftAfterMs: number;
  /** A further receiver, which has `after`. */
  readonly escalation?: Receiver | undefined;
  readonly schedules: Readonly<Record<string, Version>>;
  readonly steps: readonly Step[];
  /** The time that passes after the last step. */
  readonly restMs: number;
}

/** The member that stands for many in a large fleet. */
export const CROWD = "n1";
/** The check that has a repair. */
export const REPAIRED = "motd";
/** The check that reads a log in some stories. */
export const LOG = "web/app";
/** The check with `severity: warning`. */
export const MINOR = "cert";
/** The check with `same`, and its schedule. Each third story has them. */
export const [COMPARED, DRIFT] = ["conf", "drift"];

/** A job that drains its members, and its check. */
export const [JOB, JOB_CHECK] = ["weekly", "updates"];

/** Whether a subject, such as `check web/app`, is about the lines of a log. */
export function isLog({ isMeasured }: Story, subject: string): boolean {
  return isMeasured && subject === `check ${LOG}`;
}

const CHECKS = { base: ["disk", MINOR, REPAIRED], web: ["app", "db"] };
const OUTCOMES = [
  ...["f", "f", "f", "w", "w", "p", "p", "p"],
  // Bad runs that pass by themselves, and warnings that become failures and the reverse.
  ...["fp", "ffp", "fffp", "fw", "wwwf", "wwwfw", "fffw", "fffwwf", "wwwfffp"],
  // Values that hover, and alerts that return.
  ...["wp*", "fp*", "wf*", "wpwpwpwf", "wpwpwpwpfp", "fffpp*"],
];
const HOLD_KINDS: readonly HoldKind[] = [
  ...["maintenance start", "maintenance start", "silence add", "accept", "ack", "ack"] as const,
  ...["silence add -hold alerts", "silence add -hold repairs"] as const,
];

/** Options of `drawStory`. */
export interface StoryOptions {
  /** The members that the senders see. Default: two to five, which all have a daemon. */
  readonly size?: number | undefined;
  /** Stretches the story over so many hours, with the default times. Default: a few minutes. */
  readonly hours?: number | undefined;
}

/** The story of a seed. Of five, one has partitions and one has two members. Each 250th lasts for two days. */
export function drawStory(seed: number, options: StoryOptions = {}): Story {
  const { size, hours = seed % 250 === 0 ? 48 : undefined } = options;
  const random = new SeededRandom(`story ${seed}`);
  const isPlain = size === undefined && hours === undefined;
  if (isPlain && seed % 5 === 2 && seed > 5) return drawPartitions(seed, random);
  const isPair = isPlain && seed % 5 === 3 && seed > 5;
  const all = isPair
    ? ["n0", "n1"]
    : random.pick([["n0", "n1", "n2"], ["n0", "n1", "n2"], ["n0", "n1", "n2", "n3"]]);
  const senders = random.pick([["n0"], ["n0", "n2"], ["n0", "n1", "n2"]])
    .map((node) => isPair && node === "n2" ? "n1" : node).slice(0, all.length);
  const everyMs = hours === undefined ? 20_000 : 300_000;
  const author = new Author(random, all, senders, everyMs);
  const schedules = { base: author.version("base"), web: author.version("web") };
  const steps: Step[] = [];
  const lengthMs = hours === undefined ? 300_000 : hours * 3_600_000;
  for (let atMs = 0; atMs < lengthMs; atMs += steps.at(-1)!.afterMs) steps.push(...author.steps());
  if (seed % 3 === 0) {
    addDrift(new SeededRandom(`drift ${seed}`), { all, everyMs, schedules, steps });
  }
  // A job whose turns stall for an hour is overdue, which the model does not know.
  if (seed % 3 === 2 && seed > 2 && size === undefined && hours === undefined) {
    addJob(new SeededRandom(`job ${seed}`), { all, schedules, steps });
  }
  if (seed % 3 === 1 && seed > 1 && hours === undefined) {
    addDelays(new SeededRandom(`delays ${seed}`), { all, senders, steps });
  }
  if (isPlain && seed % 5 === 4 && seed > 5) {
    steps.unshift(...drawAcknowledged(new SeededRandom(`ack ${seed}`), all));
  }
  const members = size === 1 ? ["n0"] : all;
  const crowd = Math.max(1, (size ?? 0) - members.length + 1);
  return {
    seed,
    members,
    senders: size === undefined ? senders : ["n0"],
    crowd,
    escalation: seed > 5 ? drawEscalation(seed, everyMs) : undefined,
    isSlow: seed % 4 === 1,
    // A crowd has one record for many members, without their words.
    isMeasured: seed % 3 === 0 && crowd === 1,
    ...hours === undefined
      ? { waitMs: 4_000, repeatMs: 120_000, leftAfterMs: 40_000 }
      : { waitMs: 10_000, repeatMs: 4 * 3_600_000, leftAfterMs: 600_000 },
    schedules,
    // A fleet of one has all the troubles of the larger one.
    steps: size === 1
      ? steps.map((step) => "node" in step && step.node ? { ...step, node: "n0" } : step)
      : steps,
    // Each fourth story lasts until its flapping has ended, which takes 20 runs and 10 minutes.
    restMs: seed % 4 === 0 ? 25 * everyMs + 630_000 : 5 * everyMs,
  };
}

/** A receiver that waits for two or five runs. */
function drawEscalation(seed: number, everyMs: number): Receiver {
  const random = new SeededRandom(`escalation ${seed}`);
  const afterMs = everyMs * random.pick([2, 5]);
  return { name: "late", level: random.pick([1, 1, 2]), perMember: random.chance(0.3), afterMs };
}

/** A failure on all members that is acknowledged for longer than a reminder takes, and then improves on one. */
function drawAcknowledged(random: SeededRandom, all: readonly string[]): Step[] {
  const check = "web/db";
  const runs = random.pick(["pf", "wf", "wwf", "ppf", "w", "p"]);
  return [
    ...all.map((node): Step => ({ type: "outcomes", node, check, runs: "f", afterMs: 1 })),
    { type: "silence", kind: "ack", check, forMs: 3_600_000, afterMs: 110_000 },
    { type: "outcomes", node: random.pick(all), check, runs, afterMs: 200_000 },
  ];
}

/** A story with one or two partitions. A member may crash before each, and boot on its side. */
function drawPartitions(seed: number, random: SeededRandom): Story {
  const members = ["n0", "n1", "n2", "n3", "n4"].slice(0, random.pick([2, 2, 3, 4, 5]));
  const steps: Step[] = [];
  const change = (afterMs: number, runs: (node: string) => string) =>
    members.forEach((node, index) =>
      steps.push({
        type: "outcomes",
        node,
        check: "base/disk",
        runs: runs(node),
        afterMs: index === 0 ? afterMs : 1,
      })
    );
  const draw = () => random.pick(["f", "p", "p"]);
  for (let round = random.pick([1, 1, 2]); round > 0; round--) {
    const others = members.slice(1);
    const side = others.slice(random.below(others.length));
    const crashed = random.chance(0.7) ? random.pick(others) : undefined;
    // A member that boots alone has nobody to bring it up to date.
    const nodes = crashed && random.chance(0.6) ? [crashed] : side;
    change(1, (node) => node === crashed ? "f" : draw());
    if (crashed) {
      steps.push({ type: "crash", node: crashed, afterMs: 60_000 });
      change(1, (node) => node === crashed ? "p" : random.pick(["f", "f", "p"]));
    }
    steps.push({ type: "partition", nodes, afterMs: random.pick([10_000, 90_000, 90_000]) });
    if (crashed) steps.push({ type: "boot", node: crashed, afterMs: 1 + random.below(40_000) });
    if (random.chance(0.3)) change(random.below(60_000), draw);
    steps.push({ type: "heal", afterMs: 20_000 + random.below(150_000) });
    change(HEALING_MS + 1, () => "p");
  }
  return {
    seed,
    members,
    senders: random.chance(0.75) ? members : ["n0", members.at(-1)!],
    crowd: 1,
    escalation: drawEscalation(seed, 20_000),
    isMeasured: false,
    waitMs: 4_000,
    repeatMs: random.pick([120_000, 4 * 3_600_000]),
    leftAfterMs: 40_000,
    schedules: { base: { checks: ["disk"], everyMs: 20_000, alertAfter: 1 } },
    steps,
    restMs: 120_000,
  };
}

/** Adds a schedule with `same`, and changes of its file between the steps: on one member, or on all. */
function addDrift(random: SeededRandom, { all, everyMs, schedules, steps }): void {
  schedules[DRIFT] = { checks: [COMPARED], everyMs, alertAfter: random.pick([1, 2, 3]) };
  for (let index = steps.length; index > 0; index--) {
    if (!random.chance(0.2)) continue;
    const text = random.pick(["a", "b", "b", "c"]);
    const nodes = random.chance(0.25) ? all : [random.pick(all)];
    steps.splice(index, 0, ...nodes.map((node) => ({ type: "content", node, text, afterMs: 1 })));
  }
}

/** Adds checks that become slow, also slower than their interval, and senders that freeze. */
function addDelays(random: SeededRandom, { all, senders, steps }): void {
  for (let index = steps.length; index > 0; index--) {
    if (!random.chance(0.15)) continue;
    const step = senders.length > 1 && random.chance(0.5)
      ? {
        type: "freeze",
        node: random.pick(senders.slice(1)),
        forMs: random.pick([60_000, 150_000]),
      }
      : { type: "slow", node: random.pick(all), forMs: random.pick([0, 8_000, 25_000]) };
    steps.splice(index, 0, { ...step, afterMs: 1 });
  }
}

/** Adds a job, and runs of it between the steps. Some of its repairs fail, and leave a member drained. */
function addJob(random: SeededRandom, { all, schedules, steps }): void {
  schedules[JOB] = { checks: [JOB_CHECK], everyMs: 30_000, alertAfter: 1 };
  for (let index = steps.length; index > 0; index--) {
    if (!random.chance(0.15)) continue;
    const [node, helps] = [random.pick(all), random.chance(0.6)];
    steps.splice(
      index,
      0,
      { type: "repairs help", node, helps, afterMs: 1 },
      { type: "run job", nodes: random.chance(0.3) ? all : [node], afterMs: 1 },
    );
  }
}

/** Draws steps. Most are about one check, so that they meet in one alert. */
class Author {
  readonly #random: SeededRandom;
  readonly #members: string[];
  readonly #senders: readonly string[];
  readonly #everyMs: number;
  readonly #favourite: string;
  readonly #down = new Set<string>();
  #hasMatched = false;

  constructor(random: SeededRandom, members: string[], senders: string[], everyMs: number) {
    this.#random = random;
    this.#members = [...members];
    this.#senders = senders;
    this.#everyMs = everyMs;
    this.#favourite = random.pick(["base/disk", "base/motd", "web/app", "web/app"]);
  }

  version(schedule: string): Version {
    const random = this.#random;
    const some = () => random.pick(["2", "50%", "100%"]);
    const all = CHECKS[schedule as keyof typeof CHECKS];
    return {
      checks: random.chance(0.15) ? all.slice(1) : all,
      everyMs: this.#everyMs * random.pick([1, 1, 1.5]),
      ...random.pick([
        { alertAfter: 1 },
        { alertAfter: 2, isDefault: true },
        { alertAfter: 2 },
        { alertAfter: 3 },
      ]),
      alertWhen: random.chance(0.15) ? some() : undefined,
      failWhen: random.chance(0.15) ? some() : undefined,
    };
  }

  /** Actions at one moment. */
  steps(): Step[] {
    const actions = this.#actions();
    const afterMs = this.#random.below(1.5 * this.#everyMs) + 1;
    return actions.map((action, index) => ({ ...action, afterMs: index ? 1 : afterMs }));
  }

  #actions(): Action[] {
    const random = this.#random;
    const [node, check] = [random.pick(this.#members), this.#check()];
    const schedule = check.split("/")[0]!;
    const draw = random.next();
    if (this.#down.has(node) && draw < 0.7) {
      this.#down.delete(node);
      if (draw < 0.6) return [{ type: "boot", node }];
      this.#members.splice(this.#members.indexOf(node), 1);
      return [{ type: "forget", node }];
    }
    const runs = random.pick(OUTCOMES);
    if (draw < 0.5) return [{ type: "outcomes", node, check, runs }];
    if (draw < 0.6) return this.#members.map((node) => ({ type: "outcomes", node, check, runs }));
    if (draw < 0.72) return [{ type: "silence", ...this.#silence(node, check) }];
    if (draw < 0.75) return [{ type: "end silence" }];
    if (draw < 0.80) return [{ type: "define", schedule, version: this.version(schedule) }];
    if (draw < 0.85) {
      return [{ type: random.pick(["pause", "resume", "resume", "remove"] as const), schedule }];
    }
    if (draw < 0.87) return [{ type: "repairs help", node, helps: random.chance(0.3) }];
    if (draw < 0.89 && !this.#members.includes("n4")) {
      this.#members.push("n4");
      return [{ type: "join", node: "n4" }];
    }
    if (draw < 0.93 && !this.#hasMatched) {
      this.#hasMatched = true;
      const match = random.pick([{ schedule: "web" }, { schedule: "base" }, { check: "d*" }]);
      const order = random.chance(0.5) ? this.#senders : this.#senders.toReversed();
      return [{ type: "match", match, order, gapMs: 3 * this.#everyMs }];
    }
    if (node !== "n0") this.#down.add(node);
    return [{ type: random.pick(["shut down", "crash"] as const), node }];
  }

  #check(): string {
    const all = Object.entries(CHECKS).flatMap(([name, each]) => each.map((it) => `${name}/${it}`));
    return this.#random.chance(0.65) ? this.#favourite : this.#random.pick(all);
  }

  #silence(node: string, check: string): Silence {
    const random = this.#random;
    const [kind, forMs] = [random.pick(HOLD_KINDS), this.#everyMs * random.pick([3, 6, 50])];
    if (kind === "maintenance start") return { kind, node, forMs };
    if (random.chance(0.3)) return { kind, check, forMs };
    const isWhole = kind.startsWith("silence") && random.chance(0.3);
    return { kind, node, check: isWhole ? undefined : check, forMs };
  }
}
