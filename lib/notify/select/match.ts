/**
 * The `match` of a receiver: which alerts it gets.
 * @module
 */
import { NAME_MAX_BYTES } from "../../base/limits.ts";
import {
  type Codec,
  decodeMessage,
  list,
  optional,
  record,
  text,
} from "../../base/msgpack_codec.ts";
import { matchesPattern } from "../../model/node_patterns.ts";
import { matchesTarget, TARGET, type Target, type TargetedMember } from "../../model/target.ts";
import { parseExpression, type TargetExpression } from "../../model/target_expression.ts";
import type { MemberStatus } from "../../status/fleet_model.ts";
import { allChecks, type ScheduleInfo } from "../../status/schedule_model.ts";
import { type Alert, type AlertSubject, isEmptyAlert, narrowAlert } from "../alert.ts";
import type { Observation } from "../observe/observation.ts";

/** Maximum patterns of one key. */
export const PATTERNS_MAX = 100;

/** All that it has must match; of a list, one pattern. */
export interface Match {
  readonly schedule?: readonly string[];
  readonly check?: readonly string[];
  readonly target?: Target;
}

const PATTERNS = optional(list(text({ min: 1, max: NAME_MAX_BYTES }), PATTERNS_MAX));

/** A match, as the first sender of its receiver publishes it. */
export const MATCH: Codec<Match> = record<Match>({
  schedule: PATTERNS,
  check: PATTERNS,
  target: optional(TARGET),
});

/** Decodes a match. Raises `WireError`. */
export function decodeMatch(value: Uint8Array): Match {
  return decodeMessage(value, { codec: MATCH, what: "the match of a receiver" });
}

/** Warnings about the conditions of a receiver's match that take a wildcard for a character. */
export function describeDoubtfulMatch(receiver: string, match: Match | undefined): string[] {
  const describe = (part: TargetExpression): string[] => {
    if (part.type !== "condition") return [part.of].flat().flatMap(describe);
    const { name, operator, value } = part;
    if (operator !== "=" || !/[*?]/.test(value)) return [];
    return [
      `the match of the receiver ${receiver} may select nothing, since ${name}=${value} has no ` +
      `wildcards: write the whole value, or a regular expression after ${name}~`,
    ];
  };
  const where = match?.target?.where;
  return where === undefined ? [] : describe(parseExpression(where));
}

/** Whether a match selects a check of a schedule; without `check`, any of them. */
export function matchesSchedule(match: Match, info: ScheduleInfo, check?: string): boolean {
  // The name of a check may have a slash too, so a pattern with one is tried in both ways.
  const hasCheck = (name: string) =>
    match.check?.some((pattern) =>
      matchesPattern(pattern, name) ||
      pattern.includes("/") && matchesPattern(pattern, `${info.name}/${name}`)
    ) ?? true;
  return (match.schedule?.some((pattern) => matchesPattern(pattern, info.name)) ?? true) &&
    (check === undefined ? allChecks(info).some(({ name }) => hasCheck(name)) : hasCheck(check));
}

/**
 * What a receiver with a match gets of an observation. An alert about a member itself, such as its
 * failure, is selected if one of the member's schedules is: its checks no longer run.
 */
export function selectByMatch(
  observed: Observation,
  match: Match,
  targeted: (name: string) => TargetedMember | undefined,
): Observation {
  const { members, schedules } = observed.status;
  const { target } = match;
  const infos = new Map(
    schedules.filter((info) => matchesSchedule(match, info)).map((info) => [info.name, info]),
  );
  const chosen = new Map(
    members.filter(({ name, tags }) =>
      !target ||
      matchesTarget(target, targeted(name) ?? { name, tags: new Map(Object.entries(tags)) })
    ).map((member) => [member.name, member]),
  );
  const hasSubject = ({ schedule, check }: AlertSubject) =>
    schedule === undefined || infos.has(schedule) &&
      (check === undefined || matchesSchedule(match, infos.get(schedule)!, check));
  const hasMember = ({ schedule }: AlertSubject, member: MemberStatus | undefined) =>
    member !== undefined && chosen.has(member.name) &&
    (schedule !== undefined || !match.schedule && !match.check ||
      member.schedules.some((name) => infos.has(name)));
  const narrowed = (alert: Alert): Alert[] => {
    const { kind, schedule = "", check } = alert;
    // The incidents of these are the arbiters or the failed repairs, and all members are affected.
    if (kind === "no_majority" || kind === "brake" && check === undefined) {
      return chosen.values().some(({ schedules }) => schedules.includes(schedule)) ? [alert] : [];
    }
    const part = narrowAlert(alert, ({ node }) => hasMember(alert, chosen.get(node)));
    return isEmptyAlert(part) ? [] : [part];
  };
  return {
    ...observed,
    alerts: observed.alerts.filter(hasSubject).flatMap(narrowed),
    proofs: observed.proofs.within((subject, member) =>
      hasSubject(subject) && (member === undefined || hasMember(subject, member))
    ),
  };
}

/** The alerts without their warnings, for a receiver that gets only critical incidents. */
export function withoutWarnings(alerts: readonly Alert[]): Alert[] {
  return alerts.filter(({ severity }) => severity === "critical")
    .map((alert) => narrowAlert(alert, ({ isWarning }) => !isWarning))
    .filter((alert) => !isEmptyAlert(alert));
}
