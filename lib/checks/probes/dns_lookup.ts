/**
 * Asks name servers for records (DNS, RFC 1035). The resolver of Deno is of no use here: it reports a
 * server that refuses or fails as one without such records.
 * @module
 */
import type { HostPort } from "../../base/address.ts";
import { HostError, ServiceError, WireError } from "../../base/errors.ts";
import type { ServiceCall, Services } from "../../base/platform/services.ts";
import type { ProbeContext } from "../check_type.ts";
import {
  decodeAnswer,
  type DnsAnswer,
  type DnsQuestion,
  encodeQuestion,
  isAnswerTo,
  isTruncated,
} from "./dns_messages.ts";
import { ServiceReader } from "./stream_reader.ts";
import { readText } from "./text/read_text.ts";
import { isIpWithZone } from "./service.ts";

/** The configuration of the resolver. */
export const RESOLV_CONF = "/etc/resolv.conf";
const RESOLV_CONF_MAX_BYTES = 64 * 1024;
/** Servers of the file that count, as in the C library (resolv.conf(5)). */
const SERVERS_MAX = 3;

/** The name server to query. */
export interface Lookup {
  readonly services: Services;
  readonly server: HostPort;
  /** The time that is left. */
  call(): ServiceCall;
}

/**
 * The records of a name as texts; none if there is no such name or record. Rejects with
 * `ServiceError` if the server does not answer or reports an error, and with `ReferralError` if it
 * does not know.
 */
export async function lookUp(question: DnsQuestion, lookup: Lookup): Promise<readonly string[]> {
  const subject = `the name server ${lookup.server.hostname}`;
  const broken = (what: string, cause?: unknown) =>
    new ServiceError(`${subject} ${what}`, { failure: "broken", cause });
  let answer: DnsAnswer;
  try {
    answer = await ask(question, lookup, true);
    // Servers without EDNS say so (RFC 6891, section 7).
    if (answer.code === "FORMERR") answer = await ask(question, lookup, false);
  } catch (error) {
    throw error instanceof WireError ? broken(`sent ${error.message}`, error) : error;
  }
  if (answer.code !== "NOERROR" && answer.code !== "NXDOMAIN") {
    throw broken(`answers ${answer.code}`);
  }
  if (answer.isConclusive) return answer.records;
  throw new ReferralError(
    `${subject} does not know whether ${question.name} has a record of type ${question.type}, and ` +
      "asks no other server; name a resolver, or a server of the zone",
  );
}

/** A name server has only referred to other servers, or to an alias in another zone. */
export class ReferralError extends HostError {}

/** The name servers of the node, from `/etc/resolv.conf`. Rejects with `HostError`. */
export async function nameServers(context: ProbeContext): Promise<readonly string[]> {
  const text = await readText(RESOLV_CONF, { maxBytes: RESOLV_CONF_MAX_BYTES, context });
  const found = Array.from(
    (text ?? "").matchAll(/^[ \t]*nameserver[ \t]+([^\s#;]+)/gm),
    ([, host]) => host!,
  );
  const servers = found.filter(isIpWithZone).slice(0, SERVERS_MAX);
  if (servers.length > 0) return servers;
  throw new HostError(`${RESOLV_CONF} names no name server; expected "nameserver ADDRESS"`);
}

async function ask(question: DnsQuestion, lookup: Lookup, edns: boolean): Promise<DnsAnswer> {
  const id = crypto.getRandomValues(new Uint16Array(1))[0]!;
  const request = encodeQuestion(question, id, edns);
  const datagram = await lookup.services.ask(lookup.server, {
    ...lookup.call(),
    request: () => request,
    isAnswer: (bytes) => isAnswerTo(id, bytes),
  });
  if (!isTruncated(datagram)) return decodeAnswer(datagram, question);
  const whole = await askByTcp(request, lookup);
  if (isAnswerTo(id, whole) && !isTruncated(whole)) return decodeAnswer(whole, question);
  throw new WireError("truncated", "a truncated answer, even over TCP");
}

/** Over TCP each message follows its length (RFC 1035, section 4.2.2). */
async function askByTcp(
  request: Uint8Array,
  { services, server, call }: Lookup,
): Promise<Uint8Array> {
  const stream = await services.connect(server, call());
  try {
    await stream.write(Uint8Array.of(request.length >> 8, request.length & 0xff, ...request));
    const reader = new ServiceReader(stream);
    const [high = 0, low = 0] = await reader.bytes(2);
    return await reader.bytes(high * 256 + low);
  } finally {
    stream.close();
  }
}
