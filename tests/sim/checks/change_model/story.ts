/**
 * The stories of the model of changes, and their generator. A story is plain data.
 *
 * A story has two or three members with the service, and two rounds. A round is one change with up to two
 * disturbances, such as a fault or an operator's intervention. Each disturbance begins at one step of the
 * change: when it is sent, when the files are written, or during `validate`, the restart or the rollback.
 * The round ends when the cluster has been in the right state for 15 s, or 7 minutes after the last
 * disturbance. A story takes about a second of CPU time.
 *
 * - changed files: a configuration, a secret, a file with `secret: true`, and the unit, which may be
 *   linked
 * - effects: none; `validate` rejects the files; the service does not start; it does not answer; a crash
 *   after 2 s or after 20 s
 * - the service: `restart_after` or `reload_after`, `Restart=on-failure`, a health check that logs in with
 *   the secret
 * - the schedule: with or without `-drain`, and an accepted finding
 * - faults: SIGKILL, a power cut, a partition, a renamed member; a disk that is full, read-only, missing
 *   or mounted late; a full `/tmp`
 * - operators: restarts and edits by hand, a silence, maintenance, the same change as a batch, another
 *   schedule that drains, a correction, `-retry`
 * @module
 */
import { SeededRandom } from "../../simulator/time.ts";

/** The files of the service. `key` has a secret, and the check of `private` has `secret: true`. */
export const PARTS = ["conf", "key", "private", "unit"] as const;

/** One of `PARTS`. */
export type Part = typeof PARTS[number];

/**
 * What a new file does. `refused`: `validate` fails. `dies`: the start or the reload fails. `sick`: the
 * service runs and does not answer. `crashes`, `late`: it ends 2 s or 20 s after it has read the file.
 */
export type Effect = "fine" | "refused" | "dies" | "sick" | "crashes" | "late";

/** A new secret if the part is `key`. Otherwise a new version, in which a second file changes too. */
export interface Change {
  readonly part: Part;
  readonly effect: Effect;
}

/** The disturbances that keep a member from changing its files. */
export const HOST_FAULTS = [
  "kill",
  "power cut",
  "late mount",
  "missing disk",
  "read-only disk",
  "full disk",
] as const;

/** The further disturbances of which an operator may be alerted. */
export const OTHER_FAULTS = ["full /tmp", "partition", "rename"] as const;

/**
 * A new name at another port. Allowance "fresh host": it is not drawn, since the new member has no memory of
 * its service, and so tries every version.
 */
export const NEW_MEMBER = "new member";

/** What operators and other programs do on an ordinary day. */
export const ACTIVITIES = [
  "restart by hand",
  "edit by hand",
  "edit and restart",
  "silence",
  "maintenance",
  "batch",
  "other schedule",
  "correction",
] as const;

/** The steps of a change at which a disturbance can begin. `sent`: the operator has sent it. */
export type Moment = "sent" | "write" | "validate" | "restart" | "rollback";

/** Something that happens during a round. */
export interface Disturbance {
  readonly kind:
    | (typeof HOST_FAULTS | typeof OTHER_FAULTS | typeof ACTIVITIES)[number]
    | typeof NEW_MEMBER;
  /** It begins `afterMs` after the first member has reached this step. */
  readonly at: Moment;
  readonly afterMs?: number;
  /** Whether it strikes the next member in place of that one. */
  readonly isElsewhere?: boolean;
  /** Default: 25 s. */
  readonly forMs?: number;
}

/** One change, until the cluster is calm again. */
export interface Round extends Change {
  /** Whether the operator only gives `-retry` for the change of the round before. */
  readonly isRetry?: boolean;
  readonly disturbances?: readonly Disturbance[];
}

/** A cluster, its schedule `shop` with `-max-repairing 1`, and what happens to them. */
export interface Story {
  readonly seed: number;
  /** The number of members with the service. */
  readonly size: number;
  /** Whether a further member is outside the targets of the schedule and of the secret. */
  readonly hasOutsider?: boolean;
  /** Whether the schedule has `-drain`. */
  readonly drains?: boolean;
  /** Whether the service reloads for all files but its unit. */
  readonly reloads?: boolean;
  /** Whether it has `Type=oneshot`: it applies its files, and ends. */
  readonly isOneshot?: boolean;
  /** Whether its unit has `Restart=on-failure`. */
  readonly restartsItself?: boolean;
  /** Whether the file of its unit is linked from its own folder. */
  readonly isLinked?: boolean;
  /** Whether its worker has `PartOf=`, in place of `Requires=`. */
  readonly isPartOf?: boolean;
  /** Whether a socket listens for it. */
  readonly hasSocket?: boolean;
  /** Whether the schedule also manages a timer, whose file has a typo if the unit `dies`. */
  readonly hasTimer?: boolean;
  /** Whether a reload that `dies` hangs, like each further one until a restart. */
  readonly hangsInReload?: boolean;
  /** Whether the operator restarts it with `stop` and `start`, which cancels a running job. */
  readonly stopsFirst?: boolean;
  /** Whether it has never run, and the first round adds the schedule. It then has no worker. */
  readonly isNew?: boolean;
  /** Whether its health check logs in with the secret. */
  readonly logsIn?: boolean;
  /** Whether `private` is managed by `file_lines`, in place of `file_equals`. */
  readonly editsLines?: boolean;
  /** Whether the schedule has a further check that fails, and is accepted. */
  readonly hasAcceptedFinding?: boolean;
  /** The role of the token whose replies are searched. Default: `view`. */
  readonly role?: string;
  readonly rounds: readonly Round[];
}

