/**
 * The receivers that speak HTTP: webhooks, Alertmanager and the heartbeat.
 * @module
 */
import { createHmac } from "node:crypto";
import { AnswerReader } from "../../checks/probes/http/http_exchange.ts";
import { authorizationOf, withoutUser } from "../../checks/probes/http/http_fields.ts";
import { HttpSender } from "../../checks/probes/http/http_sender.ts";
import { HostError } from "../../base/errors.ts";
import type { ServiceCall, Services } from "../../runtime/services.ts";
import type { AlertNews, Notification } from "../alert.ts";
import type { Endpoint } from "../receiver_settings.ts";
import { detailsOf, summaryOf } from "../wording.ts";

/** The network, and the time that an attempt may take. */
export interface Attempt extends ServiceCall {
  readonly services: Services;
}

/** A JSON body with its further headers. */
export interface Content {
  readonly body: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Posts a notification as JSON. With a secret, a header has the HMAC-SHA256 of the body. */
export function postWebhook(
  webhook: Endpoint & { readonly secret?: string },
  notification: Notification,
  attempt: Attempt,
): Promise<void> {
  // Slack and Mattermost would take <!channel> in the reason of a check for a command.
  const text = notification.text.replaceAll("&", "&amp;").replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;");
  const body = JSON.stringify({ ...notification, text });
  const signature = webhook.secret &&
    createHmac("sha256", webhook.secret).update(body).digest("hex");
  const headers = {
    "x-gossipcheck-id": notification.id,
    ...(signature && { "x-gossipcheck-signature": `sha256=${signature}` }),
  };
  return request(webhook, attempt, { body, headers });
}

/** Posts the alerts of a notification to the API v2 of Alertmanager. */
export function postAlerts(
  server: Endpoint,
  notification: Notification,
  attempt: Attempt,
): Promise<void> {
  const url = new URL(server.url);
  url.pathname = url.pathname.replace(/(\/api\/v2\/alerts)?\/*$/, "/api/v2/alerts");
  const body = JSON.stringify(notification.alerts.map((news) => postableAlert(news, notification)));
  return request({ ...server, url: url.href }, attempt, { body });
}

/** Members are no labels: Alertmanager would make a new alert whenever they change. */
function postableAlert(news: AlertNews, { at, test }: Notification): object {
  const { kind, schedule, check, severity, state } = news;
  return {
    labels: { alertname: `gossipcheck_${test ? "test" : kind}`, severity, schedule, check },
    annotations: { summary: summaryOf(news), description: detailsOf(news) },
    ...(state === "resolved" && { endsAt: at }),
  };
}

/**
 * Sends a POST, or without content a GET. It follows no redirect. Rejects with `ServiceError` or
 * `HostError`, which name the server and not the path, unless the status is 2xx.
 */
export async function request(to: Endpoint, attempt: Attempt, content?: Content): Promise<void> {
  const { services, timeoutMs, signal } = attempt;
  const url = new URL(to.url);
  const authorization = to.token === undefined ? authorizationOf(url) : `Bearer ${to.token}`;
  const first = {
    method: content ? "POST" : "GET",
    url: withoutUser(url),
    body: content?.body,
    headers: {
      ...(content && { "content-type": "application/json", ...content.headers }),
      ...(authorization && { authorization }),
    },
  };
  const endMs = services.clock.nowMs() + timeoutMs;
  const sender = new HttpSender({
    services,
    first,
    call: () => ({ signal, timeoutMs: endMs - services.clock.nowMs(), totalMs: timeoutMs }),
    proxy: to.proxy === undefined ? undefined : new URL(to.proxy),
    verify: true,
    further: [],
    address: undefined,
    client: undefined,
  });
  const stream = await sender.send(first);
  try {
    const { status } = await new AnswerReader(stream, first).head();
    if (status >= 200 && status < 300) return;
    throw new HostError(`${url.host}: it answered with status ${status}`);
  } finally {
    stream.close();
  }
}
