/**
 * Encodes DNS queries, and decodes the responses (RFC 1035, section 4).
 * @module
 */
import { ipFromBytes } from "../../base/address.ts";
import { WireError } from "../../base/errors.ts";

/** The numbers of the types of records that can be asked for. */
export const RECORD_TYPES = {
  A: 1,
  AAAA: 28,
  CAA: 257,
  CNAME: 5,
  MX: 15,
  NS: 2,
  PTR: 12,
  SOA: 6,
  SRV: 33,
  TXT: 16,
} as const;

/** What to ask for. */
export interface DnsQuestion {
  readonly name: string;
  readonly type: keyof typeof RECORD_TYPES;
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
const RECURSION_DESIRED = 0x0100;
const RESPONSE = 0x8000;
const AUTHORITATIVE = 0x0400;
const TRUNCATED = 0x0200;
const RECURSION_AVAILABLE = 0x0080;
const INTERNET = 1;
const CODES = ["NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"];
/** Size of an answer by UDP that no network fragments (RFC 9715); longer ones come by TCP. */
const UDP_PAYLOAD_BYTES = 1_232;
/** The pseudo-record that announces this size (RFC 6891): OPT, at the root. */
const OPT = [0, 0, 41, UDP_PAYLOAD_BYTES >> 8, UDP_PAYLOAD_BYTES & 0xff, 0, 0, 0, 0, 0, 0];
const NAME_MAX_BYTES = 255;

/** Encodes a question, whose name must be valid; without `edns` for servers that refuse it. */
export function encodeQuestion({ name, type }: DnsQuestion, id: number, edns: boolean): Uint8Array {
  const labels = name.split(".").flatMap((label) => {
    const bytes = new TextEncoder().encode(label);
    return [bytes.length, ...bytes];
  });
  const header = [id, RECURSION_DESIRED, 1, 0, 0, edns ? 1 : 0].flatMap(toBytes);
  const asked = [RECORD_TYPES[type], INTERNET].flatMap(toBytes);
  return Uint8Array.of(...header, ...labels, 0, ...asked, ...edns ? OPT : []);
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
  const reader = new Reader(bytes, 2);
  const flags = reader.number(2);
  const [questions = 0, answerCount = 0, authorityCount = 0] = reader.numbers(4, 2);
  for (let index = 0; index < questions; index++) {
    const isAsked = reader.name() === name.toLowerCase() && reader.number(2) === RECORD_TYPES[type];
    if (!isAsked) throw malformed("it is for another question");
    reader.skip(2);
  }
  const answers = reader.records(answerCount);
  const authorities = reader.records(authorityCount);
  const has = (section: readonly RecordLocation[], type: DnsQuestion["type"]) =>
    section.some((record) => record.type === RECORD_TYPES[type]);
  const records = answers.filter((record) => record.type === RECORD_TYPES[type])
    .map(({ at, length }) => textOf(type, new Reader(bytes, at), length));
  const code = CODES[flags & 0xf] ?? `code ${flags & 0xf}`;
  const isAuthoritative = (flags & AUTHORITATIVE) !== 0 && !has(answers, "CNAME");
  const hasRecursed = (flags & RECURSION_AVAILABLE) !== 0 && !has(authorities, "NS");
  const isDenial = code === "NXDOMAIN" || has(authorities, "SOA") || isAuthoritative || hasRecursed;
  return { code, isConclusive: records.length > 0 || isDenial, records };
}

function textOf(
  type: DnsQuestion["type"],
  reader: Reader,
  length: number,
): string {
  const end = reader.at + length;
  const numbers = (count: number, bytes: number) => reader.numbers(count, bytes).join(" ");
  switch (type) {
    case "A":
    case "AAAA":
      if (length === (type === "A" ? 4 : 16)) return ipFromBytes(reader.bytes(length));
      throw malformed(`an address has ${length} bytes`);
    case "CAA": {
      const flags = reader.number(1);
      const tag = reader.text(reader.number(1));
      return `${flags} ${tag} "${reader.text(end - reader.at)}"`;
    }
    case "CNAME":
    case "NS":
    case "PTR":
      return reader.name();
    case "MX":
      return `${numbers(1, 2)} ${reader.name()}`;
    case "SRV":
      return `${numbers(3, 2)} ${reader.name()}`;
    case "SOA":
      return `${reader.name()} ${reader.name()} ${numbers(5, 4)}`;
    case "TXT": {
      const parts: Uint8Array[] = [];
      while (reader.at < end) parts.push(reader.bytes(reader.number(1)));
      const decoder = new TextDecoder();
      return parts.map((part) => decoder.decode(part, { stream: true })).join("") +
        decoder.decode();
    }
  }
}

/** The type of a record, and the position of its data in the message. */
interface RecordLocation {
  readonly type: number;
  readonly at: number;
  readonly length: number;
}

/** Reads a message sequentially from an offset. */
class Reader {
  readonly #bytes: Uint8Array;
  at: number;

  constructor(bytes: Uint8Array, at: number) {
    if (bytes.length < HEADER_BYTES) throw malformed("it is shorter than a header");
    this.#bytes = bytes;
    this.at = at;
  }

  bytes(count: number): Uint8Array {
    this.skip(count);
    return this.#bytes.subarray(this.at - count, this.at);
  }

  number(bytes: number): number {
    return this.bytes(bytes).reduce((value, byte) => value * 256 + byte, 0);
  }

  numbers(count: number, bytes: number): number[] {
    return Array.from({ length: count }, () => this.number(bytes));
  }

  records(count: number): RecordLocation[] {
    return Array.from({ length: count }, () => {
      this.name();
      const type = this.number(2);
      this.skip(6); // class and time to live
      const length = this.number(2);
      this.skip(length);
      return { type, at: this.at - length, length };
    });
  }

  text(bytes: number): string {
    return new TextDecoder().decode(this.bytes(bytes));
  }

  skip(count: number): void {
    if (count < 0 || this.at + count > this.#bytes.length) throw malformed("a length is wrong");
    this.at += count;
  }

  /** A part of a name may be a pointer to a name before it (section 4.1.4). */
  name(): string {
    const labels: string[] = [];
    let length = 0;
    let after: number | undefined;
    for (let start = this.at;;) {
      const size = this.number(1);
      if (size >= 0xc0) {
        const target = (size - 0xc0) * 256 + this.number(1);
        after ??= this.at;
        if (target >= start) throw malformed("a name points forward");
        this.at = target;
        start = this.at;
        continue;
      }
      if (size >= 0x40) throw malformed("a name has an unknown label");
      if (size === 0) break;
      length += size + 1;
      if (length > NAME_MAX_BYTES) throw malformed("a name is too long");
      labels.push(this.text(size));
    }
    this.at = after ?? this.at;
    return labels.join(".").toLowerCase() || ".";
  }
}

function toBytes(number: number): number[] {
  return [number >> 8, number & 0xff];
}

function malformed(what: string): WireError {
  return new WireError("malformed", `a malformed answer: ${what}`);
}
