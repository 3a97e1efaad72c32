/**
 * The second half of the model: it holds the messages of each alert against the verdicts. Every message
 * must be expected, and every expectation must be met in its window of time. A window is as wide as
 * the rounds of a sender make it; only a change that is shorter than `notify-wait` may be told or not.
 * `allowances.ts` lists all such choices of a sender.
 *
 * `truth.ts` derives the expected incidents, and `audit.ts` compares the notifications with them.
 * `times.ts` checks the start times, end times and durations that the notifications state. The model's
 * inputs are the operator's commands, the outcomes of the runs, the repairs and their limits, the drains,
 * and the times at which members are detected as down.
 *
 * A notification is due `notify-wait` after its cause. It may be up to 5 s late, because a sender works in
 * periodic rounds. It may be another 40 s late while a sender stops or starts, or 15 s while any other
 * member does, and until a crash is detected. If a problem begins and ends within that window, the
 * sender is free to report it or not.
 * @module
 */
import { type Allowance, ALLOWANCES } from "./allowances.ts";
import { isLog, type Story } from "./story.ts";
import { type Course, followCourses, type Span, type Timeline } from "./timeline.ts";
import { checkTimes } from "./times.ts";
import { type Finding, type Level, type Message, names, type Trace } from "./trace.ts";
import { hasLines, type Verdict } from "./truth.ts";
import { ROUNDS_MS, Windows } from "./windows.ts";

const UPDATE_WAITS = 6;
const FLAP_WINDOW_MS = 600_000;
/** For how long Alertmanager has an incident that was over when it was sent. */
const LATE_MS = 60_000;
/** A sender waits this long with a record of another one that the status no longer shows. */
const SETTLE_MS = 20_000;
/** An older repair is no news. */
const REPAIR_NEWS_MS = 3_600_000;
/** An alert that begins for this time in a row keeps returning. */
const RETURNING_STARTS = 3;

/** A difference between the model and the product. */
export interface Disagreement {
  readonly atMs: number;
  readonly receiver: string;
  readonly subject: string;
  /** What is wrong, without names and times. */
  readonly rule: string;
  readonly node?: string | undefined;
}

/**
 * All disagreements, the first one first. While a new `match` reaches the senders one by one, they must
 * change to it once: at any of the reloads.
 */
export function audit(story: Story, trace: Trace, without?: Allowance): Disagreement[] {
  const reloads = trace.facts.filter(({ type }) => type === "reloaded").map(({ atMs }) => atMs);
  let best: Disagreement[] | undefined;
  for (const agreedMs of reloads.length > 0 && without !== "match" ? reloads : [0]) {
    const found = auditCourses(findCourses(story, trace, agreedMs), story, trace, without);
    if (best === undefined || found.length < best.length) best = found;
    if (best.length === 0) break;
  }
  return best!.sort((a, b) => a.atMs - b.atMs);
}

/** By each allowance: the disagreements that it alone excuses. */
export function countAllowances(story: Story, trace: Trace): Map<Allowance, number> {
  const { length } = audit(story, trace);
  return new Map(
    (Object.keys(ALLOWANCES) as Allowance[])
      .map((name) => [name, Math.max(0, audit(story, trace, name).length - length)]),
  );
}

/** The messages whose loss the audit would not notice. */
export function findUnmissed(story: Story, trace: Trace, among = trace.messages): Message[] {
  return among.filter((lost) =>
    audit(story, { ...trace, messages: trace.messages.filter((it) => it !== lost) }).length === 0
  );
}

/** The courses depend only on the facts, and take most of the time. By those, and then by `agreedMs`. */
const COURSES = new WeakMap<Trace["facts"], Map<number, Course[]>>();

function findCourses(story: Story, trace: Trace, agreedMs: number): Course[] {
  const known = COURSES.get(trace.facts) ?? new Map<number, Course[]>();
  if (!known.has(agreedMs)) known.set(agreedMs, followCourses(story, trace, agreedMs));
  COURSES.set(trace.facts, known);
  return known.get(agreedMs)!;
}

function auditCourses(
  courses: readonly Course[],
  story: Story,
  trace: Trace,
  without: Allowance | undefined,
): Disagreement[] {
  const unclaimed = new Set(trace.messages);
  const found = courses.flatMap((course) => {
    const { receiver, subject, members } = course;
    const groups = receiver.perMember ? [...members.keys()] : [undefined];
    return groups.flatMap((node) => {
      const messages = trace.messages.filter((each) =>
        each.receiver === receiver.name && each.subject === subject && each.node === node
      );
      for (const each of messages) unclaimed.delete(each);
      const own = node === undefined ? members : new Map([[node, members.get(node)!]]);
      const alert = new AlertAudit(course, messages, { own, story, trace, without });
      return Array.from(
        alert.check(),
        ([atMs, rule, about = node]) => (
          { atMs, receiver: receiver.name, subject, rule, node: about }
        ),
      );
    });
  });
  const rule = "is told, and nothing in the story can cause it";
  return [...found, ...Array.from(unclaimed, (message) => ({ ...message, rule }))];
}

