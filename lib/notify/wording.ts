/**
 * The text of notifications.
 * @module
 */
import { printable } from "../base/printable.ts";
import { nameOrCount } from "../status/headline.ts";
import { ageText } from "../status/text/times.ts";
import { foldNames, sortNames } from "../status/name_list.ts";
import { truncateUtf8 } from "../base/utf8.ts";
import type { Alert, AlertNews, Incident } from "./alert.ts";
import type { Resolution } from "./proofs.ts";

const REASONS_MAX = 5;
const REASON_BYTES = 300;
const NAMES_MAX = 20;

const PROBLEMS: Readonly<Record<AlertNews["kind"], string>> = {
  check: "fails on",
  repair: "ran its repair on",
  brake: "has stopped repairs on",
  member_failed: "lost contact with",
  member_overdue: "is overdue on",
  overflow: "has too many alerts to list, on",
  member_left: "is missing",
  no_majority: "cannot repair without",
  member_drained: "still drains",
};

const RECOVERIES: Readonly<Record<AlertNews["kind"], string>> = {
  check: "no longer fails",
  repair: "is no longer repaired",
  brake: "no longer stops repairs",
  member_failed: "has no failed members",
  member_overdue: "is no longer overdue",
  overflow: "has no unlisted alerts any more",
  member_left: "is no longer missing members",
  no_majority: "has a majority of its arbiters again",
  member_drained: "has no drained members",
};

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

/** Distinguishes the alerts of one name that end without a recovery. */
const TOPICS: Readonly<Record<AlertNews["kind"], string>> = {
  check: "",
  repair: " about its repair",
  brake: " about stopped repairs",
  member_failed: " about failed members",
  member_overdue: " about overdue runs",
  overflow: " about unlisted alerts",
  member_left: " about members that were shut down",
  no_majority: " about its arbiters",
  member_drained: " about drained members",
};

/** The members of the alerts that an `overflow` alert stands for, with a reason that names those. */
export function listOverflowIncidents(parts: readonly Alert[]): Incident[] {
  const nodes = new Set(parts.flatMap(({ incidents }) => incidents.map(({ node }) => node)));
  const names = new Set(parts.map(({ check }) => check));
  const reason = `${parts.length} further alert${parts.length === 1 ? "" : "s"}, which ` +
    `"gcheck status" shows: ${[...names].join(", ")}`;
  return Array.from(nodes, (node) => ({ node, reason }));
}

/** Groups members by their reason. */
export function groupReasons(incidents: readonly Incident[]): AlertNews["reasons"] {
  return Array.from(Map.groupBy(incidents, ({ reason }) => reason))
    .sort(([a, some], [b, others]) => others.length - some.length || (a < b ? -1 : 1))
    .slice(0, REASONS_MAX).map(([reason, group]) => {
      const names = new Set(group.map(({ node }) => node));
      return {
        reason: truncateUtf8(reason, REASON_BYTES).text,
        count: names.size,
        nodes: foldNames(names).slice(0, NAMES_MAX),
      };
    });
}

/** What has happened, to a number of members or to a `member`: `base/motd fails on 2 members`. */
export function summarizeAlert(news: AlertNews, member = news.node): string {
  const { kind, schedule, check, title, state, ended, count, unknown, recurring } = news;
  const isDrain = kind === "member_drained" && state !== "resolved";
  const name = [schedule ?? (isDrain ? "a failed roll-out" : "the cluster"), check].filter(Boolean)
    .join("/");
  const flaps = kind === "check" && state === "flapping" && !recurring;
  const verb = flaps ? "is flapping on" : PROBLEMS[kind];
  const what = state === "resolved"
    ? ended === undefined
      ? describeRecovery(kind, news.node)
      : `no longer alerts${TOPICS[kind]}${news.node ? ` for ${news.node}` : ""}: ${ended}`
    : `${verb} ${member ?? `${count} member${count === 1 ? "" : "s"}`}`;
  const note = recurring ? " (this alert keeps returning)" : "";
  const further = unknown
    ? ` (${unknown} more had this problem and ${unknown === 1 ? "is" : "are"} not known now)`
    : "";
  return printable(`${name}${title ? ` (${title})` : ""} ${what}${note}${further}`);
}

function describeRecovery(kind: AlertNews["kind"], node: string | undefined): string {
  if (node === undefined) return RECOVERIES[kind];
  if (kind === "member_failed" || kind === "member_left") return `has ${node} back`;
  return kind === "member_drained" ? `no longer drains ${node}` : `${RECOVERIES[kind]} on ${node}`;
}

/** Which members have the problem, and why: `web-[1-9]: it does not exist`. */
export function describeMembers({ reasons, count }: AlertNews): string {
  const parts = reasons.map(({ nodes, reason }) =>
    [nodes.join(", ") + (nodes.length === NAMES_MAX ? ", …" : ""), reason].filter(Boolean).join(
      ": ",
    )
  );
  const further = count - reasons.reduce((sum, each) => sum + each.count, 0);
  if (parts.length > 0 && further > 0) parts.push(`${further} with other reasons`);
  return printable(parts.join("; "));
}

/** Where an alert has recovered, and how long after its start: `on web-2, 12m after it began`. */
export function describeReturn(news: AlertNews, nowMs: number): string {
  const { kind, state, ended, node, nodes = [], count, started_at: at = "" } = news;
  if (state !== "resolved" || ended !== undefined) return "";
  const members = printable(nameOrCount(nodes, count));
  const isOfMembers = ["member_failed", "member_left", "member_drained"].includes(kind);
  const where = node !== undefined || count === 0 || kind === "no_majority"
    ? ""
    : isOfMembers
    ? `: ${members} ${count === 1 ? "is" : "are"} back`
    : ` on ${members}`;
  const ageMs = nowMs - Date.parse(at);
  return where + (ageMs >= 0 ? `, ${ageText(ageMs)} after it began` : "");
}

/** The members of some alerts by their names if they are few, or else by their number. */
export function nameMembers(alerts: readonly AlertNews[]): string {
  const names = new Set(
    alerts.flatMap(({ nodes, reasons }) => nodes ?? reasons.flatMap(({ nodes }) => nodes)),
  );
  const most = alerts.reduce((most, { count }) => Math.max(most, count), 0);
  return printable(nameOrCount(sortNames(names), Math.max(most, names.size)));
}

/** The summary after a label, such as `[CRITICAL]` or `[RESOLVED]`. `members` replaces their number. */
export function makeHeadline(news: AlertNews, members?: string): string {
  const { kind, state, ended, severity } = news;
  const label = kind === "repair"
    ? "repair"
    : { firing: severity, resolved: ended ? "ended" : state }[state as string] ??
      `${severity}, ${state}`;
  return `[${label.toUpperCase()}] ${summarizeAlert(news, members)}`;
}

/**
 * The indented lines under an alert that lasts: since when, what to do, and its link. An alert
 * without description and link has none.
 */
export function listAdvice(news: AlertNews, cut: (description: string) => string): string[] {
  const { state, description, url, started_at: at } = news;
  if (state === "resolved" || !description && !url) return [];
  const since = at && `since ${at.slice(0, 19).replace("T", " ")} UTC`;
  const advice = description && cut(printable(description.trim().replaceAll(/\s+/g, " ")));
  return [[since, advice].filter(Boolean).join(": "), url].filter(Boolean).map((line) =>
    `  ${line}`
  );
}

/** The link to what an alert is about, for some of its incidents; undefined without `http-url`. */
export function makeLink(
  { pageUrl, schedule, check }: Alert,
  incidents: readonly Incident[],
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
