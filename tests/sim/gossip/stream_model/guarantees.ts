/**
 * The guarantees 1 to 6 of `docs/reference/batches.md`, as rules on what the hosts saw.
 * @module
 */
import { PromiseTally } from "../../promise_tally.ts";
import type { Sent } from "./play.ts";
import { FIRST_SLOT, SLOTS, STORY_END_MS, STREAM_END_MS } from "./story.ts";
import { isRollout, returnMs, runOn, type Timeline } from "./timeline.ts";

/** The time for which a member waits for a missing batch. */
const MISSING_MS = 30_000;
/** A command of this length is long, and a member needs as long to start the backlog behind it. */
const LONG_MS = 10_000;
/** While one batch fills the slots, another begins within this time. */
const SHARE_MS = 2_500;

/** The seeds that have tested each guarantee. */
export const TALLY = new PromiseTally([
  "1 a late member finishes an ended batch before a later one",
  "1 batches with the same lock do not overlap",
  "1 a batch does not run after its report",
  "1 a target is matched after earlier changes of tags",
  "1 nothing starts beside the remains of a crash",
  "2 a batch does not wait for one that had not ended",
  "3 a member that was away starts each batch as soon as it may",
  "4 a batch that waits expires",
  "5 a cancellation ends a command",
  "5 a cancellation reaches a member that was away",
  "6 a batch begins while another fills the slots",
  "6 a slow transfer is not given up",
]);

/** A rule yields a line for each violation, which begins with the number of its guarantee. */
type Rule = (timeline: Timeline, member: string) => Iterable<string>;

const RULES: readonly Rule[] = [
  checkOrder,
  checkFinality,
  checkTargets,
  checkRemains,
  checkWaits,
  checkCatchingUp,
  checkDeadlines,
  checkCancellations,
  checkSharing,
];

/** Lists all violations. */
export function listViolations(timeline: Timeline): string[] {
  const { members } = timeline.story;
  return RULES.flatMap((rule) => members.flatMap((member) => [...rule(timeline, member)]));
}

function* checkOrder(timeline: Timeline, member: string): Iterable<string> {
  const ran = timeline.changes.filter((batch) => runOn(batch, member));
  for (const [index, earlier] of ran.entries()) {
    if (earlier.runs.get(member)!.length > 1) yield `1: ${member} ran ${earlier.name} twice`;
    const first = runOn(earlier, member)!;
    for (const later of ran.slice(index + 1)) {
      const second = runOn(later, member)!;
      noteOrderTested(timeline, member, { earlier, later });
      // Batches that are sent at the same time have no order.
      if (second.startMs >= first.endMs || later.askedMs <= earlier.sentMs) continue;
      const endedMs = timeline.findEndMs(earlier, later.origin);
      // Allowance "unaware origin": a daemon that is cut off sends a batch without knowing the earlier one.
      const isOrdered = timeline.isOrdered(earlier, later);
      const hasBegunFirst = first.startMs <= second.startMs;
      const names = `${member} started ${later.name} before`;
      const isKnown = isOrdered ||
        (hasBegunFirst && !needsLock(later) && !timeline.story.hasWrongClocks);
      if (endedMs <= timeline.findPlacedMs(later) && isKnown) {
        yield `1: ${names} it had finished ${earlier.name}, which had ended at ${
          Math.round(endedMs)
        }`;
      } else if (isRollout(earlier)) {
        // Until its end, its origin decides when a stage starts.
        continue;
      } else if (sharesLock(earlier, later) && second.endMs > first.startMs) {
        yield `1: ${names} it had finished ${earlier.name}, which has the same ${later.kind}`;
      } else if (isOrdered && sharesLock(earlier, later) && later.kind !== "repair") {
        yield `1: ${names} ${earlier.name}, which has the same ${later.kind}`;
      } else if (isOrdered && ![earlier, later].some(needsLock) && !hasBegunFirst) {
        // A change of tags needs no slot, so it passes a command that waits for one.
        if (later.kind === "tags" && countRunning(timeline, member, second.startMs) >= SLOTS) {
          continue;
        }
        yield `1: ${names} ${earlier.name}`;
      }
    }
  }
}

