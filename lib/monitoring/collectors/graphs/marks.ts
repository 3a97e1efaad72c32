/**
 * What a graph marks beside its lines: the failures of a check, and the deploys and reboots of a member.
 * @module
 */

/** Maximum number of failures of a check, and of a member's marks of one kind. */
export const MARKS_MAX = 200;
/** The kinds of marks. */
export const MARK_KINDS = ["failure", "deploy", "rollback", "reboot"] as const;
/** The repairs within this time of a deploy's mark belong to it. */
const SAME_DEPLOY_MS = 60_000;

/** A time, or a span of time, by the `GraphClock`. */
export interface TimeMark {
  readonly kind: typeof MARK_KINDS[number];
  readonly fromMs: number;
  readonly toMs: number;
  /** The schedule that was deployed or rolled back. */
  readonly schedule?: string | undefined;
  /** The number of separate failures in the span, if it joins several. */
  readonly count?: number | undefined;
}

/** Adds a failure, or prolongs those that it overlaps. Beyond `MARKS_MAX`, two failures share a mark. */
export function addFailure(failures: TimeMark[], failure: TimeMark): void {
  let { fromMs, count } = failure;
  while ((failures.at(-1)?.toMs ?? -Infinity) >= fromMs) {
    const overlapped = failures.pop()!;
    fromMs = Math.min(fromMs, overlapped.fromMs);
    count ??= overlapped.count;
  }
  failures.push({ ...failure, fromMs, count });
  if (failures.length > MARKS_MAX) joinNearestFailures(failures);
}

/**
 * Joins the two neighbours whose gap is the least visible. An older gap is seen only on a longer time axis, so a
 * gap's width on the screen is its length divided by its age. A gap of an hour that is 20 days old (1/480) is thus
 * closed before a gap of a minute that is an hour old (1/60).
 */
function joinNearestFailures(failures: TimeMark[]): void {
  const nowMs = failures.at(-1)!.toMs;
  const widths = failures.slice(1).map((next, index) => {
    const gapStartMs = failures[index]!.toMs;
    return (next.fromMs - gapStartMs) / (nowMs - gapStartMs);
  });
  const index = widths.indexOf(Math.min(...widths));
  const [older, newer] = [failures[index]!, failures[index + 1]!];
  const count = (older.count ?? 1) + (newer.count ?? 1);
  failures.splice(index, 2, { ...older, toMs: newer.toMs, count });
}

/** The deploys, rollbacks and reboots of a member, the oldest first. */
export class MemberEvents {
  readonly #marks: TimeMark[] = [];

  /** Adds a mark, unless it is known: saved changes overlap. Evicts the oldest of its kind. */
  add(mark: TimeMark): void {
    if (this.#hasMarkFrom(mark, mark.fromMs)) return;
    this.#marks.push(mark);
    const alike = this.#marks.filter(({ kind }) => kind === mark.kind);
    if (alike.length > MARKS_MAX) this.#marks.splice(this.#marks.indexOf(alike[0]!), 1);
  }

  /** Marks the repair of a deploy, unless that deploy has just been marked. */
  addRepair(schedule: string, atMs: number): void {
    const mark = { kind: "deploy", fromMs: atMs, toMs: atMs, schedule } as const;
    if (!this.#hasMarkFrom(mark, atMs - SAME_DEPLOY_MS)) this.add(mark);
  }

  /** The marks from `fromMs` on. */
  list(fromMs: number): TimeMark[] {
    return this.#marks.filter(({ toMs }) => toMs >= fromMs);
  }

  #hasMarkFrom({ kind, schedule }: TimeMark, fromMs: number): boolean {
    const last = this.#marks.findLast((mark) => mark.schedule === schedule);
    return last?.kind === kind && last.fromMs >= fromMs;
  }
}
