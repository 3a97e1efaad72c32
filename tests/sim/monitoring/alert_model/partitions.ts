/**
 * The promises of a story with partitions. Each side reports what it sees, so the ordinary promises do not apply
 * from the start of a partition until the senders have merged their logs. These apply instead:
 *
 * 1. No side ends the other side's alert that a member has failed.
 * 2. A sender that starts without a majority reports no false recovery for 10 minutes.
 * 3. Afterwards, exactly the lasting problems have an open alert.
 * @module
 */
import type { AlertHistory, Finding } from "./promises.ts";
import { listOpen, type Trace } from "./trace.ts";

/** The time after a partition in which the members find each other, and the senders merge their logs. */
export const HEALING_MS = 180_000;
/** Allowance "no majority": a sender without a majority waits only so long. */
const CATCH_UP_MS = 600_000;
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

function* waitsForMajority(history: AlertHistory): Iterable<Finding> {
  const { subject, members, messages, story, trace, graceMs } = history;
  if (!subject.startsWith("check")) return;
  for (const { nodes, fromMs, untilMs } of listPartitions(trace)) {
    if (2 * nodes.length > story.members.length) continue;
    const starts = trace.facts.filter((it) => it.type === "started")
      .filter((it) => it.atMs > fromMs && it.atMs < untilMs && nodes.includes(it.node));
    for (const start of starts) {
      // A member that has kept running brings it up to date, as far as its side knows.
      if (nodes.some((node) => !starts.some((it) => it.node === node))) continue;
      const endMs = Math.min(untilMs, start.atMs + CATCH_UP_MS);
      const own = messages.filter(({ sender, atMs }) =>
        sender === start.node && atMs > start.atMs && atMs < endMs
      );
      const verdicts = members.values().map((it) => it.during(start.atMs - graceMs, endMs));
      if (verdicts.some((each) => each.every(({ is }) => is === "due"))) {
        history.noteTested(
          "partition: a sender without a majority reports no false recovery",
          endMs,
        );
      }
      // It may end what it has reported since its start.
      if (own[0]?.state !== "resolved") continue;
      const { atMs } = own[0];
      for (const [node, line] of members) {
        if (!line.during(atMs - graceMs, atMs).every((it) => it.is === "due")) continue;
        yield { atMs, node, rule: "a sender without a majority reports a false recovery" };
      }
    }
  }
}

function* agreesAfterPartition(history: AlertHistory): Iterable<Finding> {
  const { subject, members, messages, trace, graceMs } = history;
  if (subject.startsWith("repair")) return;
  for (const atMs of listHealedTimes(trace)) {
    const open = listOpen(messages.filter((it) => it.atMs <= atMs));
    const mayFlap = open.some(({ state }) => state === "flapping");
    const lines = [...members.values()];
    const isDue = lines.some((it) =>
      it.during(atMs - graceMs, atMs).every(({ is }) => is === "due")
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