/** The order is at stake if the later batch reaches a member that has yet to finish the earlier one. */
function noteOrderTested(
  timeline: Timeline,
  member: string,
  { earlier, later }: { earlier: Sent; later: Sent },
): void {
  const first = runOn(earlier, member)!;
  if (later.arrivals.get(member)! >= first.endMs || !timeline.isOrdered(earlier, later)) return;
  if (timeline.findEndMs(earlier, later.origin) <= timeline.findPlacedMs(later)) {
    TALLY.note("1 a late member finishes an ended batch before a later one");
  } else if (sharesLock(earlier, later)) {
    if (!isRollout(earlier)) TALLY.note("1 batches with the same lock do not overlap");
  } else if (timeline.isCalm(member, 0, first.endMs)) {
    const wouldWait = first.endMs > later.sentMs + timeline.transitMs + timeline.startMs;
    if (wouldWait) TALLY.note("2 a batch does not wait for one that had not ended");
  }
}

/** A report is the end of a batch on its member, also if it is a refusal that the member could not store. */
function* checkFinality(timeline: Timeline, member: string): Iterable<string> {
  for (const { name, runs, reports } of timeline.changes) {
    const reportedMs = reports.get(member) ?? Infinity;
    const restarts = timeline.listFaults(member, reportedMs, Infinity)
      .some(({ kind, startMs }) => (kind === "crash" || kind === "stop") && reportedMs < startMs);
    if (restarts && !runs.has(member)) TALLY.note("1 a batch does not run after its report");
    if (runs.get(member)?.some(({ startMs }) => startMs > reportedMs)) {
      yield `1: ${member} ran ${name} after it had reported on it`;
    }
  }
}

function* checkTargets(timeline: Timeline, member: string): Iterable<string> {
  for (const batch of timeline.changes) {
    if (timeline.isFor(batch, member) !== false) continue;
    if (batch.targets.includes(member) && batch.slot === FIRST_SLOT) {
      TALLY.note("1 a target is matched after earlier changes of tags");
    }
    if (runOn(batch, member) === undefined) continue;
    yield `1: ${member} ran ${batch.name}, which was not for the tags that it had by the order`;
  }
}

/** The number of commands that run on a member at a time, or start within the next moment. */
function countRunning({ batches }: Timeline, member: string, atMs: number): number {
  const runs = batches.flatMap((batch) => runOn(batch, member) ?? []);
  return runs.filter(({ startMs, endMs }) => startMs <= atMs + 100 && atMs < endMs).length;
}

/** A restarted daemon starts nothing beside a command that has outlived its crash. */
function* checkRemains(timeline: Timeline, member: string): Iterable<string> {
  for (const earlier of timeline.changes) {
    const first = runOn(earlier, member);
    if (first === undefined || earlier.kind === "path") continue;
    if (first.endMs < first.exitMs) TALLY.note("1 nothing starts beside the remains of a crash");
    const later = timeline.changes.find((batch) => {
      const startMs = runOn(batch, member)?.startMs ?? 0;
      return first.endMs < startMs && startMs < first.exitMs;
    });
    if (later) yield `1: ${member} started ${later.name} beside the remains of ${earlier.name}`;
  }
}

