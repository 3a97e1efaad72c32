/**
 * The requests to webhooks, Alertmanager and the heartbeat.
 * @module
 */
import { createHmac } from "node:crypto";
import { errorText } from "../../../base/errors.ts";
import { AnswerReader, type HttpHead } from "../../../checks/probes/http/http_exchange.ts";
import { authorizationOf, withoutUser } from "../../../checks/probes/http/http_fields.ts";
import { HttpSender } from "../../../checks/probes/http/http_sender.ts";
import type { Notification } from "../alert.ts";
import { escapeForChat } from "../text/notification.ts";
import type { Endpoint, Webhook } from "../receiver_settings.ts";
import { type Attempt, DeliveryError, type DeliveryFailure } from "./attempt.ts";

/**
 * The 4xx statuses that are caused by the URL, the credentials or the timing, and so would affect every
 * message.
 */
const OUTAGES = new Set([401, 404, 405, 407, 408, 410, 421, 423, 425, 429]);
/** Ambiguous: it can mean a wrong token, or that a web application firewall has rejected this text. */
const FORBIDDEN = 403;
/** The statuses that a server or its proxy may return even though the message was delivered. */
const MAY_HAVE_ARRIVED = new Set([500, 502, 504]);
/** The errors of Slack's API that it may return even though the message was delivered. */
const CHAT_MAY_HAVE_ARRIVED = new Set(["fatal_error", "internal_error"]);
/** The errors of Slack's API that would affect every message. */
const CHAT_OUTAGES = new Set([
  ...CHAT_MAY_HAVE_ARRIVED,
  "account_inactive",
  "channel_not_found",
  "invalid_auth",
  "is_archived",
  "missing_scope",
  "not_authed",
  "not_in_channel",
  "rate_limited",
  "ratelimited",
  "service_unavailable",
  "token_expired",
  "token_revoked",
]);
const CHAT_RESPONSE_MAX_BYTES = 64 * 1024;
const RETRY_AFTER_MAX_MS = 3_600_000;
/** A word of a header or a template that may be a key. */
const LIKE_KEY = /[\w+/=-]{12,}/g;

type Rejection = Pick<DeliveryFailure, "type" | "isUnsent">;

/** A POST of JSON, or without a body a GET. */
export interface HttpDelivery {
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Texts that an error must not repeat. */
  readonly secrets?: readonly string[];
  /** How long the body of the response may be. Default: it is not read. */
  readonly responseMaxBytes?: number;
  /** Whether a JSON response with `"ok": false` is a failure, even with a status of 2xx. */
  readonly checksOk?: boolean;
}

/** A response with a status of 2xx. */
export interface Response {
  /** Empty if it was not read, or is too long. */
  readonly body: string;
  /** The time by the server's clock, if it sends one. */
  readonly dateMs: number | undefined;
}

/** Posts a notification. With a secret, a header has the HMAC-SHA256 of the body. */
export async function postWebhook(
  webhook: Webhook,
  notification: Notification,
  attempt: Attempt,
): Promise<Response> {
  const body = await makeBody(webhook, notification);
  const signature = webhook.secret &&
    createHmac("sha256", webhook.secret).update(body).digest("hex");
  const headers = {
    ...webhook.headers,
    "x-gossipcheck-id": notification.id,
    ...(signature && { "x-gossipcheck-signature": `sha256=${signature}` }),
  };
  const secrets = [...Object.values(webhook.headers ?? {}), webhook.body ?? ""]
    .flatMap((text) => text.match(LIKE_KEY) ?? []);
  return await request(webhook, { body, headers, secrets, checksOk: true }, attempt);
}

/**
 * The request body. A template error counts as a refusal, so that it does not block the next notification.
 */
async function makeBody(webhook: Webhook, notification: Notification): Promise<string> {
  if (webhook.body === undefined) {
    return JSON.stringify({ ...notification, text: escapeForChat(notification.text) });
  }
  const { renderBody } = await import("./body.ts");
  try {
    return renderBody(webhook, notification);
  } catch (error) {
    throw new DeliveryError(errorText(error), { type: "refusal" });
  }
}

/**
 * Sends a request, and follows no redirect. Rejects with `DeliveryError`, `ServiceError` or
 * `HostError`, which name the server and not the path, unless the server accepts the request.
 */
