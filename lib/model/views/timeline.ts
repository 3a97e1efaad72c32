/**
 * The timeline: the history with the batches that may have changed hosts, and its pages.
 * @module
 */
import { isTagsLabel } from "../tag_change.ts";
import type { Edited } from "./author.ts";
import type { History, TimelineEvent } from "./fleet_model.ts";
import { foldNames } from "./name_list.ts";
import type { BatchInfo } from "./read_model.ts";
import { plural } from "./text/counts.ts";

/**
 * The newest `limit` events before `untilMs`. A page never splits the events of one millisecond, so that the
 * next page can end at that time.
 */
export function timelineOf(
  history: History,
  batches: readonly BatchInfo[],
  { untilMs = Infinity, limit = Infinity }: { readonly untilMs?: number; readonly limit?: number },
): History<TimelineEvent> {
  const first = history.events[0]?.atMs ?? 0;
  const last = history.events.at(-1)?.atMs ?? 0;
  const wholeFromMs = history.more ? Math.min(first + 1, last) : 0;
  const started = batches.filter(mayChangeHosts).map((batch): TimelineEvent => (
    { type: "batch", atMs: batch.issuedAtMs, node: batch.origin, batch }
  ));
  const all = [...started.reverse(), ...history.events]
    .filter(({ atMs }) => atMs >= wholeFromMs && atMs < untilMs).sort((a, b) => a.atMs - b.atMs);
  const fromMs = all.at(-limit)?.atMs ?? 0;
  const events = all.filter(({ atMs }) => atMs >= fromMs);
  return { ...history, events, more: history.more || events.length < all.length };
}

/** What kind of batch it is, and its command or the names of its checks. */
export function batchSubject(
  batch: BatchInfo,
): { readonly change: string; readonly reason: string } {
  const { command, summary, rollout, held } = batch;
  const reason = command ?? (summary.type === "checks" ? summary.names.join(", ") : "");
  return { change: changesTags(batch) ? "tags" : rollout || held ? "roll-out" : "run", reason };
}

/**
 * The members that have run a batch, and its target: `web-1, web-2 (target: role=web)`. If there are too many
 * to name and not all have run it, they are counted: `role=web (100 of 300)`. `isBrief` omits
 * `(target: all members)`.
 */
export function describeReach(
  { target: { nodes, where }, counts, ranOn }: BatchInfo,
  { isBrief = false } = {},
): string {
  const names = nodes?.includes("*") ? undefined : nodes && foldNames(nodes).join(", ");
  const target = [names, where].filter(Boolean).join(" with ") || "all members";
  const { answered = 0, targeted = 0 } = counts ?? {};
  const share = answered < targeted ? `${answered} of ${targeted}` : "";
  if (ranOn === undefined && answered === 0 && targeted > 0) {
    return `0 of ${plural(targeted, "member")} (target: ${target})`;
  }
  if (ranOn === undefined || ranOn === target) return share ? `${target} (${share})` : target;
  return isBrief && !names && !where ? ranOn : `${ranOn} (target: ${target})`;
}

/** The details of a change in one line, such as `version 4: raise the timeout`. */
export function editText({ version, detail, author }: Omit<Edited, "origin">): string {
  const what = detail ?? (version === undefined ? "" : `version ${version}`);
  const comment = author?.comment && !what.includes(author.comment) ? author.comment : "";
  return [what, comment].filter(Boolean).join(": ");
}

/**
 * Whether an operator paused or cancelled a batch that has not failed on any member. Its verdict is then
 * `fail` only because the remaining members skipped it.
 */
export function findInterruption(
  { cancelled, rollout, counts }: BatchInfo,
): "cancelled" | "paused" | undefined {
  if (counts === undefined || counts.notPassing + counts.refused > 0) return undefined;
  return cancelled ? "cancelled" : rollout?.paused ? "paused" : undefined;
}

function changesTags({ summary, command }: BatchInfo): boolean {
  return summary.type === "checks" && command === undefined && summary.names.some(isTagsLabel);
}

/**
 * Whether a batch may have changed hosts. A member that has not reported may be running an action, or may
 * have crashed during one.
 */
function mayChangeHosts(batch: BatchInfo): boolean {
  const { summary, command, rollout, held, counts } = batch;
  if (summary.type !== "checks" || summary.dryRun) return false;
  const isUnknown = counts === undefined ||
    counts.answered + counts.skipped + counts.refused < counts.targeted;
  const mayHaveActed = counts?.repaired || counts?.hasActed || (summary.hasActions && isUnknown);
  return Boolean(command || rollout || held || mayHaveActed || changesTags(batch));
}
