/**
 * The promises of alerting, checked against the verdicts of `truth.ts`:
 *
 * 1. A lasting problem is reported at its severity, with each of its members, and so is each repair.
 * 2. No healthy or silenced member is named, and no warning is reported as critical.
 * 3. No recovery is false.
 * 4. Starts and ends alternate, and nothing is sent twice.
 * 5. No alert stays open, and its end accounts for each member that was reported as down.
 * 6. A lasting problem has reminders, unless it is acknowledged.
 * 7. Flapping is reported, and only if a check flaps or a member's problem keeps returning.
 * 8. A receiver with `after` gets exactly the alerts that stay open and unacknowledged (`escalation.ts`). The
 *    other promises apply to the alerts that it gets.
 *
 * The promises predict no times. A sender has one _grace time_ to act on any change, whatever delays
 * it: its waits, a restart or a takeover. Exact times are asserted by written stories.
 * `partitions.ts` has the promises during a partition.
 * @module
 */
import { escalatesNoRepair, ESCALATION_PROMISES } from "./escalation.ts";
import { FLAPPING_END_MS, isDivided, listHealedTimes, PARTITION_PROMISES } from "./partitions.ts";
import { TOGETHER_MS } from "./reading.ts";
import type { Story } from "./story.ts";
import { type AlertPromise, TALLY } from "./tally.ts";
import { type Course, followCourses, type Timeline } from "./timeline.ts";
import { listOpen, type Message, names, type Trace } from "./trace.ts";
import { hasLines, type Verdict } from "./truth.ts";

/** The manual says that an alert which fires so many times is flapping. */
const FLAPPING_STARTS = 3;
/** Allowance "old repair": an older repair is not reported. */
const REPAIR_NEWS_MS = 3_600_000;
/** The time in which the other senders learn of a new `match`, and act on it. */
const PROPAGATION_MS = 10_000;

/** A promise that an alert has broken. */
export interface BrokenPromise {
  readonly atMs: number;
  readonly receiver: string;
  readonly subject: string;
  /** What is wrong, without names and times. */
  readonly rule: string;
  readonly node?: string | undefined;
}

/** A broken promise, without its alert. */
export type Finding = Pick<BrokenPromise, "atMs" | "rule" | "node">;

/** The messages of one receiver about one subject, and the verdicts on the members that they cover. */
export interface AlertHistory extends Course {
  readonly messages: readonly Message[];
  readonly story: Story;
  readonly trace: Trace;
  readonly graceMs: number;
  /** Notes that a promise had something to judge at a time. */
  noteTested(promise: AlertPromise, atMs: number): void;
}

/** The result of one pass over a trace. */
interface Judgement {
  readonly broken: BrokenPromise[];
  readonly tested: ReadonlySet<AlertPromise>;
}

/** The grace time: a minute, and the longest interval of a schedule, for which an update may wait. */
export function findGraceMs({ schedules, steps }: Story): number {
  const defined = steps.flatMap((step) => step.type === "define" ? step.version : []);
  const versions = [...Object.values(schedules), ...defined];
  return 60_000 + Math.max(...versions.map(({ everyMs }) => everyMs));
}

/**
 * The broken promises of a trace, the earliest first. Allowance "new match": the senders change to a new
 * `match` once, within `PROPAGATION_MS` of a reload.
 */
export function checkPromises(story: Story, trace: Trace): BrokenPromise[] {
  const reloads = trace.facts.filter(({ type }) => type === "reloaded").map(({ atMs }) => atMs);
  const endings = trace.messages.filter(({ isEnded }) => isEnded).map(({ atMs }) => atMs)
    .filter((atMs) => atMs < reloads.at(-1)!)
    .filter((atMs) => reloads.some((ms) => ms < atMs && atMs <= ms + PROPAGATION_MS));
  let best: Judgement | undefined;
  for (const agreedMs of reloads.length > 0 ? new Set([...reloads, ...endings]) : [0]) {
    const next = checkCourses(followCourses(story, trace, agreedMs), story, trace);
    if (best === undefined || next.broken.length < best.broken.length) best = next;
    if (best.broken.length === 0) break;
  }
  for (const promise of best!.tested) TALLY.note(promise);
  return best!.broken.sort((a, b) => a.atMs - b.atMs);
}

