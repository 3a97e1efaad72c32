/** Decoders of the entries about forgotten members. @module */
import { WireError } from "../../../lib/base/errors.ts";
import { decodeMessage, encodeMessage } from "../../../lib/base/msgpack_codec.ts";
import { FORGETTING, RETURN } from "../../../lib/members/forgotten.ts";
import { MSGPACK_COSTLY } from "../msgpack_mutations.ts";
import { type Subject, subject } from "../subject.ts";

const common = { form: "msgpack" as const, errors: [WireError], costly: MSGPACK_COSTLY };

export const MEMBER_DECODERS: readonly Subject[] = [
  subject({
    ...common,
    name: "forgotten members",
    samples: [encodeMessage(FORGETTING, { atMs: 1, user: "root" })],
    decode: (bytes) => decodeMessage(bytes, { codec: FORGETTING, what: "an entry" }),
  }),
  subject({
    ...common,
    name: "returned members",
    samples: [encodeMessage(RETURN, { atMs: 1, counter: 2 })],
    decode: (bytes) => decodeMessage(bytes, { codec: RETURN, what: "an entry" }),
  }),
];
