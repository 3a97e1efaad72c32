/**
 * What a graph marks beside its lines: the failures of a check, and the deploys and reboots of a member.
 * @module
 */

/** Maximum number of failures of a check, and of a member's marks of one kind. */
export const MARKS_MAX = 200;
/** The kinds of marks. */
export const MARK_KINDS = ["failure", "deploy", "rollback", "reboot"] as const;

/** A time, or a span of time, by the `GraphClock`. */
export interface TimeMark {
  readonly kind: typeof MARK_KINDS[number];
  readonly fromMs: number;
  readonly toMs: number;
  /** The schedule that was deployed or rolled back. */
  readonly schedule?: string | undefined;
}

/**
 * Adds a failure, or prolongs those that it overlaps. If there are too many, the two that are nearest to each
 * other for their age become one, so no failure is ever hidden.
 */
export function addFailure(failures: TimeMark[], failure: TimeMark): void {
  let { fromMs } = failure;
  while ((failures.at(-1)?.toMs ?? -Infinity) >= fromMs) {
    fromMs = Math.min(fromMs, failures.pop()!.fromMs);
  }
  failures.push({ ...failure, fromMs });
  if (failures.length <= MARKS_MAX) return;
  const distances = failures.slice(1).map((next, index) =>
    (next.fromMs - failures[index]!.toMs) / (failure.toMs - failures[index]!.toMs)
  );
  const index = distances.indexOf(Math.min(...distances));
  failures.splice(index, 2, { ...failures[index]!, toMs: failures[index + 1]!.toMs });
}

/** Adds a deploy, a rollback or a reboot, unless it repeats the last one. Evicts the oldest of its kind. */
export function addMemberMark(marks: TimeMark[], mark: TimeMark): void {
  const last = marks.findLast(({ schedule }) => schedule === mark.schedule);
  if (last?.kind === mark.kind && mark.fromMs <= last.fromMs) return;
  marks.push(mark);
  const alike = marks.filter(({ kind }) => kind === mark.kind);
  if (alike.length > MARKS_MAX) marks.splice(marks.indexOf(alike[0]!), 1);
}