/** The disturbances during which a daemon is down. */
export const DAEMON_ENDS: readonly string[] = ["kill", "power cut", "late mount", "rename"];
const DISK_FAULTS = ["late mount", "missing disk", "read-only disk", "full disk"];

/** The story of a seed: two rounds, each with up to two disturbances. */
export function drawStory(seed: number): Story {
  const random = new SeededRandom(`changes ${seed}`);
  const size = random.pick([2, 3, 3]);
  const first = drawRound(random, size, undefined);
  const story = {
    seed,
    size,
    hasOutsider: random.chance(size === 2 ? 0.8 : 0.1),
    drains: random.chance(0.5),
    reloads: random.chance(0.3),
    restartsItself: random.chance(0.5),
    isLinked: random.chance(0.3),
    logsIn: random.chance(0.5),
    editsLines: random.chance(0.5),
    hasAcceptedFinding: random.chance(0.25),
    role: random.pick(["view", "operator", "check"]),
    rounds: [first, drawRound(random, size, first)],
    isPartOf: random.chance(0.3),
    hasSocket: random.chance(0.3),
    hasTimer: random.chance(0.3),
    hangsInReload: random.chance(0.5),
    stopsFirst: seed % 2 === 0,
  };
  // After other failures, a first installation keeps its files, since nothing has worked before.
  const canInstall = first.part !== "key" && ["fine", "refused"].includes(first.effect);
  if (!canInstall || random.chance(0.7)) return story;
  const installed = { part: first.part, effect: "fine" } as const;
  const second = first.effect === "fine" ? story.rounds[1]! : installed;
  return {
    ...story,
    isNew: true,
    hasAcceptedFinding: false,
    rounds: [{ ...first, disturbances: [] }, second],
  };
}

function drawRound(random: SeededRandom, size: number, before: Round | undefined): Round {
  if (before && !["fine", "late"].includes(before.effect) && random.chance(0.2)) {
    return {
      ...before,
      isRetry: true,
      disturbances: drawDisturbances(random, size, before.effect),
    };
  }
  // The round after a bad one replaces the bad file.
  const part = before && before.effect !== "fine" ? before.part : random.pick(PARTS);
  const bad = ["dies", "sick", "crashes", ...part === "unit" ? [] : ["refused"]] as Effect[];
  const isGood = before?.effect === "late" || random.chance(0.4);
  const effect = isGood ? "fine" : random.chance(0.08) ? "late" : random.pick(bad);
  if (effect === "late") {
    // Otherwise all members would have the change before the second crash.
    const hold = { kind: "maintenance", at: "validate", isElsewhere: true, forMs: 80_000 } as const;
    return { part, effect, disturbances: [hold] };
  }
  return { part, effect, disturbances: drawDisturbances(random, size, effect) };
}

function drawDisturbances(random: SeededRandom, size: number, effect: Effect): Disturbance[] {
  const moments: Moment[] = ["sent", "write", "validate"];
  if (effect !== "refused") moments.push("restart", "restart");
  if (effect !== "fine") moments.push("rollback");
  const disturbances: Disturbance[] = [];
  for (let count = random.pick([0, 1, 1, 1, 2, 2]); count > 0; count--) {
    const kind = random.pick([...HOST_FAULTS, ...OTHER_FAULTS, ...ACTIVITIES]);
    const excluded = [[kind], DAEMON_ENDS, DISK_FAULTS].filter((each) => each.includes(kind))
      .flat();
    if (disturbances.some((each) => excluded.includes(each.kind))) continue;
    // The two voters of two members have no quorum without one of them.
    if (kind === "rename" && size === 2) continue;
    disturbances.push({
      kind,
      at: random.pick(moments),
      afterMs: random.below(random.pick([15, 400, 5_000])),
      isElsewhere: random.chance(0.2),
      forMs: random.pick([3_000, 3_000, 25_000, 25_000, 80_000]),
    });
  }
  return disturbances;
}