const isDue = (verdict: Verdict) => verdict.is === "due";
const isSteady = (it: Verdict) => it.is === "due" && !it.flaps && !it.isAcknowledged;
const isOver = (verdict: Verdict) => verdict.is === "over";
const isRemoved = (it: Verdict) => it.is === "over" && it.how === "removed";
const isDeliberate = (it: Verdict) => it.is === "over" && ["removed", "accepted"].includes(it.how);
const levelIn = (verdict: Verdict): Level => verdict.is === "due" ? verdict.level : 0;

const isHeldLog = (it: Verdict) => hasLines(it) || it.is === "over" && it.isHeld === true;
const isOverAndFree = (it: Verdict) => isOver(it) && !isHeldLog(it);
const isOrWillBeDue = (it: Verdict) => isDue(it) || hasLines(it);
const lastKnown = (it: Verdict): Level => it.is === "undecided" && it.lastKnown || 0;

/** The last message with the state of a member. One that names it by an outdated result tells no rise. */
function findLastTold(
  messages: readonly Message[],
  node: string,
  line: Timeline,
): Message | undefined {
  const naming = messages.filter((it) => names(it, node));
  const current = naming.findLast(({ atMs }) => lastKnown(line.during(atMs, atMs)[0]!) < 2);
  const hasWarned = current &&
    line.during(current.atMs, current.atMs).some((it) => levelIn(it) === 1);
  return hasWarned ? current : naming.at(-1);
}

/** One alert of one receiver, from the start of the story to its end. */
class AlertAudit {
  readonly #course: Course;
  readonly #members: readonly [string, Timeline][];
  /** Those of all members, also if the alert is about one alone. */
  readonly #lines: readonly Timeline[];
  readonly #messages: readonly Message[];
  /** In Alertmanager, expired lines from under a hold fire as a warning for a minute. `#messages` lacks that. */
  readonly #late: readonly Message[];
  readonly #all: readonly Message[];
  readonly #story: Story;
  readonly #trace: Trace;
  readonly #windows: Windows;
  readonly #without: Allowance | undefined;

