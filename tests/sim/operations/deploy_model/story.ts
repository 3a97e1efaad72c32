/**
 * The stories of the model of deployments. A story is plain data.
 * @module
 */

/** The schedules of the fleet file, in its order. `db` runs on `n0`, and the others on the web servers. */
export const SCHEDULES = ["db", "schema", "app", "proxy"] as const;

/** One of `SCHEDULES`, or one that some stories add: a list of keys, and a cron job. */
export type ScheduleName = typeof SCHEDULES[number] | "keys" | "backup";

/** A good edit of the fleet's files. `editSource` says what each one changes. */
export type Edit =
  | "release"
  | "tuning"
  | "password"
  | "port"
  | "migration"
  | "site"
  | "takeover"
  | "rename"
  | "warning"
  | "wobble"
  | "interface"
  | "interval"
  | "revocation"
  | "new name"
  | "job";

/** The good edits after which checks fail between two schedules. */
export const TRANSITIONS: readonly Edit[] = ["password", "port", "rename"];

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
  "second migration": "schema",
  "bad proxy": "proxy",
  "kills its member": "app",
  "loopback": "app",
  "rename alone": "schema",
  "new file": "proxy",
  "late proxy": "proxy",
  "second proxy": "proxy",
} as const;

/** The disturbances that may keep a member out of a deployment. */
export const MEMBER_FAULTS = ["kill", "power cut", "partition", "full disk", "silence"] as const;
/** The disturbances that end the client. */
export const CLIENT_ENDS = ["client dies", "Ctrl-C"] as const;
/** What colleagues and jobs do meanwhile. */
export const ACTIVITIES = [
  "new member",
  "second deploy",
  "apply",
  "secret set",
  "patch job",
] as const;

/** Something that happens during a round. */
export interface Disturbance {
  readonly kind:
    | (typeof MEMBER_FAULTS | typeof CLIENT_ENDS | typeof ACTIVITIES)[number]
    | "balancer lost"
    | "other role";
  /** `before` the command, when the client sends an `entry` or one after its `commit`, or at the `restart` of a service. */
  readonly at: "before" | "entry" | "commit" | "restart";
  /** The number of such moments that pass first. */
  readonly skips?: number;
  readonly afterMs?: number;
  /** Whether it strikes the next web server in place of the one that was changed last. */
  readonly isElsewhere?: boolean;
  /** By default, a member's fault lasts until the operator's commands have ended. */
  readonly forMs?: number | undefined;
}

/** The deployed release begins to fail on some members. Any other release works there. */
export interface Outage {
  /** `sick`: it does not answer. `crash`: it dies, and does not start again. `over`: it was sick until the command. */
  readonly kind: "sick" | "crash" | "over";
  readonly nodes: readonly string[];
  /** How long before the command it begins. The schedules run once a minute. */
  readonly ageMs: number;
  /** One of `nodes`, on which no other release starts. */
  readonly stuck?: string | undefined;
}

/** A deploy whose pipeline is cancelled, because the next one is waiting. */
export interface CancelledDeploy extends Pick<Round, "edits"> {
  /** The next release corrects it. */
  readonly flaw?: "no answer" | "late crash" | undefined;
  readonly end: Disturbance & { readonly kind: typeof CLIENT_ENDS[number] };
}

/** One `deploy` or `rollback`, until the cluster is calm again. */
export interface Round {
  readonly outage?: Outage;
  /** Whether the command is a `rollback` of the round before. */
  readonly rollsBack?: boolean;
  /** How often the command is repeated if it fails. */
  readonly retries?: number;
  readonly edits: readonly Edit[];
  readonly flaw?: keyof typeof FLAWS | undefined;
  /** Whether `-ignore` exempts the checks that `port alone` or `no answer` break. */
  readonly ignores?: boolean;
  /** Whether the canary is watched for the default minute. That costs much time. */
  readonly watches?: boolean;
  /** Whether `-confirm-canary` asks, and the operator agrees after 45 seconds. */
  readonly confirms?: boolean;
  /** Whether the command has `-only app`. */
  readonly isPartial?: boolean;
  /** Whether the application's health check fails from before the command until the database restarts. */
  readonly hasHiccup?: boolean;
  /** Whether an `apply -batch-size` of 0.13.0 has left another release on one member. */
  readonly followsApply?: boolean;
  /** The deploys before the command. Each has the edits of those before it, and so has the command. */
  readonly followsCancelled?: readonly CancelledDeploy[];
  /** Whether `gcheck rollback app` follows. After a failed command, it may only end a cancelled one. */
  readonly isRegretted?: boolean;
  readonly disturbances?: readonly Disturbance[];
  /** Whether the operator stays away for two minutes after the end of the client. */
  readonly staysAway?: boolean;
  /** Whether a member joins in that time. */
  readonly gainsMember?: boolean;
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
  /** The repair limit of `app`, which is 1. */
  readonly limit?: "max-repairing" | "max-failures" | undefined;
  /** Whether a balancer checks `each` backend, or it and the web servers ask a `random` one. */
  readonly balancer?: "each" | "random" | undefined;
  /** Whether the files of `proxy` have an action that loads them, in place of a `service` check. */
  readonly hasPlainAction?: boolean;
  /**
   * If present, the files of `app` only name a release, which an action installs. Either that `script` also
   * starts it, or the service is `subscribed` to the check of the action.
   */
  readonly installer?: "script" | "subscribed";
  /** Whether `app` and `proxy` have `-fail-when 2`. */
  readonly hasThreshold?: boolean;
  /** Whether the units have `Restart=on-failure`. */
  readonly restartsItself?: boolean;
  /** The schedule with a check that always fails. */
  readonly failing?: ScheduleName | undefined;
  /** The schedule with a check that often fails once. */
  readonly flaky?: ScheduleName | undefined;
  /** If present, each run of that check fails with this probability, also twice in a row. */
  readonly flakeRate?: number;
  /** Whether the web servers have a slow schedule outside the file. */
  readonly hasSlowSchedule?: boolean;
  /** Whether `app` and `proxy` each manage a line of one file. */
  readonly sharesFile?: boolean;
  readonly rounds: readonly Round[];
}

/** Whether one of these edits, flaws or disturbances occurs in a story, which then needs its checks. */
export function involves({ rounds }: Pick<Story, "rounds">, ...names: string[]): boolean {
  const occurring = rounds.flatMap((
    { edits, flaw, disturbances = [] },
  ) => [...edits, flaw, ...disturbances.map(({ kind }) => kind)]);
  return names.some((name) => occurring.includes(name));
}

/** Whether a round, or the cancelled deploys before it, have both a new password and a rename. */
export function renamesInLockOut(round: Round): boolean {
  const edits = [round, ...round.followsCancelled ?? []].flatMap((it) => it.edits);
  return edits.includes("password") && edits.includes("rename");
}
