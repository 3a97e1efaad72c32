/**
 * A stand-in for Alertmanager that records when each alert begins and ends there.
 * @module
 */
import type { Feature } from "../feature.ts";
import type { Notice } from "../judge/evidence.ts";
import type { Lab } from "../lab.ts";
import { addReceiver, namesIn, record, serveHttp } from "./receiver.ts";

const PORT = 9093;
/** The default of Alertmanager's `resolve_timeout`. */
const RESOLVE_TIMEOUT_MS = 5 * 60_000;

interface PostedAlert {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations?: { readonly description?: string };
  readonly endsAt?: string;
}

/** As in Alertmanager, an alert is its set of labels, and ends if it is not posted again. */
export function alertmanager(lab: Lab): Feature {
  const active = new Map<string, { alert: PostedAlert; notice: Notice; endMs: number }>();
  const end = (key: string, sender?: string) => {
    const { notice } = active.get(key)!;
    active.delete(key);
    const isSame = ({ kind, about, nodes }: Notice) =>
      kind === notice.kind && about === notice.about && `${nodes}` === `${notice.nodes}`;
    if (active.values().some((other) => isSame(other.notice))) return;
    const nodes = notice.nodes.length === 1 ? notice.nodes : [];
    const isExpired = sender === undefined;
    record(lab, [{ ...notice, atMs: Date.now(), sender, state: "resolved", nodes, isExpired }]);
  };
  const post = (alert: PostedAlert, sender = "a member") => {
    const key = JSON.stringify(Object.entries(alert.labels).sort());
    const endMs = alert.endsAt ? Date.parse(alert.endsAt) : Date.now() + RESOLVE_TIMEOUT_MS;
    if (endMs <= Date.now()) return active.has(key) && end(key, sender);
    const notice = noticeOf(alert, sender);
    if (`${active.get(key)?.notice.nodes}` !== `${notice.nodes}`) record(lab, [notice]);
    active.set(key, { alert, notice, endMs });
  };
  return {
    prepare() {
      const url = () => `http://${lab.names.of("pager")}:${PORT}`;
      const rule = { name: "alertmanager", perMember: true, getsNoUpdates: true };
      addReceiver(lab, rule, () => ({ alertmanager: url() }));
      serveHttp(lab, PORT, (request, body, sender) => {
        if (request.method === "GET") return Response.json(Array.from(active.values(), gettable));
        for (const alert of JSON.parse(body)) post(alert, sender);
        return new Response();
      });
      setInterval(() => {
        for (const [key, { endMs }] of active) if (endMs <= Date.now()) end(key);
      }, 1000);
    },
  };
}

function gettable({ alert, endMs }: { alert: PostedAlert; endMs: number }): object {
  return { ...alert, endsAt: new Date(endMs).toISOString(), status: { state: "active" } };
}

function noticeOf({ labels, annotations }: PostedAlert, sender: string): Notice {
  return {
    atMs: Date.now(),
    receiver: "alertmanager",
    sender,
    kind: labels["alertname"]!.replace(/^gossipcheck_/, ""),
    about: [labels["schedule"], labels["check"]].filter(Boolean).join("/"),
    state: "firing",
    nodes: namesIn(labels["node"] ?? annotations?.description ?? ""),
  };
}
