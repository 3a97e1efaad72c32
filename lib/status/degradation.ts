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

/** The name of a problem. */
export type Degradation = keyof typeof DEGRADATIONS;

/** Describes the current problems of a member's daemon. A problem of a later release is shown by its name. */
export function describeDegradations(
  { degraded = [], stale }: {
    readonly degraded?: readonly string[] | undefined;
    readonly stale?: boolean | undefined;
  },
): string[] {
  return (stale ? [] : degraded).map((name) =>
    Object.hasOwn(DEGRADATIONS, name) ? DEGRADATIONS[name as Degradation] : `daemon reports ${name}`
  );
}
