/** Decoders of silences and of what notifiers replicate. @module */
import { WireError } from "../../../lib/base/errors.ts";
import { decodeMessage, encodeMessage } from "../../../lib/base/msgpack_codec.ts";
import { decodeLedger, encodeLedger } from "../../../lib/notify/ledger.ts";
import { decodeSenders } from "../../../lib/notify/senders.ts";
import { decodeSilence, encodeSilence } from "../../../lib/notify/silences.ts";
import { TURN } from "../../../lib/notify/turns.ts";
import { encode } from "@std/msgpack";
import { MSGPACK_COSTLY } from "../msgpack_mutations.ts";
import { type Subject, subject } from "../subject.ts";

const common = { form: "msgpack" as const, errors: [WireError], costly: MSGPACK_COSTLY };
const TOLD = {
  kind: "check",
  schedule: "a",
  check: "b",
  state: "firing",
  severity: "warning",
} as const;

/** Every decoder of `lib/notify`. */
export const ALERT_DECODERS: readonly Subject[] = [
  subject({
    ...common,
    name: "silences",
    samples: [
      encodeSilence({ nodes: ["a*"], createdAtMs: 1, endsAtMs: 2, author: "a", comment: "b" }),
    ],
    decode: decodeSilence,
  }),
  subject({
    ...common,
    name: "ledgers of receivers",
    samples: [
      encodeLedger({
        serial: 1,
        told: [{ ...TOLD, serial: 1, starts: 1, recovery: 0, count: 1, marks: [7] }],
      }),
    ],
    decode: decodeLedger,
    again: (ledger) => decodeLedger(encodeLedger(ledger)),
  }),
  subject({ ...common, name: "senders", samples: [encode(["a", "b"])], decode: decodeSenders }),
  subject({
    ...common,
    name: "turns of senders",
    samples: [encodeMessage(TURN.request, { receiver: "ops", holds: true, ledger: undefined })],
    decode: (bytes) => decodeMessage(bytes, { codec: TURN.request, what: "a turn" }),
  }),
];
