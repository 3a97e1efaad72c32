/**
 * The verdicts of the model over the time of a story, for each receiver, subject and member.
 * @module
 */
import type { Story } from "./story.ts";
import type { Receiver, TimedFact, Trace } from "./trace.ts";
import { FIRST_PASS_MS, RECHECK_MS, Truth, type Verdict } from "./truth.ts";

/** A period of time. */
export interface Span {
  readonly fromMs: number;
  untilMs: number;
}

/** The verdicts on one subject on one member. */
export class Timeline {
  readonly #segments: (Span & { readonly verdict: Verdict; readonly text: string })[] = [];

  /** Sets the verdict from a time on. */
  set(fromMs: number, verdict: Verdict): void {
    const [last, text] = [this.#segments.at(-1), JSON.stringify(verdict)];
    if (last?.text === text) return;
    if (last) last.untilMs = fromMs;
    this.#segments.push({ fromMs, untilMs: Infinity, verdict, text });
  }

  /** The verdicts at any moment of a period. */
  during(fromMs: number, untilMs: number): Verdict[] {
    return this.#segments.filter((each) => each.fromMs <= untilMs && each.untilMs > fromMs)
      .map(({ verdict }) => verdict);
  }

  /** The longest periods in which the verdicts meet a condition. */
  spans(meets: (verdict: Verdict) => unknown): Span[] {
    const spans: Span[] = [];
    for (const { fromMs, untilMs } of this.#segments.filter((each) => meets(each.verdict))) {
      if (spans.at(-1)?.untilMs === fromMs) spans.at(-1)!.untilMs = untilMs;
      else spans.push({ fromMs, untilMs });
    }
    return spans;
  }
}

/** One subject as one receiver should know it. */
export interface Course {
  readonly receiver: Receiver;
  readonly subject: string;
  readonly members: ReadonlyMap<string, Timeline>;
}

/** The courses of all subjects, if the senders change to a new `match` at `agreedMs`. */
export function followCourses(story: Story, trace: Trace, agreedMs: number): Course[] {
  const { facts, receivers } = trace;
  const nodes = new Set(facts.flatMap((each) => each.type === "started" ? each.node : []));
  const checks = new Set(
    facts.flatMap((each) =>
      each.type === "define" ? each.version.checks.map((name) => `${each.schedule}/${name}`) : []
    ),
  );
  const subjects = [
    ...["member_failed", "member_left", "member_drained"],
    ...[...checks].flatMap((check) => ["check", "brake", "repair"].map((it) => `${it} ${check}`)),
  ];
  const courses = receivers.flatMap((receiver) =>
    subjects.map((subject): Course => {
      const members = new Map(Array.from(nodes, (node) => [node, new Timeline()]));
      return { receiver, subject, members };
    })
  );
  // Verdicts also change when a member has been shut down, a hold has been over, or a first pass has lasted for
  // long enough.
  const hasAck = facts.some((it) => it.type === "silence" && it.silence.kind === "ack");
  const ticks = facts.flatMap(({ type, atMs }) => {
    if (type === "run" && hasAck && atMs + FIRST_PASS_MS < trace.endMs) return atMs + FIRST_PASS_MS;
    if (type === "left") return atMs + story.leftAfterMs;
    return type === "silence ended" || type === "drain" ? atMs + RECHECK_MS + 1 : [];
  });
  const moments = Map.groupBy<number, TimedFact>(facts, ({ atMs }) => atMs);
  const truth = new Truth(story);
  let { match } = truth;
  if (agreedMs > 0) ticks.push(agreedMs);
  for (const atMs of [...new Set([...moments.keys(), ...ticks])].sort((a, b) => a - b)) {
    truth.nowMs = atMs + 0.001;
    for (const fact of moments.get(atMs) ?? []) {
      truth.add(fact);
      if (fact.type === "reloaded") match = fact.match;
    }
    if (atMs >= agreedMs) truth.match = match;
    for (const { receiver, subject, members } of courses) {
      for (const [node, line] of members) line.set(atMs, truth.judge(receiver, subject, node));
    }
  }
  return courses;
}
