/**
 * Asks name servers for records (DNS, RFC 1035). The resolver of Deno is of no use here: it reports a
 * server that refuses or fails as one without such records.
 * @module
 */
import { isIp } from "../address.ts";
import { HostError, ServiceError, WireError } from "../errors.ts";
import type { ServiceCall, Services } from "../services.ts";
import type { ProbeContext } from "./check_type.ts";
import { decodeAnswer, type DnsQuestion, encodeQuestion, isAnswerTo } from "./dns_messages.ts";
import { readText } from "./read_text.ts";

/** A name server. */
export interface NameServer {
  readonly hostname: string;
  readonly port: number;
}

const RESOLV_CONF = "/etc/resolv.conf";
const RESOLV_CONF_MAX_BYTES = 64 * 1024;
/** Servers of the file that count, as in the C library (resolv.conf(5)). */
const SERVERS_MAX = 3;
/**
 * The records of a name as texts; none if there is no such name or record. Rejects with
 * `ServiceError` if the server does not answer, or reports an error.
 */
export async function lookUp(
  question: DnsQuestion,
  { services, server, call }: {
    readonly services: Services;
    readonly server: NameServer;
    readonly call: ServiceCall;
  },
): Promise<readonly string[]> {
  const id = crypto.getRandomValues(new Uint16Array(1))[0]!;
  const request = encodeQuestion(question, id);
  const broken = (what: string, cause?: unknown) =>
    new ServiceError(`the name server ${server.hostname} ${what}`, { failure: "broken", cause });
  const bytes = await services.ask(server, {
    ...call,
    request: () => request,
    isAnswer: (bytes) => isAnswerTo(id, bytes),
  });
  try {
    let answer = decodeAnswer(bytes, question.type);
    if (answer.isTruncated) {
      const whole = await askByTcp(request, { services, server, call });
      answer = decodeAnswer(whole, question.type);
    }
    if (answer.code === "NOERROR" || answer.code === "NXDOMAIN") return answer.records;
    throw broken(`answers ${answer.code}`);
  } catch (error) {
    throw error instanceof WireError ? broken(`sent ${error.message}`, error) : error;
  }
}

/** The name servers of the node, from `/etc/resolv.conf`. Rejects with `HostError`. */
export async function nameServers(context: ProbeContext): Promise<readonly string[]> {
  const text = await readText(RESOLV_CONF, { maxBytes: RESOLV_CONF_MAX_BYTES, context });
  const found = Array.from((text ?? "").matchAll(/^\s*nameserver\s+(\S+)/gm), ([, host]) => host!);
  const servers = found.filter(isIp).slice(0, SERVERS_MAX);
  if (servers.length > 0) return servers;
  throw new HostError(`${RESOLV_CONF} names no name server; expected "nameserver ADDRESS"`);
}

/** Over TCP each message follows its length (RFC 1035, section 4.2.2). */
async function askByTcp(
  request: Uint8Array,
  { services, server, call }: {
    readonly services: Services;
    readonly server: NameServer;
    readonly call: ServiceCall;
  },
): Promise<Uint8Array> {
  const stream = await services.connect(server, call);
  try {
    await stream.write(Uint8Array.of(request.length >> 8, request.length & 0xff, ...request));
    let received = new Uint8Array();
    while (true) {
      const [high = 0, low = 0] = received;
      const end = 2 + high * 256 + low;
      if (received.length >= end) return received.subarray(2, end);
      const bytes = await stream.read();
      if (bytes === undefined) throw new WireError("truncated", "a part of an answer");
      received = Uint8Array.of(...received, ...bytes);
    }
  } finally {
    stream.close();
  }
}
