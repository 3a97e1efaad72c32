/**
 * Converts alerts to the format of Alertmanager's API v2. Alertmanager identifies, routes and silences alerts
 * only by their labels, so each member gets its own alert.
 * @module
 */
import { CHECK_NAME_MAX_BYTES } from "../../../base/limits.ts";
import { utf8Length } from "../../../base/utf8.ts";
import {
  type Alert,
  type AlertNews,
  type AlertSubject,
  findStartMs,
  type Incident,
  type Notification,
} from "../alert.ts";
import type { Severity } from "../../../model/check.ts";
import { type ClusterName, withoutMentions } from "../text/notification.ts";
import { ALERT_KINDS } from "../kinds.ts";
import type { Endpoint } from "../receiver_settings.ts";
import { describeLastKnown } from "../text/failed_members.ts";
import { describeMembers, groupReasons, makeLink, summarizeAlert } from "../text/wording.ts";

const PREFIX = "gossipcheck_";
/** The members that the description of a shared alert names. */
const NAMED_MEMBERS_MAX = 50;

/** An alert of the status, or only its subject if the status no longer has it. */
type About = AlertSubject & Partial<Alert> & Pick<AlertNews, "last_known">;

type Labels = Readonly<Record<string, string | undefined>>;

/** An incident as it is posted. */
export interface PostedIncident extends Incident {
  /** When it ended, in Unix milliseconds. Set only if that was before Alertmanager got it. */
  readonly untilMs?: number | undefined;
}

/** One alert of Alertmanager. Without `endsAt`, it ends by Alertmanager's `resolve_timeout`. */
export interface LabelSet {
  readonly labels: Labels;
  readonly annotations: Labels;
  readonly generatorURL?: string | undefined;
}

/** Identifies an alert of Alertmanager, which drops empty labels. */
export function labelKey({ labels }: LabelSet): string {
  return Object.keys(labels).sort()
    .reduce((text, name) => labels[name] ? `${text}${name}=${labels[name]}\0` : text, "");
}

/** The subject that some labels stand for; undefined for a test, or the alert of another program. */
export function readSubject({ alertname, schedule, check }: Labels): AlertSubject | undefined {
  const kind = ALERT_KINDS.find((each) => PREFIX + each === alertname);
  const fits = (text = "", maxBytes: number) => utf8Length(text) <= maxBytes;
  if (!fits(schedule, 64) || !fits(check, CHECK_NAME_MAX_BYTES)) return undefined;
  return kind && { kind, ...(schedule && { schedule }), ...(check && { check }) };
}

/**
 * The alert of one member, with the member's tags as labels. Each repair is a separate alert. The annotations
 * are built lazily, because most alerts are only compared.
 */
export function memberAlert(
  alert: About,
  member: PostedIncident,
  tags: Labels,
  cluster: ClusterName,
): LabelSet {
  const { node, atMs, severity } = member;
  const at = atMs === undefined ? undefined : new Date(atMs).toISOString();
  return {
    labels: Object.assign(makeLabels(alert, severity, cluster), { node, at }, tags),
    generatorURL: makeLink(alert, [member]),
    get annotations() {
      return makeAnnotations(
        makeNews(alert, severity, [member], member.untilMs !== undefined),
        node,
      );
    },
  };
}

/** One alert for several members of one severity, which only its description names. */
export function groupAlert(
  alert: About,
  incidents: readonly PostedIncident[],
  cluster: ClusterName,
): LabelSet {
  const { severity } = incidents[0]!;
  return {
    labels: makeLabels(alert, severity, cluster),
    generatorURL: makeLink(alert, incidents),
    get annotations() {
      const isOver = incidents.every(({ untilMs }) => untilMs !== undefined);
      const named = incidents.slice(0, NAMED_MEMBERS_MAX);
      const news = makeNews(alert, severity, named, isOver);
      const more = incidents.length > NAMED_MEMBERS_MAX ? '; "gcheck status" shows all' : "";
      const { summary } = makeAnnotations({ ...news, count: incidents.length });
      const annotations = makeAnnotations(news);
      return { ...annotations, summary, description: annotations.description + more };
    },
  };
}

