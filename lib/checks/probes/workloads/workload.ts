/**
 * A _workload_ is a program that a supervisor runs: a systemd service or a Docker container. Both are described
 * alike, so that one rule finds their crashes.
 * @module
 */
import type { ProbeContext } from "../../probe_context.ts";

/** The kinds of workloads, one for each supervisor. */
export const WORKLOAD_KINDS = ["service", "container", "user service"] as const;

/** One of `WORKLOAD_KINDS`. */
export type WorkloadKind = typeof WORKLOAD_KINDS[number];

/**
 * - `running`: also while it starts or reloads.
 * - `stopping`: it has begun to end.
 * - `restarting`: it has ended, and its supervisor is going to start it again.
 * - `failed`: it has ended with an error, and stays down.
 * - `ended`: it has ended well, or was stopped or removed.
 */
export const WORKLOAD_STATES = ["running", "stopping", "restarting", "failed", "ended"] as const;

/** Identifies a workload on its host. */
export interface WorkloadName {
  readonly kind: WorkloadKind;
  /** The id of the unit, or the name of the container. The unit of a user is named like `1000/shop.service`. */
  readonly name: string;
}

/** The state of a workload at one moment. */
export interface WorkloadRun {
  readonly state: typeof WORKLOAD_STATES[number];
  /** Differs for each start. */
  readonly start: string;
  /** The number of automatic starts since the last requested one. */
  readonly restarts: number;
}

/** A workload as its supervisor shows it. */
export interface Workload extends WorkloadName, WorkloadRun {
  /** The id of a container, which changes when the container is replaced. */
  readonly instance?: string | undefined;
  /** Whether a unit that is meant to stay has begun its start, and has not finished it. */
  readonly isStarting?: boolean | undefined;
  /** Present if a unit has finished its start. It differs after each reload. */
  readonly load?: string | undefined;
  /** Present if a container is unhealthy: the number of times in a row that its health check has failed. */
  readonly failedProbes?: number | undefined;
  /** The other names of a unit. */
  readonly aliases?: readonly string[] | undefined;
  /** The service of a Compose project that a container belongs to. */
  readonly compose?: {
    readonly project: string;
    readonly files: readonly string[];
    readonly service: string;
  } | undefined;
  /** The time since its last start, if that is known. */
  readonly uptimeMs?: number | undefined;
  /**
   * Present if it may start without any change of the host.
   * - `task`: it does one piece of work, as the job of a timer or a container with `--rm` does.
   * - `on demand`: a socket or the bus starts it when it is needed.
   * - `one-shot`: it is a unit of that type, which cron or a script may start.
   */
  readonly trigger?: "task" | "on demand" | "one-shot" | undefined;
  /** Whether it is meant to stay: an enabled unit, or a container with a restart policy. */
  readonly isEnabled?: boolean | undefined;
  /** Whether its supervisor takes a clean end for the end of its work. */
  readonly mayFinish?: boolean | undefined;
  /** Present if a container is down: how it has ended. */
  readonly lastExit?: Pick<WorkloadEnd, "exitCode" | "isOutOfMemory"> | undefined;
  /** Whether a container that has `failed` may only have been stopped, or cut off by the end of Docker. */
  readonly mayBeStopped?: boolean | undefined;
}

/** A past end of a workload. */
export interface WorkloadEnd {
  /** In Unix milliseconds. */
  readonly atMs: number;
  /**
   * - `requested`: somebody has asked its supervisor to stop it.
   * - `clean`: the supervisor calls it a success.
   * - `signal`: it has exited with 130 or 143, as many programs do after INT or TERM.
   */
  readonly how: "requested" | "clean" | "signal" | "error";
  /** Docker gives a signal as an exit code above 128. systemd names it, like `SIGSEGV`, and logs no exit code 0. */
  readonly exitCode?: number | undefined;
  readonly signal?: string | undefined;
  /** Whether it was killed for lack of memory. */
  readonly isOutOfMemory?: boolean | undefined;
  /** Set if systemd has refused to start the unit again, so that no process has ended. */
  readonly hasNotStarted?: boolean | undefined;
  /** The id of a container. */
  readonly instance?: string | undefined;
}

/** Reads the workloads of one kind. The methods change nothing, and reject with `HostError`. */
export interface Supervisor {
  /** Its name in messages. */
  readonly name: string;
  /** All workloads that have started, or those of `names`. One that has `ended` may be missing. */
  list(names: readonly string[] | undefined, context: ProbeContext): Promise<Workload[]>;
  listEnds(names: readonly string[], context: ProbeContext): Promise<EndsByName>;
}

/** The last ends that a supervisor remembers, the oldest first; `undefined` if it has no history of a workload. */
export type EndsByName = ReadonlyMap<string, WorkloadEnd[] | undefined>;

/** Names a workload for people: `shop.service`, or `container shop-web-1`. */
export function describeWorkload({ kind, name }: WorkloadName): string {
  if (kind !== "user service") return kind === "service" ? name : `container ${name}`;
  const { uid, unit } = splitUserUnit(name);
  return `${unit} of user ${uid}`;
}

/** The command that shows the log of a workload. */
export function formatLogCommand({ kind, name }: WorkloadName): string {
  if (kind === "container") return `docker logs ${name}`;
  if (kind === "service") return `journalctl -u ${name}`;
  const { uid, unit } = splitUserUnit(name);
  return `journalctl _UID=${uid} _SYSTEMD_USER_UNIT=${unit}`;
}

/** The parts of the name of a `user service`. */
export function splitUserUnit(name: string): { uid: string; unit: string } {
  const slash = name.indexOf("/");
  return { uid: name.slice(0, slash), unit: name.slice(slash + 1) };
}

/**
 * Shell words that start `systemctl` for the systemd of the user with the id `$uid`, as that user. `systemctl --machine`
 * would open a session for each call.
 */
export const USER_SYSTEMCTL = `setpriv --reuid "$uid" --regid "$(id -g "$uid")" --clear-groups \\
  env -i PATH="$PATH" TZ=UTC XDG_RUNTIME_DIR="/run/user/$uid" systemctl --user`;

/**
 * The number of times that a workload has ended between two readings, as far as its own state shows. An end counts
 * at the reading that first shows it, and not again when the supervisor starts the workload.
 */
export function countEnds(before: WorkloadRun, now: WorkloadRun): number {
  const isDown = ({ state }: WorkloadRun) => state === "restarting" || state === "failed";
  if (now.start === before.start) return Number(isDown(now) && !isDown(before));
  // A requested start resets the counter.
  const starts = now.restarts >= before.restarts ? now.restarts - before.restarts : now.restarts;
  const known = Number(before.state === "restarting" && now.restarts > before.restarts);
  return starts - known + Number(isDown(now));
}

/** Whether a workload has a process. */
export function hasProcess({ state }: WorkloadRun): boolean {
  return state === "running" || state === "stopping";
}

/** Whether two names mean the same workload. */
export function isSameWorkload(a: WorkloadName, b: WorkloadName): boolean {
  return a.kind === b.kind && a.name === b.name;
}