export async function request(
  to: Endpoint,
  { body, headers, secrets = [], responseMaxBytes, checksOk }: HttpDelivery,
  { services, further, timeoutMs, signal }: Attempt,
): Promise<Response> {
  const url = new URL(to.url);
  const authorization = to.token === undefined ? authorizationOf(url) : `Bearer ${to.token}`;
  const first = {
    method: body === undefined ? "GET" : "POST",
    url: withoutUser(url),
    body,
    headers: {
      ...(body !== undefined && { "content-type": "application/json" }),
      ...headers,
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
    further,
    address: undefined,
    client: undefined,
  });
  const stream = await sender.send(first).catch((error) => {
    throw new DeliveryError(errorText(error), { type: "outage", isUnsent: true });
  });
  try {
    const reader = new AnswerReader(stream, first);
    const head = await reader.head();
    const text = async (maxBytes?: number) =>
      new TextDecoder().decode(await reader.body(head, maxBytes));
    const { status } = head;
    const dateMs = Date.parse(head.headers.get("date")?.[0] ?? "") || undefined;
    const makeError = (answer: string, rejection: Rejection) => {
      const said = quoteBody(answer, url, [authorization, to.token, ...secrets]);
      return new DeliveryError(
        `${url.host}: it answered with status ${status}${said && `: ${said}`}`,
        { ...rejection, retryAfterMs: retryAfterMs(head, dateMs ?? services.clock.wallMs()) },
      );
    };
    if (status < 200 || status >= 300) {
      const answer = await text().catch(() => "");
      throw makeError(answer, {
        type: classifyStatus(status),
        isUnsent: !MAY_HAVE_ARRIVED.has(status),
      });
    }
    if (checksOk && isJson(head)) {
      // If the body breaks off, the status decides, because a retry would probably send a duplicate.
      const answer = await text(CHAT_RESPONSE_MAX_BYTES).catch(() => "");
      const rejection = findChatRejection(answer);
      if (rejection !== undefined) throw makeError(answer, rejection);
      return { body: answer, dateMs };
    }
    return { body: responseMaxBytes ? await text(responseMaxBytes) : "", dateMs };
  } finally {
    stream.close();
  }
}

function isJson({ headers }: HttpHead): boolean {
  return /^application\/json\b/i.test(headers.get("content-type")?.[0] ?? "");
}

/** Classifies a body with `"ok": false`. An unknown error is a refusal, which blocks no other message. */
function findChatRejection(body: string): Rejection | undefined {
  let answer: { readonly ok?: unknown; readonly error?: unknown } | null;
  try {
    answer = JSON.parse(body);
  } catch {
    return undefined;
  }
  if (answer?.ok !== false) return undefined;
  const code = typeof answer.error === "string" ? answer.error : "";
  return {
    type: CHAT_OUTAGES.has(code) ? "outage" : "refusal",
    isUnsent: !CHAT_MAY_HAVE_ARRIVED.has(code),
  };
}

function classifyStatus(status: number): DeliveryFailure["type"] {
  if (status === FORBIDDEN) return "forbidden";
  return status >= 400 && status < 500 && !OUTAGES.has(status) ? "refusal" : "outage";
}

/** The header has seconds or a date (RFC 9110, section 10.2.3). */
function retryAfterMs({ headers }: HttpHead, nowMs: number): number {
  const value = headers.get("retry-after")?.[0] ?? "";
  const delayMs = /^[\d.]+$/.test(value) ? Number(value) * 1_000 : Date.parse(value) - nowMs;
  return delayMs > 0 ? Math.min(delayMs, RETRY_AFTER_MAX_MS) : 0;
}

/**
 * The start of a response body, on one line and with secrets removed. Error pages often echo the request, and
 * every token can read this text in the status.
 */
function quoteBody(body: string, url: URL, secrets: readonly (string | undefined)[]): string {
  const paths = [url.pathname, url.search].flatMap((part) => [part, encodeURIComponent(part)]);
  const parts = [...url.pathname.split("/"), ...url.searchParams.values()];
  const hidden = [
    ...secrets,
    ...paths.filter((path) => !/^(\/|%2F)$/.test(path)),
    ...parts.filter(({ length }) => length >= 8),
  ].reduce<string>((text, secret) => secret ? text.replaceAll(secret, "…") : text, body);
  const start = hidden.slice(0, 4_000);
  return (/^\s*</.test(start) ? start.replaceAll(/<[^>]*>/g, " ") : start)
    .replaceAll(/\s+/g, " ").trim();
}
