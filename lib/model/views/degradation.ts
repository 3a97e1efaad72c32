/**
 * The problems that a daemon reports about itself. They are warnings, and never change a verdict.
 * @module
 */

/** The problems, by their names in JSON and metrics. */
export const DEGRADATIONS = {
  state_unwritable:
    "daemon cannot write its state or audit log, so it cannot repair; a disk may be full or read-only",
  stalled: "daemon keeps stalling, so its results may be late; its host may lack CPU or memory",
} as const;

/** Describes a daemon that acts as a slow node. It is not in `DEGRADATIONS`, because each of those alerts. */
export const SLOW_DAEMON =
  "daemon is slow, so it uses longer timeouts; its host may lack CPU or memory";

/** The name of a problem. */
export type Degradation = keyof typeof DEGRADATIONS;

/** Describes the current problems of a member's daemon. A problem of a later release is shown by its name. */
export function describeDegradations(
  { degraded = [], isSlow, stale }: {
    readonly degraded?: readonly string[] | undefined;
    readonly isSlow?: boolean | undefined;
    readonly stale?: boolean | undefined;
  },
): string[] {
  if (stale) return [];
  const texts = degraded.map((name) =>
    Object.hasOwn(DEGRADATIONS, name) ? DEGRADATIONS[name as Degradation] : `daemon reports ${name}`
  );
  if (isSlow && !degraded.includes("stalled")) texts.push(SLOW_DAEMON);
  return texts;
}
