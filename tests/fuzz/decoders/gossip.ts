/** Decoders of messages between nodes about batches. @module */
import { WireError } from "../../../lib/base/errors.ts";
import { BATCH as BATCH_CODEC } from "../../../lib/model/batch.ts";
import {
  decodeGossip,
  decodeNotice,
  encodeGossip,
  encodeNotice,
} from "../../../lib/gossip/batches/codec.ts";
import { BATCH, GOSSIP_SAMPLES, PLAIN } from "../../support/samples/gossip_samples.ts";
import { type Subject, subject } from "../subject.ts";
import {
  acknowledges,
  decodeFragment,
  decodeFragmentAck,
  encodeFragment,
  encodeFragmentAck,
} from "../../../lib/gossip/transport/fragments.ts";
import { decodeCall, encodeCall } from "../../../lib/gossip/transport/call_codec.ts";
import {
  decodeLinkHeader,
  type LinkHeader,
  withLinkHeader,
} from "../../../lib/gossip/transport/header.ts";
import { decodeMessage, encodeMessage } from "../../../lib/base/msgpack_codec.ts";
import { MSGPACK_COSTLY } from "../msgpack_mutations.ts";

const decodeStored = (bytes: Uint8Array) =>
  decodeMessage(bytes, { codec: BATCH_CODEC, what: "a batch" });

const NONCE = new Uint8Array(16).fill(7);
const SESSION = "0123456789abcdef";

/** Every decoder of `lib/gossip/batches`, `lib/gossip/transport` and `lib/model`. */
export const GOSSIP_DECODERS: readonly Subject[] = [
  subject({
    name: "gossip messages",
    form: "msgpack",
    samples: Object.values(GOSSIP_SAMPLES).flat().map((message) => encodeGossip(message)),
    decode: decodeGossip,
    again: (message) => decodeGossip(encodeGossip(message)),
    errors: [WireError],
    costly: MSGPACK_COSTLY,
  }),
  subject({
    name: "calls and their answers",
    form: "msgpack",
    start: 2,
    samples: [
      encodeCall({ type: "call", nonce: NONCE, method: "a.b", body: NONCE, datagram: true }),
      encodeCall({
        type: "call",
        nonce: NONCE,
        method: "a.b",
        body: NONCE,
        datagram: false,
        sentMs: 2 ** 33,
        remainingMs: 5_000,
      }),
      encodeCall({ type: "answer", nonce: NONCE, status: "ok", body: NONCE }),
    ],
    decode: decodeCall,
    again: (message) => decodeCall(encodeCall(message)),
    errors: [WireError],
  }),
  subject({
    name: "notices",
    form: "msgpack",
    samples: [encodeNotice({ ids: [BATCH.id, PLAIN.id], cancelled: [BATCH.id] })],
    decode: decodeNotice,
    again: (notice) => decodeNotice(encodeNotice(notice)),
    errors: [WireError],
    costly: MSGPACK_COSTLY,
  }),
  subject({
    name: "batches of the journal",
    form: "msgpack",
    samples: [BATCH, PLAIN].map((batch) => encodeMessage(BATCH_CODEC, batch)),
    decode: decodeStored,
    again: (batch) => decodeStored(encodeMessage(BATCH_CODEC, batch)),
    errors: [WireError],
    costly: MSGPACK_COSTLY,
  }),
  subject({
    name: "link headers",
    form: "bytes",
    samples: [
      { kind: "message", toSession: SESSION, from: "a", fromSession: SESSION, sequence: 0 },
      {
        kind: "fragment",
        toSession: SESSION,
        from: "größe",
        fromSession: SESSION,
        sequence: 2 ** 48 - 1,
      },
    ].map((header) => withLinkHeader(header as LinkHeader, Uint8Array.of(1, 2, 3))),
    decode: decodeLinkHeader,
    again: ({ header, body }) => decodeLinkHeader(withLinkHeader(header, body)),
    errors: [WireError],
  }),
  subject({
    name: "fragments",
    form: "bytes",
    samples: [0, 1].map((index) =>
      encodeFragment({
        totalBytes: 1000,
        fragmentBytes: 600,
        index,
        ackNow: index === 1,
        bytes: new Uint8Array(index === 0 ? 600 : 400),
      })
    ),
    decode: decodeFragment,
    again: (fragment) => decodeFragment(encodeFragment(fragment)),
    errors: [WireError],
  }),
  subject({
    name: "fragment acks",
    form: "bytes",
    samples: [
      encodeFragmentAck("complete"),
      encodeFragmentAck({ count: 3000, has: (index) => index % 3 !== 1 }),
    ],
    decode: (body) => {
      const ack = decodeFragmentAck(body);
      for (let index = 0; index < 5000; index += 500) acknowledges(ack, index);
      return ack;
    },
    errors: [WireError],
  }),
];