/** Guarantee 2 on a member that has never been away, and guarantee 3 on the others. */
function* checkWaits(timeline: Timeline, member: string): Iterable<string> {
  for (const batch of timeline.changes) {
    const run = runOn(batch, member);
    if (run === undefined || batch.sentMs > STREAM_END_MS) continue;
    if (run.startMs <= batch.sentMs + timeline.startMs) continue;
    // Allowance "origin of a roll-out": a stage waits for its origin.
    if (isRollout(batch) && !timeline.isCalm(batch.origin, batch.sentMs, run.startMs)) continue;
    const allowedMs = findAllowedMs(timeline, batch, { member, startMs: run.startMs });
    const guarantee = timeline.isCalm(member, 0, run.startMs) ? 2 : 3;
    if (guarantee === 3) TALLY.note("3 a member that was away starts each batch as soon as it may");
    if (run.startMs <= allowedMs + timeline.startMs) continue;
    const lateMs = Math.round(run.startMs - allowedMs);
    yield `${guarantee}: ${member} started ${batch.name} ${lateMs} ms later than the order allowed`;
  }
}

/** The time from which nothing justifies that a member has not started a batch until `startMs`. */
function findAllowedMs(
  timeline: Timeline,
  later: Sent,
  { member, startMs }: { member: string; startMs: number },
): number {
  const times = [findArrivalMs(timeline, later, member)];
  if (isRollout(later)) times.push(later.releases.get(member) ?? Infinity);
  const others = timeline.changes.filter((it) => it !== later && it.sentMs < startMs);
  for (const earlier of others) {
    const run = runOn(earlier, member);
    const arrivalMs = findArrivalMs(timeline, earlier, member);
    const isSentBefore = earlier.sentMs < later.sentMs;
    if (isSentBefore && arrivalMs <= startMs) times.push(arrivalMs);
    const isMissing = isSentBefore && arrivalMs > startMs &&
      (earlier.arrivals.get(later.origin) ?? Infinity) <= later.sentMs;
    if (isMissing) times.push(earlier.sentMs + (earlier.expiresMs ?? MISSING_MS));
    if (!earlier.targets.includes(member) || arrivalMs > startMs) continue;
    if (isRollout(earlier) && run === undefined && earlier.releases.get(member)! < startMs) {
      times.push(Math.min(earlier.reports.get(member) ?? Infinity, startMs));
    }
    // A batch that never runs here keeps its place until it expires or is cancelled.
    const leftMs = earlier.cancelledMs ?? arrivalMs + (earlier.expiresMs ?? 0);
    if (run === undefined && isSentBefore) times.push(Math.min(leftMs, startMs));
    if (run === undefined || (run.startMs > startMs && runOn(later, member))) continue;
    if (run.startMs > startMs && !isSentBefore) continue;
    if (!needsLock(earlier) || !timeline.isCalm(member, arrivalMs, run.startMs)) {
      times.push(Math.min(run.startMs, startMs));
    }
    const mayOverlap = !sharesLock(earlier, later) &&
      timeline.canKnowOverlap(member, { earlier, later, askMs: startMs });
    if (!mayOverlap) times.push(Math.min(run.endMs, startMs));
  }
  const allowedMs = Math.max(...times);
  const halts = timeline.listFaults(member, allowedMs, startMs)
    .filter(({ kind }) => kind !== "cut" && kind !== "slow");
  return Math.max(allowedMs, ...halts.map((it) => it.kind === "freeze" ? it.endMs : returnMs(it)));
}

/** When a batch reached a member. Between two calm members, it must do so at once. */
function findArrivalMs(timeline: Timeline, batch: Sent, member: string): number {
  const { origin, sentMs, arrivals, kind } = batch;
  const untilMs = sentMs + timeline.startMs;
  const isCalm = [origin, member].every((it) => timeline.isCalm(it, sentMs, untilMs));
  const arrivalMs = arrivals.get(member) ?? Infinity;
  return isCalm && kind !== "large" ? Math.min(arrivalMs, sentMs + timeline.transitMs) : arrivalMs;
}