function checkCourses(courses: readonly Course[], story: Story, trace: Trace): Judgement {
  const graceMs = findGraceMs(story);
  const unexplained = new Set(trace.messages);
  const broken: BrokenPromise[] = [];
  const tested = new Set<AlertPromise>();
  const noteTested = (promise: AlertPromise, atMs: number) => {
    if (promise.startsWith("partition") || !isDivided(trace, atMs)) tested.add(promise);
  };
  for (const { receiver, subject, members: all } of courses) {
    const promises = listPromises(receiver, subject);
    for (const node of receiver.perMember ? all.keys() : [undefined]) {
      const members = node === undefined ? all : new Map([[node, all.get(node)!]]);
      const messages = trace.messages.filter((it) =>
        it.receiver === receiver.name && it.subject === subject && it.node === node
      );
      for (const message of messages) unexplained.delete(message);
      const history = { receiver, subject, members, messages, story, trace, graceMs, noteTested };
      const findings = [
        // Allowance "divided": each side of a partition reports what it sees.
        ...promises.flatMap((promise) => [...promise(history)])
          .filter(({ atMs }) => !isDivided(trace, atMs)),
        ...PARTITION_PROMISES.flatMap((promise) => [...promise(history)]),
      ];
      for (const finding of findings) {
        broken.push({ receiver: receiver.name, subject, node, ...finding });
      }
    }
  }
  const rule = "nothing in the story can cause this alert";
  broken.push(...Array.from(unexplained, (message) => ({ ...message, rule })));
  return { broken, tested };
}

const isDue = (verdict: Verdict) => verdict.is === "due";
const isOver = (verdict: Verdict) => verdict.is === "over";
const needsReminders = (it: Verdict) => it.is === "due" && !it.isAcknowledged;
const isFlapping = (it: Verdict) => it.is === "due" && it.flaps === true;
const dueLevel = (verdict: Verdict) => verdict.is === "due" ? verdict.level : 0;
/** A member that has crashed, or has no new result yet, is still named with its last one. */
const shownLevel = (it: Verdict) => it.is === "undecided" ? it.lastKnown ?? 0 : dueLevel(it);

function listOpenAt({ messages }: AlertHistory, atMs: number): Message[] {
  return listOpen(messages.filter((it) => it.atMs <= atMs));
}

/** The verdicts on a member within the grace time before a message; none if it is no member. */
function listRecent({ members, graceMs }: AlertHistory, node: string, atMs: number): Verdict[] {
  return members.get(node)?.during(atMs - graceMs, atMs) ?? [];
}

function* reportsLastingProblems(history: AlertHistory): Iterable<Finding> {
  const { receiver, members, messages, graceMs, trace } = history;
  for (const [node, line] of members) {
    for (const level of [1, 2]) {
      for (const { fromMs, untilMs } of line.spans((it) => dueLevel(it) >= level)) {
        // What the receiver knows changes only with a message.
        const times = [fromMs + graceMs, ...messages.map(({ atMs }) => atMs)]
          .filter((ms) => ms >= fromMs + graceMs && ms < Math.min(untilMs, trace.endMs));
        for (const atMs of times) {
          const open = listOpenAt(history, atMs);
          if (open.length === 0 && receiver.afterMs) continue;
          const isCritical = line.during(atMs, atMs).some((it) => dueLevel(it) === 2);
          if (!isCritical) history.noteTested("1 a lasting warning is reported", atMs);
          if (level === 2) history.noteTested("1 a lasting failure is reported as critical", atMs);
          if (open.length === 0) {
            yield { atMs, node, rule: "a lasting problem is not reported" };
          } else if (open.at(-1)!.level < level) {
            yield { atMs, node, rule: "a lasting failure is reported only as a warning" };
          } else if (!open.some((it) => names(it, node) || mayJoin(history, line, it))) {
            yield { atMs, node, rule: "a member that has joined an alert is not reported" };
          }
        }
      }
    }
    // Only Alertmanager is notified of an improvement.
    if (!receiver.isAlertmanager) continue;
    for (const { fromMs, untilMs } of line.spans((it) => dueLevel(it) === 1)) {
      const atMs = fromMs + graceMs;
      if (atMs >= Math.min(untilMs, trace.endMs)) continue;
      if (listOpenAt(history, atMs).at(-1)?.level !== 2) continue;
      yield { atMs, node, rule: "a lasting warning stays critical" };
    }
  }
}

