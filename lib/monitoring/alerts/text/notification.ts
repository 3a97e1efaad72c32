/**
 * Composes notifications: their ids, a text of limited size, and shorter forms for a receiver that
 * refuses one.
 * @module
 */
import { andMore } from "../../../base/lists.ts";
import { printable } from "../../../base/printable.ts";
import { createHash } from "node:crypto";
import { truncateUtf8, utf8Length } from "../../../base/utf8.ts";
import type { AlertNews, MailNotification, Notification } from "../alert.ts";
import { type Receiver, TEXT_MIN_BYTES } from "../receiver_settings.ts";
import { describeLastKnown } from "./failed_members.ts";
import {
  describeAlerts,
  describeEarlierEnds,
  describeMembers,
  describeReturn,
  isInHeadline,
  listAdvice,
  makeHeadline,
  makeLabel,
  nameMembers,
} from "./wording.ts";

const LINES_MAX = 30;
/**
 * If a schedule has more warnings than this, they are collapsed, as in the web UI. Critical alerts are listed
 * as long as they fit.
 */
const UNFOLDED_MAX = { warning: 8, critical: LINES_MAX };
/** Slack recommends 4,000 characters at most, and Telegram refuses more than 4,096. */
const CHAT_TEXT_BYTES = 4_000;
/** Discord refuses more than 2,000 characters. */
const SHORT_TEXT_BYTES = 2_000;
const SHORTEST = { textBytes: TEXT_MIN_BYTES, alerts: 10 };
/** The details of each line are cut to these sizes before any line is left out. */
const DETAIL_BYTES = [Infinity, 800, 400, 200, 100, 50];
/** The details of deployments get at least this room: one brief summary, and the name of its canary. */
const DEPLOY_DETAIL_BYTES = 200;
/** The most deployments in a shortened notification. */
const SHORT_DEPLOYS_MAX = 10;
/** The most earlier mails that a mail replies to. */
const THREADS_MAX = 10;

/** The cluster, as notifications name it. */
export interface ClusterName {
  readonly id: string;
  readonly name: string;
}

/** Who sends a notification to whom, and when. */
export interface NotificationHeader {
  readonly cluster: ClusterName;
  readonly receiver: Receiver;
  readonly sender: string;
  readonly wallMs: number;
}

/** The notification about some alerts; `serial` counts the notifications to the receiver. */
export function composeNotification(
  alerts: readonly AlertNews[],
  serial: number,
  { cluster, receiver, sender, wallMs }: NotificationHeader,
): Notification {
  // Exclude these fields from the id, because another sender may have a different start time or web UI URL.
  // `brief`, `flapping`, `minority` and `last_known` are no part of the id in any release.
  const shared = alerts.map(({ minority: _minority, last_known: _known, ...news }) => news).map((
    { started_at: _at, ended_at: _end, url: _url, description: _text, flapping: _flaps, ...news },
  ) => ({ ...news, reasons: news.reasons.map(({ brief: _brief, ...group }) => group) }));
  const identity = JSON.stringify([cluster.id, cluster.name, receiver.name, serial, shared]);
  const maxBytes = receiver.textBytes ?? (receiver.kind === "webhook" ? CHAT_TEXT_BYTES : Infinity);
  const at = new Date(wallMs).toISOString();
  return {
    id: createHash("sha256").update(identity).digest("hex").slice(0, 24),
    cluster: cluster.name,
    cluster_id: cluster.id,
    receiver: receiver.name,
    sender,
    at,
    text: renderText(alerts, { cluster: cluster.name, at, sender }, maxBytes),
    alerts,
  };
}

/** A notification as a reply. `threads` has the id of the first mail about each of its alerts, if there was one. */
export function withThreads(
  notification: Notification,
  threads: readonly (string | undefined)[],
): MailNotification {
  const byAlert = new Map(notification.alerts.map((news, index) => [news, threads[index]]));
  const ids = byProminence(notification.alerts).flatMap((news) => byAlert.get(news) ?? []);
  return { ...notification, threads: [...new Set(ids)].slice(0, THREADS_MAX) };
}

/** The notification of `gcheck notify test`. */
export function composeTest(envelope: NotificationHeader, url?: string): Notification {
  const { sender, cluster, wallMs } = envelope;
  const reason = "this is a test of gossipcheck; nothing is wrong";
  const alert: AlertNews = {
    kind: "check",
    schedule: "notify",
    check: "test",
    state: "firing",
    severity: "warning",
    count: 1,
    reasons: [{ reason, count: 1, nodes: [sender] }],
    started_at: new Date(wallMs).toISOString(),
    ...(url && { url }),
  };
  return {
    ...composeNotification([alert], 0, envelope),
    id: `test-${crypto.randomUUID()}`,
    text: `[TEST] ${sender}: ${reason}${clusterNote(cluster.name)}${url ? `\n  ${url}` : ""}`,
    test: true,
  };
}

