/**
 * The guarantees 1 to 6 of `docs/reference/batches.md`, as rules on what the hosts saw.
 * @module
 */
import type { Sent } from "./play.ts";
import { STREAM_END_MS } from "./story.ts";
import { returnMs, runOn, type Timeline, TRANSIT_MS } from "./timeline.ts";

/** A member that may start a batch does so within this time. */
const START_MS = 1_500;
/** The time for which a member waits for a missing batch. */
const MISSING_MS = 30_000;
/** While one batch fills the slots, another begins within this time. */
const SHARE_MS = 3_000;

/** A rule yields a line for each violation, which begins with the number of its guarantee. */
type Rule = (timeline: Timeline, member: string) => Iterable<string>;

const RULES: readonly Rule[] = [
  checkOrder,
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
    const endedMs = timeline.findEndMs(earlier);
    for (const later of ran.slice(index + 1)) {
      const second = runOn(later, member)!;
      // Batches that are sent at the same time have no order.
      if (second.startMs >= first.endMs || later.askedMs <= earlier.sentMs) continue;
      // A daemon that was away may send a batch before it has heard of the earlier one.
      const isOrdered = (earlier.arrivals.get(later.origin) ?? Infinity) <= later.sentMs ||
        (earlier.sentMs + TRANSIT_MS < later.sentMs &&
          [earlier, later].every((it) => timeline.isCalm(it.origin, earlier.sentMs, later.sentMs)));
      const hasBegunFirst = first.startMs <= second.startMs;
      const names = `${member} started ${later.name} before`;
      const isKnown = isOrdered ||
        (hasBegunFirst && !needsLock(later) && !timeline.story.hasWrongClocks);
      if (endedMs <= later.sentMs && isKnown) {
        yield `1: ${names} it had finished ${earlier.name}, which had ended at ${
          Math.round(endedMs)
        }`;
      } else if (isOrdered && earlier.kind === "serial" && later.kind === "serial") {
        yield `1: ${names} it had finished ${earlier.name}, which has the same serial`;
      } else if (isOrdered && ![earlier, later].some(needsLock) && !hasBegunFirst) {
        yield `1: ${names} ${earlier.name}`;
      }
    }
  }
}

/** Guarantee 2 on a member that has never been away, and guarantee 3 on the others. */
function* checkWaits(timeline: Timeline, member: string): Iterable<string> {
  for (const batch of timeline.changes) {
    const run = runOn(batch, member);
    if (run === undefined || needsLock(batch) || batch.sentMs > STREAM_END_MS) continue;
    if (run.startMs <= batch.sentMs + START_MS) continue;
    const allowedMs = findAllowedMs(timeline, batch, member);
    if (run.startMs <= allowedMs + START_MS) continue;
    const guarantee = timeline.isCalm(member, 0, run.startMs) ? 2 : 3;
    const lateMs = Math.round(run.startMs - allowedMs);
    yield `${guarantee}: ${member} started ${batch.name} ${lateMs} ms later than the order allowed`;
  }
}

/** The time from which nothing justifies that a member has not started a batch. */
function findAllowedMs(timeline: Timeline, later: Sent, member: string): number {
  const { startMs } = runOn(later, member)!;
  const times = [findArrivalMs(timeline, later, member)];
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
    // A batch that never runs here keeps its place until it expires or is cancelled.
    const leftMs = earlier.cancelledMs ?? arrivalMs + (earlier.expiresMs ?? 0);
    if (run === undefined && isSentBefore) times.push(Math.min(leftMs, startMs));
    if (run === undefined || run.startMs > startMs) continue;
    times.push(run.startMs);
    const mayOverlap = timeline.canKnowOverlap(member, { earlier, later, askMs: startMs });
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
  const isCalm = [origin, member].every((it) => timeline.isCalm(it, sentMs, sentMs + START_MS));
  const arrivalMs = arrivals.get(member) ?? Infinity;
  return isCalm && kind !== "large" ? Math.min(arrivalMs, sentMs + TRANSIT_MS) : arrivalMs;
}

