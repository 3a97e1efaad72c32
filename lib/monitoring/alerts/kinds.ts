/**
 * The kinds of alerts: what ends an incident of each kind, how it is sent, and its wording.
 * @module
 */

/**
 * The names of the kinds. `overflow` represents the alerts of a schedule that do not fit into the
 * notification log.
 */
export const ALERT_KINDS = [
  "check",
  "repair",
  "brake",
  "member_failed",
  "member_overdue",
  "overflow",
  "member_left",
  "no_majority",
  "member_drained",
  "deployment",
  "deploy",
  "daemon_degraded",
  "crash",
] as const;

/** One of `ALERT_KINDS`. */
export type AlertKind = typeof ALERT_KINDS[number];

/** What the alerts of one kind have in common. */
export interface KindRules {
  /**
   * What proves that an incident has ended, once the status no longer shows it:
   * - `result`: a later result of its check.
   * - `repair`: a later result or a repair of its check.
   * - `run`: a later run of its schedule.
   * - `return`: its member is alive.
   * - `state`: no proof is needed, because every node has that state.
   * - `summary`: a current summary of its member without the problem.
   * - `age`: a current summary. The incident is an event, so it has no recovery or reminder and does not
   *   flap.
   */
  readonly endedBy: "result" | "repair" | "run" | "return" | "state" | "summary" | "age";
  /** Set if a sender infers the alert from not hearing from a member. */
  readonly isAbsence?: true;
  /** Set if it affects all members of its schedule, whichever ones it names. */
  readonly affectsAll?: true;
  /** Set if `per_member` does not divide it. */
  readonly isUndivided?: true;
  /** Set if `per_member` applies to it only if it names one member. */
  readonly isDividedAlone?: true;
  /** Set if an update lists only the new incidents. */
  readonly listsNews?: true;
  /** Set if the alert's check can flap. Any alert except an event also flaps if it keeps returning. */
  readonly checkFlaps?: true;
  /**
   * The words between the alert's name and its members. Absent if the headline of the status is used instead.
   */
  readonly problem?: string;
  /**
   * Like `problem`, for a problem that has ended. In an alert about members, these words follow their names.
   */
  readonly past?: string;
  /** The words after the alert's name when it is resolved. */
  readonly recovery: string;
  /** For an alert about members: the singular and plural phrase when it is resolved. */
  readonly returns?: readonly [string, string];
  /** Distinguishes alerts with the same name when they end without a recovery. */
  readonly topic: string;
}

/** `halt` is a `brake` without a check: `-max-failures` has halted all repairs of a schedule. */
const KINDS: Readonly<Record<AlertKind | "halt", KindRules>> = {
  check: {
    endedBy: "result",
    checkFlaps: true,
    past: "failed on",
    recovery: "no longer fails",
    topic: "",
  },
  repair: {
    endedBy: "age",
    listsNews: true,
    problem: "ran its repair on",
    recovery: "is no longer repaired",
    topic: " about its repair",
  },
  crash: {
    endedBy: "age",
    listsNews: true,
    problem: "had a crash on",
    recovery: "has no recent crash",
    topic: " about its crashes",
  },
  brake: {
    endedBy: "repair",
    problem: "is not being repaired on",
    past: "was not being repaired on",
    recovery: "no longer waits for a repair",
    topic: " about stopped repairs",
  },
  halt: {
    endedBy: "state",
    affectsAll: true,
    isDividedAlone: true,
    problem: "runs no repairs after a failure on",
    past: "ran no repairs after a failure on",
    recovery: "may run repairs again",
    topic: " about stopped repairs",
  },
  member_failed: {
    endedBy: "return",
    isAbsence: true,
    past: "did not answer",
    recovery: "has no failed members",
    returns: ["answers again", "answer again"],
    topic: " about failed members",
  },
  member_overdue: {
    endedBy: "run",
    isAbsence: true,
    problem: "is overdue on",
    past: "was overdue on",
    recovery: "is no longer overdue",
    topic: " about overdue runs",
  },
  overflow: {
    endedBy: "run",
    isUndivided: true,
    listsNews: true,
    problem: "has too many alerts to list, on",
    past: "had too many alerts to list, on",
    recovery: "has no unlisted alerts any more",
    topic: " about unlisted alerts",
  },
  member_left: {
    endedBy: "return",
    isAbsence: true,
    past: "did not run",
    recovery: "is no longer missing members",
    returns: ["runs again", "run again"],
    topic: " about members that were shut down",
  },
  no_majority: {
    endedBy: "state",
    isAbsence: true,
    affectsAll: true,
    isUndivided: true,
    problem: "cannot repair without",
    past: "could not repair without",
    recovery: "has a majority of its arbiters again",
    topic: " about its arbiters",
  },
  member_drained: {
    endedBy: "state",
    past: "stayed drained",
    recovery: "has no drained members",
    returns: ["is in service again", "are in service again"],
    topic: " about drained members",
  },
  deploy: {
    endedBy: "age",
    listsNews: true,
    isUndivided: true,
    problem: "has finished deploying, with the canary",
    recovery: "has no recent deployment",
    topic: " about its deployments",
  },
  deployment: {
    endedBy: "state",
    isUndivided: true,
    problem: "has a deployment that needs attention on",
    past: "had a deployment that needed attention on",
    recovery: "has no deployment that needs attention",
    topic: " about its deployment",
  },
  daemon_degraded: {
    endedBy: "summary",
    problem: "has a degraded daemon on",
    past: "had a degraded daemon",
    recovery: "has no degraded daemons",
    returns: ["is no longer degraded", "are no longer degraded"],
    topic: " about degraded daemons",
  },
};

/** The rules for an alert. */
export function findRules(
  { kind, check }: { readonly kind: AlertKind; readonly check?: string | undefined },
): KindRules {
  return KINDS[kind === "brake" && check === undefined ? "halt" : kind];
}

/** Whether an alert reports a one-time event instead of an ongoing problem. */
export function isEvent(subject: Parameters<typeof findRules>[0]): boolean {
  return findRules(subject).endedBy === "age";
}

/** Whether an encoded notification log has the alerts of a kind in its list `further`. */
export function isLateKind(kind: AlertKind): boolean {
  return kind === "daemon_degraded" || kind === "deployment" || kind === "deploy";
}
