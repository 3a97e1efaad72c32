/** Decoders of the entries about forgotten members. @module */
import { WireError } from "../../../lib/base/errors.ts";
import { decodeMessage, encodeMessage } from "../../../lib/base/msgpack_codec.ts";
import { FORGET_RECORD, RETURN_RECORD } from "../../../lib/gossip/identity/forgotten.ts";
import { MEMBER_EXPIRY } from "../../../lib/gossip/identity/expired.ts";
import { RENAMING } from "../../../lib/gossip/identity/renamed.ts";
import { MSGPACK_COSTLY } from "../msgpack_mutations.ts";
import { type Subject, subject } from "../subject.ts";

const common = { form: "msgpack" as const, errors: [WireError], costly: MSGPACK_COSTLY };

export const MEMBER_DECODERS: readonly Subject[] = [
  subject({
    ...common,
    name: "forgotten members",
    samples: [encodeMessage(FORGET_RECORD, { atMs: 1, user: "root" })],
    decode: (bytes) => decodeMessage(bytes, { codec: FORGET_RECORD, what: "an entry" }),
  }),
  subject({
    ...common,
    name: "returned members",
    samples: [encodeMessage(RETURN_RECORD, { atMs: 1, counter: 2 })],
    decode: (bytes) => decodeMessage(bytes, { codec: RETURN_RECORD, what: "an entry" }),
  }),
  subject({
    ...common,
    name: "renamed members",
    samples: [encodeMessage(RENAMING, { address: "10.0.0.1:3505", atMs: 1, isCancelled: false })],
    decode: (bytes) => decodeMessage(bytes, { codec: RENAMING, what: "an entry" }),
  }),
  subject({
    ...common,
    name: "expired members",
    samples: [encodeMessage(MEMBER_EXPIRY, { atMs: 1, address: "a:1", meta: new Uint8Array(2) })],
    decode: (bytes) => decodeMessage(bytes, { codec: MEMBER_EXPIRY, what: "a record" }),
  }),
];
