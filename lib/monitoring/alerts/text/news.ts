/**
 * Turns a message that is due into its JSON. A pure function.
 * @module
 */
import { andMore, countFitting } from "../../../base/lists.ts";
import { utf8Length } from "../../../base/utf8.ts";
import { withUntoldLines } from "../../../model/log_reason.ts";
import { NAMED_MEMBERS_MAX } from "../../../model/views/fleet/headline.ts";
import type { MemberStatus } from "../../../model/views/fleet_model.ts";
import { sortNames } from "../../../model/views/name_list.ts";
import { type AlertNews, findWorst, type Incident, pickSubject } from "../alert.ts";
import { findRules, isEvent } from "../kinds.ts";
import { countMembers, type IncidentGroup, listNames } from "../log/comparison.ts";
import { isOwed } from "../log/deliveries.ts";
import { type DueMessage, findEndMs, isFlapping, listOpen } from "../log/due_messages.ts";
import { hasFlappingCheck } from "../log/flapping.ts";
import type { Observation } from "../observe/observation.ts";
import { listLastKnown } from "./failed_members.ts";
import { END_TEXTS, groupReasons, makeLink, type Named } from "./wording.ts";

/** The room for the names of unlisted alerts, so that a reason is not cut. */
const PARTS_BYTES = 230;

/** A due message as a receiver gets it. */
export function describeMessage(due: DueMessage, observation: Observation): AlertNews {
  const { compared: { subject, alert, groups }, state, record, reported } = due;
  const start = record.startedAtMs !== undefined && { started_at: toText(record.startedAtMs) };
  if (state === "resolved") return { ...describeEnd(due, observation), ...start };
  const isAddition = state === "update" && reported.length > 0 && findRules(subject).listsNews;
  const closed = isEvent(subject) ? [] : reported.filter((each) => each.state === "closed");
  const open = isEvent(subject) || isAddition
    ? reported.filter((each) => !closed.includes(each))
    : listOpen(due);
  const told = open.length > 0 ? open : closed;
  const listed = summarizeParts(told.flatMap((each) => listMembers(each, observation)));
  const isUnknown = (each: IncidentGroup) =>
    each.state === "unknown" && !isOwed(each.record.delivery) && !reported.includes(each);
  const unknown = isEvent(subject) ? 0 : sumMembers(groups.filter(isUnknown));
  const { title, description, pageUrl } = alert ?? {};
  return {
    ...pickSubject(subject),
    ...(title && { title }),
    ...(description && { description }),
    ...(pageUrl && { url: makeLink(alert!, listed) }),
    state,
    severity: record.severity,
    count: new Set(listed.map(({ node }) => node)).size || sumMembers(told),
    ...(unknown > 0 && { unknown }),
    ...(state === "flapping" && !isFlapping(open) && { recurring: true as const }),
    ...(open.some(hasFlappingCheck) && { flapping: true as const }),
    ...(subject.kind === "member_failed" && open.length > 0 && isInMinority(observation) &&
      { minority: true as const }),
    ...(subject.kind === "member_failed" && open.length > 0 &&
      listLastKnown(findMembers(listed, observation))),
    reasons: subject.kind === "deploy" && listed.length > 0
      ? listDeployments(listed)
      : describeReasons(told, listed),
    ...(closed.length > 0 && { past: describePast(closed, observation) }),
    ...(open.length === 0 && { over: true as const }),
    ...start,
  };
}

function describeEnd({ compared, record, ended }: DueMessage, observation: Observation): AlertNews {
  const { subject, message } = compared;
  const why = record.resolution && END_TEXTS[record.resolution];
  const count = (!findRules(subject).listsNews && sumMembers(ended)) || message!.count;
  const nodes = count > NAMED_MEMBERS_MAX
    ? []
    : ended.flatMap((each) => listNames(each.record, observation));
  const endMs = findEndMs(ended);
  return {
    ...pickSubject(subject),
    state: "resolved",
    ...(why && { ended: why }),
    severity: record.severity,
    count,
    reasons: [],
    ...(count > 0 && nodes.length === count && { nodes: sortNames(nodes) }),
    ...(endMs > 0 && { ended_at: toText(endMs) }),
    ...(count < record.totalCount! && !findRules(subject).affectsAll &&
      { ended_earlier: true as const }),
  };
}

