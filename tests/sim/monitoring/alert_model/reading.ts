/**
 * Turns what the receivers got into the messages of a trace. It reads only the documented JSON.
 * @module
 */
import { expandRanges } from "../../../../lib/model/node_patterns.ts";
import type { AlertChange } from "../../simulator/alertmanager.ts";
import { WALL_START_MS } from "../../simulator/host.ts";
import type { WebServer } from "../../simulator/web_server.ts";
import { foldCrowd } from "./crowd.ts";
import { CROWD } from "./story.ts";
import type { Level, Message } from "./trace.ts";

/** Messages within this time are sent together, as the end of a warning that became critical. */
export const TOGETHER_MS = 1_500;

/** The messages of all receivers, in the order of their times. */
export function readMessages(
  notifications: WebServer["notifications"],
  changes: readonly AlertChange[],
  crowd: number,
): Message[] {
  const posted = notifications.flatMap(({ atMs, receiver, sender, alerts }) =>
    alerts.map(({ kind, schedule, check, node, state, severity, ended, ...news }): Message => {
      const read = (groups: typeof news.reasons = []) =>
        foldCrowd(groups.flatMap(({ nodes }) => nodes.flatMap(expandRanges)), crowd);
      return {
        atMs,
        receiver,
        sender,
        subject: nameSubject(kind, schedule, check),
        node,
        state,
        level: toLevel(severity),
        nodes: news.over ? [] : read(news.reasons),
        past: read(news.past),
        flaps: news.flapping,
        isEnded: ended !== undefined,
        end: state === "resolved"
          ? { nodes: news.nodes ?? [], count: news.count, hasOthers: news.ended_earlier === true }
          : undefined,
        startedMs: readTime(news.started_at),
        endedMs: readTime(news.ended_at),
        lastedMs: news.past && Math.max(...news.past.map((each) => each.duration_ms)),
      };
    })
  );
  return [...posted, ...readAlertmanager(changes, crowd)].sort((a, b) => a.atMs - b.atMs);
}

/** A message for each change of what fires about one subject on one member. */
function readAlertmanager(changes: readonly AlertChange[], crowd: number): Message[] {
  const byMember = Map.groupBy(changes, ({ alert: { labels } }) => {
    const { alertname = "", schedule, check, node = "" } = labels;
    const subject = nameSubject(alertname.replace("gossipcheck_", ""), schedule, check);
    return `${subject}\n${node.startsWith(`${CROWD}-`) ? CROWD : node}`;
  });
  return [...byMember].flatMap(([key, all]) => {
    const [subject = "", node = ""] = key.split("\n");
    const firing = new Map<string, AlertChange["alert"]["labels"]>();
    const over = new Set<AlertChange["alert"]["labels"]>();
    const messages: Message[] = [];
    let [wasFiring, begun] = [false, [] as AlertChange["alert"]["labels"][]];
    for (const [index, { atMs, alert: { labels, annotations }, fires, sender }] of all.entries()) {
      const id = `${labels["node"]} ${labels["severity"]} ${labels["at"]}`;
      if (fires) {
        firing.set(id, labels);
        begun.push(labels);
        if (annotations?.["ended_at"] !== undefined) over.add(labels);
      } else firing.delete(id);
      if ((all[index + 1]?.atMs ?? Infinity) - atMs < TOGETHER_MS) continue;
      // Each repair is an alert of its own, which ends without a meaning.
      const isRepair = subject.startsWith("repair");
      const named = isRepair ? begun : [...firing.values()];
      const listNames = (isOver: boolean) =>
        foldCrowd(named.filter((it) => over.has(it) === isOver).map((it) => it["node"]!), crowd);
      const levels = new Set(firing.values().map((each) => toLevel(each["severity"])));
      const isFlawed = levels.size > 1 || (sender === undefined && !isRepair);
      if (!isRepair || begun.length > 0) {
        messages.push({
          atMs,
          receiver: "alertmanager",
          sender,
          subject: isFlawed ? `${subject} (expired, or with both severities)` : subject,
          node,
          state: named.length === 0 ? "resolved" : wasFiring && !isRepair ? "update" : "firing",
          level: [...levels][0] ?? toLevel(labels["severity"]),
          nodes: listNames(false),
          past: listNames(true),
          isEnded: annotations?.["ended"] !== undefined,
        });
      }
      [wasFiring, begun] = [firing.size > 0, []];
    }
    return messages;
  });
}

function nameSubject(kind: string, schedule?: string, check?: string): string {
  return `${kind} ${[schedule, check].filter(Boolean).join("/")}`.trim();
}

function readTime(text: string | undefined): number | undefined {
  return text === undefined ? undefined : Date.parse(text) - WALL_START_MS;
}

function toLevel(severity: string | undefined): Level {
  return severity === "critical" ? 2 : 1;
}
