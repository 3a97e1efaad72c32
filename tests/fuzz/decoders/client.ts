/** Decoders of what gcheck and its daemon say to each other. @module */
import {
  decodeHandshake,
  decodeReply,
  decodeRequest,
  encodeHandshake,
  encodeReply,
  encodeRequest,
} from "../../../lib/daemon/api/codec.ts";
import { SEND_LINES } from "../../../lib/daemon/api/followed_lines.ts";
import { ENTER_PHASE } from "../../../lib/daemon/api/member_phases.ts";
import { encodeFrame, readFrame } from "../../../lib/daemon/api/frames.ts";
import { STEER } from "../../../lib/daemon/api/steering.ts";
import { RESULTS_COUNTS, RESULTS_PAGE } from "../../../lib/daemon/api/origin_results.ts";
import type { Handshake, Reply, Request } from "../../../lib/daemon/api/protocol.ts";
import { FETCH_INPUT } from "../../../lib/daemon/api/stored_inputs.ts";
import { RELAY_ANSWER, RELAY_REQUEST } from "../../../lib/cli/ssh/relay_protocol.ts";
import { WireError } from "../../../lib/base/errors.ts";
import { type Codec, decodeMessage, encodeMessage } from "../../../lib/base/msgpack_codec.ts";
import type { ByteStream } from "../../../lib/base/platform/runtime.ts";
import { HANDSHAKES, REPLIES, REQUESTS } from "../../support/samples/client_samples.ts";
import { type Decoder, type Subject, subject } from "../subject.ts";
import { MSGPACK_COSTLY } from "../msgpack_mutations.ts";

function messages<T extends Handshake | Request | Reply>(
  name: string,
  { samples, encode, decode }: {
    samples: Readonly<Record<string, readonly T[]>>;
    encode: (message: T) => Uint8Array;
    decode: (payload: Uint8Array) => T;
  },
): Decoder<T> {
  return {
    name,
    form: "msgpack",
    samples: Object.values(samples).flat().map(encode),
    decode,
    again: (message) => decode(encode(message)),
    errors: [WireError],
    costly: MSGPACK_COSTLY,
  };
}

const FRAME_MAX_BYTES = 1000;

/** A connection on which these bytes come, in pieces of varying length, and then its end. */
function streamOf(bytes: Uint8Array): ByteStream {
  let at = 0;
  return {
    remote: { host: "127.0.0.1", port: 1 },
    read(buffer) {
      if (at === bytes.length) return Promise.resolve(undefined);
      const piece = bytes.subarray(at, at + Math.min(buffer.length, 1 + at % 7));
      buffer.set(piece);
      at += piece.length;
      return Promise.resolve(piece.length);
    },
    write: () => Promise.resolve(),
    close() {},
  };
}

/** The request or the response of a call between nodes. */
function callPart<T>(name: string, codec: Codec<T>, sample: T): Subject {
  const decode = (payload: Uint8Array) => decodeMessage(payload, { codec, what: name });
  return subject({
    name,
    form: "msgpack",
    samples: [encodeMessage(codec, sample)],
    decode,
    again: (value) => decode(encodeMessage(codec, value)),
    errors: [WireError],
  });
}

const batchId = "01JGFJJZ00ABCDEFGHJKMNPQRS";
const cursor = { position: 1, offset: 2 };

/** All of them. */
export const CLIENT_DECODERS: readonly Subject[] = [
  callPart("requests for results", RESULTS_PAGE.request, {
    batchId,
    ...cursor,
    final: Uint8Array.of(1),
  }),
  callPart("pages of results", RESULTS_PAGE.response, {
    page: {
      state: { target: {}, cancelled: false, sender: { user: "ada" }, left: ["b"] },
      settled: true,
      members: [{ position: 1, progress: { node: "a", state: "pending" } }],
      next: cursor,
    },
  }),
  callPart("requests for counts", RESULTS_COUNTS.request, { batchIds: [batchId], nodes: ["a*"] }),
  callPart("followed lines", SEND_LINES.request, {
    batchId,
    sequence: 1,
    skipped: 2,
    lines: ["a", ""],
    complete: true,
  }),
  callPart("answers to followed lines", SEND_LINES.response, "busy"),
  callPart("phases of a roll-out", ENTER_PHASE.request, { batchId, phase: "draining" }),
  callPart("requests for input", FETCH_INPUT.request, { sha256: "a".repeat(64), index: 1 }),
  callPart("parts of input", FETCH_INPUT.response, Uint8Array.of(1, 2, 3)),
  callPart("requests to steer", STEER.request, { batchId, step: "pause", nonce: 7 }),
  callPart("answers of steering", STEER.response, { refusal: "no" }),
  callPart("counts of batches", RESULTS_COUNTS.response, [{ batchId }]),
  callPart("requests to the SSH relay", RELAY_REQUEST, { address: { host: "::1", port: 3507 } }),
  callPart("answers of the SSH relay", RELAY_ANSWER, { problem: "no", reason: "no_daemon" }),
  subject({
    ...messages("handshakes of gcheck", {
      samples: HANDSHAKES,
      encode: encodeHandshake,
      decode: decodeHandshake,
    }),
    regressions: {
      // {"type": "hello", "protocol": <half a surrogate pair>, "version": 1, "nonce": <1 byte>}
      "a protocol that is no UTF-8": Uint8Array.fromHex(
        "84a474797065a568656c6c6fa870726f746f636f6ca3eda080a776657273696f6e01a56e6f6e6365c40107",
      ),
    },
  }),
  subject(messages<Request>("requests of gcheck", {
    samples: REQUESTS,
    encode: encodeRequest,
    decode: decodeRequest,
  })),
  subject(messages<Reply>("replies to gcheck", {
    samples: REPLIES,
    encode: encodeReply,
    decode: decodeReply,
  })),
  subject({
    name: "frames of gcheck",
    form: "bytes",
    samples: [[], [1], [1, 2, 3], new Array(300).fill(7)].map((payload) =>
      encodeFrame(new Uint8Array(payload))
    ),
    decode: (bytes) => readFrame(streamOf(bytes), { maxBytes: FRAME_MAX_BYTES }),
    // An end between two frames is no frame.
    again: (payload) =>
      payload && readFrame(streamOf(encodeFrame(payload)), { maxBytes: FRAME_MAX_BYTES }),
    errors: [WireError],
    costly: {
      // What a stranger declares is not what it costs.
      "frames that declare the most": (bytes) => {
        const frame = encodeFrame(new Uint8Array(bytes));
        frame.fill(0xff, 0, 4);
        return frame;
      },
    },
  }),
];