/**
 * A notification and its shorter forms, longest first. The last form has no reasons, titles or descriptions,
 * in case the receiver rejects their content. Deployments keep their brief summaries.
 */
export function listForms(full: Notification, textBytes = Infinity): Notification[] {
  const brief = full.alerts.map((news) => {
    const count = news.kind === "deploy" ? SHORT_DEPLOYS_MAX : 1;
    return { ...news, reasons: news.reasons.slice(0, count) };
  });
  const short = {
    ...full,
    alerts: brief,
    text: renderText(brief, full, Math.min(textBytes, SHORT_TEXT_BYTES)),
  };
  const bare = brief.map((
    { title: _title, description: _description, last_known: _known, ...news },
  ) => ({
    ...news,
    reasons: news.reasons.map((each) => ({ ...each, reason: each.brief ?? "…" })),
    ...(news.past && { past: news.past.map((each) => ({ ...each, reason: "…" })) }),
  }));
  const omitted = bare.length - SHORTEST.alerts;
  const shortest = {
    ...full,
    alerts: byUrgency(bare).slice(0, SHORTEST.alerts),
    text: renderText(bare, full, SHORTEST.textBytes),
    ...(omitted > 0 && { omitted }),
  };
  const forms = new Map([full, short, shortest].map((form) => [JSON.stringify(form), form]));
  return Array.from(forms.values(), (form, index) => index ? { ...form, shortened: true } : full);
}

/** The subject of a mail: the headline of its alerts, or else its most urgent alert. */
export function makeSubjectLine(
  { alerts, omitted = 0, cluster, at, text, test }: Notification,
): string {
  if (test) return text.split("\n")[0]!;
  const first = byProminence(alerts)[0]!;
  const isNews = ({ state }: AlertNews) => state !== "reminder";
  const alike = alerts.filter((news) => isInHeadline(news) && isNews(news) === isNews(first));
  const isSummed = alike.length > 1 && alike.includes(first);
  const headline = isSummed
    ? `${makeLabel(first)} ${describeAlerts(alike)}`
    : makeHeadline(first) + describeReturn(first, Date.parse(at));
  const further = alerts.length + omitted - (isSummed ? alike.length : 1);
  return [headline, ...andMore(further)].join(", ") + clusterNote(cluster);
}

/**
 * Prevents a chat service from treating text as a mention, by inserting a zero-width space. This covers
 * `<!channel>` in Slack, and `@channel`, `@everyone` and `@name` in Mattermost and Discord.
 */
export function withoutMentions(text: string): string {
  return text.replaceAll(/(?<![\p{L}\p{N}])@|@(?=all|channel|everyone|here)|<(?=!)/giu, "$&\u200b");
}

/** A string as the webhooks of chat services take it. */
export function escapeForChat(text: string): string {
  return withoutMentions(
    text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;"),
  );
}

/**
 * Renders one line for each alert, with its advice indented below. The result fits in `maxBytes` even after
 * escaping. If the advice does not fit, only the most urgent alert keeps it.
 */
function renderText(
  alerts: readonly AlertNews[],
  { cluster, at, sender }: Pick<Notification, "cluster" | "at" | "sender">,
  maxBytes: number,
): string {
  const folded = foldAudits(alerts);
  const chosen = byUrgency([...folded.keys()]).slice(0, LINES_MAX);
  const render = (count: number, detailBytes: number, advised: readonly AlertNews[]) => {
    const lines = chosen.slice(0, count)
      .sort((a, b) =>
        rankProminence(a) - rankProminence(b) || alerts.indexOf(a) - alerts.indexOf(b)
      )
      .flatMap((news) => [
        [
          makeHeadline(news) + describeReturn(news, Date.parse(at)) + describeEarlierEnds(news),
          renderDetails(news, detailBytes),
        ].filter(Boolean).join(": "),
        ...news.minority ? [describeMinority(sender)] : [],
        ...advised.includes(news) ? describeLastKnown(news).map((line) => `  ${line}`) : [],
        ...advised.includes(news) ? listAdvice(news, (text) => cut(text, detailBytes)) : [],
        ...describeFolded(folded.get(news)!),
      ]);
    const further = chosen.slice(0, count)
      .reduce((rest, news) => rest - 1 - folded.get(news)!.length, alerts.length);
    lines.push(...andMore(further, { hint: '; "gcheck status" shows all' }));
    return lines.with(0, lines[0] + clusterNote(cluster)).join("\n");
  };
  const fits = (text: string) => utf8Length(escapeForChat(text)) <= maxBytes;
  let text = "";
  for (let count = chosen.length; count > 0; count--) {
    for (const detailBytes of count === chosen.length ? DETAIL_BYTES : DETAIL_BYTES.slice(-1)) {
      for (const advised of [chosen, chosen.slice(0, 1)]) {
        text = render(count, detailBytes, advised);
        if (fits(text)) return text;
      }
    }
  }
  while (!fits(text)) text = cut(text, Math.floor(0.9 * utf8Length(text)));
  return text;
}

