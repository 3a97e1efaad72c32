/**
 * Handshakes, requests and replies as bytes.
 * @module
 */
import { CLIENT_HANDSHAKE_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  bytes,
  count,
  decodeMessage,
  encodeMessage,
  oneOf,
  optional,
  record,
  tagged,
  text,
  type Variants,
} from "../../base/msgpack_codec.ts";
import { CONFINED_PATHS } from "../../model/confined_paths.ts";
import {
  type GroupProof,
  type Handshake,
  type Reply,
  type Request,
  TOKEN_PATH_MAX_BYTES,
} from "./protocol.ts";
import { REPLIES, REQUESTS } from "./requests.ts";
import { NODE_NAME } from "../../model/value_codecs.ts";

/** Every release must keep the names and types of these fields, to be able to report a mismatch. */
const HANDSHAKE = tagged<Handshake, "type">("type", {
  hello: {
    protocol: text({ max: CLIENT_HANDSHAKE_MAX_BYTES }),
    version: count(),
    nonce: bytes({ max: CLIENT_HANDSHAKE_MAX_BYTES }),
    node: optional(NODE_NAME),
    proof: optional(bytes({ max: CLIENT_HANDSHAKE_MAX_BYTES })),
    tokenFile: optional(text({ min: 1, max: TOKEN_PATH_MAX_BYTES })),
    token: optional(NODE_NAME),
    release: optional(text({ min: 1, max: CLIENT_HANDSHAKE_MAX_BYTES })),
    group: optional(record<GroupProof>({
      file: text({ min: 1, max: TOKEN_PATH_MAX_BYTES }),
      proof: bytes({ max: CLIENT_HANDSHAKE_MAX_BYTES }),
    })),
  },
  proof: { proof: optional(bytes({ max: CLIENT_HANDSHAKE_MAX_BYTES })) },
  welcome: {
    confinedTo: optional(CONFINED_PATHS),
    token: optional(NODE_NAME),
    release: optional(text({ min: 1, max: CLIENT_HANDSHAKE_MAX_BYTES })),
    proof: optional(bytes({ max: CLIENT_HANDSHAKE_MAX_BYTES })),
  },
  refused: {
    code: oneOf(["version", "unauthorised", "starting"]),
    lacksSignature: optional(boolean),
  },
});

const REQUEST = tagged<Request, "type">(
  "type",
  Object.fromEntries(
    Object.entries(REQUESTS)
      .map(([type, { fields }]) => [type, fields]),
  ) as Variants<Request, "type">,
);

const REPLY = tagged<Reply, "type">("type", REPLIES);

/** A handshake message's bytes, without their length in front. */
export function encodeHandshake(message: Handshake): Uint8Array<ArrayBuffer> {
  return encodeMessage(HANDSHAKE, message);
}

/** Reads a handshake message. Raises `WireError`. */
export function decodeHandshake(payload: Uint8Array): Handshake {
  return decodeMessage(payload, { codec: HANDSHAKE, what: "a handshake" });
}

/** A request's bytes, without their length in front. */
export function encodeRequest(request: Request): Uint8Array<ArrayBuffer> {
  return encodeMessage(REQUEST, request);
}

/** Reads a request. Raises `WireError`. */
export function decodeRequest(payload: Uint8Array): Request {
  return decodeMessage(payload, { codec: REQUEST, what: "the request" });
}

/** A reply's bytes, without their length in front. */
export function encodeReply(reply: Reply): Uint8Array<ArrayBuffer> {
  return encodeMessage(REPLY, reply);
}

/**
 * Reads a reply. The number of its values is not bounded: it comes from the daemon after the
 * handshake, and a large fleet exceeds the bound for untrusted messages. Raises `WireError`.
 */
export function decodeReply(payload: Uint8Array): Reply {
  return decodeMessage(payload, { codec: REPLY, what: "the reply", maxValues: Infinity });
}
