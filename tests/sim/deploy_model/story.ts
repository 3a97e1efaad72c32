/**
 * The stories of the model of deployments, and their generator. A story is plain data.
 * @module
 */
import { SeededRandom } from "../simulator/time.ts";

/** The schedules of the fleet file, in its order. `db` runs on `n0`, and the others on the web servers. */
export const SCHEDULES = ["db", "schema", "app", "proxy"] as const;

/** One of `SCHEDULES`. */
export type ScheduleName = typeof SCHEDULES[number];

/** The good edits of the fleet's files. After `password`, `port` and `rename`, checks fail between two schedules. */
export const EDITS = [
  "release",
  "tuning",
  "password",
  "port",
  "migration",
  "site",
  "takeover",
  "rename",
  "warning",
] as const;

/** The bad edits, each with the schedule that has the bad file. */
export const FLAWS = {
  "no start": "app",
  "no answer": "app",
  "late crash": "app",
  "second member": "app",
  "port alone": "app",
  "misread password": "app",
  "local database": "db",
  "bad migration": "schema",
  "bad proxy": "proxy",
  "kills its member": "app",
} as const;

/** The disturbances that may keep a member out of a deployment. */
export const MEMBER_FAULTS = ["kill", "power cut", "partition", "full disk", "silence"] as const;
/** The disturbances that end the client. */
export const CLIENT_ENDS = ["client dies", "Ctrl-C"] as const;
const ACTIVITIES = ["new member", "second deploy", "apply", "secret set", "patch job"] as const;

/** Something that happens during a round. */
export interface Disturbance {
  readonly kind: (typeof MEMBER_FAULTS | typeof CLIENT_ENDS | typeof ACTIVITIES)[number];
  /** `before` the command, when the client sends an `entry`, or at the `restart` of a service. */
  readonly at: "before" | "entry" | "restart";
  /** The number of such moments that pass first. */
  readonly skips?: number;
  readonly afterMs?: number;
  /** Whether it strikes the next web server in place of the one that was changed last. */
  readonly isElsewhere?: boolean;
  /** By default, a member's fault lasts until the operator's commands have ended. */
  readonly forMs?: number | undefined;
}

/** One `deploy`, until the cluster is calm again. */
export interface Round {
  readonly edits: readonly typeof EDITS[number][];
  readonly flaw?: keyof typeof FLAWS | undefined;
  /** Whether `-ignore` excuses the checks that `port alone` or `no answer` break. */
  readonly ignores?: boolean;
  /** Whether the canary is watched for the default minute. That costs much time. */
  readonly watches?: boolean;
  /** Whether `-confirm-canary` asks, and the operator agrees after 45 seconds. */
  readonly confirms?: boolean;
  /** Whether the command has `-only app`. */
  readonly isPartial?: boolean;
  /** Whether the application's health check fails from before the command until the database restarts. */
  readonly hasHiccup?: boolean;
  /** Whether an `apply -batch-size` of another release was interrupted before the command. */
  readonly followsApply?: boolean;
  /** Whether `gcheck rollback app` follows. After a failed command, it must change nothing. */
  readonly isRegretted?: boolean;
  readonly disturbances?: readonly Disturbance[];
  /** Whether the operator stays away for two minutes after the end of the client. */
  readonly staysAway?: boolean;
  /** What the operator does then: `rollback` is `schedule rollback`. Default: `repeat`. */
  readonly sequel?: "repeat" | "rollback" | "old files" | "stored rollback";
}

/** A cluster, and what happens to it. */
export interface Story {
  readonly seed: number;
  /** The number of web servers. */
  readonly size: number;
  /** Whether `app` has `-drain`. */
  readonly drains?: boolean;
  /** Whether `app` and `proxy` have `-fail-when 2`. */
  readonly hasThreshold?: boolean;
  /** Whether the units have `Restart=on-failure`. */
  readonly restartsItself?: boolean;
  /** The schedule with a check that always fails. */
  readonly failing?: ScheduleName | undefined;
  /** The schedule with a check that often fails once. */
  readonly flaky?: ScheduleName | undefined;
  /** Whether the web servers have a slow schedule outside the file. */
  readonly hasSlowSchedule?: boolean;
  /** Whether `app` and `proxy` each manage a line of one file. */
  readonly sharesFile?: boolean;
  readonly rounds: readonly Round[];
}

