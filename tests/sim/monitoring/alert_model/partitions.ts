/**
 * The promises of a story with partitions. Each side reports what it sees, so the ordinary promises do not apply
 * from the start of a partition until the senders have merged their logs. These apply instead:
 *
 * 1. No side ends the other side's alert that a member has failed.
 * 2. A sender without a majority reports no false recovery of an alert from before the partition, or before its start.
 * 3. Afterwards, exactly the lasting problems have an open alert.
 * @module
 */
import type { AlertHistory, Finding } from "./promises.ts";
import { listOpen, type Trace } from "./trace.ts";

/** The time after a partition in which the members find each other, and the senders merge their logs. */
export const HEALING_MS = 180_000;
/** The manual says that a flapping alert is resolved so long after its problem. */
export const FLAPPING_END_MS = 600_000;

/** A time in which `nodes` are cut off from the other members. */
interface Partition {
  readonly nodes: readonly string[];
  readonly fromMs: number;
  readonly untilMs: number;
}

function listPartitions({ facts }: Trace): Partition[] {
  const changes = facts.filter(({ type }) => type === "partition" || type === "heal");
  return changes.flatMap((fact, index) =>
    fact.type === "partition"
      ? { nodes: fact.nodes, fromMs: fact.atMs, untilMs: changes[index + 1]?.atMs ?? Infinity }
      : []
  );
}

/** Whether the senders may disagree at a time, because of a partition. */
export function isDivided(trace: Trace, atMs: number): boolean {
  return listPartitions(trace).some((it) => it.fromMs <= atMs && atMs < it.untilMs + HEALING_MS);
}

/** The times at which the senders must agree again. */
export function listHealedTimes(trace: Trace): number[] {
  return listPartitions(trace).map(({ untilMs }) => untilMs + HEALING_MS)
    .filter((atMs) => atMs <= trace.endMs && !isDivided(trace, atMs));
}

function* keepsAlertsOfOtherSide(history: AlertHistory): Iterable<Finding> {
  const { subject, messages, trace, graceMs } = history;
  if (subject !== "member_failed") return;
  for (const { fromMs, untilMs } of listPartitions(trace)) {
    if (isDivided(trace, fromMs - 1)) continue;
    const own = messages.filter(({ atMs }) => fromMs < atMs && atMs < untilMs);
    if (new Set(own.map(({ sender }) => sender)).size > 1) {
      history.noteTested("partition: no side ends the other's alert about a member", fromMs);
    }
    for (const { atMs, state, node } of messages) {
      if (state !== "resolved" || atMs < fromMs || atMs > untilMs) continue;
      const hasReturned = trace.facts.some((it) =>
        it.type === "started" && it.node === (node ?? it.node) && it.atMs > fromMs - graceMs &&
        it.atMs < atMs
      );
      if (!hasReturned) yield { atMs, rule: "an alert ends while its member is cut off" };
    }
  }
}

/** Allowance "no majority": such a sender may leave an alert open although its problem has ended everywhere. */
function* waitsForMajority(history: AlertHistory): Iterable<Finding> {
  const { subject, members, messages, story, trace, graceMs } = history;
  if (!subject.startsWith("check")) return;
  for (const { nodes, fromMs, untilMs } of listPartitions(trace)) {
    const sides = [nodes, story.members.filter((it) => !nodes.includes(it))];
    const small = sides.filter(({ length }) => 2 * length <= story.members.length).flat();
    const endMs = Math.min(untilMs, trace.endMs);
    const listDue = (atMs: number) =>
      [...members].filter(([, line]) =>
        line.during(atMs - graceMs, atMs).every(({ is }) => is === "due")
      );
    const wasOpen = listOpen(messages.filter(({ atMs }) => atMs <= fromMs)).length > 0;
    for (const sender of small.filter((it) => story.senders.includes(it))) {
      const start = trace.facts.findLast((it) =>
        it.type === "started" && it.node === sender && it.atMs > fromMs && it.atMs < untilMs
      );
      if (!wasOpen && start === undefined) continue;
      if (listDue(endMs).length > 0) {
        history.noteTested(
          "partition: a sender without a majority reports no false recovery",
          endMs,
        );
      }
      const own = messages.filter((it) =>
        it.sender === sender && it.atMs > fromMs && it.atMs < endMs
      );
      // It may end an alert that it has begun on its side.
      const first = own.find(({ state }) => state === "firing" || state === "resolved");
      if (first?.state !== "resolved") continue;
      for (const [node] of listDue(first.atMs)) {
        yield {
          atMs: first.atMs,
          node,
          rule: "a sender without a majority reports a false recovery",
        };
      }
    }
  }
}

function* agreesAfterPartition(history: AlertHistory): Iterable<Finding> {
  const { receiver: { afterMs = 0 }, subject, members, messages, trace, graceMs } = history;
  if (subject.startsWith("repair")) return;
  for (const atMs of listHealedTimes(trace)) {
    const open = listOpen(messages.filter((it) => it.atMs <= atMs));
    const mayFlap = open.some(({ state }) => state === "flapping");
    const lines = [...members.values()];
    const isDue = lines.some((it) =>
      it.during(atMs - graceMs - afterMs, atMs).every(({ is }) => is === "due")
    );
    const isOver = lines.every((it) =>
      it.during(atMs - graceMs, atMs).every(({ is }) => is === "over")
    );
    if (isDue || (isOver && messages.some((it) => isDivided(trace, it.atMs)))) {
      history.noteTested("partition: the alerts are right afterwards", atMs);
    }
    if (isDue && open.length === 0) {
      yield { atMs, rule: "a lasting problem is not reported after a partition" };
    }
    if (!isOver || open.length === 0) continue;
    const endMs = mayFlap ? atMs + FLAPPING_END_MS : atMs;
    const hasNews = messages.some((it) => it.atMs > atMs && it.atMs <= endMs);
    const staysOver = lines.every((it) => it.during(atMs, endMs).every(({ is }) => is === "over"));
    if (endMs <= trace.endMs && staysOver && !hasNews) {
      yield { atMs: endMs, rule: "an alert stays open after a partition" };
    }
  }
}

/** The promises that apply only to stories with partitions. */
export const PARTITION_PROMISES = [keepsAlertsOfOtherSide, waitsForMajority, agreesAfterPartition];
