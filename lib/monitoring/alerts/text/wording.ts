/**
 * The text of notifications.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import { withCauseFirst } from "../../../model/views/cause.ts";
import {
  describeProblems,
  type HeadlineSubject,
  nameOrCount,
  type Problems,
} from "../../../model/views/fleet/headline.ts";
import { counted } from "../../../model/views/text/counts.ts";
import { ageText } from "../../../model/views/text/times.ts";
import { foldNames, sortNames } from "../../../model/views/name_list.ts";
import { truncateUtf8, utf8Length } from "../../../base/utf8.ts";
import {
  type Alert,
  type AlertNews,
  findWorst,
  FLAP_WINDOW_MS,
  type Incident,
  type ReasonGroup,
} from "../alert.ts";
import { findRules, isEvent } from "../kinds.ts";
import type { Resolution } from "../observe/proofs.ts";

const REASONS_MAX = 5;
const REASON_BYTES = 300;
const NAMES_MAX = 20;
/** The failed deployments that the first words of a message name. */
const HEADLINES_MAX = 3;

/** Why an alert is over, as the field `ended` says it. A recovery has no such field. */
export const END_TEXTS: Readonly<Record<Resolution, string | undefined>> = {
  passed: undefined,
  forgotten: "a member that had it was forgotten",
  schedule_removed: "the schedule was removed",
  check_removed: "the check was removed",
  not_targeted: "the schedule no longer applies to a member that had it",
  not_matched: "the receiver's match no longer selects it",
  accepted: "the finding is accepted",
  skipped: "the check is skipped",
  still_warning: "it is still a warning",
  below_threshold: "it still fails, but below -alert-when, -fail-when or the receiver's severity",
  shut_down: "a member is shut down",
};

/** A member with its problem. */
export type Named = Pick<
  Incident,
  "node" | "reason" | "brief" | "severity" | "news" | "hasStoredLines" | "hasErrorLine"
>;

/** Appends the error of a service or of its `validate` to the reason of an incident. */
export function withErrorLine(incident: Incident): Incident {
  if (!incident.errorLine) return incident;
  const reason = `${limitReason(incident)}; ${incident.errorLine}`;
  return { ...incident, reason, hasErrorLine: true };
}

/** Truncates a long reason. The summary of a deployment then ends with its brief form. */
function limitReason({ reason, brief }: Named): string {
  if (utf8Length(reason) <= REASON_BYTES) return reason;
  const end = brief === undefined ? "" : `… (${brief})`;
  return truncateUtf8(reason, REASON_BYTES - utf8Length(end)).text + end;
}

/** Groups members by their reason. Critical ones come first, so that warnings do not crowd them out. */
export function groupReasons(incidents: readonly Named[]): ReasonGroup[] {
  return Array.from(
    Map.groupBy(incidents, ({ reason }) => reason),
    ([reason, group]) => ({ reason, group, rank: Number(findWorst(group) === "warning") }),
  )
    .sort((a, b) =>
      a.rank - b.rank || b.group.length - a.group.length || (a.reason < b.reason ? -1 : 1)
    )
    .slice(0, REASONS_MAX).map(({ reason, group }) => {
      const names = new Set(group.map(({ node }) => node));
      return {
        // Do not truncate new content, such as log lines with a new wording. The member has already limited
        // its size.
        reason: group[0]!.news !== undefined || group[0]!.hasStoredLines || group[0]!.hasErrorLine
          ? reason
          : limitReason(group[0]!),
        count: names.size,
        nodes: foldNames(names).slice(0, NAMES_MAX),
      };
    });
}

/** What has happened, and where: `base/motd fails on web-1, web-2`. */
export function summarizeAlert(news: AlertNews): string {
  const { unknown, recurring } = news;
  const note = recurring ? " (this alert keeps returning)" : "";
  const further = unknown
    ? ` (${unknown} more had this problem and ${unknown === 1 ? "is" : "are"} not known now)`
    : "";
  return printable(describeEvent(news) + note + further);
}

function describeEvent(news: AlertNews): string {
  const [{ state, ended }, { problem }] = [news, findRules(news)];
  const name = nameAlert(news);
  if (state === "resolved") return ended === undefined ? describeRecovery(news) : describeEnd(news);
  const { text: members } = nameMembers([news]);
  if (news.over) return describePast(news, members, news.past!, name);
  if (isFlapping(news)) return `${name} is flapping on ${members}`;
  const failures = describeFailedDeploys(news);
  if (failures !== undefined) return `${failures}, with the canary ${members}`;
  if (problem !== undefined) return `${name} ${problem} ${members}`;
  return describeAlerts([{ ...news, severity: "critical" }]);
}

