/**
 * Check type `dns`: asks a name server for records.
 * @module
 */
import { ipToBytes, isIp, toAsciiName } from "../../../base/address.ts";
import { HostError, ServiceError, UsageError } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import {
  type CheckType,
  defineCheckType,
  optional,
  type ProbeContext,
  required,
  withDefault,
} from "../../check_type.ts";
import { lookUp, nameServers, ReferralError } from "../../probes/dns_lookup.ts";
import { type DnsQuestion, RECORD_TYPES } from "../../probes/dns_messages.ts";
import { BOOLEAN, choice, type Kind, MATCHER, TEXT } from "../../fields/kinds.ts";
import type { Matcher } from "../../matching/matcher.ts";
import { NAMES_MATCHER } from "../../matching/name_matchers.ts";
import { judge } from "../../matching/observed.ts";
import {
  HOST,
  judgeService,
  LATENCY,
  latency,
  PORT_NUMBER,
  serviceCall,
  sharedCalls,
  WITHIN,
} from "../../probes/service.ts";

/** Labels of at most 63 characters (RFC 1035, section 2.3.4); some begin with an underscore. */
const NAME_PATTERN = /^([a-z0-9_*-]{1,63}(\.|$))+$/i;
const DNS_PORT = 53;
const NAME_MAX_LENGTH = 254;
/** The timeout for one of several name servers in resolv.conf, after which the next one is tried. */
const SERVER_TIMEOUT_MS = 3_000;

/** A DNS name, or an IP address for a reverse lookup. */
const DNS_NAME: Kind<string> = {
  name: "name",
  schema: { type: "string", minLength: 1, maxLength: NAME_MAX_LENGTH },
  read(value) {
    const text = TEXT.read(value);
    const name = toAsciiName(text) ?? text;
    const isName = name.length <= NAME_MAX_LENGTH && NAME_PATTERN.test(name);
    if (isName || isIp(name)) return name.replace(/\.$/, "");
    throw new UsageError(`is ${quote(text)}; expected a name such as www.example.com`);
  },
};

/** The record types whose values are compared case-sensitively. */
const WITH_TEXT: readonly string[] = ["CAA", "TXT"];

/** A matcher of records. `ofNames` is its variant for records that contain names or addresses. */
const ANSWERS: Kind<Matcher & { readonly ofNames?: Matcher }> = {
  ...MATCHER,
  read: (value) => ({ ...MATCHER.read(value), ofNames: NAMES_MATCHER.read(value) }),
};

