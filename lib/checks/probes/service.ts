/**
 * What the checks of network services have in common: fields, timeout, and which outcome an error is.
 * @module
 */
import { isIp, splitHostPort, toAsciiName } from "../../base/address.ts";
import { quote } from "../../base/quote.ts";
import type { FieldValue, Outcome } from "../../model/check.ts";
import { formatDuration } from "../../base/duration.ts";
import { AddressError, ServiceError, UsageError } from "../../base/errors.ts";
import { SERVICE_TIMEOUT_MS } from "../../base/limits.ts";
import type { ServiceCall } from "../../base/platform/services.ts";
import { type FieldDefinition, type ProbeContext, withDefault } from "../check_type.ts";
import { duration, integer, type Kind, quantity, TEXT } from "../fields/kinds.ts";
import { type Attribute, measured } from "../matching/observed.ts";
import type { Quantity } from "../fields/quantity.ts";

/** A DNS name in its ASCII form, or an IP address without brackets; a link-local one with its zone: `fe80::1%eth0`. */
export const HOST: Kind<string> = {
  name: "host",
  schema: { type: "string", minLength: 1, maxLength: 253 },
  read(value: FieldValue) {
    const text = TEXT.read(value);
    if (isIpWithZone(text)) return text;
    try {
      const name = /[:\p{Cc}]/u.test(text) ? undefined : toAsciiName(text);
      if (name !== undefined) return splitHostPort(name, { defaultPort: 1 }).hostname;
    } catch (error) {
      if (!(error instanceof AddressError)) throw error;
    }
    throw new UsageError(`is ${quote(text)}; expected a name or an IP address, without a port`);
  },
};

/** Whether a text is an IP address; one of IPv6 may have a zone. */
export function isIpWithZone(text: string): boolean {
  return isIp(text.includes(":") ? text.replace(/%[\w.-]{1,15}$/, "") : text);
}

/** The number of a TCP or UDP port. */
export const PORT_NUMBER: Kind<number> = integer({ least: 1, most: 65_535 });

/** How long something took. */
export const LATENCY: Kind<Quantity> = quantity("ms");

/** The field `within`: how long a check waits for a service. */
export const WITHIN: FieldDefinition<number> & { default: FieldValue } = withDefault(
  duration({ leastMs: 1 }),
  {
    default: formatDuration(SERVICE_TIMEOUT_MS),
    summary: "Time limit for the response. It should be shorter than the check's `timeout`.",
  },
);

/** How long a check waits for a service; default: `SERVICE_TIMEOUT_MS`. */
export function serviceCall(
  { signal, graceMs }: ProbeContext,
  timeoutMs = SERVICE_TIMEOUT_MS,
): ServiceCall {
  return graceMs
    ? { timeoutMs: timeoutMs + graceMs, totalMs: timeoutMs, signal }
    : { timeoutMs, signal };
}

/** Starts a timeout that several calls share. Each call gets the remaining time. */
export function sharedCalls(
  { host, signal, graceMs = 0 }: ProbeContext,
  timeoutMs: number,
): () => ServiceCall {
  const { clock } = host.services;
  const endMs = clock.nowMs() + timeoutMs + graceMs;
  return () => ({ timeoutMs: Math.max(0, endMs - clock.nowMs()), totalMs: timeoutMs, signal });
}

/** The outcome of `judge`, or `fail` if the service does not work. */
export async function judgeService(judge: () => Promise<Outcome>): Promise<Outcome> {
  try {
    return await judge();
  } catch (error) {
    if (error instanceof ServiceError) return { status: "fail", reason: error.message };
    throw error;
  }
}

/** How long a service took, to be compared with the field `latency`. */
export function latency(expected: Quantity | undefined, ms: number): Attribute {
  const text = () => formatDuration(Math.round(ms));
  return measured("latency", { expected, read: () => ({ ms }), text, isAlwaysReported: true });
}
