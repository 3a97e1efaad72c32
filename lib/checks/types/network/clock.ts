/**
 * Check type `clock`: compares the node's clock with a time server, using simple NTP (RFC 5905, section 14),
 * or with the origin of the batch.
 * @module
 */
import { formatAddress, type HostPort } from "../../../base/address.ts";
import { type ClockOffset, clockOffset } from "../../../base/platform/clock_offset.ts";
import { formatDuration } from "../../../base/duration.ts";
import { HostError, ServiceError } from "../../../base/errors.ts";
import type { ServiceCall, Services } from "../../../base/platform/services.ts";
import { type CheckType, defineCheckType, optional, withDefault } from "../../check_type.ts";
import { quantity } from "../../fields/kinds.ts";
import { judge, measured } from "../../matching/observed.ts";
import type { Quantity } from "../../fields/quantity.ts";
import { HOST, PORT_NUMBER, serviceCall, WITHIN } from "../../probes/service.ts";

const NTP_PORT = 123;
const MESSAGE_BYTES = 48;
/** Version 4, mode 3: a client. */
const REQUEST = 0x23;
const SERVER_MODE = 4;
/** The leap indicator of a server whose clock is not set. */
const NOT_SYNCHRONIZED = 3;
const STRATUM_MAX = 15;
/** The error that a server may state for its own clock (MAXDISP). */
const ROOT_DISTANCE_MAX_SECONDS = 16;
/** Kiss codes: too many requests, and no access. */
const REFUSALS = ["RATE", "DENY", "RSTR"];
/** Offsets of fields in a message. */
const ROOT_DELAY = 4;
const ROOT_DISPERSION = 8;
const REFERENCE_ID = 12;
/** Offsets of the timestamps. The server echoes the client's timestamp in the origin field. */
const ORIGIN = 24;
const RECEIVED = 32;
const TRANSMITTED = 40;
/** The Unix epoch in NTP seconds, which count from 1900. */
const UNIX_EPOCH = 2_208_988_800;
/** NTP seconds wrap around after this time, next in 2036. */
const ERA_MS = 2 ** 32 * 1_000;

/** The definition of `clock`. */
export const CLOCK: CheckType = defineCheckType({
  name: "clock",
  summary: "Passes if the clock of the host is close enough to a reference clock. The " +
    "reference is the NTP server in `server`. Without `server`, it is the member that " +
    "`gcheck` is connected to. The outcome is error if the reference does not respond " +
    "in time, is not synchronized, or responds so slowly that the offset is uncertain.",
  fields: {
    server: optional(
      HOST,
      "Name or IP address of the NTP server. Required in a schedule. Default: the member " +
        "that `gcheck` is connected to.",
    ),
    port: withDefault(PORT_NUMBER, { default: NTP_PORT, summary: "UDP port of the time server." }),
    offset: withDefault(quantity("ms"), {
      default: "<1s",
      summary: "Allowed difference between the two clocks, in either direction.",
    }),
    within: { ...WITHIN, summary: "How long the time server has to answer." },
  },
  runs: { program: "none" },
  readsFiles: () => false,
  comparedWith: { tools: ["chrony 4.3"], notTried: ["ntpd", "the time service of Windows"] },
  describeValue: () => "Difference from the clock of the time server",
  example: { server: "pool.ntp.org", offset: "<500ms" },
  whyIgnored: (field, { server }) =>
    server === undefined && field === "within" ? 'without "server"' : undefined,
  whyUnschedulable: ({ server }) =>
    server === undefined
      ? "compares the clock with that of the origin, and a schedule has none: give it a server"
      : undefined,
  async probe({ server, port, offset, within }, context) {
    const { origin, host: { services } } = context;
    if (server === undefined && port !== NTP_PORT) {
      throw new HostError(`port ${port} needs server, the time server to ask there`);
    }
    const other = server ?? origin?.name;
    if (other === undefined) {
      throw new HostError(
        "no other member has sent this check; name a time server to compare with",
      );
    }
    const { offsetMs, marginMs } = server === undefined && origin !== undefined
      ? await origin.clockOffset()
      : await serverOffset(
        { hostname: other, port },
        { services, call: serviceCall(context, within) },
      );
    const side = offsetMs < 0 ? "ahead of" : "behind";
    return await judge({
      subject: "clock",
      exists: true,
      attributes: [
        measured("offset", {
          expected: {
            ...certainly(offset, marginMs),
            warn: offset.warn && certainly(offset.warn, marginMs),
          },
          read: () => ({ ms: Math.abs(offsetMs) }),
          text: ({ ms = 0 }) => `${formatDuration(Math.round(ms))} (${side} ${other})`,
        }),
      ],
    });
  },
});

