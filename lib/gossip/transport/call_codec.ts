/**
 * The two messages of `PeerCalls` as bytes: a mark, the protocol version, and a MessagePack array of
 * the type and its fields.
 * @module
 */
import { WireError } from "../../base/errors.ts";
import { REPORT_NONCE_BYTES } from "../../base/limits.ts";
import {
  boolean,
  bytes,
  type Codec,
  count,
  decodeMessage,
  encodeMessage,
  oneOf,
  optional,
  taggedRow,
  text,
} from "../../base/msgpack_codec.ts";
import { NODE_PROTOCOL } from "../../base/version.ts";
import { CALL_MAX_BYTES } from "./peer_calls.ts";

/** The first byte. It begins no MessagePack value, and so no message of dissemination. */
const MARK = 0xc1;
const METHOD_MAX_BYTES = 128;

/** Asks a member to run a method. */
export interface CallMessage {
  readonly type: "call";
  /** Random: the answer repeats it. */
  readonly nonce: Uint8Array;
  /** The name of the method. */
  readonly method: string;
  /** The request, in the encoding of the method. */
  readonly body: Uint8Array;
  /** Whether it is sent as a `datagram` of the link; a small answer then is one too. */
  readonly datagram: boolean;
  /** When this copy was sent, by the caller's monotonic clock. */
  readonly sentMs?: number | undefined;
  /** How long the caller waits from then on. */
  readonly remainingMs?: number | undefined;
}

/** Answers a `call`. */
export interface AnswerMessage {
  readonly type: "answer";
  /** The nonce of the call. */
  readonly nonce: Uint8Array;
  /** `unsupported`: the member lacks the method. `failed`: the request is invalid, or its handler failed. */
  readonly status: "ok" | "unsupported" | "failed";
  /** The response, in the encoding of the method; empty unless the status is `ok`. */
  readonly body: Uint8Array;
}

/** The version of the protocol between nodes that brought each message. */
export const CALL_VERSIONS: Readonly<Record<(CallMessage | AnswerMessage)["type"], number>> = {
  call: 4,
  answer: 4,
};

const nonce = bytes({ min: REPORT_NONCE_BYTES, max: REPORT_NONCE_BYTES });
const body = bytes({ max: CALL_MAX_BYTES });

const MESSAGE: Codec<CallMessage | AnswerMessage> = taggedRow<CallMessage | AnswerMessage, "type">(
  "type",
  {
    call: {
      nonce,
      method: text({ min: 1, max: METHOD_MAX_BYTES }),
      body,
      datagram: boolean,
      sentMs: optional(count()),
      remainingMs: optional(count()),
    },
    answer: { nonce, status: oneOf(["ok", "unsupported", "failed"]), body },
  },
);

/** Whether a message of the link is a `call` or an `answer`. */
export function isCallMessage(message: Uint8Array): boolean {
  return message[0] === MARK;
}

/** Encodes a message. Its version is its second byte, as in a message of dissemination. */
export function encodeCall(message: CallMessage | AnswerMessage): Uint8Array {
  const fields = encodeMessage(MESSAGE, message);
  const encoded = new Uint8Array(2 + fields.length);
  encoded.set([MARK, CALL_VERSIONS[message.type]]);
  encoded.set(fields, 2);
  return encoded;
}

/** Decodes a message; its byte strings are views of `encoded`. Raises `WireError`. */
export function decodeCall(encoded: Uint8Array): CallMessage | AnswerMessage {
  const [mark, version = 0] = encoded;
  const { min, max } = NODE_PROTOCOL;
  if (mark !== MARK) {
    throw new WireError("malformed", `a call begins with ${mark}; expected ${MARK}`);
  }
  if (version < min || version > max) {
    const detail =
      `unsupported protocol version ${version} of a call (this node reads ${min} to ${max})`;
    throw new WireError("bad_version", detail);
  }
  return decodeMessage(encoded.subarray(2), { codec: MESSAGE, what: "a call" });
}