/** The alert of `gcheck notify test`. */
export function testAlert({ alerts: [news], sender, cluster, cluster_id }: Notification): LabelSet {
  const labels = makeLabels(news!, news!.severity, { id: cluster_id, name: cluster });
  return {
    labels: { ...labels, alertname: `${PREFIX}test`, node: sender },
    annotations: makeAnnotations(news!, sender),
    generatorURL: news!.url,
  };
}

/** Where alerts are posted. */
export function alertsEndpoint(server: Endpoint): Endpoint {
  const url = new URL(server.url);
  url.pathname = url.pathname.replace(/(\/api\/v2\/alerts)?\/*$/, "/api/v2/alerts");
  return { ...server, url: url.href };
}

/** Where the firing alerts of a cluster are read. Older senders have posted some with the id "". */
export function firingEndpoint(server: Endpoint, clusterId: string): Endpoint {
  const url = new URL(alertsEndpoint(server).url);
  url.searchParams.append("filter", `alertname=~"${PREFIX}.+"`);
  url.searchParams.append("filter", `cluster_id="${clusterId}"`);
  return { ...server, url: url.href };
}

/** The alerts in a response of Alertmanager; none if it is malformed. */
export function decodeFiring(json: string): LabelSet[] {
  const isLabels = (value: unknown) =>
    value?.constructor === Object && Object.values(value).every((each) => typeof each === "string");
  try {
    return (JSON.parse(json) as LabelSet[])
      .map(({ labels, annotations = {}, generatorURL }) => (
        { labels, annotations, ...(typeof generatorURL === "string" && { generatorURL }) }
      ))
      .filter(({ labels, annotations }) => isLabels(labels) && isLabels(annotations));
  } catch {
    return [];
  }
}

function makeNews(
  alert: About,
  severity: Severity,
  incidents: readonly PostedIncident[],
  isOver: boolean,
): AlertNews {
  const state = incidents.every(({ isFlapping }) => isFlapping) ? "flapping" : "firing";
  const count = new Set(incidents.map(({ node }) => node)).size;
  const startedAtMs = findStartMs(incidents) ?? alert.seenAtMs;
  const start = startedAtMs !== undefined && { started_at: new Date(startedAtMs).toISOString() };
  const reasons = groupReasons(incidents);
  const news = { ...alert, ...start, state, severity, count, reasons } as const;
  if (!isOver) return news;
  const endMs = Math.max(...incidents.map(({ untilMs = 0 }) => untilMs));
  const lasted = incidents.map(({ sinceMs = Infinity, untilMs = 0 }) => untilMs - sinceMs);
  const past = reasons.map((group) => ({ ...group, duration_ms: Math.max(0, ...lasted) }));
  return { ...news, over: true, past, ended_at: new Date(endMs).toISOString() };
}

function makeLabels(
  { kind, schedule, check }: AlertSubject,
  severity: Severity,
  { id, name }: ClusterName,
): Labels {
  return { alertname: PREFIX + kind, severity, schedule, check, cluster: name, cluster_id: id };
}

/**
 * The annotations of an alert. Mentions are neutralized, because Alertmanager forwards annotations to chat
 * services unchanged.
 */
function makeAnnotations(news: AlertNews, node?: string): Labels {
  return {
    summary: withoutMentions(summarizeAlert({ ...news, node })),
    description: withoutMentions([describeMembers(news), ...describeLastKnown(news)].join("; ")),
    ...(news.description && { check_description: withoutMentions(news.description) }),
    // A `startsAt` in the past would end Alertmanager's `group_wait` at the first member.
    ...(news.started_at && { started_at: news.started_at }),
    ...(news.ended_at && { ended_at: news.ended_at }),
  };
}