function* checkCatchingUp(timeline: Timeline, member: string): Iterable<string> {
  const due = timeline.changes.filter(({ targets, expiresMs, cancelAfterMs }) =>
    targets.includes(member) && expiresMs === undefined && cancelAfterMs === undefined
  );
  for (const batch of due.filter((it) => runOn(it, member) === undefined)) {
    // A stop or a crash interrupts a batch that has begun, even if its action still waits for a lock.
    const arrivalMs = batch.arrivals.get(member) ?? Infinity;
    const isInterrupted = timeline.listFaults(member, arrivalMs, Infinity)
      .some(({ kind }) => kind === "crash" || kind === "stop");
    if (isInterrupted && needsLock(batch)) continue;
    yield `${batch.kind === "large" ? 6 : 3}: ${member} never ran ${batch.name}`;
  }
  const last = due.findLast((it) => it.kind === "run" && it.sentMs <= STREAM_END_MS);
  const lagMs = last === undefined ? 0 : (runOn(last, member)?.startMs ?? 0) - last.sentMs;
  if (lagMs > START_MS) yield `3: ${member} still lags by ${Math.round(lagMs)} ms at the end`;
}

function* checkDeadlines(timeline: Timeline, member: string): Iterable<string> {
  for (const batch of timeline.changes) {
    const { name, sentMs, expiresMs = Infinity, passed } = batch;
    const run = runOn(batch, member);
    if (run === undefined) {
      if (passed.has(member)) yield `4: ${member} reported a pass for ${name}, which it never ran`;
      continue;
    }
    // The age of a batch does not include the time for which a broken link has held its copy.
    const lateMs = run.startMs - findArrivalMs(timeline, batch, member) - expiresMs;
    if (lateMs > TRANSIT_MS) {
      yield `4: ${member} started ${name} ${Math.round(run.startMs - sentMs)} ms after it was sent`;
    }
  }
}

function* checkCancellations(timeline: Timeline, member: string): Iterable<string> {
  for (const batch of timeline.changes) {
    const { name, origin, cancelledMs, arrivals } = batch;
    const run = runOn(batch, member);
    if (run === undefined || cancelledMs === undefined) continue;
    const knownMs = cancelledMs + TRANSIT_MS;
    const faults = [origin, member].flatMap((it) => timeline.listFaults(it, cancelledMs, knownMs));
    // Nobody can withdraw a copy from the socket of a frozen member.
    const hasBuffer = faults.some(({ kind }) => kind === "freeze");
    const isUnaware = !timeline.isCalm(origin, batch.sentMs, knownMs);
    if (arrivals.get(member)! > knownMs && !hasBuffer && !isUnaware) {
      yield `5: ${member} got ${name} after its cancellation, and started it`;
    }
    const dueMs = faults.length === 0 ? knownMs + START_MS : Math.max(...faults.map(returnMs));
    const isAwayAgain = !timeline.isCalm(member, dueMs + 1, dueMs + 1);
    if (run.endMs > (isAwayAgain ? Number.MAX_VALUE : dueMs)) {
      yield `5: ${member} still ran ${name} after its cancellation`;
    }
  }
}

function* checkSharing(timeline: Timeline, member: string): Iterable<string> {
  for (const batch of timeline.batches) {
    if (batch.sentMs <= STREAM_END_MS + SHARE_MS || !batch.targets.includes(member)) continue;
    const waitedMs = (runOn(batch, member)?.startMs ?? Infinity) - batch.sentMs;
    if (waitedMs > SHARE_MS) {
      yield `6: ${batch.name} waited ${Math.round(waitedMs)} ms on ${member}`;
    }
  }
}

/** Whether the action of a batch may start later than the batch itself. */
function needsLock({ kind }: Sent): boolean {
  return kind === "repair" || kind === "serial";
}
