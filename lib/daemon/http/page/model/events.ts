/**
 * The history as rows of a list, and as the periods of a timeline.
 * @module
 */
import { editLabel } from "../../../../model/views/author.ts";
import type {
  HistoryEventRecord,
  MemberStatusRecord,
} from "../../../../model/views/records/fleet_records.ts";
import type { SilenceEdit } from "../../../../model/silence_edit.ts";
import { foldRows, groupEvents } from "../../../../model/views/view/event_rows.ts";
import {
  type CheckEventLabel,
  labelCheckEvent,
  labelMemberEvent,
} from "../../../../model/views/view/labels.ts";
import { outcomeTone, succeeded, type Tone, TONES } from "./tones.ts";
import { counted } from "./words.ts";

/** Whether an operator caused an event: a change of a schedule or a silence, or a batch. */
export function isChange({ event }: HistoryEventRecord): boolean {
  return event === "edit" || event === "batch" || event === "batch_control";
}

/** The silence that an edit has changed, with its times as numbers. */
export function readSilence({ silence }: HistoryEventRecord): SilenceEdit | undefined {
  const [fromMs, untilMs] = [silence?.starts_at, silence?.ends_at]
    .map((time) => time === undefined ? time : Date.parse(time));
  return silence && { ...silence, fromMs, untilMs };
}

/** What an event is, in a word or two. */
export function eventLabel(
  record: HistoryEventRecord,
): { readonly tone: Tone; readonly label: string } {
  const { event, change } = record;
  if (event === "member") {
    const isBack = change === "started" || change === "returned";
    return {
      tone: isBack ? "pass" : "down",
      label: labelMemberEvent(change!),
    };
  }
  if (event === "edit") {
    return { tone: "edit", label: editLabel(change!, readSilence(record), Date.parse(record.at)) };
  }
  if (event === "batch_control") return { tone: "edit", label: `batch ${change}` };
  if (event === "batch") {
    // The event has the time and the author of the start.
    if (record.interruption) {
      return { tone: "paused", label: `${change}, later ${record.interruption}` };
    }
    const hasFailed = record.status === "fail";
    if (record.repaired && !hasFailed) {
      return { tone: "repaired", label: counted(record.repaired, "change") };
    }
    return { tone: hasFailed ? "fail" : "edit", label: `${change}${hasFailed ? " failed" : ""}` };
  }
  if (event === "crash") return { tone: "fail", label: "crashed" };
  if (event === "edit_lost") return { tone: "warning", label: "edit lost" };
  const label = labelCheckEvent(record);
  const tone = checkEventTone(record, label);
  return { tone, label: label ?? TONES[tone] };
}

function checkEventTone(record: HistoryEventRecord, label: CheckEventLabel | undefined): Tone {
  if (label === undefined || label === "deployed") return outcomeTone(record);
  if (label === "repair blocked") return "paused";
  return label === "flapping" || succeeded(record) ? "warning" : "fail";
}

/** One row of the history: equal events of several members in one second. */
export interface EventRow {
  readonly first: HistoryEventRecord;
  readonly nodes: string[];
}

/** The rows of events, the newest first. An event joins a row only if its member's events stay in order. */
export function eventRows(events: readonly HistoryEventRecord[]): EventRow[] {
  const groups = groupEvents(events, (event) => {
    const { node, at, schedule, check, reason, action, name, batch } = event;
    const what = [
      eventLabel(event),
      schedule,
      check,
      reason,
      action?.output ?? event.log,
      name ?? batch,
    ];
    return { node, shown: [at.slice(0, 19), what] };
  });
  return groups.map((same) => ({ first: same[0], nodes: same.map(({ node }) => node) })).reverse();
}

/** The rows in groups. The changes of many checks of a schedule in one second are one group. */
export function foldedRows(rows: readonly EventRow[]): EventRow[][] {
  return foldRows(rows, ({ first }) => ({
    event: first.event,
    shown: [first.at.slice(0, 19), first.schedule, eventLabel(first).label],
  }));
}

/** A time in which a check did not succeed or a member was absent; a repair has no length. */
export interface ProblemSpan {
  readonly node: string;
  /** `SCHEDULE/CHECK`; empty for the member itself. */
  readonly subject: string;
  readonly tone: Tone;
  /** `-Infinity` if it began before the events. */
  readonly fromMs: number;
  /** `Infinity` if it lasts. */
  toMs: number;
  /** Whether it is the change that a deploy was meant to make, and so no problem. */
  readonly isDeploy?: boolean;
}

/**
 * The periods with problems, derived from events that are sorted oldest first. `members` adds current
 * problems that began before the first event.
 */
export function periodsOf(
  events: readonly HistoryEventRecord[],
  members: readonly Pick<MemberStatusRecord, "node" | "results" | "stale" | "last_known">[],
): ProblemSpan[] {
  const periods: ProblemSpan[] = [];
  /** By member and subject: the open period, or undefined after its end. */
  const latest = new Map<string, ProblemSpan | undefined>();
  const change = (node: string, subject: string, next: { tone?: Tone; atMs: number }) => {
    const key = JSON.stringify([node, subject]);
    const open = latest.get(key);
    if (open !== undefined && open.tone === next.tone) return;
    if (open !== undefined) open.toMs = next.atMs;
    const period = next.tone &&
      { node, subject, tone: next.tone, fromMs: next.atMs, toMs: Infinity };
    if (period) periods.push(period);
    latest.set(key, period);
  };
  const isNew = (node: string, subject: string) => !latest.has(JSON.stringify([node, subject]));
  for (const event of events) {
    if (event.event === "crash" || (event.event !== "member" && event.check === undefined)) {
      continue;
    }
    const { node } = event;
    const atMs = Date.parse(event.at);
    const isMember = event.event === "member";
    const subject = isMember ? "" : `${event.schedule}/${event.check}`;
    const tone = isMember || event.event === "flapping"
      ? eventLabel(event).tone
      : outcomeTone(event);
    const isGood = isMember ? tone === "pass" : event.event !== "flapping" && succeeded(event);
    // The first success of a check is never recorded, so this event must end a problem that began before the
    // events.
    if (
      isGood && isNew(node, subject) && (event.event === "change" || event.change === "returned")
    ) {
      change(node, subject, { tone: isMember ? "down" : "fail", atMs: -Infinity });
    }
    change(node, subject, isGood ? { atMs } : { tone, atMs });
    if (tone !== "repaired") continue;
    const isDeploy = event.deployment !== undefined;
    periods.push({ node, subject, tone, fromMs: atMs, toMs: atMs, isDeploy });
  }
  for (const { node, results, stale, last_known: known } of members) {
    for (const result of stale && !known ? [] : results) {
      const subject = `${result.schedule}/${result.check}`;
      if (succeeded(result) || result.since === undefined || !isNew(node, subject)) continue;
      change(node, subject, { tone: outcomeTone(result), atMs: Date.parse(result.since) });
    }
    // Nothing is known of the checks of a member after it was last heard of.
    for (const period of known ? periods : []) {
      if (period.node !== node || period.subject === "" || period.toMs < Infinity) continue;
      period.toMs = Math.max(period.fromMs, Date.parse(known!.heard_at));
    }
  }
  return periods;
}
