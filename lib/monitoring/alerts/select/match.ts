/**
 * The `match` and the `severity` of a receiver: which incidents it gets.
 * @module
 */
import { NAME_MAX_BYTES } from "../../../base/limits.ts";
import { type Fields, list, optional, text } from "../../../base/msgpack_codec.ts";
import type { Severity } from "../../../model/check.ts";
import { matchesPattern } from "../../../model/node_patterns.ts";
import { matchesTarget, TARGET, type Target, type TargetedMember } from "../../../model/target.ts";
import { parseExpression, type TargetExpression } from "../../../model/target_expression.ts";
import type { MemberStatus } from "../../../model/views/fleet_model.ts";
import { allChecks, type ScheduleInfo } from "../../../model/views/schedule_model.ts";
import { type Alert, type AlertSubject, narrowAlert } from "../alert.ts";
import { findRules, isEvent } from "../kinds.ts";
import type { Observation } from "../observe/observation.ts";
import { withErrorLine } from "../text/wording.ts";

/** Maximum patterns of one key. */
export const PATTERNS_MAX = 100;

/** All fields that are present must match. Within a list, one pattern is enough. */
export interface Match {
  readonly schedule?: readonly string[];
  readonly check?: readonly string[];
  readonly target?: Target;
}

const PATTERNS = optional(list(text({ min: 1, max: NAME_MAX_BYTES }), PATTERNS_MAX));

/** The fields of a match, as the senders of its receiver publish them. */
export const MATCH_FIELDS: Fields<Match> = {
  schedule: PATTERNS,
  check: PATTERNS,
  target: optional(TARGET),
};

/**
 * Warns about `*` or `?` in a condition of a receiver's match, where they are literal characters and not
 * wildcards.
 */
export function warnOfMatch(receiver: string, match: Match | undefined): string[] {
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
  return check === undefined
    ? allChecks(info).some(({ name }) => matchesCheck(match, info.name, name))
    : matchesCheck(match, info.name, check);
}

/** Matches by name only, so that it also works for a check that was removed. */
function matchesCheck(match: Match, schedule: string, check: string): boolean {
  // The name of a check may have a slash too, so a pattern with one is tried in both ways.
  const hasCheck = match.check?.some((pattern) =>
    matchesPattern(pattern, check) ||
    (pattern.includes("/") && matchesPattern(pattern, `${schedule}/${check}`))
  ) ?? true;
  return hasCheck && (match.schedule?.some((pattern) => matchesPattern(pattern, schedule)) ?? true);
}

/**
 * The part of an observation that a receiver gets. An alert about a member itself, such as its failure, is
 * selected if one of the member's schedules is selected, because those checks no longer run.
 */
export function selectIncidents(
  whole: Observation,
  { match, severity, summarizesDeploys, getsErrorLines, afterMs }: {
    readonly match?: Match | undefined;
    readonly severity: Severity;
    readonly summarizesDeploys?: boolean | undefined;
    readonly getsErrorLines?: boolean | undefined;
    readonly afterMs?: number | undefined;
  },
  targeted: (name: string) => TargetedMember | undefined,
): Observation {
  const worded = getsErrorLines ? { ...whole, alerts: whole.alerts.map(withErrorLines) } : whole;
  // An event never stays open, so it does not escalate.
  const observed = afterMs === undefined
    ? selectDeployNews(worded, { isSummary: summarizesDeploys === true })
    : { ...worded, alerts: worded.alerts.filter((alert) => !isEvent(alert)) };
  const graded = severity === "warning" ? observed : {
    ...observed,
    alerts: observed.alerts.flatMap(withoutWarnings),
    proofs: observed.proofs.within({ severity }),
  };
  if (match === undefined) return graded;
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
    schedule === undefined ||
    (check === undefined ? infos.has(schedule) : matchesCheck(match, schedule, check));
  const hasMember = ({ schedule }: AlertSubject, member: MemberStatus | undefined) => {
    if (member === undefined || !chosen.has(member.name)) return false;
    const matchesAllChecks = !match.schedule && !match.check;
    return schedule !== undefined || matchesAllChecks ||
      member.schedules.some((name) => infos.has(name));
  };
  const narrowed = (alert: Alert): Alert[] => {
    if (!findRules(alert).affectsAll) {
      return narrowAlert(alert, ({ node }) => hasMember(alert, chosen.get(node)));
    }
    const isRun = chosen.values().some(({ schedules }) => schedules.includes(alert.schedule!));
    return isRun ? [alert] : [];
  };
  return {
    ...observed,
    alerts: graded.alerts.filter(hasSubject).flatMap(narrowed),
    proofs: graded.proofs.within({
      selects: (subject, member) =>
        hasSubject(subject) && (member === undefined || hasMember(subject, member)),
    }),
  };
}

/**
 * Keeps only the critical incidents. A warning whose last run has failed is dropped too, but `Proofs` does
 * not end its incident.
 */
function withoutWarnings(alert: Alert): Alert[] {
  return narrowAlert(alert, ({ severity }) => severity === "critical");
}

function withErrorLines(alert: Alert): Alert {
  // Later steps cache by object identity.
  if (!alert.incidents.some(({ errorLine }) => errorLine)) return alert;
  return { ...alert, incidents: alert.incidents.map(withErrorLine) };
}

/** A receiver hears either of the repairs of a deployment, or of its outcome. */
function selectDeployNews(
  observed: Observation,
  { isSummary }: { readonly isSummary: boolean },
): Observation {
  const isReplaced = ({ kind }: Alert) => kind === (isSummary ? "repair" : "deploy");
  if (!observed.alerts.some(isReplaced)) return observed;
  const alerts = observed.alerts.flatMap((alert) =>
    isReplaced(alert) ? narrowAlert(alert, ({ deployment }) => isSummary && !deployment) : alert
  );
  return { ...observed, alerts };
}
