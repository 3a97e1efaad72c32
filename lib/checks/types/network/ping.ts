/**
 * Check type `ping`: sends ICMP echo requests. Deno has no ICMP sockets, so it runs the system's `ping`.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import {
  type CheckType,
  defineCheckType,
  optional,
  type ProbeContext,
  required,
  withDefault,
} from "../../check_type.ts";
import { BOOLEAN } from "../../fields/kinds.ts";
import { judge } from "../../matching/observed.ts";
import { HOST, LATENCY, latency, WITHIN } from "../../probes/service.ts";

/**
 * Sends one request a second until the first answer or the deadline. Both iputils and BusyBox support these
 * flags. The ping of iputils also exits at the first ICMP error.
 */
const SCRIPT = 'LC_ALL=C exec ping -n -c 1 -w "$GOSSIPCHECK_SECONDS" -- "$GOSSIPCHECK_HOST"';
/** Extra time for the `sleep 1` before a retry, and for ping to exit after its own deadline. */
const GRACE_MS = 3_000;
const OUTPUT_MAX_BYTES = 4_096;
/** Exit code of a shell that finds no such program. */
const NOT_FOUND = 127;

const UNKNOWN_NAME = /: (?:name or service not known|no address associated with hostname)$/im;
/** An ICMP error, which a router or the node itself sends, or the lack of a route. */
const UNREACHABLE =
  /^From \S+ icmp_seq=|: (?:network is unreachable|no route to host|host is down)/im;
/** Matches the final statistics, which ping prints only if it could send something. */
const SENT = /packets transmitted/;

/** The definition of `ping`. */
export const PING: CheckType = defineCheckType({
  name: "ping",
  seesOtherHosts: true,
  summary: "Passes if a host answers an ICMP echo request in time. The outcome is error if the " +
    "member that runs the check has no `ping` program, or is not permitted to use it.",
  fields: {
    host: required(HOST, "Name or IP address of the host."),
    reachable: withDefault(BOOLEAN, {
      default: true,
      summary: "If false, the check passes only if the host does not answer.",
    }),
    latency: optional(LATENCY, "How long the answer takes: <50ms."),
    within: {
      ...WITHIN,
      summary: "How long to wait for an answer, rounded up to whole seconds. One request is sent " +
        "each second.",
    },
  },
  readsFiles: () => false,
  comparedWith: {
    tools: ["ping of iputils 20221126"],
    notTried: ["ping of BusyBox and of inetutils"],
  },
  runs: { program: "own" },
  example: { host: "gateway.example.com", latency: "<50ms" },
  whyIgnored: (field, { reachable }) =>
    reachable === false && field === "latency" ? 'with "reachable: false"' : undefined,
  async probe({ host, reachable, latency: expected, within }, context) {
    const answer = await ping(host, within, context);
    if (!reachable) {
      if (answer.type === "unreached") return { status: "pass" };
      return answer.type === "answered"
        ? { status: "fail", reason: `${host} answers` }
        // An unknown name may be a typo in the check, so it does not count as unreachable.
        : { status: "error", reason: `${host}: the name does not exist` };
    }
    if (answer.type !== "answered") return { status: "fail", reason: answer.reason };
    return await judge({
      subject: host,
      exists: true,
      attributes: [latency(expected, answer.tookMs)],
    });
  },
});

type PingAnswer =
  | { readonly type: "answered"; readonly tookMs: number }
  | { readonly type: "unreached" | "unknown_name"; readonly reason: string };

/**
 * Pings until the host answers or the time is over. Rejects with `HostError` if ping itself does not work.
 */
async function ping(host: string, withinMs: number, context: ProbeContext): Promise<PingAnswer> {
  const { clock } = context.host.services;
  const total = Math.ceil(withinMs / 1_000);
  const startMs = clock.nowMs();
  let output = await runPing(SCRIPT, host, total, context);
  for (let seconds = total; output.isUnreachable;) {
    // Subtract one second for the sleep before the retry.
    seconds = Math.min(seconds, total - Math.round((clock.nowMs() - startMs) / 1_000)) - 1;
    if (seconds < 1) return { type: "unreached", reason: `${host}: unreachable` };
    output = await runPing(`sleep 1; ${SCRIPT}`, host, seconds, context);
  }
  const { code, text } = output;
  const took = /time[=<]([\d.]+) ?ms/.exec(text)?.[1];
  if (code === 0 && took !== undefined) return { type: "answered", tookMs: Number(took) };
  if (code === NOT_FOUND) throw new HostError("ping is not installed");
  if (UNKNOWN_NAME.test(text)) {
    return { type: "unknown_name", reason: `${host}: the name does not exist` };
  }
  if (code === 1 && SENT.test(text)) {
    return { type: "unreached", reason: `${host}: no answer within ${total} s` };
  }
  const last = text.trim().split("\n").at(-1) ?? "";
  throw new HostError(`${host}: ping failed${last === "" ? "" : `: ${last}`}`);
}

interface PingOutput {
  readonly code: number | undefined;
  readonly text: string;
  /** Whether ping ended because of an ICMP error or a missing route, possibly before its deadline. */
  readonly isUnreachable: boolean;
}

async function runPing(
  script: string,
  host: string,
  seconds: number,
  context: ProbeContext,
): Promise<PingOutput> {
  const { end, output: text } = await context.host.runShell(script, {
    id: crypto.randomUUID(),
    signal: context.signal,
    environment: { GOSSIPCHECK_HOST: host, GOSSIPCHECK_SECONDS: String(seconds) },
    timeoutMs: 1_000 * seconds + GRACE_MS,
    outputLimitBytes: OUTPUT_MAX_BYTES,
  });
  const code = end.type === "exited" ? end.code : undefined;
  return { code, text, isUnreachable: code !== undefined && code !== 0 && UNREACHABLE.test(text) };
}