/** The headlines of the deployments in an alert that have failed; undefined if none has. */
function describeFailedDeploys({ reasons }: AlertNews): string | undefined {
  const all = reasons.flatMap(({ headline }) => headline ?? []);
  if (all.length === 0) return undefined;
  const named = [...new Set(all)].slice(0, HEADLINES_MAX).join("; ");
  if (reasons.length === 1) return named;
  return `${named} (${all.length} of ${reasons.length} deployments failed)`;
}

/**
 * Describes an end that is not a recovery. It names the members, so that it does not read as if alerting were
 * switched off.
 */
function describeEnd(news: AlertNews): string {
  const [{ ended, node, nodes = [], count }, { topic, returns, affectsAll }] = [
    news,
    findRules(news),
  ];
  const members = node ?? (count > 0 && !affectsAll ? nameOrCount(nodes, count) : undefined);
  if (returns && members) return `the alert${topic} ends for ${members}: ${ended}`;
  return `${nameAlert(news)} no longer alerts${topic}${members ? ` for ${members}` : ""}: ${ended}`;
}

/** A problem that is over: `base/disk failed on web-2 for 3m`, or `web-2 did not answer for 13s`. */
function describePast(
  news: AlertNews,
  members: string,
  groups: NonNullable<AlertNews["past"]>,
  name: string,
): string {
  const { past, returns } = findRules(news);
  const bound = groups.length > 1 || groups[0]!.count > 1 ? "up to " : "";
  const time = bound + ageText(Math.max(...groups.map(({ duration_ms: ms }) => ms)));
  return `${returns ? `${members} ${past}` : `${name} ${past} ${members}`} for ${time}`;
}

function nameAlert({ schedule = "the cluster", check, title }: AlertNews): string {
  return [schedule, check].filter(Boolean).join("/") + (title ? ` (${title})` : "");
}

function isFlapping(news: AlertNews): boolean {
  return findRules(news).checkFlaps === true && news.state === "flapping" && !news.recurring;
}

/** Whether `describeAlerts` can describe this alert. */
export function isInHeadline(news: AlertNews): boolean {
  return news.state !== "resolved" && !news.over && !findRules(news).problem && !isFlapping(news);
}

/**
 * The headline of some alerts in the words of the status, but with the name of a single failing check:
 * `shop/nginx fails on web-2; db-1 has failed; 300 warnings`.
 */
export function describeAlerts(alerts: readonly AlertNews[]): string {
  const { critical, warning, member_failed, member_left, member_drained } = Object.groupBy(
    alerts,
    ({ kind, severity }) => kind === "check" ? severity : kind,
  );
  const names = [...new Set(critical?.map(nameAlert))];
  const text = names.length === 1 ? names[0]! : counted(names.length, "check");
  const problems: Problems = {
    failures: critical &&
      { tone: "fail", checks: { text, count: names.length }, on: nameMembers(critical) },
    failed: member_failed && nameMembers(member_failed),
    left: member_left && nameMembers(member_left),
    drained: member_drained && nameMembers(member_drained),
    warnings: warning &&
      { count: warning.reduce((sum, { count }) => sum + count, 0), on: nameMembers(warning) },
  };
  // Rules of receivers may match these words.
  const parts = describeProblems(problems, ["has failed", "have failed"]);
  return printable(parts.map(({ text }) => text).join("; "));
}

function describeRecovery(news: AlertNews): string {
  const [{ node, nodes = [], count }, { returns, recovery, affectsAll }] = [news, findRules(news)];
  if (returns && node !== undefined) return `${node} ${returns[0]}`;
  if (returns && count > 0) return `${nameOrCount(nodes, count)} ${returns[count === 1 ? 0 : 1]}`;
  return `${nameAlert(news)} ${recovery}${node === undefined || affectsAll ? "" : ` on ${node}`}`;
}

/**
 * Which members have the problem, and why: `web-[1-9]: it does not exist`. After a headline, it does
 * not repeat the names and the state that the headline has.
 */
export function describeMembers(news: AlertNews, { afterHeadline = false } = {}): string {
  const { kind, state, reasons, count } = news;
  const named = afterHeadline && nameMembers([news]).text;
  const parts = reasons.map(({ nodes, reason }) => {
    const names = nodes.join(", ") + (nodes.length === NAMES_MAX ? ", …" : "");
    const why = withCauseFirst(reason);
    // The headline has the canaries of all deployments.
    const isNamed = names === named || (afterHeadline && kind === "deploy");
    return [!isNamed && names, !(afterHeadline && kind === "member_failed") && why]
      .filter(Boolean).join(": ");
  });
  const further = count - reasons.reduce((sum, each) => sum + each.count, 0);
  if (parts.length > 0 && further > 0) parts.push(`${further} with other reasons`);
  if (kind === "member_drained" && state !== "resolved" && !news.over) {
    parts.push(describeDrainEnd(news));
  }
  for (const group of news.over ? [] : news.past ?? []) {
    const members = group.nodes.join(", ") || counted(group.count, "member");
    const why = findRules(news).returns ? "" : `: ${withCauseFirst(group.reason)}`;
    parts.push(`meanwhile ${describePast(news, members, [group], "it")}${why}`);
  }
  if (afterHeadline && state === "flapping") {
    parts.push(`its recovery is sent after ${FLAP_WINDOW_MS / 60_000} minutes without a failure`);
  } else if (afterHeadline && news.flapping) {
    parts.push(
      "it is flapping, so the alert stays open until it is stable, which can take 20 runs",
    );
  }
  return printable(parts.filter(Boolean).join("; "));
}