/** Allowance "joined": with `-alert-after 1`, a member that fails soon after a message joins its alert without an update. */
function mayJoin({ graceMs }: AlertHistory, line: Timeline, { atMs }: Message): boolean {
  return line.during(atMs, atMs + graceMs).some((it) => it.is === "due" && it.joinsQuietly);
}

function* namesOnlyAffectedMembers(history: AlertHistory): Iterable<Finding> {
  const { receiver, members, messages, graceMs, trace } = history;
  for (const line of members.values()) {
    for (const { fromMs, untilMs } of line.spans((it) => it.is === "undecided" && it.isSilenced)) {
      if (fromMs + graceMs >= Math.min(untilMs, trace.endMs)) continue;
      history.noteTested("2 a silenced failure is not reported", fromMs + graceMs);
    }
  }
  for (const [index, { atMs, state, level, nodes, past }] of messages.entries()) {
    if (state === "resolved") continue;
    if (members.keys().some((node) => listRecent(history, node, atMs).every(isOver))) {
      history.noteTested("2 an alert does not name a healthy member", atMs);
    }
    const listEarlier = (node: string) => members.get(node)?.during(0, atMs) ?? [];
    for (const node of nodes) {
      if (listRecent(history, node, atMs).some(shownLevel)) continue;
      yield { atMs, node, rule: "a healthy or silenced member is named" };
    }
    for (const node of past) {
      if (listEarlier(node).some((it) => isDue(it) || hasLines(it))) continue;
      yield { atMs, node, rule: "a past problem is reported that the member has not had" };
    }
    if (nodes.length === 0) continue;
    const recent = nodes.flatMap((node) => listRecent(history, node, atMs));
    const before = listOpen(messages.slice(0, index)).at(-1);
    // A receiver with `after` learns of an alert that was open during its whole wait.
    const waited = before === undefined && receiver.afterMs
      ? nodes.flatMap((it) =>
        members.get(it)?.during(atMs - receiver.afterMs! - graceMs, atMs) ?? []
      )
      : [];
    // An old result keeps an alert critical, but does not make it so.
    const wasCritical = before?.level === 2 || waited.some((it) => dueLevel(it) === 2);
    const findLevel = wasCritical ? shownLevel : dueLevel;
    if (level === 2 && !recent.some((it) => findLevel(it) === 2)) {
      yield { atMs, rule: "an alert is critical, although no member is" };
    }
  }
}

/** A sender that ends an alert because a `match` has dropped its check reports nothing else about it. */
function* reportsNoDroppedCheck(history: AlertHistory): Iterable<Finding> {
  const { receiver, subject, members, messages, trace } = history;
  const ends = trace.messages.filter((it) =>
    it.receiver === receiver.name && it.subject === subject && it.state === "resolved" && it.isEnded
  );
  const dropped = [...members.values()]
    .flatMap((line) => line.spans((it) => it.is === "over" && it.isSelected === false));
  for (const { atMs } of ends) {
    if (!dropped.some(({ fromMs }) => fromMs <= atMs)) continue;
    history.noteTested("2 a check that the match drops is not reported", atMs);
  }
  for (const { atMs, state } of messages) {
    const span = dropped.find(({ fromMs, untilMs }) => fromMs < atMs && atMs < untilMs);
    if (state === "resolved" || span === undefined) continue;
    if (ends.some((it) => it.atMs > span.fromMs && it.atMs <= atMs + TOGETHER_MS)) {
      yield { atMs, rule: "a check is reported after the match has dropped it" };
    }
  }
}