/** Each side of a partition reports the other side as failed, so the reader must know who is speaking. */
function describeMinority(sender: string): string {
  const view = `as seen from ${printable(sender)}, which reaches at most half of the members`;
  return `  ${view}; the network may be split`;
}

/** The members and reasons of an alert. Deployments that do not fit get their brief summaries. */
function renderDetails(news: AlertNews, maxBytes: number): string {
  const details = describeMembers(news, { afterHeadline: true });
  if (utf8Length(details) <= maxBytes) return details;
  if (news.kind !== "deploy") return cut(details, maxBytes);
  const reasons = news.reasons.map((each) => ({ ...each, reason: each.brief ?? each.reason }));
  const briefs = describeMembers({ ...news, reasons }, { afterHeadline: true });
  return cut(briefs, Math.max(maxBytes, DEPLOY_DETAIL_BYTES));
}

/** The alerts that get their own line. Each is mapped to the similar alerts that are collapsed into it. */
function foldAudits(alerts: readonly AlertNews[]): Map<AlertNews, readonly AlertNews[]> {
  const keyOf = ({ kind, schedule, state, severity, ended, node, over }: AlertNews) =>
    JSON.stringify([kind, schedule, state, severity, ended, node, over]);
  const groups = Map.groupBy(alerts, keyOf);
  return new Map(alerts.flatMap((news): [AlertNews, AlertNews[]][] => {
    const same = groups.get(keyOf(news))!;
    if (news.kind !== "check" || same.length <= UNFOLDED_MAX[news.severity]) return [[news, []]];
    return same[0] === news ? [[news, same.slice(1)]] : [];
  }));
}

/** The indented line that counts the collapsed alerts; none if there are no such alerts. */
function describeFolded(alerts: readonly AlertNews[]): string[] {
  if (alerts[0] === undefined) return [];
  const { schedule, state } = alerts[0];
  const command = `gcheck ${state === "resolved" ? "history" : "status"} ${schedule}`;
  return [
    `  and ${alerts.length} more checks of ${schedule} on ${
      nameMembers(alerts).text
    }; "${command}" lists them`,
  ];
}

/**
 * Sorts the most urgent alerts first. Schedules alternate, so that one schedule cannot crowd out the others.
 */
function byUrgency(alerts: readonly AlertNews[]): AlertNews[] {
  const groups = Map.groupBy(alerts, (news) => `${rankUrgency(news)} ${news.schedule}`);
  return [...groups.values()].flatMap((group) => group.map((news, turn) => ({ news, turn })))
    .sort((a, b) => rankUrgency(a.news) - rankUrgency(b.news) || a.turn - b.turn)
    .map(({ news }) => news);
}

/** Sorts the alerts in the order in which a person should read them. */
function byProminence(alerts: readonly AlertNews[]): AlertNews[] {
  return byUrgency(alerts).sort((a, b) => rankProminence(a) - rankProminence(b));
}

/** As `rankUrgency`, but no recovery or warning comes before a critical alert that is still open. */
function rankProminence(news: AlertNews): number {
  return news.state === "reminder" && news.severity === "critical" ? 0.5 : rankUrgency(news);
}

/** Lower is more urgent. If a text is too long, it drops reminders first, because they are no news. */
function rankUrgency({ state, severity }: AlertNews): number {
  if (state === "resolved") return 2;
  return (state === "reminder" ? 3 : 0) + Number(severity === "warning");
}

function cut(text: string, maxBytes: number): string {
  const short = truncateUtf8(text, maxBytes).text;
  return short === text ? text : `${short}…`;
}

function clusterNote(name: string): string {
  return ` (cluster ${name})`;
}