function* checkCatchingUp(timeline: Timeline, member: string): Iterable<string> {
  const due = timeline.changes.filter((batch) =>
    timeline.isFor(batch, member) && batch.cancelAfterMs === undefined
  );
  for (const batch of due) {
    const isSlow = batch.kind === "large" && !isRollout(batch) &&
      timeline.listFaults(member, batch.sentMs, batch.sentMs).some(({ kind }) => kind === "slow");
    if (isSlow) TALLY.note("6 a slow transfer is not given up");
    if (runOn(batch, member) !== undefined || mayStayUnrun(timeline, batch, member)) continue;
    yield `${batch.kind === "large" ? 6 : 3}: ${member} never ran ${batch.name}`;
  }
  const last = due.findLast(({ kind, expiresMs, sentMs }) =>
    kind === "run" && expiresMs === undefined && sentMs <= STREAM_END_MS
  );
  const lagMs = last === undefined ? 0 : (runOn(last, member)?.startMs ?? 0) - last.sentMs;
  if (lagMs > timeline.startMs + findAllowedLagMs(timeline, member)) {
    yield `3: ${member} still lags by ${Math.round(lagMs)} ms at the end`;
  }
}

/**
 * Allowance "backlog": the lag that remains at the end of the stream, if a member had to finish a long command that
 * had ended without it. From the end of that command, the member must gain at least a second each second.
 */
function findAllowedLagMs(timeline: Timeline, member: string): number {
  const lags = timeline.changes.map((batch) => {
    const run = runOn(batch, member);
    if (run === undefined || batch.takesMs < LONG_MS || batch.cancelAfterMs !== undefined) return 0;
    const isCalm = (name: string) => timeline.isCalm(name, batch.sentMs, run.startMs);
    if (isCalm(member) && isCalm(batch.origin)) return 0;
    const leftMs = STREAM_END_MS - run.endMs;
    return leftMs < LONG_MS ? Infinity : run.endMs - batch.sentMs - leftMs;
  });
  return Math.max(0, ...lags);
}

/** Whether a batch could not start before its expiry or the end of the story, or a later one has set its path. */
function mayStayUnrun(timeline: Timeline, batch: Sent, member: string): boolean {
  const isOverwritten = batch.kind === "path" && timeline.changes.some((other) => {
    const hasNoOrder = !timeline.isOrdered(batch, other) && !timeline.isOrdered(other, batch);
    return other.kind === "path" && hasNoOrder && runOn(other, member) !== undefined;
  });
  // Allowance "missed roll-out": a roll-out may end without a member that is away, for its origin.
  const isMissed = isRollout(batch) &&
    ![member, batch.origin].every((it) =>
      timeline.isCalm(it, batch.sentMs, batch.settledMs ?? Infinity)
    );
  if (isOverwritten || isMissed || isLostToFullDisk(timeline, batch, member)) return true;
  if (batch.expiresMs === undefined && !needsLock(batch)) return false;
  const lastMs = Math.min(STORY_END_MS, batch.sentMs + (batch.expiresMs ?? Infinity));
  if (batch.expiresMs === undefined && !batch.arrivals.has(member)) return false;
  const allowedMs = findAllowedMs(timeline, batch, { member, startMs: lastMs });
  return allowedMs + timeline.startMs > lastMs;
}

/** Allowance "full disk": it refuses actions, and cannot record that a command waits when its daemon goes down. */
function isLostToFullDisk(timeline: Timeline, batch: Sent, member: string): boolean {
  const arrivalMs = batch.firstArrivals.get(member) ?? Infinity;
  return timeline.listFaults(member, 0, Infinity).some(({ startMs, fullFromMs }) => {
    if (fullFromMs === undefined || arrivalMs > startMs) return false;
    if (needsLock(batch) || batch.kind === "tags") {
      return findAllowedMs(timeline, batch, { member, startMs }) + timeline.startMs > fullFromMs;
    }
    // A command that gets its turn and then finds no slot must record a new wait.
    const lacksSlot = countRunning(timeline, member, startMs - 200) >= SLOTS;
    return (arrivalMs >= fullFromMs || (lacksSlot && !batch.passed.has(member))) &&
      findAllowedMs(timeline, batch, { member, startMs }) >= startMs;
  });
}