/** The story of a seed: one or two rounds, each with up to two disturbances. */
export function drawStory(seed: number): Story {
  const random = new SeededRandom(`deploys ${seed}`);
  const drains = random.chance(0.25);
  const first = drawRound(random);
  const isLast = first.ignores || first.disturbances!.some(({ kind }) => kind === "apply");
  const rounds = isLast || random.chance(0.7) ? [first] : [first, drawRound(random)];
  return {
    seed,
    // That flaw needs two members to show, even if a third is left out.
    size: rounds.some(({ flaw }) => flaw === "second member") ? 3 : random.pick([2, 2, 2, 3]),
    // -drain refuses to take out the last server that passes its health check.
    drains: drains && !rounds.some(({ flaw, ignores }) => ignores && flaw === "no answer"),
    hasThreshold: random.chance(0.2),
    restartsItself: random.chance(0.5),
    failing: random.chance(0.3) ? random.pick(SCHEDULES) : undefined,
    flaky: random.chance(0.3) ? random.pick(SCHEDULES) : undefined,
    hasSlowSchedule: random.chance(0.1),
    sharesFile: random.chance(0.2),
    rounds,
  };
}

/** Whether an edit or a disturbance occurs in a story, which then needs its checks. */
export function involves({ rounds }: Story, what: string): boolean {
  return rounds.some(({ edits, disturbances }) =>
    edits.includes(what) || disturbances?.some(({ kind }) => kind === what)
  );
}

function drawRound(random: SeededRandom): Round {
  if (random.chance(0.04)) {
    return {
      edits: [],
      flaw: random.pick(["port alone", "no answer"]),
      ignores: true,
      disturbances: [],
    };
  }
  const flaw = random.chance(0.55) ? random.pick(Object.keys(FLAWS)) : undefined;
  const length = random.below(3) + Number(flaw === undefined);
  const edits = [...new Set(Array.from({ length }, () => random.pick(EDITS)))];
  const groups = [CLIENT_ENDS, MEMBER_FAULTS, ACTIVITIES].filter(() => random.chance(0.4));
  const disturbances = groups.slice(0, 2).map((kinds) =>
    drawDisturbance(random, random.pick(kinds))
  );
  const isOfApp = (FLAWS[flaw] ?? "app") === "app" && flaw !== "misread password" &&
    edits.every((edit) => ["release", "site", "takeover", "warning"].includes(edit));
  const confirms = random.chance(0.1);
  const isLate = flaw === "late crash" || flaw === "kills its member";
  const round: Round = {
    edits,
    flaw,
    watches: isLate && !confirms || random.chance(0.05),
    confirms,
    isPartial: isOfApp && random.chance(0.3),
    hasHiccup: edits.includes("tuning") && FLAWS[flaw] !== "db" && random.chance(0.5),
    followsApply: disturbances.length === 0 && (isOfApp || FLAWS[flaw] === "app") &&
      random.chance(0.5),
    isRegretted: isOfApp && disturbances.length === 0 && random.chance(0.7),
    disturbances,
    staysAway: random.chance(0.4),
    sequel: random.pick(["repeat", "rollback", "old files"]),
  };
  const hasNewPassword = flaw === "misread password" || edits.includes("password");
  // `gcheck rollback` restores neither a password nor a column.
  const isReversible = !hasNewPassword && !edits.includes("rename");
  const isStored = round.sequel !== "repeat" && isReversible && length !== 2;
  // After the database's new password, the health check would never pass before the member's change.
  const hasHiccup = round.hasHiccup && !hasNewPassword;
  return { ...round, hasHiccup, sequel: isStored ? "stored rollback" : round.sequel };
}

function drawDisturbance(random: SeededRandom, kind: Disturbance["kind"]): Disturbance {
  const isOfClient = CLIENT_ENDS.includes(kind);
  const at = kind === "apply"
    ? "restart"
    : random.pick(["entry", "restart", isOfClient ? "entry" : "before"] as const);
  return {
    kind,
    at,
    skips: random.below({ before: 1, entry: random.pick([6, 18]), restart: 3 }[at]),
    afterMs: at === "before" ? 0 : random.below(random.pick([15, 400, 5_000])),
    isElsewhere: random.chance(0.3),
    forMs: random.pick([3_000, 25_000, undefined]),
  };
}