/** Wraps a comparison so that it raises `HostError` if the measurement error could change its result. */
function certainly({ expected, matches }: Quantity, marginMs: number): Quantity {
  return {
    expected,
    matches({ ms = 0 }) {
      const offsets = [Math.max(0, ms - marginMs), ms, ms + marginMs];
      const possible = new Set(offsets.map((ms) => matches({ ms })));
      if (possible.size === 1) return possible.has(true);
      const [offset, margin] = [ms, marginMs].map((ms) => formatDuration(Math.round(ms)));
      throw new HostError(
        `the offset of the clock is ${offset}, give or take ${margin}, which does not decide ` +
          `whether it is ${expected}`,
      );
    },
  };
}

/** Compares the node's clock with that of a time server. Rejects with `HostError`. */
async function serverOffset(
  to: HostPort,
  { services, call }: { readonly services: Services; readonly call: ServiceCall },
): Promise<ClockOffset> {
  const { clock } = services;
  // Each request carries a random timestamp, which identifies the answer to it.
  const sent = new Map<string, { readonly wallMs: number; readonly atMs: number }>();
  const originOf = (message: Uint8Array) => message.subarray(ORIGIN, RECEIVED).toHex();
  let answer: Uint8Array;
  try {
    answer = await services.ask(to, {
      ...call,
      request() {
        const message = new Uint8Array(MESSAGE_BYTES);
        message[0] = REQUEST;
        const time = crypto.getRandomValues(message.subarray(TRANSMITTED));
        sent.set(time.toHex(), { wallMs: clock.wallMs(), atMs: clock.nowMs() });
        return message;
      },
      isAnswer: (bytes) => bytes.length >= MESSAGE_BYTES && sent.has(originOf(bytes)),
    });
  } catch (error) {
    // The time server is not the subject of the check, so its failure is an error and not a failed check.
    if (error instanceof ServiceError) throw new HostError(error.message, { cause: error });
    throw error;
  }
  const atMs = clock.nowMs();
  const { wallMs, atMs: sentAtMs } = sent.get(originOf(answer))!;
  const problem = problemOf(answer);
  if (problem !== undefined) throw new HostError(`${formatAddress(to)}: ${problem}`);
  return clockOffset({
    sentMs: wallMs,
    receivedMs: timeOf(answer, { at: RECEIVED, nearMs: wallMs }),
    transmittedMs: timeOf(answer, { at: TRANSMITTED, nearMs: wallMs }),
    answeredMs: wallMs + atMs - sentAtMs,
  });
}

/** Why the time in an answer must not be used (RFC 5905, sections 7.4 and 11.2). */
function problemOf(answer: Uint8Array): string | undefined {
  const [first = 0, stratum = 0] = answer;
  const kissCode = String.fromCharCode(...answer.subarray(REFERENCE_ID, REFERENCE_ID + 4));
  if (stratum === 0 && REFUSALS.includes(kissCode)) {
    return `the time server refuses the request (${kissCode})`;
  }
  const view = new DataView(answer.buffer, answer.byteOffset);
  const rootDistance = (view.getInt32(ROOT_DELAY) / 2 + view.getUint32(ROOT_DISPERSION)) / 2 ** 16;
  const isSet = (first & 7) === SERVER_MODE && first >> 6 !== NOT_SYNCHRONIZED &&
    stratum >= 1 && stratum <= STRATUM_MAX && rootDistance < ROOT_DISTANCE_MAX_SECONDS &&
    view.getBigUint64(RECEIVED) !== 0n && view.getBigUint64(TRANSMITTED) !== 0n;
  return isSet ? undefined : "the clock of the time server is not set";
}

/** Reads a timestamp as Unix milliseconds, choosing the NTP era that is closest to `nearMs`. */
function timeOf(
  message: Uint8Array,
  { at, nearMs }: { readonly at: number; readonly nearMs: number },
): number {
  const view = new DataView(message.buffer, message.byteOffset);
  const seconds = view.getUint32(at) - UNIX_EPOCH;
  const ms = 1_000 * (seconds + view.getUint32(at + 4) / 2 ** 32);
  return ms + ERA_MS * Math.round((nearMs - ms) / ERA_MS);
}
