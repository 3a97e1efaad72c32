/**
 * Delivers a notification to a receiver of any kind.
 *
 * Invariants:
 * - Each call makes one attempt and never rejects. Retries are the caller's job.
 * - Every attempt has a deadline, and ends when the node stops.
 * - An HTTP error names the server, but not the path, token or header values, which may be secrets. Redirects
 *   are not followed.
 * - `isUnsent` is set only if the message was not sent completely, or the receiver has rejected it. Every
 *   HTTP status other than 2xx, 500, 502 and 504 counts as a rejection.
 * @module
 */
import { endText } from "../../../model/check.ts";
import { requiredCertificates } from "../../../checks/probes/tls/pem_files.ts";
import type { Host } from "../../../base/platform/host.ts";
import type { Timers } from "../../../base/platform/runtime.ts";
import type { Services } from "../../../base/platform/services.ts";
import type { Notification } from "../alert.ts";
import type { Endpoint, Receiver } from "../receiver_settings.ts";
import { alertsEndpoint, testAlert } from "./alertmanager.ts";
import {
  type Attempt,
  DeliveryError,
  type DeliveryFailure,
  ERROR_MAX_BYTES,
  findServer,
  SEND_TIMEOUT_MS,
  toFailure,
} from "./attempt.ts";
import { type HttpDelivery, postWebhook, request, type Response } from "./http.ts";

/** `EX_DATAERR` of sysexits.h: the exit code by which a command refuses a notification. */
const REFUSED_STATUS = 65;
const CONNECT_TIMEOUT_MS = 10_000;
/** The default timeout on a slow node, which may read a response late, and would then send a duplicate. */
const SLOW_TIMEOUT_MS = 2 * SEND_TIMEOUT_MS;

/**
 * Called after the receiver's server has accepted the connection, or before a command runs. If it resolves
 * with false, the attempt fails without sending anything.
 */
export type IsStillDue = () => Promise<boolean>;

/** The client for all kinds of receivers. Each method makes one attempt, and never rejects. */
export interface ReceiverClient {
  /** Sends a notification; Alertmanager gets only tests this way. Undefined if it was accepted. */
  deliver(
    receiver: Receiver,
    notification: Notification,
    isStillDue?: IsStillDue,
  ): Promise<DeliveryFailure | undefined>;
  /** Connects to the server of a receiver, and sends nothing. Undefined if that works, or it has none. */
  reach(receiver: Receiver): Promise<DeliveryFailure | undefined>;
  /** Sends a request of HTTP. */
  request(
    to: Endpoint,
    request?: HttpDelivery,
    isStillDue?: IsStillDue,
  ): Promise<Response | DeliveryFailure>;
}

/** Sends from a host; `signal` ends the attempts. `isSlow` says whether this node lacks CPU time. */
export function receiverClient(
  host: Host,
  timers: Timers,
  signal: AbortSignal,
  isSlow: () => boolean = () => false,
): ReceiverClient {
  const findTimeoutMs = (timeoutMs?: number) =>
    timeoutMs ?? (isSlow() ? SLOW_TIMEOUT_MS : SEND_TIMEOUT_MS);
  const attempt = async (
    { caFile, timeoutMs }: Pick<Endpoint, "caFile" | "timeoutMs">,
    isStillDue: IsStillDue | undefined,
  ): Promise<Attempt> => ({
    services: isStillDue ? askAfterConnect(host.services, isStillDue) : host.services,
    further: caFile === undefined ? [] : await requiredCertificates(caFile, { host, signal }),
    timeoutMs: findTimeoutMs(timeoutMs),
    signal,
  });
  const send = async (
    receiver: Receiver,
    notification: Notification,
    isStillDue?: IsStillDue,
  ): Promise<unknown> => {
    switch (receiver.kind) {
      case "webhook":
        return postWebhook(receiver, notification, await attempt(receiver, isStillDue));
      case "alertmanager": {
        const body = JSON.stringify([testAlert(notification)]);
        return request(alertsEndpoint(receiver), { body }, await attempt(receiver, isStillDue));
      }
      case "email": {
        const { sendMail } = await import("./email.ts");
        return sendMail(receiver, notification, { ...await attempt(receiver, isStillDue), timers });
      }
      case "command":
        if (await isStillDue?.() === false) throw outdated();
        return pipe(
          { ...receiver, timeoutMs: findTimeoutMs(receiver.timeoutMs) },
          notification,
          host,
          signal,
        );
    }
  };
  return {
    deliver: (receiver, notification, isStillDue) =>
      send(receiver, notification, isStillDue).then(() => undefined, toFailure),
    async reach(receiver) {
      if (receiver.kind === "command") return undefined;
      const to = findServer(
        receiver.kind === "email" ? receiver.smtp : receiver.proxy ?? receiver.url,
      );
      return await host.services.connect(to, { timeoutMs: CONNECT_TIMEOUT_MS, signal })
        .then((stream) => void stream.close(), toFailure);
    },
    request: (to, content = {}, isStillDue) =>
      attempt(to, isStillDue).then((each) => request(to, content, each)).catch(toFailure),
  };
}

function askAfterConnect(services: Services, isStillDue: IsStillDue): Services {
  return {
    clock: services.clock,
    awaitTurn: (ended) => services.awaitTurn(ended),
    trustedCertificates: () => services.trustedCertificates(),
    addresses: (hostname, call) => services.addresses(hostname, call),
    ask: (to, question) => services.ask(to, question),
    async connect(to, options) {
      const stream = await services.connect(to, options);
      if (await isStillDue()) return stream;
      stream.close();
      throw outdated();
    },
  };
}

function outdated(): DeliveryError {
  const details = { type: "outage", isUnsent: true } as const;
  return new DeliveryError("it was no longer due when the receiver could be reached", details);
}

/** Runs a command with the notification as one line of JSON on its stdin. */
async function pipe(
  { command, timeoutMs }: { readonly command: string; readonly timeoutMs: number },
  notification: Notification,
  host: Host,
  signal: AbortSignal,
): Promise<void> {
  const quoted = `'${JSON.stringify(notification).replaceAll("'", "\\u0027")}'`;
  const { end, output } = await host.runShell(`printf '%s\\n' ${quoted} | (\n${command}\n)`, {
    id: `notify-${crypto.randomUUID()}`,
    environment: {},
    timeoutMs,
    outputLimitBytes: ERROR_MAX_BYTES,
    signal,
  });
  if (end.type === "exited" && end.code === 0) return;
  throw new DeliveryError(
    [`the command failed (${endText(end)})`, output.trim()].filter(Boolean).join(": "),
    { type: end.type === "exited" && end.code === REFUSED_STATUS ? "refusal" : "outage" },
  );
}