  constructor(
    course: Course,
    messages: readonly Message[],
    { own, story, trace, without }: {
      own: Course["members"];
      story: Story;
      trace: Trace;
      without: Allowance | undefined;
    },
  ) {
    this.#course = { ...course, members: own };
    this.#members = [...own];
    this.#lines = [...course.members.values()];
    const isLate = ({ state, level }: Message) =>
      course.receiver.isAlertmanager && isLog(story, course.subject) && state === "firing" &&
      level === 1;
    this.#late = messages.filter(isLate);
    this.#messages = messages.flatMap((message, index) => {
      if (isLate(message)) return [];
      if (index === 0 || !isLate(messages[index - 1]!)) return message;
      return message.state === "resolved" ? [] : { ...message, state: "firing" as const };
    });
    this.#all = messages;
    this.#story = story;
    this.#trace = trace;
    const allowsTakeover = without !== "takeover";
    this.#windows = new Windows(story, trace, { subject: course.subject, allowsTakeover });
    this.#without = without;
  }

  #allows(name: Allowance): boolean {
    return name !== this.#without;
  }

  *check(): Iterable<Finding> {
    if (this.#course.subject.startsWith("repair")) return yield* this.#checkRepairs();
    for (const [index, message] of this.#messages.entries()) {
      const before = this.#since(message.atMs, index);
      yield* checkTimes(message, before, this.#course.members, this.#windows);
      const isBeginning = message.state === "firing" || message.state === "flapping";
      if (isBeginning !== (before.length === 0)) {
        yield [message.atMs, `is ${message.state}, and ${isBeginning ? "was" : "is not"} open`];
      } else if (message.state === "resolved") yield* this.#checkEnd(message, before);
      else {
        yield* this.#checkMembers(message, before);
        if (isBeginning) yield* [...this.#checkWait(message, index), ...this.#checkLabel(message)];
        else yield* this.#checkCause(message, before);
      }
      if (message.state === "resolved") continue;
      const nextMs = this.#messages[index + 1]?.atMs ?? this.#trace.endMs;
      yield* this.#expectSequel([...before, message], nextMs);
    }
    for (const [node, line] of this.#members) yield* this.#expectIncidents(node, line);
    for (const [node, line] of this.#members) yield* this.#expectWords(node, line);
    for (const [node, line] of this.#members) yield* this.#expectHeldLines(node, line);
  }

  /** The lines of a log under a hold are told after its end, also if they have expired. */
  *#expectHeldLines(node: string, line: Timeline): Iterable<Finding> {
    for (const message of this.#late) {
      const { atMs } = message;
      const isFree = line.during(this.#windows.seenFrom(atMs), atMs).some((it) => !isHeldLog(it));
      if (!isFree || !line.during(0, atMs).some(hasLines)) {
        yield [atMs, "tells of lines that no past hold had", node];
      }
      const dueMs = this.#windows.deadline(this.#countedFrom(atMs, LATE_MS), 0);
      const nextMs = this.#all[this.#all.indexOf(message) + 1]?.atMs ?? this.#trace.endMs;
      if (nextMs > dueMs && line.during(atMs, dueMs).every(isOver)) {
        yield [dueMs, "its end is not told", node];
      }
    }
    for (const hold of line.spans(isHeldLog)) {
      const lines = line.spans(hasLines).find(({ fromMs, untilMs }) =>
        fromMs >= hold.fromMs && untilMs <= hold.untilMs && this.#lasts({ fromMs, untilMs })
      );
      // An open alert has told the lines from before the hold.
      if (lines === undefined || this.#since(lines.fromMs).some((it) => names(it, node))) continue;
      const openedMs = this.#windows.deadline(hold.untilMs, this.#story.waitMs);
      const last = this.#since(openedMs).at(-1);
      const dueMs = last ? this.#updateDeadline(openedMs, last.atMs) : openedMs;
      const isOwed = dueMs < this.#trace.endMs &&
        line.during(hold.untilMs, dueMs).every((it) =>
          it.is === "over" && it.how === "passed" && !it.isHeld
        );
      const isTold = this.#all.some((it) =>
        it.atMs > hold.untilMs && it.atMs <= dueMs && names(it, node)
      );
      if (isOwed && !isTold) yield [dueMs, "lines under a hold are not told after it", node];
    }
  }

  /** The times in which a log of a member has lines with other words than before. */
  #listNewWords(node: string): Span[] {
    const [kind, name = ""] = this.#course.subject.split(" ");
    const [schedule, check = ""] = name.split("/");
    const runs = this.#trace.facts.flatMap((fact) => {
      const isOwn = kind === "check" && fact.type === "run" && fact.node === node &&
        fact.schedule === schedule;
      const words = isOwn && fact.outcomes[check]?.words;
      return words ? { atMs: fact.atMs, words } : [];
    });
    const changes = runs.filter(({ words }, index) =>
      index > 0 && words !== runs[index - 1]!.words
    );
    return changes.map(({ atMs }, index) => (
      { fromMs: atMs, untilMs: changes[index + 1]?.atMs ?? Infinity }
    ));
  }

  /** Other words that last are told, at the pace of updates. Alertmanager only gets an annotation. */
  *#expectWords(node: string, line: Timeline): Iterable<Finding> {
    if (this.#course.receiver.isAlertmanager) return;
    let toldMs = 0;
    for (const { fromMs, untilMs } of this.#listNewWords(node)) {
      const openedMs = this.#windows.deadline(fromMs, this.#story.waitMs);
      const last = this.#since(openedMs).at(-1);
      // The words before may not have been told, so that these are the known ones again.
      const isKnown = this.#allows("known words") && toldMs > 0 &&
        !this.#messages.some((it) =>
          names(it, node) && it.atMs > toldMs + ROUNDS_MS && it.atMs < fromMs
        );
      toldMs = fromMs;
      if (last === undefined || isKnown) continue;
      const dueMs = this.#updateDeadline(openedMs, last.atMs);
      const isOwed = dueMs < Math.min(untilMs, this.#trace.endMs) &&
        line.during(fromMs, dueMs).every((it) => it.is === "due" && !it.flaps);
      const isTold = this.#messages
        .some((it) => it.atMs >= fromMs && it.atMs <= dueMs && names(it, node));
      if (isOwed && !isTold) yield [dueMs, "a line with other words is not told", node];
    }
  }

  /** Each repair is told once, unless a hold or the receiver's selection keeps it back. */
  *#checkRepairs(): Iterable<Finding> {
    const check = this.#course.subject.split(" ")[1];
    for (const [node, line] of this.#members) {
      const repairs = this.#trace.facts
        .filter((each) => each.type === "repair" && each.node === node && each.check === check);
      const told = this.#messages.filter((each) => names(each, node));
      const holds = line.spans(({ is }) => is === "undecided");
      const deadline = (ms: number) =>
        this.#windows.deadline(ms, (UPDATE_WAITS + 1) * this.#story.waitMs);
      for (const { atMs } of repairs) yield* this.#expectRepair(node, line, atMs);
      for (const [index, { atMs }] of told.entries()) {
        const earlier = repairs.filter((each) => each.atMs < atMs);
        const recent = line.during(this.#windows.seenFrom(atMs), atMs);
        // What has happened is told, also if its check is removed while the message waits.
        const hasWaited = this.#allows("removed repair") && recent.some(isDeliberate) &&
          earlier.some((each) => {
            // A hold that begins before the message is due keeps it back until its end.
            const freeMs = holds.filter((it) => it.fromMs < atMs).reduce(
              (ms, it) => it.fromMs <= deadline(ms) ? Math.max(ms, it.untilMs) : ms,
              each.atMs,
            );
            const dueMs = this.#findRepairDeadline(this.#windows, line, freeMs);
            return freeMs < atMs && atMs <= Math.max(dueMs, deadline(freeMs)) &&
              !line.during(each.atMs, atMs).every(isOver);
          });
        if (earlier.length <= index) {
          yield [atMs, "is told more often than it ran", node];
        } else if (!recent.some(isDue) && !hasWaited) {
          yield [atMs, "is told, though it is held or not selected", node];
        }
      }
    }
    for (const { atMs, state, level, nodes, past } of this.#messages) {
      const strangers = [...nodes, ...past].some((node) => !this.#course.members.has(node));
      if (state !== "firing" && state !== "update" || level !== 1 || strangers) {
        yield [atMs, "is no plain warning about members"];
      }
    }
    if (this.#messages[0]?.state === "update") {
      yield [this.#messages[0].atMs, "is update, and is not open"];
    }
  }

  /**
   * The windows for a repair. Repairs follow each other so closely that a wide window hides a lost message,
   * so a start counts only for the member of the repair, and for the sender of the receiver's next message.
   */
  #findOwnWindows(node: string): Windows {
    const { facts, messages } = this.#trace;
    const received = messages.filter((it) => it.receiver === this.#course.receiver.name);
    const own = facts.filter((fact) => {
      if (fact.type !== "started" || fact.node === node) return true;
      const sender = received.find(({ atMs }) => atMs > fact.atMs)?.sender;
      return sender === undefined ? this.#story.senders.includes(fact.node) : sender === fact.node;
    });
    const senders = received.length > 0 ? received.map((it) => it.sender!) : this.#story.senders;
    return new Windows(
      { ...this.#story, senders },
      { ...this.#trace, facts: own },
      { subject: this.#course.subject, allowsTakeover: this.#allows("takeover"), received },
    );
  }

  /**
   * A repair is told at the pace of updates, and one under a hold from the end of that. Once a sender has
   * seen it, it is told also if its check is removed.
   */
  *#expectRepair(node: string, line: Timeline, atMs: number): Iterable<Finding> {
    const windows = this.#findOwnWindows(node);
    const wasSeen = line.spans(isDue).some(({ fromMs, untilMs }) =>
      fromMs <= atMs && untilMs > windows.deadline(atMs, -ROUNDS_MS / 2)
    );
    const isOwed = (it: Verdict) => isDue(it) || wasSeen && it.is === "over" && it.isSelected;
    for (const span of line.spans(isOwed).filter(({ untilMs }) => untilMs > atMs)) {
      const fromMs = Math.max(span.fromMs, atMs);
      const isDropped = line.during(atMs, fromMs).some((it) => isOver(it) && !isOwed(it));
      if (fromMs - atMs > REPAIR_NEWS_MS / 2 || isDropped) return;
      const dueMs = this.#findRepairDeadline(windows, line, fromMs);
      if (dueMs >= Math.min(span.untilMs, this.#trace.endMs)) continue;
      const isTold = this.#messages.some((it) =>
        names(it, node) && it.atMs > atMs && it.atMs <= dueMs &&
        (it.repairsMs?.some((ms) => Math.abs(ms - atMs) < 1_000) ?? true)
      );
      if (!isTold) yield [dueMs, "a repair is not told", node];
      return;
    }
  }

  /** By when a repair is told. If its check is removed, its record first settles, and then waits for the pace. */
  #findRepairDeadline(windows: Windows, line: Timeline, fromMs: number): number {
    const { waitMs } = this.#story;
    const pace = (readyMs: number) => {
      const last = this.#messages.findLast((each) => each.atMs <= readyMs);
      if (last === undefined || this.#course.receiver.isAlertmanager) return readyMs;
      return Math.max(readyMs, windows.deadline(last.atMs, UPDATE_WAITS * waitMs));
    };
    const openedMs = windows.deadline(fromMs, waitMs);
    const isRemoved = line.during(fromMs, pace(openedMs)).some(isOver);
    return pace(isRemoved ? windows.deadline(openedMs, SETTLE_MS) : openedMs);
  }

  /** A message names the members that have the problem, with their worst severity, and no others. */
  *#checkMembers(message: Message, before: readonly Message[]): Iterable<Finding> {
    const { atMs, nodes, past, level } = message;
    const [seenMs, waitedMs] = [
      this.#windows.seenFrom(atMs),
      this.#windows.seenFrom(atMs - this.#story.waitMs),
    ];
    let [least, most] = [0, 0];
    for (const node of [...nodes, ...past].filter((each) => !this.#course.members.has(each))) {
      yield [atMs, "names no member, or a part of the crowd", node];
    }
    for (const [node, line] of this.#members) {
      const recent = line.during(waitedMs, atMs);
      if (recent.every(isDue)) {
        if (!nodes.includes(node)) yield [atMs, "leaves out a member that has it", node];
        least = Math.max(least, Math.min(...recent.map(levelIn)));
      }
      if (nodes.includes(node)) {
        const isEnding = recent.some(isDue) && recent.some(isOver);
        const isShown = line.during(seenMs, atMs).some((it) => isDue(it) || lastKnown(it));
        if (!isEnding && !isShown) {
          yield [atMs, "names a member that does not have it", node];
        }
        most = Math.max(most, ...recent.map(levelIn), ...recent.map(lastKnown));
      } else if (past.includes(node)) {
        const earlier = this.#messages.filter((it) => it.atMs < atMs);
        const toldMs = findLastTold(earlier, node, line)?.atMs;
        const untold = line.during(toldMs ?? 0, atMs);
        if (!untold.some(isOrWillBeDue)) {
          yield [atMs, "tells of a past that was not, or is known", node];
        }
        if (nodes.length === 0) most = Math.max(most, ...untold.map(levelIn));
      }
      // What the receiver has been told of a member stays, while nothing newer is known.
      if (recent.some(({ is }) => is === "undecided") && before.some((it) => names(it, node))) {
        if (nodes.length === 0) most = Math.max(most, before.at(-1)!.level);
      }
    }
    if (level < least) yield [atMs, "is a warning, though a member is critical"];
    if (level > most && most > 0) yield [atMs, "is critical, though no member is"];
  }

  /** An alert waits for `notify-wait`, unless it goes with another message that has. */
  *#checkWait(message: Message, index: number): Iterable<Finding> {
    const { atMs, receiver } = message;
    const sinceMs = this.#windows.seenFrom(
      (this.#messages[index - 1]?.atMs ?? 0) - this.#story.waitMs,
    );
    const hasWaited = this.#members.some(([, line]) =>
      line.during(sinceMs, atMs - this.#story.waitMs).some(isOrWillBeDue) ||
      line.during(0, atMs).some(hasLines) && line.during(sinceMs, atMs).some(isHeldLog)
    );
    const hasCompany = this.#allows("company") &&
      this.#trace.messages.some((each) =>
        each !== message && each.receiver === receiver && Math.abs(each.atMs - atMs) < ROUNDS_MS / 2
      );
    // Alertmanager has an alert for each member, but they share their wait.
    const sharesWait = this.#allows("company") && this.#course.receiver.isAlertmanager &&
      this.#lines.some((line) => line.during(sinceMs, atMs - this.#story.waitMs).some(isDue));
    if (!hasWaited && !hasCompany && !sharesWait) yield [atMs, "begins before notify-wait is over"];
  }

  /** An alert begins as flapping if its check flaps on all its members, or if it keeps returning. */
  *#checkLabel(message: Message): Iterable<Finding> {
    const { atMs, state, nodes } = message;
    if (this.#course.receiver.isAlertmanager) return;
    const flaps = nodes.map((node) =>
      this.#course.members.get(node)?.during(
        this.#windows.seenFrom(atMs - this.#story.waitMs),
        atMs,
      )
        .filter(isDue).map((each) => each.is === "due" && each.flaps) ?? []
    );
    const [least, most] = this.#countStarts(this.#messages.indexOf(message));
    const must = least >= RETURNING_STARTS ||
      nodes.length > 0 && flaps.every((each) => each.length > 0 && each.every(Boolean));
    const may = most >= RETURNING_STARTS || flaps.every((each) => each.some(Boolean));
    if (state === "flapping" ? !(this.#allows("label") ? may : must) : must) {
      yield [atMs, `begins as ${state}, wrongly`];
    }
  }

  /** The least and the most times that an alert has begun in a row, up to one of its beginnings. */
  #countStarts(index: number): [number, number] {
    const [message, end] = [this.#messages[index]!, this.#messages[index - 1]];
    if (end === undefined || isLog(this.#story, this.#course.subject)) return [1, 1];
    const run = this.#since(end.atMs, index - 1);
    let [least, most] = this.#countStarts(index - 1 - run.length);
    // An alert that has become steady counts as a first one.
    if (run[0]?.state === "flapping" && !this.#mustFlap(run)) least = 1;
    if (run[0]?.state === "flapping" && !this.#mayFlap(run)) most = 1;
    const gapMs = message.atMs - end.atMs;
    // An operator's change is no flapping, and a sender that restarts counts anew.
    const isReset = this.#hasRestart(end.atMs, message.atMs) ||
      this.#members.some(([, line]) => line.during(run[0]?.atMs ?? 0, end.atMs).some(isDeliberate));
    return [
      gapMs < FLAP_WINDOW_MS - ROUNDS_MS && !isReset ? least + 1 : 1,
      gapMs < FLAP_WINDOW_MS + ROUNDS_MS ? most + 1 : 1,
    ];
  }

  /** An update has news and keeps its distance; a reminder has its time and is not acknowledged. */
  *#checkCause(message: Message, before: readonly Message[]): Iterable<Finding> {
    const { atMs, state, level } = message;
    const [last, { waitMs, repeatMs }] = [before.at(-1)!, this.#story];
    if (state === "reminder") {
      if (atMs - last.atMs < repeatMs - ROUNDS_MS) yield [atMs, "reminds too early"];
      const isWanted = this.#members.some(([, line]) =>
        line.during(this.#windows.seenFrom(atMs), atMs).some((it) =>
          it.is === "due" && !it.isAcknowledged || lastKnown(it)
        )
      );
      if (!isWanted) yield [atMs, "reminds of what is acknowledged or held"];
      return;
    }
    if (level > last.level || this.#course.receiver.isAlertmanager && level !== last.level) return;
    if (!this.#mustFlap([...before, message]) && this.#mayFlap(before)) return;
    const news = this.#members.filter(([node, line]) => {
      if (!names(message, node)) return false;
      const told = findLastTold(before, node, line);
      if (told === undefined) return true;
      const sinceMs = this.#windows.seenFrom(told.atMs - waitMs);
      const changes = this.#listNewWords(node);
      if (changes.some(({ fromMs }) => fromMs > sinceMs && fromMs < atMs)) return true;
      const verdicts = line.during(this.#windows.seenFrom(told.atMs - waitMs), atMs);
      const warned = verdicts.findIndex((it) => levelIn(it) === 1 || lastKnown(it) === 1);
      const hasRisen = warned >= 0 && verdicts.map(levelIn).lastIndexOf(2) > warned;
      return hasRisen || !this.#mustFlap(before) && verdicts.some(isOver);
    });
    if (news.length === 0) return yield [atMs, "is an update without news"];
    // Nothing but this update keeps the alert from ending.
    const holdsUpEnd = this.#members.every(([node, line]) =>
      !before.some((each) => names(each, node)) ||
      line.during(last.atMs - waitMs, atMs).some(isOver)
    );
    const hasRisen = news.some(([, line]) =>
      line.during(atMs - 2 * waitMs - ROUNDS_MS, atMs).some((it) => levelIn(it) === 1)
    );
    const mayBeEarly = this.#allows("early update") && (holdsUpEnd || level === 2 && hasRisen);
    if (atMs - last.atMs < UPDATE_WAITS * waitMs - 1_000 && !mayBeEarly) {
      yield [atMs, "is an update too soon after the last message"];
    }
  }

  /** An alert ends when it is over on all members that it has named, and says how. */
  *#checkEnd({ atMs, isEnded, level }: Message, before: readonly Message[]): Iterable<Finding> {
    const { waitMs } = this.#story;
    const ends: Verdict[] = [];
    for (const [node, line] of this.#members) {
      const told = before.findLast((each) => names(each, node));
      const fromMs = (told ?? before[0]!).atMs;
      const own = line.during(
        told?.past.includes(node) ? 0 : this.#windows.seenFrom(fromMs - waitMs),
        atMs,
      )
        .filter(isOver);
      const hasIt = line.during(this.#windows.seenFrom(atMs - waitMs), atMs).every(isDue);
      if (hasIt || told && own.length === 0) yield [atMs, "ends, though it is not over", node];
      if (told || line.during(fromMs, atMs).some(isDue)) ends.push(...own);
    }
    if (
      ends.length > 0 && !ends.some((it) => it.is === "over" && (it.how !== "passed") === isEnded)
    ) {
      yield [atMs, isEnded ? "says that it is no recovery" : "says that it is a recovery"];
    }
    if (level > Math.max(...before.map((each) => each.level))) yield [atMs, "ends as critical"];
    const isQuiet = this.#members.every(([, line]) =>
      line.spans(isDue).filter((it) => it.fromMs < atMs && this.#lasts(it))
        .every((it) => it.untilMs < atMs - FLAP_WINDOW_MS)
    );
    if (this.#mustFlap(before) && !isQuiet && !ends.some(isDeliberate)) {
      yield [atMs, "ends within ten minutes of its flapping"];
    }
  }

  /** What must follow the messages of an open alert, if no other one has come by `nextMs`. */
  *#expectSequel(told: readonly Message[], nextMs: number): Iterable<Finding> {
    const [last, { waitMs, repeatMs }] = [told.at(-1)!, this.#story];
    const { isAlertmanager } = this.#course.receiver;
    for (const [node, line] of this.#members) {
      // A reminder waits for `notify-wait` itself, once its incident is open.
      const ownWaitMs = isAlertmanager ? 0 : waitMs;
      const lasting = (meets: (verdict: Verdict) => unknown, fromMs: number) =>
        line.spans(meets).flatMap((span) => {
          const waitsFromMs = Math.max(span.fromMs + waitMs, fromMs - ownWaitMs);
          const dueMs = this.#windows.deadline(waitsFromMs, ownWaitMs);
          return dueMs < Math.min(span.untilMs, nextMs) ? dueMs : [];
        })[0];
      const dueMs = isAlertmanager
        ? last.level === 2 && lasting((it) => levelIn(it) === 1, last.atMs + UPDATE_WAITS * waitMs)
        : lasting(
          (it) => it.is === "due" && !it.isAcknowledged,
          last.atMs + repeatMs,
        );
      if (dueMs) yield [dueMs, isAlertmanager ? "stays critical" : "no reminder comes", node];
    }
    const steadyMs = told[0]!.state === "flapping" && this.#mustFlap(told) &&
      this.#findSteady(told[0]!.atMs, last.atMs);
    if (steadyMs && steadyMs < nextMs) {
      yield [steadyMs, "a failure that has become steady is not told"];
    }
    const candidates = this.#members
      .flatMap(([, line]) => [isOver, isOverAndFree, isRemoved].flatMap((it) => line.spans(it)))
      .map(({ fromMs }) => this.#windows.findPublication(fromMs))
      .map((fromMs) =>
        this.#windows.deadline(Math.max(fromMs + waitMs, this.#firesUntil(last)), 0)
      );
    for (const closedMs of candidates.sort((a, b) => a - b)) {
      const isGone = this.#members.every(([node, line]) =>
        !this.#mayKnow(node, line, told, closedMs) ||
        line.during(closedMs - waitMs - ROUNDS_MS + 1, closedMs).every(isRemoved)
      );
      const dueMs = this.#mayFlap(told) && !isGone
        ? this.#windows.deadline(this.#countedFrom(closedMs, FLAP_WINDOW_MS), 0)
        : closedMs;
      const isHeldUp = this.#members.some(([node, line]) =>
        line.during(closedMs, dueMs).some(isDue) ||
        this.#owesHeldWords(node, line, told, closedMs) ||
        this.#mayBeOpen(line, closedMs) &&
          (this.#mayKnow(node, line, told, closedMs) ||
            line.during(closedMs, closedMs)[0]!.is !== "undecided")
      );
      if (dueMs < nextMs && !isHeldUp) return yield [dueMs, "its end is not told"];
    }
  }

  /** Whether a hold keeps back lines with other words. The alert stays open, to tell them afterwards. */
  #owesHeldWords(node: string, line: Timeline, told: readonly Message[], atMs: number): boolean {
    const named = told.findLast((it) => names(it, node));
    const waitedMs = atMs - this.#story.waitMs - ROUNDS_MS + 1;
    if (named === undefined || !line.during(waitedMs, atMs).some(isHeldLog)) return false;
    return this.#listNewWords(node).some(({ fromMs }) => fromMs > named.atMs && fromMs < atMs);
  }

  /** An incident that has lasted for `notify-wait` is told, also if it is over by then; so is its rise. */
  *#expectIncidents(node: string, line: Timeline): Iterable<Finding> {
    const { waitMs } = this.#story;
    for (const level of [1, 2] as const) {
      for (const span of line.spans((each) => levelIn(each) >= level)) {
        if (!this.#lasts(span) && this.#allows("short change")) continue;
        const { fromMs } = span;
        const openedMs = this.#windows.deadline(fromMs, waitMs);
        const told = this.#since(openedMs);
        const before = this.#since(fromMs);
        const named = before.findLast((each) => names(each, node));
        const mayKnowLevel = level === 1 ||
          this.#allows("known level") && before.at(-1)?.level === 2 &&
            (!named || named.level === 2 && named.past.includes(node) ||
              line.during(this.#windows.seenFrom(named.atMs), fromMs - 1)
                .some((it) => levelIn(it) === 2 || lastKnown(it) === 2));
        const wasOpen = this.#mayBeOpen(line, fromMs - 1);
        const mayJoin = this.#mayJoin(span, told) && (level === 1 || told.at(-1)!.level === 2);
        const isKnown = this.#allows("known") && (this.#mayFlap(before) || wasOpen) &&
          this.#mayKnow(node, line, before, fromMs - 1);
        // What was told of an earlier incident does not matter to a new one that joins.
        const mayBeNew = !wasOpen || line.during(fromMs - waitMs, fromMs - 1).every(isOver);
        const needsNoMessage = (isKnown || mayJoin) && mayKnowLevel || mayJoin && mayBeNew;
        if (needsNoMessage && told[0] === (before[0] ?? told[0])) continue;
        const last = told.at(-1);
        const isUrgent = last === undefined || level > last.level;
        const stillFires = !isUrgent && this.#wasPostedLate(last) &&
          fromMs <= this.#windows.deadline(this.#firesUntil(last), 0);
        if (stillFires) continue;
        let dueMs = isUrgent ? openedMs : this.#updateDeadline(openedMs, last.atMs);
        // If it ends before its update, it is told in the past tense. Like any change, the end waits first.
        if (!isUrgent && span.untilMs < dueMs) {
          dueMs = Math.max(dueMs, this.#windows.deadline(span.untilMs, waitMs));
        }
        const isKeptBack = this.#allows("kept back") && line.during(fromMs, dueMs)
          .some((each) => each.is === "undecided" || isDeliberate(each));
        const isTold = this.#messages.some((each) =>
          each.atMs >= fromMs && each.atMs <= dueMs && names(each, node) &&
          (each.level >= level || each.atMs > span.untilMs)
        );
        if (isTold || isKeptBack || dueMs > this.#trace.endMs) continue;
        if (span.untilMs < dueMs && this.#looksLikePartition(node, span)) continue;
        yield [
          dueMs,
          level === 2 ? "a critical incident is not told" : "an incident is not told",
          node,
        ];
      }
    }
  }

  /** A sender that reaches no other member cannot tell a frozen member from its own partition. */
  #looksLikePartition(node: string, { untilMs }: Span): boolean {
    if (this.#course.subject !== "member_failed" || !this.#allows("isolated")) return false;
    const wakes = this.#trace.facts.some((it) =>
      it.type === "started" && it.wasFrozen && it.node === node && it.atMs === untilMs
    );
    return wakes && this.#windows.countLost(untilMs) > 0;
  }

  /** Whether Alertmanager got an incident whose end had already lasted for `notify-wait`. */
  #wasPostedLate({ atMs }: Message): boolean {
    return this.#course.receiver.isAlertmanager === true &&
      this.#members.every(([, line]) => line.during(atMs - this.#story.waitMs, atMs).every(isOver));
  }

  /** The earliest end after a message. An incident that was posted late fires for a minute. */
  #firesUntil(message: Message): number {
    return this.#wasPostedLate(message) ? this.#countedFrom(message.atMs, LATE_MS) : message.atMs;
  }

  /** An update keeps its distance. That is one interval while a member's failure has not lasted yet. */
  #updateDeadline(openedMs: number, lastMs: number): number {
    const dueMs = Math.max(
      openedMs,
      this.#windows.deadline(lastMs, UPDATE_WAITS * this.#story.waitMs),
    );
    const { spreadMs } = this.#course.joins.findLast((each) => each.fromMs <= dueMs)!;
    const isSpreading = this.#allows("spreading") &&
      this.#members.some(([, line]) =>
        line.during(this.#windows.seenFrom(dueMs), dueMs).some((it) =>
          it.is === "undecided" && it.isYoung
        )
      );
    return isSpreading ? Math.max(dueMs, this.#windows.deadline(lastMs, spreadMs)) : dueMs;
  }

  /** The messages of the alert that is open before a time, or before the message with an index. */
  #since(atMs: number, index?: number): Message[] {
    const earlier = this.#messages.slice(0, index).filter((each) => each.atMs <= atMs);
    return earlier.slice(earlier.findLastIndex(({ state }) => state === "resolved") + 1);
  }

  /** Whether an alert has begun as flapping, and none of its messages can have told that it is steady. */
  #mustFlap(told: readonly Message[]): boolean {
    const maySettle = ({ atMs }: Message) =>
      this.#members.some(([, line]) =>
        line.during(this.#windows.seenFrom(atMs), atMs).some(isSteady) &&
        line.spans(isDue).some(({ fromMs }) => fromMs < atMs - FLAP_WINDOW_MS) &&
        !line.spans(isOver).some(({ fromMs, untilMs }) =>
          untilMs > atMs - FLAP_WINDOW_MS + ROUNDS_MS &&
          this.#lasts({ fromMs, untilMs: Math.min(untilMs, atMs) })
        )
      );
    if (!this.#allows("no longer flapping")) return this.#mayFlap(told);
    return told[0]?.state === "flapping" && !told.slice(1).some(maySettle);
  }

  /** Whether an alert has begun as flapping, and none of its messages must have told that it is steady. */
  #mayFlap(told: readonly Message[]): boolean {
    if (!this.#allows("still flapping")) return this.#mustFlap(told);
    if (told[0]?.state !== "flapping") return false;
    return !told.some(({ atMs }) => (this.#findSteady(told[0]!.atMs, 0) ?? Infinity) < atMs);
  }

  /** By when an alert that flaps must have told that a member has been steady for ten minutes. */
  #findSteady(beganMs: number, lastMs: number): number | undefined {
    const { waitMs } = this.#story;
    const times = this.#members.flatMap(([, line]) =>
      ([1, 2] as const).flatMap((level) =>
        line.spans((it) => isSteady(it) && levelIn(it) === level)
      )
    ).flatMap(({ fromMs, untilMs }) => {
      // The record of an incident counts from the message that has told it.
      const toldMs = this.#updateDeadline(
        this.#windows.deadline(Math.max(fromMs, beganMs), waitMs),
        Math.max(fromMs, beganMs),
      );
      const readyMs = Math.max(
        this.#countedFrom(toldMs, FLAP_WINDOW_MS),
        lastMs + UPDATE_WAITS * waitMs,
      );
      const dueMs = this.#windows.deadline(readyMs, waitMs);
      return dueMs < untilMs ? dueMs : [];
    });
    return times.length > 0 ? Math.min(...times) : undefined;
  }

  /** Whether an incident may have begun by a time, and need not have been closed. */
  #mayBeOpen(line: Timeline, atMs: number): boolean {
    const last = line.spans(isDue).findLast(({ fromMs }) => fromMs <= atMs);
    return last !== undefined &&
      !line.spans(isOver).some(({ fromMs, untilMs }) =>
        fromMs >= last.untilMs && fromMs <= atMs &&
        (!this.#allows("still open") || this.#lasts({ fromMs, untilMs: Math.min(untilMs, atMs) }))
      );
  }

  /** Whether the messages of an alert may stand for a member. */
  #mayKnow(node: string, line: Timeline, told: readonly Message[], atMs: number): boolean {
    return told.some((each) => names(each, node)) ||
      line.spans(isDue).some((span) => span.fromMs <= atMs && this.#mayJoin(span, told));
  }

  /** With `-alert-after 1`, a member that fails just after a message joins the alert without an update. */
  #mayJoin({ fromMs, untilMs }: Span, told: readonly Message[]): boolean {
    if (this.#course.receiver.perMember || !this.#allows("join")) return false;
    const withinMs = this.#course.joins.findLast((each) => each.fromMs <= fromMs)!.withinMs;
    return withinMs > 0 && told.some(({ atMs }) => untilMs > atMs && fromMs < atMs + withinMs);
  }

  /** Whether a state has lasted so long that a sender must have acted on it. */
  #lasts({ fromMs, untilMs }: Span): boolean {
    return untilMs >= this.#windows.deadline(fromMs, this.#story.waitMs);
  }

  /** The end of a wait that a sender counts anew when it restarts. */
  #countedFrom(fromMs: number, waitMs: number): number {
    let startMs = fromMs;
    for (const fact of this.#trace.facts) {
      const isStart = fact.type === "started" && this.#story.senders.includes(fact.node);
      if (isStart && fact.atMs > startMs && fact.atMs < startMs + waitMs + ROUNDS_MS) {
        startMs = fact.atMs;
      }
    }
    return startMs + waitMs;
  }

  #hasRestart(fromMs: number, untilMs: number): boolean {
    return this.#trace.facts.some((it) =>
      it.type === "started" && this.#story.senders.includes(it.node) && it.atMs > fromMs &&
      it.atMs < untilMs
    );
  }
}