function* reportsNoFalseRecovery(history: AlertHistory): Iterable<Finding> {
  const { members, messages, graceMs } = history;
  for (const [index, { atMs, state, isEnded }] of messages.entries()) {
    if (state !== "resolved") continue;
    const open = listOpen(messages.slice(0, index));
    const ends: Verdict[] = [];
    for (const [node, line] of members) {
      const last = open.findLast((it) => it.nodes.includes(node));
      const verdicts = line.during((last ?? open[0] ?? { atMs }).atMs - graceMs, atMs);
      // A pass from before the problem does not end it.
      const since = verdicts.slice(Math.max(0, verdicts.findIndex(shownLevel)));
      const isEnd = (it: Verdict) => isOver(it) || (it.is === "undecided" && it.mayEnd);
      const hasEnded = last === undefined || since.some(isEnd);
      if (!hasEnded || listRecent(history, node, atMs).every(isDue)) {
        yield { atMs, node, rule: "an alert ends, although its problem has not" };
      }
      if (last !== undefined || since.some(isDue)) ends.push(...since.filter(isEnd));
    }
    if (ends.length > 0) {
      history.noteTested(
        isEnded ? "3 an end without a recovery says so" : "3 a recovery is true",
        atMs,
      );
    }
    const fitsLabel = (it: Verdict) => (it.is !== "over" || it.how !== "passed") === isEnded;
    if (ends.length > 0 && !ends.some(fitsLabel)) {
      const rule = isEnded ? "a recovery is reported as none" : "a recovery is false";
      yield { atMs, rule };
    }
  }
}

function* alternatesStartsAndEnds({ messages, noteTested }: AlertHistory): Iterable<Finding> {
  for (const [index, { atMs, state }] of messages.entries()) {
    const isOpen = index > 0 && messages[index - 1]!.state !== "resolved";
    const isStart = state === "firing" || state === "flapping";
    if (index > 0 && !isOpen) noteTested("4 starts and ends alternate", atMs);
    if (isStart === isOpen) yield { atMs, rule: "starts and ends do not alternate" };
  }
}

/** Each start and update needs a change of its own: a further problem, or another severity or text. */
function* sendsNothingTwice(history: AlertHistory): Iterable<Finding> {
  const { receiver, members, messages } = history;
  const describe = (it: Verdict) =>
    it.is === "due" ? `${it.level} ${it.words} ${it.flaps}` : hasLines(it);
  let sent = 0;
  for (const [index, { atMs, state, level }] of messages.entries()) {
    // A start as flapping does not count: it has one more update, when the problem becomes constant.
    if (state !== "firing" && state !== "update") continue;
    const isImprovement = receiver.isAlertmanager && state === "update" &&
      level < messages[index - 1]!.level;
    if (!isImprovement) sent++;
    if (!isImprovement && state === "update") history.noteTested("4 an update has news", atMs);
    const changes = [...members.values()].flatMap((line) =>
      line.during(0, atMs).map(describe).filter((it, index, all) => it && it !== all[index - 1])
    );
    if (sent > changes.length) return yield { atMs, rule: "a problem is reported twice" };
  }
}

/** A check that flaps keeps its alert open, so the receiver must know. Alertmanager shows the present reason. */
function* explainsFlapping(history: AlertHistory): Iterable<Finding> {
  const { receiver, members, graceMs, trace } = history;
  if (receiver.isAlertmanager) return;
  for (const [node, line] of members) {
    for (const { fromMs, untilMs } of line.spans((it) => isFlapping(it) && needsReminders(it))) {
      const atMs = fromMs + graceMs;
      if (atMs >= Math.min(untilMs, trace.endMs)) continue;
      if (receiver.afterMs && listOpenAt(history, atMs).length === 0) continue;
      history.noteTested("7 a check that flaps is reported so", atMs);
      if (listOpenAt(history, atMs).some((it) => it.flaps || it.state === "flapping")) continue;
      yield { atMs, node, rule: "a check flaps, and no message says so" };
    }
  }
}