/** The definition of `dns`. */
export const DNS: CheckType = defineCheckType({
  name: "dns",
  seesOtherHosts: true,
  summary: "Passes if a DNS record exists and has the expected values. If you give `server`, " +
    "the check asks that server, and fails if it does not respond in time. Without " +
    "`server`, the check asks the servers in /etc/resolv.conf, and the outcome is error " +
    "if none of them responds. The outcome is also error if the answer is only a " +
    "referral to another server.",
  fields: {
    name: required(DNS_NAME, "The fully qualified name; no search domain is added."),
    record: withDefault(choice(...RECORD_TYPES, "address"), {
      default: "A",
      summary: "Record type. With PTR, `name` can be an IP address. The special type `address` " +
        "looks up both A and AAAA records. If you set neither `server` nor `port`, " +
        "`address` uses the host's resolver, which also reads /etc/hosts.",
    }),
    answers: optional(
      ANSWERS,
      "Expected records, as `dig +short` shows them. Write a TXT record as one string " +
        "without quotes. If you give a list, the answer may contain other records too. " +
        "Letter case, a trailing dot and the notation of an address are ignored.",
    ),
    absent: withDefault(BOOLEAN, {
      default: false,
      summary: "If true, the check passes if the server says that there is no such record. The " +
        "outcome is error if the server does not answer, or reports an error.",
    }),
    server: optional(HOST, "Name server to ask."),
    port: withDefault(PORT_NUMBER, { default: DNS_PORT, summary: "Port of the name server." }),
    latency: optional(LATENCY, "How long the answer takes."),
    within: WITHIN,
  },
  runs: { program: "none" },
  readsFiles: () => false,
  addition: {
    fieldsOf: (name) => ({ name }),
    observed: ["answers"],
    missing: { absent: true },
  },
  comparedWith: { tools: ["dig 9.18", "nsd 4.6", "unbound 1.17"], notTried: ["systemd-resolved"] },
  example: { name: "www.example.com", answers: ["192.0.2.10"], server: "ns1.example.com" },
  whyIgnored: (field, { absent }) =>
    absent === true && field === "answers" ? 'with "absent"' : undefined,
  async probe({ name, record: type, answers, absent, ...expected }, context) {
    const { clock } = context.host.services;
    await context.awaitTurn?.();
    const probe = async () => {
      const startMs = clock.nowMs();
      const records = await recordsOf({ name, type }, { ...expected, context });
      const took = latency(expected.latency, clock.nowMs() - startMs);
      const subject = `${type} record of ${name}`;
      // The answer that there is no record has a latency too.
      if (absent && records.length === 0) {
        return await judge({ subject, exists: true, attributes: [took] });
      }
      const matcher = WITH_TEXT.includes(type) ? answers : answers?.ofNames ?? answers;
      return await judge({
        subject,
        exists: records.length > 0,
        absent,
        attributes: [{
          name: "answer",
          expected: matcher,
          read: () => records,
          isHidden: context.hasSecret?.("answers"),
        }, took],
      });
    };
    if (!absent) return await judgeService(probe);
    // With `absent`, an unreachable server is an error and not a failure: the record may or may not exist.
    return await probe().catch((cause) => {
      throw cause instanceof ServiceError ? new HostError(cause.message, { cause }) : cause;
    });
  },
});

/** The name server to query, and the time limit. */
interface Asking {
  readonly server: string | undefined;
  readonly port: number;
  readonly within: number;
  readonly context: ProbeContext;
}

async function recordsOf(
  { name, type }: { readonly name: string; readonly type: DnsQuestion["type"] | "address" },
  asking: Asking,
): Promise<readonly string[]> {
  const { server, port, within, context } = asking;
  if (type !== "address") {
    const asked = type === "PTR" && isIp(name) ? reverseName(name) : name;
    return await answersTo({ name: asked, type }, asking);
  }
  if (server === undefined && port === DNS_PORT) {
    return await context.host.services.addresses(name, serviceCall(context, within));
  }
  const types = ["A", "AAAA"] as const;
  return (await Promise.all(types.map((type) => answersTo({ name, type }, asking)))).flat();
}

async function answersTo(
  question: DnsQuestion,
  { server, port, within, context }: Asking,
): Promise<readonly string[]> {
  const { services } = context.host;
  const ask = (hostname: string, timeoutMs: number) =>
    lookUp(question, {
      services,
      server: { hostname, port },
      call: sharedCalls(context, timeoutMs),
    });
  if (server !== undefined) return await ask(server, within);
  const failures: string[] = [];
  const servers = await nameServers(context);
  for (const hostname of servers) {
    try {
      return await ask(hostname, servers.length > 1 ? Math.min(within, SERVER_TIMEOUT_MS) : within);
    } catch (error) {
      if (!(error instanceof ServiceError || error instanceof ReferralError)) throw error;
      failures.push(error.message);
    }
  }
  throw new HostError(`cannot look up ${quote(question.name)}: ${failures.join("; ")}`);
}

/** The name for the reverse lookup of an address (RFC 1035, section 3.5; RFC 3596). */
function reverseName(address: string): string {
  const bytes = ipToBytes(address);
  return bytes.length === 4
    ? `${bytes.toReversed().join(".")}.in-addr.arpa`
    : `${[...bytes.toHex()].toReversed().join(".")}.ip6.arpa`;
}
