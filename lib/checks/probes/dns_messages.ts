/**
 * Encodes DNS queries, and decodes the responses (RFC 1035, section 4).
 * @module
 */
import { Buffer } from "node:buffer";
import { ipFromBytes, ipToBytes } from "../../base/address.ts";
import { WireError } from "../../base/errors.ts";
import {
  type Answer,
  encode,
  ENTRY_CODECS,
  type EntryCodec,
  RECURSION_DESIRED,
} from "../../base/npm/dns_packet.ts";

/** The types of records that can be asked for. */
export const RECORD_TYPES = [
  "A",
  "AAAA",
  "CAA",
  "CNAME",
  "MX",
  "NS",
  "PTR",
  "SOA",
  "SRV",
  "TXT",
] as const;

/** What to ask for. */
export interface DnsQuestion {
  readonly name: string;
  readonly type: (typeof RECORD_TYPES)[number];
}

/** An answer as checks need it. */
export interface DnsAnswer {
  /** The response code: `NOERROR`, `NXDOMAIN`, `SERVFAIL`. */
  readonly code: string;
  /**
   * Whether the server knows that there are no other records. It does not if it only refers to other
   * servers, or to an alias that it does not follow (RFC 2308, section 2.2).
   */
  readonly isConclusive: boolean;
  /** As `dig +short` shows them, but with names in lower case and without the dot at their end. */
  readonly records: readonly string[];
}

const HEADER_BYTES = 12;
const RESPONSE = 0x8000;
const AUTHORITATIVE = 0x0400;
const TRUNCATED = 0x0200;
const RECURSION_AVAILABLE = 0x0080;
const CODES = ["NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"];
/** Size of an answer by UDP that no network fragments (RFC 9715); longer ones come by TCP. */
const UDP_PAYLOAD_BYTES = 1_232;
/** The pseudo-record that announces this size (RFC 6891). */
const OPT = { type: "OPT", name: ".", udpPayloadSize: UDP_PAYLOAD_BYTES } as Answer;

/** Encodes a question, whose name must be valid; without `edns` for servers that refuse it. */
export function encodeQuestion({ name, type }: DnsQuestion, id: number, edns: boolean): Uint8Array {
  const additionals = edns ? [OPT] : [];
  return encode({
    type: "query",
    id,
    flags: RECURSION_DESIRED,
    questions: [{ name, type }],
    additionals,
  });
}

/** Whether a message is the answer to the question with this id. */
export function isAnswerTo(id: number, bytes: Uint8Array): boolean {
  const [high = 0, low = 0, flags = 0] = bytes;
  return high * 256 + low === id && (flags & (RESPONSE >> 8)) !== 0;
}

/** Whether an answer did not fit in a datagram. It may then end anywhere, also within a record. */
export function isTruncated([, , flags = 0]: Uint8Array): boolean {
  return (flags & (TRUNCATED >> 8)) !== 0;
}

/** Decodes an answer, of which only records of the asked type count. Raises `WireError`. */
export function decodeAnswer(bytes: Uint8Array, { name, type }: DnsQuestion): DnsAnswer {
  const { flags, questions, answers, authorities } = decodeSections(Buffer.from(bytes));
  if (
    questions.some((each) => each.name.toLowerCase() !== name.toLowerCase() || each.type !== type)
  ) {
    throw malformed("it is for another question");
  }
  const has = (section: readonly Answer[], type: DnsQuestion["type"]) =>
    section.some((record) => record.type === type);
  const records = answers.filter((record) => record.type === type).map(formatRecord);
  const code = CODES[flags & 0xf] ?? `code ${flags & 0xf}`;
  const isAuthoritative = (flags & AUTHORITATIVE) !== 0 && !has(answers, "CNAME");
  const hasRecursed = (flags & RECURSION_AVAILABLE) !== 0 && !has(authorities, "NS");
  const isDenial = code === "NXDOMAIN" || has(authorities, "SOA") || isAuthoritative || hasRecursed;
  return { code, isConclusive: records.length > 0 || isDenial, records };
}

/**
 * Decodes all but the additional records, one entry at a time. The library's own loop continues after the
 * end of a message, where it invents addresses and repeats records.
 */
function decodeSections(message: Buffer) {
  let offset = HEADER_BYTES;
  const readSection = <T>(countAt: number, { decode }: EntryCodec<T>) =>
    Array.from({ length: message.readUInt16BE(countAt) }, () => {
      const entry = decode(message, offset);
      offset += decode.bytes;
      if (offset <= message.length) return entry;
      throw new RangeError("it ends within a record");
    });
  try {
    return {
      flags: message.readUInt16BE(2),
      questions: readSection(4, ENTRY_CODECS.question),
      answers: readSection(6, ENTRY_CODECS.answer),
      authorities: readSection(8, ENTRY_CODECS.answer),
    };
  } catch {
    throw malformed("it has a wrong length or name");
  }
}

function formatRecord(record: Answer): string {
  const join = (...parts: unknown[]) => parts.join(" ").toLowerCase();
  switch (record.type) {
    case "A":
    case "AAAA":
      return ipFromBytes(ipToBytes(record.data));
    case "CAA":
      return `${record.data.flags} ${record.data.tag} "${record.data.value}"`;
    case "MX":
      return join(record.data.preference, record.data.exchange);
    case "SRV":
      return join(record.data.priority, record.data.weight, record.data.port, record.data.target);
    case "SOA": {
      const { mname, rname, serial, refresh, retry, expire, minimum } = record.data;
      return join(mname, rname, serial, refresh, retry, expire, minimum);
    }
    case "TXT":
      return Buffer.concat(record.data as Buffer[]).toString();
    default:
      return join("data" in record && record.data);
  }
}

function malformed(what: string): WireError {
  return new WireError("malformed", `a malformed answer: ${what}`);
}
