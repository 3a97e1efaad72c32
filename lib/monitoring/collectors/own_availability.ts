/**
 * The availability of this node's checks. The events show when an outcome has changed. The _spans_ show when
 * a schedule was running at all, and the time between two spans counts as unknown.
 * @module
 */
import {
  boolean,
  count,
  encodeMessage,
  list,
  optional,
  row,
  text,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import { isSuccess, type Outcome } from "../../model/check.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Bar } from "../../model/views/availability.ts";
import {
  CHECK_FILTER_MAX_BYTES,
  type CheckState,
  type HistoryEvent,
  type RunState,
} from "../../model/views/fleet_model.ts";

/** The indexes of the states in a step of a `Bar`. `NONE` is the time before a check existed. */
export const [OK, WARNING, FAILING, UNKNOWN, NONE] = [0, 1, 2, 3, 4] as const;
/** The state of a schedule is the first of these states that any of its checks has. */
const WORST_FIRST = [FAILING, UNKNOWN, WARNING, OK];
/** Maximum spans of one schedule. The oldest are evicted. */
const SPANS_MAX = 1_000;

/** A time in which a schedule has run without a gap, in Unix milliseconds. */
interface Span {
  readonly fromMs: number;
  toMs: number;
  /** The checks that were new at its start. */
  readonly added?: readonly string[];
  /** Set if the schedule stopped applying at its end, so that the time after it does not count. */
  isReleased?: boolean;
}

const SPANS = list(row<Span>({
  fromMs: count(),
  toMs: count(),
  added: optional(list(text({ max: CHECK_FILTER_MAX_BYTES }))),
  isReleased: optional(boolean),
}));

/** A state that lasts from a Unix time until the next mark. */
export type Mark = readonly [atMs: number, state: number];

/** The steps of a bar; the first begins at the Unix time `fromMs`. */
export interface Steps {
  readonly fromMs: number;
  readonly stepMs: number;
  readonly steps: number;
}

/** When each schedule has run on this node. */
export class Spans {
  readonly #records: Records;
  /** The spans in the order in which they began. Their times may be out of order if the clock was wrong. */
  readonly #spans = new Map<string, Span[]>();
  /** The schedules whose last span began in this session. No span covers a time when the daemon was down. */
  readonly #open = new Set<string>();

  /** Raises `StoreError`. */
  constructor(records: Records) {
    this.#records = records;
    for (const [name, bytes] of records.list()) {
      this.#spans.set(name, [...tryDecode(SPANS, bytes) ?? []]);
    }
  }

  /** Records a run. The run continues the open span if it starts within `gapMs` after that span's end. */
  ran({ schedule, atMs, checks }: RunState, before: RunState | undefined, gapMs: number): void {
    const known = new Set(before?.checks.map(({ result }) => result.check));
    const added = before
      ? checks.map(({ result }) => result.check).filter((c) => !known.has(c))
      : [];
    const last = this.#openSpan(schedule);
    const continues = last !== undefined && Math.abs(atMs - last.toMs) <= gapMs;
    if (continues) last.toMs = Math.max(last.toMs, atMs);
    if (!continues || added.length > 0) this.begin(schedule, atMs, added);
  }

  /** Opens a span. */
  begin(schedule: string, atMs: number, added: readonly string[] = []): void {
    const spans = [...this.#spans.get(schedule) ?? [], { fromMs: atMs, toMs: atMs, added }];
    this.#spans.set(schedule, spans.slice(-SPANS_MAX));
    this.#open.add(schedule);
  }

  /** Lets the open span last until a time. */
  extend(schedule: string, toMs: number): void {
    const last = this.#openSpan(schedule);
    if (last !== undefined) last.toMs = Math.max(last.toMs, toMs);
  }

  /** Ends the last span of a schedule that no longer applies. */
  release(schedule: string): void {
    const last = this.#spans.get(schedule)?.at(-1);
    if (last !== undefined) last.isReleased = true;
    this.#open.delete(schedule);
    this.store(schedule);
  }

  /**
   * Stores the spans of a schedule, without waiting for the disk. On the disk, the open span lasts at least until
   * `toMs`.
   */
  store(schedule: string, toMs = 0): void {
    const open = this.#openSpan(schedule);
    const spans = this.#spans.get(schedule)
      ?.map((span) => span === open ? { ...span, toMs: Math.max(span.toMs, toMs) } : span);
    void this.#records.put(schedule, spans && encodeMessage(SPANS, spans), { lazy: true });
  }

  /** Drops the spans of all other schedules. */
  retain(schedules: ReadonlySet<string>): void {
    for (const name of this.#spans.keys()) {
      if (schedules.has(name)) continue;
      this.#spans.delete(name);
      this.store(name);
    }
  }

  /** `OK` while a schedule has run, else `UNKNOWN`. The open span lasts until now if it `isCurrent`. */
  marks(schedule: string, isCurrent: boolean): Mark[] {
    const lasting = isCurrent ? this.#openSpan(schedule) : undefined;
    const marks: Mark[] = [];
    for (const span of this.#spans.get(schedule)?.toSorted((a, b) => a.fromMs - b.fromMs) ?? []) {
      const end: Mark = [span === lasting ? Infinity : span.toMs, span.isReleased ? NONE : UNKNOWN];
      const lastMs = marks.at(-1)?.[0] ?? -1;
      if (span.fromMs > lastMs) marks.push([span.fromMs, OK], end);
      else if (end[0] >= lastMs) marks.splice(-1, 1, end);
    }
    return marks.filter(([atMs]) => atMs < Infinity);
  }

  /** When checks were added to a schedule, by their names. */
  added(schedule: string): Map<string, number> {
    const spans = this.#spans.get(schedule) ?? [];
    return new Map(spans.flatMap(({ fromMs, added = [] }) => added.map((name) => [name, fromMs])));
  }

  #openSpan(schedule: string): Span | undefined {
    return this.#open.has(schedule) ? this.#spans.get(schedule)?.at(-1) : undefined;
  }
}

/** Converts an event to marks. A failure that was repaired at once counts for as long as its action took. */
export function listMarks(event: Extract<HistoryEvent, { readonly result: unknown }>): Mark[] {
  const { type, atMs, result: { outcome, action } } = event;
  if (type === "flapping") return [[atMs, FAILING]];
  if (type !== "repair") return [[atMs, stateOf(outcome)]];
  return isSuccess(outcome) ? [[atMs - (action?.durationMs ?? 0), FAILING], [atMs, OK]] : [];
}

/** What is known of the past of one schedule. */
export interface Past {
  /** The checks of its last run. */
  readonly checks: readonly CheckState[];
  /** The marks of each check's events, in the order of the log. Removed checks are included. */
  readonly events: ReadonlyMap<string, readonly Mark[]>;
  /** Events before this time were evicted. */
  readonly knownFromMs: number;
  readonly spans: readonly Mark[];
  readonly added: ReadonlyMap<string, number>;
}

/** The marks of a schedule as a whole, and a function for those of each check. */
export function timelines(past: Past): { whole: Mark[]; of: (check: string) => Mark[] } {
  const lines = new Map(past.checks.map((state) => [state.result.check, lineOf(state, past)]));
  for (const [check, marks] of past.events) {
    if (!lines.has(check)) lines.set(check, formerLine(marks));
  }
  // A member outside the target no longer has checks. Those that left no events have passed.
  const plain: Mark[] = past.checks.length === 0 ? [[0, OK]] : [];
  const evicted: Mark[] = [[0, UNKNOWN], [past.knownFromMs, OK]];
  const known = merged([past.spans, evicted], ([ran, kept]) => Math.max(ran!, kept!));
  const covered = (line: readonly Mark[]) =>
    merged([known, line], ([ran, state]) => ran === OK || state === NONE ? state! : ran!);
  return {
    whole: covered(worstOf([plain, ...lines.values()])),
    of: (c) => covered(lines.get(c) ?? plain),
  };
}

/**
 * Computes the seconds of each state in each step, until `nowMs`. A failure counts for at least one second.
 */
export function computeBar(
  marks: readonly Mark[],
  { fromMs, stepMs, steps }: Steps,
  nowMs: number,
): Bar {
  const bar = Array.from({ length: steps }, () => [0, 0, 0, 0]);
  marks.forEach(([atMs, state], index) => {
    if (state === NONE) return;
    const endMs = Math.min(marks[index + 1]?.[0] ?? nowMs, nowMs) - fromMs;
    for (let ms = Math.max(0, atMs - fromMs); ms < Math.min(endMs, steps * stepMs);) {
      const step = Math.floor(ms / stepMs);
      const nextMs = Math.min(endMs, (step + 1) * stepMs);
      bar[step]![state]! += nextMs - ms;
      ms = nextMs;
    }
  });
  return bar.map((step) => step.map((ms) => Math.ceil(ms / 1_000)));
}

/** A check that was skipped for its dependency is unknown. */
function stateOf(outcome: Outcome): number {
  if (isSuccess(outcome)) return OK;
  return outcome.status === "warning" ? WARNING : outcome.status === "skipped" ? UNKNOWN : FAILING;
}

/**
 * Builds the marks of one check. Its first event was a change, so before that it was in the opposite state.
 */
function lineOf({ result, sinceMs, flapping }: CheckState, { events, added }: Past): Mark[] {
  const marks = events.get(result.check) ?? [];
  const now = flapping ? FAILING : stateOf(result.outcome);
  const first = marks[0]?.[1];
  // An ongoing failure may have started before the oldest event.
  const isOld = now !== OK && sinceMs < (marks[0]?.[0] ?? Infinity);
  const line: Mark[] = [
    [0, first === OK ? FAILING : OK],
    ...isOld ? [[sinceMs, now] as const] : [],
  ];
  // After the clock was set back, the last event is not the one with the latest time.
  const [lastMs, last] = marks.toSorted(byTime).at(-1) ?? [0, now];
  const latest: Mark[] = last === now ? [] : [[Math.max(sinceMs, lastMs), now]];
  const startMs = added.get(result.check) ?? 0;
  // Sort, because runs overlap, and an event has the start time of its run.
  return [...line, ...marks, ...latest].map((
    [atMs, state],
  ): Mark => [Math.max(atMs, startMs), state])
    .sort(byTime);
}

/** Builds the marks of a check that this node no longer runs. A failure ends at the check's last event. */
function formerLine(marks: readonly Mark[]): Mark[] {
  const sorted = marks.toSorted(byTime);
  if (sorted.length === 0) return [];
  return [[0, sorted[0]![1] === OK ? FAILING : OK], ...sorted, [sorted.at(-1)![0], OK]];
}

function byTime([a]: Mark, [b]: Mark): number {
  return a - b;
}

/** The marks of several lines in the order of time, each with the index of its line. */
function inOrder(lines: readonly (readonly Mark[])[]): (readonly [Mark, number])[] {
  return lines.flatMap((marks, line) => marks.map((mark) => [mark, line] as const))
    .sort(([a], [b]) => a[0] - b[0]);
}

function merged(lines: readonly (readonly Mark[])[], combine: (all: number[]) => number): Mark[] {
  const states: number[] = lines.map(() => NONE);
  return inOrder(lines).map(([[atMs, state], line]) => {
    states[line] = state;
    return [atMs, combine(states)];
  });
}

function worstOf(lines: readonly (readonly Mark[])[]): Mark[] {
  const states: number[] = lines.map(() => NONE);
  const counts = [0, 0, 0, 0, lines.length];
  return inOrder(lines).map(([[atMs, state], line]) => {
    counts[states[line]!]!--;
    counts[state]!++;
    states[line] = state;
    return [atMs, WORST_FIRST.find((each) => counts[each]! > 0) ?? NONE];
  });
}