/** The label also delays the recovery, so it needs a cause that the model knows. */
function* labelsOnlyFlapping(history: AlertHistory): Iterable<Finding> {
  const { members, messages, graceMs } = history;
  for (const [index, message] of messages.entries()) {
    const { atMs, state, flaps, nodes, past } = message;
    const lines = [...nodes, ...past].flatMap((node) => members.get(node) ?? []);
    // A member that has crashed is named with its last result.
    const hasFlapped = lines.some((line) => line.during(0, atMs).some(isFlapping));
    if (flaps || state === "flapping") history.noteTested("7 the label of flapping is true", atMs);
    if (flaps && !hasFlapped) yield { atMs, rule: "a steady check is reported as flapping" };
    if (state !== "flapping" || flaps) continue;
    const ends = messages.slice(0, index).filter((it) => it.state === "resolved");
    const lastEndMs = ends.at(-1)?.atMs ?? -Infinity;
    const isSoon = atMs - lastEndMs < FLAPPING_END_MS + graceMs;
    const hasReturned = lines.some((line) => line.during(0, lastEndMs).some(isDue));
    if (ends.length < FLAPPING_STARTS - 1 || !isSoon || !hasReturned) {
      yield { atMs, rule: "an alert is labelled as flapping, although no problem keeps returning" };
    }
  }
}

function* closesAlerts(history: AlertHistory): Iterable<Finding> {
  const { members, messages, graceMs, trace } = history;
  const isClosed = (it: Verdict) => it.is === "over" && !it.isHeld;
  const endsMs = [...members.values()].flatMap((line) => line.spans(isClosed))
    .map(({ fromMs }) => fromMs);
  for (const fromMs of [...endsMs, ...messages.map(({ atMs }) => atMs)]) {
    const open = listOpenAt(history, fromMs);
    if (open.length === 0) continue;
    const atMs = fromMs + graceMs + (open[0]!.state === "flapping" ? FLAPPING_END_MS : 0);
    if (atMs > trace.endMs) continue;
    const affected = [...members].filter(([node, line]) =>
      open.some((it) => names(it, node)) || line.during(open[0]!.atMs - graceMs, atMs).some(isDue)
    );
    if (!affected.every(([, line]) => line.during(fromMs, atMs).every(isClosed))) continue;
    history.noteTested("5 an alert ends after its problem", atMs);
    if (listOpenAt(history, atMs).at(-1) === open.at(-1)) {
      yield { atMs, rule: "an alert stays open" };
    }
  }
}

/** The end of a shared alert names or counts each member that was down, or says that there were others. */
function* endsEachMember(history: AlertHistory): Iterable<Finding> {
  const { receiver, subject, messages, story, trace } = history;
  if (receiver.perMember || !subject.startsWith("member_") || story.crowd > 1) return;
  for (const atMs of [...messages.map(({ atMs }) => atMs), ...listHealedTimes(trace)]) {
    const sent = messages.filter((it) => it.atMs <= atMs);
    if (sent.at(-1)?.state !== "resolved") continue;
    history.noteTested("5 each member that was down is reported back", atMs);
    const down = new Set<string>();
    for (const { nodes, past, end } of sent) {
      for (const node of [...past, ...end?.nodes ?? []]) down.delete(node);
      for (const node of nodes) down.add(node);
      if (end && (end.hasOthers || (end.nodes.length === 0 && end.count >= down.size))) {
        down.clear();
      }
    }
    for (const node of down) yield { atMs, node, rule: "a member is never reported back" };
  }
}

function* remindsUnlessAcknowledged(history: AlertHistory): Iterable<Finding> {
  const { receiver, members, messages, graceMs, story, trace } = history;
  if (receiver.isAlertmanager) return;
  const unacknowledged = [...members.values()].flatMap((line) => line.spans(needsReminders));
  for (const [index, message] of messages.entries()) {
    if (message.state === "resolved") continue;
    const next = messages[index + 1];
    const repeatsMs = message.atMs + story.repeatMs;
    const dueMs = repeatsMs + graceMs;
    const verdicts = message.nodes.flatMap((node) => listRecent(history, node, dueMs));
    const isAcknowledged = verdicts.length > 0 &&
      verdicts.every((it) => isDue(it) && !needsReminders(it));
    if (isAcknowledged && dueMs < Math.min(next?.atMs ?? Infinity, trace.endMs)) {
      history.noteTested("6 an acknowledged problem has no reminder", dueMs);
    }
    for (const { fromMs, untilMs } of unacknowledged) {
      const atMs = Math.max(fromMs, repeatsMs) + graceMs;
      if (atMs < Math.min(untilMs, trace.endMs) && next?.state === "reminder") {
        history.noteTested("6 a lasting problem has reminders", atMs);
      }
      if (atMs < Math.min(untilMs, next?.atMs ?? trace.endMs)) {
        yield { atMs, rule: "a lasting problem has no reminder" };
      }
    }
    if (next?.state !== "reminder") continue;
    const { atMs, nodes } = next;
    if (atMs < repeatsMs - graceMs) yield { atMs, rule: "a reminder is early" };
    const recent = nodes.flatMap((node) => listRecent(history, node, atMs));
    if (!recent.some((it) => isDue(it) ? needsReminders(it) : shownLevel(it))) {
      yield { atMs, rule: "an acknowledged problem has a reminder" };
    }
  }
}