/** The members of a group with their reasons: from the status if it shows them, or else from the log. */
export function listMembers(
  { state, incidents, record }: IncidentGroup,
  observation: Observation,
): readonly (Named & Partial<Incident>)[] {
  const { reason, severity, atMs, sinceMs, hasLines: hasStoredLines } = record;
  if (state !== "shown") {
    return listNames(record, observation)
      .map((node) => ({ node, reason, severity, atMs, sinceMs, hasStoredLines }));
  }
  if (record.node === "" || record.news === undefined || !isOwed(record.delivery)) return incidents;
  // A line of a log may have expired while its message has waited.
  return incidents.map((each) => ({
    ...each,
    hasStoredLines,
    reason: each.news === undefined ? reason : withUntoldLines(each.reason, reason),
  }));
}

/** For an `overflow` alert: the members of its unlisted alerts, with a reason that names those. */
function summarizeParts(listed: readonly (Named & Partial<Incident>)[]): readonly Named[] {
  const parts = listed.flatMap(({ part }) => part ?? []);
  if (parts.length === 0) return listed;
  const nodes = new Set(
    parts.values().flatMap(({ incidents }) => incidents).map(({ node }) => node),
  );
  const severity = findWorst(listed);
  const names = [...new Set(parts.map(({ check }) => check))];
  const fitting = countFitting(names, PARTS_BYTES, (name) => utf8Length(`${name}, `));
  const named = names.slice(0, Math.max(1, fitting));
  const reason = `${parts.length} further alert${parts.length === 1 ? "" : "s"}, which ` +
    `"gcheck status" shows: ${[...named, ...andMore(names.length - named.length)].join(", ")}`;
  return Array.from(nodes, (node) => ({ node, reason, severity }));
}

/** Every deployment, the oldest first. Successes come last, since a receiver may cut the text. */
function listDeployments(ends: readonly (Named & Partial<Incident>)[]): AlertNews["reasons"] {
  const byTime = ends.toSorted((a, b) => (a.atMs ?? 0) - (b.atMs ?? 0));
  const failures = byTime.filter(({ isRoutine }) => !isRoutine);
  const successes = byTime.filter(({ isRoutine }) => isRoutine);
  return [...failures, ...successes].map((end) => {
    // An end that only the log still has was shortened when it was stored.
    const brief = end.brief ?? end.reason;
    return { ...groupReasons([end])[0]!, brief, ...end.headline && { headline: end.headline } };
  });
}

/** Members whose names this node does not know are at least counted. */
function describeReasons(
  groups: readonly IncidentGroup[],
  listed: readonly Named[],
): AlertNews["reasons"] {
  if (listed.length > 0) return groupReasons(listed);
  return [{ reason: groups[0]!.record.reason, count: sumMembers(groups), nodes: [] }];
}

function describePast(
  closed: readonly IncidentGroup[],
  observation: Observation,
): AlertNews["past"] {
  const lasted = ({ record: { sinceMs = Infinity, untilMs = 0 } }: IncidentGroup) =>
    Math.max(0, untilMs - sinceMs);
  const reasons = describeReasons(closed, closed.flatMap((each) => listMembers(each, observation)));
  return reasons.map((group) => ({
    ...group,
    duration_ms: Math.max(
      ...closed.filter(({ record }) => record.reason === group.reason).map(lasted),
    ),
  }));
}

function findMembers(listed: readonly Named[], { status }: Observation): MemberStatus[] {
  const names = new Set(listed.map(({ node }) => node));
  return status.members.filter(({ name }) => names.has(name));
}

/** Whether the sender cannot reach half of the members that should run. */
function isInMinority({ status: { members } }: Observation): boolean {
  const running = members.filter(({ state }) => state !== "left");
  return 2 * running.filter(({ state }) => state === "alive").length <= running.length;
}

function sumMembers(groups: readonly IncidentGroup[]): number {
  return groups.reduce((sum, { record }) => sum + countMembers(record), 0);
}

function toText(ms: number): string {
  return new Date(ms).toISOString();
}
