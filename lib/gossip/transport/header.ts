/**
 * Link header: the sessions of sender and receiver, the sender's name and a sequence number, in
 * front of everything that one node's link machine sends another's.
 *
 * Encryption authenticates the header, so a captured message is valid for one receiver only, and
 * only once (`sessions.ts`).
 *
 *     version (1) kind (1) receiver's session (8) sender's session (8) sequence (6)
 *     length of name (1) name
 * @module
 */
import { WireError } from "../../base/errors.ts";
import { decodeUtf8, encodeUtf8 } from "../../base/utf8.ts";

/** The highest sequence number; it has six bytes in the header. */
export const SEQUENCE_MAX: number = 2 ** 48 - 1;

/** To be incremented if an older node would misread a message. */
const LINK_VERSION = 1;
const SESSION_BYTES = 8;
const SESSION_DIGITS = 2 * SESSION_BYTES;
const SEQUENCE_BYTES = 6;
const SEQUENCE_AT = 2 + 2 * SESSION_BYTES;
/** Length of the header without the name. */
const FIXED_BYTES = SEQUENCE_AT + SEQUENCE_BYTES + 1;

/**
 * What follows the header. On a stream: a `message`, and in the other direction its `message_ack`
 * with nothing after the header. In a packet: a `fragment` of a message, and in the other direction
 * a `fragment_ack` (`fragments.ts`); or a whole message that nobody acknowledges: a `datagram`, which
 * is delivered at most once, or a `notice`, which has no sequence number.
 */
export type LinkKind =
  | "message"
  | "message_ack"
  | "fragment"
  | "fragment_ack"
  | "notice"
  | "datagram";

/**
 * The number of each kind on the wire, and the version of the protocol between nodes that brought it.
 * Add, never change; a new kind needs a new version.
 */
export const LINK_KINDS: Readonly<Record<LinkKind, { number: number; since: number }>> = {
  message: { number: 1, since: 3 },
  message_ack: { number: 2, since: 3 },
  fragment: { number: 3, since: 3 },
  fragment_ack: { number: 4, since: 3 },
  notice: { number: 5, since: 3 },
  datagram: { number: 6, since: 3 },
};
const KIND_BY_NUMBER = new Map(
  Object.entries(LINK_KINDS).map(([kind, { number }]) => [number, kind as LinkKind]),
);

/** One run of a daemon process: 16 hexadecimal digits, drawn at random when it starts. */
export type Session = string;

/** The decoded header. */
export interface LinkHeader {
  /** What follows. */
  readonly kind: LinkKind;
  /** The receiver's session. */
  readonly toSession: Session;
  /** The sender's name. */
  readonly from: string;
  /** The sender's session. */
  readonly fromSession: Session;
  /** Identifies a message between the two sessions. An ack has the number of its message, a notice 0. */
  readonly sequence: number;
}

/** Draws a session. */
export function newSession(random: { bytes(length: number): Uint8Array<ArrayBuffer> }): Session {
  return random.bytes(SESSION_BYTES).toHex();
}

/** Identifies one session of one sender, for use as a key. */
export function senderOf(header: LinkHeader): string {
  return `${header.fromSession} ${header.from}`;
}

/** Length of the header if the sender has this name. */
export function linkHeaderBytes(name: string): number {
  return FIXED_BYTES + encodeUtf8(name).length;
}

/** Encodes a header. */
export function encodeLinkHeader(header: LinkHeader): Uint8Array<ArrayBuffer> {
  return withLinkHeader(header, new Uint8Array(0));
}

/** Encodes a header and appends what follows it. */
export function withLinkHeader(header: LinkHeader, body: Uint8Array): Uint8Array<ArrayBuffer> {
  const name = encodeUtf8(header.from);
  const bytes = new Uint8Array(FIXED_BYTES + name.length + body.length);
  // Not `fromHex` or a `DataView`: each would allocate a buffer outside of the heap.
  bytes.setFromHex(
    hexOf(LINK_VERSION, 1) + hexOf(LINK_KINDS[header.kind].number, 1) + header.toSession +
      header.fromSession +
      hexOf(header.sequence, SEQUENCE_BYTES) + hexOf(name.length, 1),
  );
  bytes.set(name, FIXED_BYTES);
  bytes.set(body, FIXED_BYTES + name.length);
  return bytes;
}

function hexOf(value: number, bytes: number): string {
  return value.toString(16).padStart(2 * bytes, "0");
}

/** Decodes a header; `body` is a view of what follows it. Throws `WireError`. */
export function decodeLinkHeader(bytes: Uint8Array): { header: LinkHeader; body: Uint8Array } {
  const version = bytes[0];
  const kindNumber = bytes[1];
  if (version !== undefined && version !== LINK_VERSION) {
    throw new WireError(
      "bad_version",
      `unsupported link protocol version ${version} (this node speaks ${LINK_VERSION})`,
    );
  }
  const nameBytes = bytes[FIXED_BYTES - 1] ?? 0;
  const end = FIXED_BYTES + nameBytes;
  if (bytes.length < end) {
    const detail = `truncated link header of ${bytes.length} bytes, expected at least ${end}`;
    throw new WireError("truncated", detail);
  }
  const kind = KIND_BY_NUMBER.get(kindNumber!);
  if (kind === undefined) {
    const known = [...KIND_BY_NUMBER.keys()].join(", ");
    throw new WireError(
      "unknown_type",
      `unknown link message kind ${kindNumber} (known: ${known})`,
    );
  }
  const from = decodeUtf8(bytes.subarray(FIXED_BYTES, end));
  if (from === undefined || from === "") {
    const fault = from === undefined ? "not valid UTF-8" : "empty";
    throw new WireError("malformed", `the sender's name in a link header is ${fault}`);
  }
  const hex = bytes.subarray(2, SEQUENCE_AT + SEQUENCE_BYTES).toHex();
  const header = {
    kind,
    toSession: hex.slice(0, SESSION_DIGITS),
    from,
    fromSession: hex.slice(SESSION_DIGITS, 2 * SESSION_DIGITS),
    sequence: parseInt(hex.slice(2 * SESSION_DIGITS), 16),
  };
  return { header, body: bytes.subarray(end) };
}