function listRepairTimes({ subject, trace }: AlertHistory, node: string): number[] {
  return trace.facts
    .filter((it) => it.type === "repair" && it.node === node && subject === `repair ${it.check}`)
    .map(({ atMs }) => atMs);
}

/** A repair under a silence is reported after it, also if its schedule was removed meanwhile. */
function* reportsRepairs(history: AlertHistory): Iterable<Finding> {
  const { members, messages, graceMs, trace } = history;
  const isOwed = (it: Verdict) => isDue(it) || (it.is === "over" && it.isSelected === true);
  for (const [node, line] of members) {
    for (const repairMs of listRepairTimes(history, node)) {
      const free = line.spans(isOwed)
        .find(({ fromMs, untilMs }) => Math.max(fromMs, repairMs) + graceMs < untilMs);
      if (free === undefined) continue;
      const atMs = Math.max(free.fromMs, repairMs) + graceMs;
      if (atMs > Math.min(trace.endMs, repairMs + REPAIR_NEWS_MS)) continue;
      // The receiver does not select it.
      if (line.during(repairMs, atMs).some((it) => isOver(it) && !isOwed(it))) continue;
      history.noteTested("1 a repair is reported", atMs);
      const isReported = messages.some((it) =>
        names(it, node) && it.atMs > repairMs && it.atMs <= atMs
      );
      if (!isReported) yield { atMs, node, rule: "a repair is not reported" };
    }
  }
}

function* reportsOnlyRepairs(history: AlertHistory): Iterable<Finding> {
  const { messages } = history;
  const maySend = (it: Verdict) => isDue(it) || (it.is === "over" && it.isSelected);
  for (const [index, { atMs, state, level, nodes, past }] of messages.entries()) {
    if (level !== 1 || (state !== "firing" && state !== "update")) {
      yield { atMs, rule: "a repair is not reported as a plain warning" };
    }
    for (const node of [...nodes, ...past]) {
      const reports = messages.slice(0, index + 1).filter((it) => names(it, node));
      if (reports.length > listRepairTimes(history, node).filter((ms) => ms < atMs).length) {
        yield { atMs, node, rule: "a repair is reported more often than it ran" };
      } else if (!listRecent(history, node, atMs).some(maySend)) {
        yield { atMs, node, rule: "a silenced or unselected repair is reported" };
      }
    }
  }
}

const PROBLEM_PROMISES = [
  reportsLastingProblems,
  namesOnlyAffectedMembers,
  reportsNoDroppedCheck,
  reportsNoFalseRecovery,
  alternatesStartsAndEnds,
  sendsNothingTwice,
  explainsFlapping,
  labelsOnlyFlapping,
  closesAlerts,
  endsEachMember,
  remindsUnlessAcknowledged,
];
const REPAIR_PROMISES = [reportsRepairs, reportsOnlyRepairs];

function listPromises(
  { afterMs }: Course["receiver"],
  subject: string,
): ((history: AlertHistory) => Iterable<Finding>)[] {
  if (subject.startsWith("repair")) return afterMs ? [escalatesNoRepair] : REPAIR_PROMISES;
  return afterMs ? [...PROBLEM_PROMISES, ...ESCALATION_PROMISES] : PROBLEM_PROMISES;
}