function* checkDeadlines(timeline: Timeline, member: string): Iterable<string> {
  for (const batch of timeline.changes) {
    const { name, origin, sentMs, expiresMs = Infinity, passed } = batch;
    const run = runOn(batch, member);
    if (run === undefined) {
      const hasWaited = (batch.arrivals.get(member) ?? Infinity) < sentMs + expiresMs &&
        expiresMs < Infinity && batch.cancelAfterMs === undefined && timeline.isFor(batch, member);
      if (hasWaited) TALLY.note("4 a batch that waits expires");
      if (passed.has(member)) yield `4: ${member} reported a pass for ${name}, which it never ran`;
      continue;
    }
    // Allowance "unknown age": only the origin can tell a member for how long a link has held a copy.
    const arrivalMs = batch.arrivals.get(member)!;
    const canAsk = [origin, member].every((it) => timeline.isFaultless(it, arrivalMs, run.startMs));
    const deadlineMs = (canAsk ? sentMs : findArrivalMs(timeline, batch, member)) + expiresMs;
    const hasArrivedLate = arrivalMs > sentMs + expiresMs + timeline.transitMs;
    if (hasArrivedLate || run.startMs > deadlineMs + timeline.transitMs) {
      yield `4: ${member} started ${name} ${Math.round(run.startMs - sentMs)} ms after it was sent`;
    }
  }
}

function* checkCancellations(timeline: Timeline, member: string): Iterable<string> {
  for (const batch of timeline.changes) {
    const { name, origin, cancelledMs, arrivals } = batch;
    const run = runOn(batch, member);
    if (run === undefined || cancelledMs === undefined) continue;
    const knownMs = cancelledMs + timeline.transitMs;
    const faults = [origin, member].flatMap((it) => timeline.listFaults(it, cancelledMs, knownMs));
    // Allowance "late cancellation": nobody can withdraw a copy from the socket of a frozen member.
    const hasBuffer = faults.some(({ kind }) => kind === "freeze");
    const isUnaware = !timeline.isCalm(origin, batch.sentMs, knownMs);
    if (arrivals.get(member)! > knownMs && !hasBuffer && !isUnaware) {
      yield `5: ${member} got ${name} after its cancellation, and started it`;
    }
    const dueMs = faults.length === 0
      ? knownMs + timeline.startMs
      : Math.max(...faults.map(returnMs));
    const isAwayAgain = !timeline.isCalm(member, dueMs + 1, dueMs + 1);
    if (!isAwayAgain && run.startMs + batch.takesMs > dueMs) {
      TALLY.note(
        timeline.isCalm(member, cancelledMs, knownMs)
          ? "5 a cancellation ends a command"
          : "5 a cancellation reaches a member that was away",
      );
    }
    if (run.endMs > (isAwayAgain ? Number.MAX_VALUE : dueMs)) {
      yield `5: ${member} still ran ${name} after its cancellation`;
    }
  }
}

function* checkSharing(timeline: Timeline, member: string): Iterable<string> {
  for (const batch of timeline.batches) {
    if (batch.askedMs <= STREAM_END_MS + SHARE_MS || !batch.targets.includes(member)) continue;
    const waitedMs = (runOn(batch, member)?.startMs ?? Infinity) - batch.sentMs;
    if (batch.kind === "probe") TALLY.note("6 a batch begins while another fills the slots");
    if (waitedMs > SHARE_MS + timeline.transitMs) {
      yield `6: ${batch.name} waited ${Math.round(waitedMs)} ms on ${member}`;
    }
  }
}

/** Whether the action of a batch may start later than the batch itself. */
function needsLock({ kind }: Sent): boolean {
  return kind === "repair" || kind === "serial" || kind === "path";
}

function sharesLock(one: Sent, other: Sent): boolean {
  return needsLock(one) && one.kind === other.kind;
}
