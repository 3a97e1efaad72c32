/**
 * Delivers a notification to a receiver of any kind.
 * @module
 */
import { endText } from "../../model/check.ts";
import { errorText, HostError } from "../../base/errors.ts";
import type { Host } from "../../runtime/host.ts";
import { printable } from "../../base/printable.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import type { Notification } from "../alert.ts";
import type { Receiver } from "../receiver_settings.ts";
import { type Attempt, postAlerts, postWebhook, request } from "./http.ts";

/** How long one attempt may take. */
export const SEND_TIMEOUT_MS = 10_000;
/** Maximum length of the reason of a failed attempt. */
export const ERROR_MAX_BYTES = 300;

/** The way out of a node. Each method resolves with the reason if it fails, and never rejects. */
export interface Outlet {
  /** Makes one attempt to send a notification. */
  deliver(receiver: Receiver, notification: Notification): Promise<string | undefined>;
  /** Calls the URL of the heartbeat. */
  beat(url: string): Promise<string | undefined>;
}

/** What the receivers need of a host. */
export type Machine = Pick<Host, "services" | "runShell">;

/** The outlet of a host; `signal` ends the attempts. */
export function outletOf(host: Machine, signal: AbortSignal): Outlet {
  const attempt = (): Attempt => ({ services: host.services, timeoutMs: SEND_TIMEOUT_MS, signal });
  const send = async (receiver: Receiver, notification: Notification): Promise<void> => {
    switch (receiver.kind) {
      case "webhook":
        return postWebhook(receiver, notification, attempt());
      case "alertmanager":
        return postAlerts(receiver, notification, attempt());
      case "email":
        return (await import("./email.ts")).sendMail(receiver, notification, attempt());
      case "command":
        return pipe(receiver.command, notification, host, signal);
    }
  };
  return {
    deliver: (receiver, notification) => failureOf(send(receiver, notification)),
    beat: (url) => failureOf(request({ url }, attempt())),
  };
}

function failureOf(attempt: Promise<void>): Promise<string | undefined> {
  return attempt.then(
    () => undefined,
    (error) => truncateUtf8(printable(errorText(error)), ERROR_MAX_BYTES).text,
  );
}

/** Runs a command with the notification as one line of JSON on its stdin. */
async function pipe(
  command: string,
  notification: Notification,
  host: Machine,
  signal: AbortSignal,
): Promise<void> {
  const quoted = `'${JSON.stringify(notification).replaceAll("'", "\\u0027")}'`;
  const { end, output } = await host.runShell(`printf '%s\\n' ${quoted} | (\n${command}\n)`, {
    id: `notify-${crypto.randomUUID()}`,
    environment: {},
    timeoutMs: SEND_TIMEOUT_MS,
    outputLimitBytes: ERROR_MAX_BYTES,
    signal,
  });
  if (end.type === "exited" && end.code === 0) return;
  throw new HostError(
    [`the command failed (${endText(end)})`, output.trim()].filter(Boolean).join(": "),
  );
}