/**
 * The command that ends a drain. It includes the name of a single member, if that name needs no shell
 * quoting.
 */
function describeDrainEnd(news: AlertNews): string {
  const { text, count } = nameMembers([news]);
  const name = count === 1 && /^[\w.-]+$/.test(text) ? text : "NAME";
  return `"gcheck maintenance end -nodes ${name}" ends the drain`;
}

/** Where an alert has recovered, and how long after its start: `on web-2, 12m after it began`. */
export function describeReturn(news: AlertNews, nowMs: number): string {
  const { state, ended, node, nodes = [], count, started_at: at = "", ended_at: end } = news;
  const { returns, affectsAll } = findRules(news);
  if (state !== "resolved" || ended !== undefined) return "";
  const members = printable(nameOrCount(nodes, count));
  const where = node !== undefined || count === 0 || affectsAll || returns ? "" : ` on ${members}`;
  const ageMs = (end === undefined ? nowMs : Date.parse(end)) - Date.parse(at);
  if (!(ageMs >= 0)) return where;
  return returns ? ` after ${ageText(ageMs)}` : `${where}, ${ageText(ageMs)} after it began`;
}

/** Accounts for the members that the end of an alert does not name. They got no message of their own. */
export function describeEarlierEnds(news: AlertNews): string {
  return news.ended_earlier ? "; it ended earlier on all other members" : "";
}

/**
 * The members of some alerts by their names if they are few, or else by their number. That is a lower
 * bound if alerts have different lists that are folded or cut.
 */
export function nameMembers(alerts: readonly AlertNews[]): HeadlineSubject {
  const lists = alerts.map(({ node, nodes, reasons, count }) => {
    const listed = node ? [node] : nodes ?? reasons.flatMap(({ nodes }) => nodes);
    return { listed: [...new Set(listed)], count };
  });
  const names = sortNames(new Set(lists.flatMap(({ listed }) => listed)))
    .filter((name) => !/\[[\d,-]+]/.test(name));
  const count = lists.reduce((most, { count }) => Math.max(most, count), Math.max(1, names.length));
  const isExact = lists.every(({ listed, count }) => listed.length === count) ||
    new Set(lists.map(({ listed, count }) => JSON.stringify([listed, count]))).size === 1;
  const text = isExact ? nameOrCount(names, count) : `at least ${nameOrCount([], count)}`;
  return { text: printable(text), count };
}

/** The label of an alert, such as `[CRITICAL]` or `[RESOLVED]`. */
export function makeLabel(news: AlertNews): string {
  const { kind, state, ended, severity } = news;
  const label = isEvent(news)
    ? kind
    : { firing: severity, resolved: ended ? "ended" : state }[state as string] ??
      `${severity}, ${state}`;
  return `[${label.toUpperCase()}]`;
}

/** The label and the summary of an alert. */
export function makeHeadline(news: AlertNews): string {
  return `${makeLabel(news)} ${summarizeAlert(news)}`;
}

/**
 * The indented lines under an open alert: its start, the check's description, and its link. There are none if
 * the alert has neither a description nor a link.
 */
export function listAdvice(news: AlertNews, cut: (description: string) => string): string[] {
  const { state, description, url, started_at: at } = news;
  if (state === "resolved" || (!description && !url)) return [];
  const since = at && `since ${at.slice(0, 19).replace("T", " ")} UTC`;
  const advice = description && cut(printable(description.trim().replaceAll(/\s+/g, " ")));
  return [[since, advice].filter(Boolean).join(": "), url].filter(Boolean).map((line) =>
    `  ${line}`
  );
}

/** The link to what an alert is about, for some of its incidents; undefined without `http-url`. */
export function makeLink(
  { pageUrl, schedule, check }: Pick<Alert, "pageUrl" | "schedule" | "check">,
  incidents: readonly { readonly node: string }[],
): string | undefined {
  if (pageUrl === undefined) return undefined;
  const path = schedule === undefined
    ? incidents.length === 1 ? ["members", incidents[0]!.node] : [""]
    : check === undefined
    ? ["schedules", schedule]
    : ["check", schedule, check];
  // Chat services end a link before these characters.
  const escaped = path.map((part) =>
    encodeURIComponent(part.toWellFormed())
      .replaceAll(/[!'()*~]|[._]$/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`)
  );
  return `${pageUrl}#/${escaped.join("/")}`;
}
