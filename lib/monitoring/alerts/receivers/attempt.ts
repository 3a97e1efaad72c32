/**
 * One attempt to reach a receiver: what it needs, and how it fails.
 * @module
 */
import type { HostPort } from "../../../base/address.ts";
import { errorText } from "../../../base/errors.ts";
import { printable } from "../../../base/printable.ts";
import { truncateUtf8 } from "../../../base/utf8.ts";
import type { TlsTrust } from "../../../checks/probes/tls/tls_trust.ts";
import type { ServiceCall } from "../../../base/platform/services.ts";

/** How long a request or a command may take, unless its receiver has a `timeout`. */
export const SEND_TIMEOUT_MS = 30_000;
/** Maximum length of the reason of a failed attempt. */
export const ERROR_MAX_BYTES = 300;

/** The network, the CAs of the receiver, and the time that an attempt may take. */
export interface Attempt extends ServiceCall, TlsTrust {}

/** Why an attempt has failed. */
export interface DeliveryFailure {
  /**
   * - `outage`: the receiver accepts nothing now.
   * - `refusal`: the receiver does not accept this message.
   * - `forbidden`: either an outage or a refusal. Trying a shorter message shows which.
   * - `partial`: a mail has reached only some of its recipients.
   */
  readonly type: "outage" | "refusal" | "forbidden" | "partial";
  /** One printable line. */
  readonly reason: string;
  /** Whether it is certain that an `outage` has kept the message from the receiver. */
  readonly isUnsent?: boolean;
  /** The delay that the receiver requests in `Retry-After`. */
  readonly retryAfterMs?: number;
  /** For `partial`: the recipients that may accept the mail later. */
  readonly deferred?: readonly string[];
}

/** Ends an attempt with a failure of its own type. Any other error is an outage. */
export class DeliveryError extends Error {
  readonly details: Omit<DeliveryFailure, "reason">;

  constructor(message: string, details: Omit<DeliveryFailure, "reason">) {
    super(message);
    this.details = details;
  }
}

/** The host and the port of a URL of HTTP or SMTP. */
export function findServer(url: string): HostPort {
  const { protocol, hostname, port, username } = new URL(url);
  const ports = { "http:": 80, "https:": 443, "smtps:": 465, "smtp:": username ? 587 : 25 };
  return {
    hostname: hostname.replace(/^\[(.*)\]$/, "$1"),
    port: Number(port) || ports[protocol as keyof typeof ports],
  };
}

/** The failure of an attempt that has thrown an error. */
export function toFailure(error: unknown): DeliveryFailure {
  const reason = truncateUtf8(printable(errorText(error)), ERROR_MAX_BYTES).text;
  return { reason, ...error instanceof DeliveryError ? error.details : { type: "outage" } };
}
