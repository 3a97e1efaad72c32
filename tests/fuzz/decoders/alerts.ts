/** Decoders of silences and of what notifiers replicate. @module */
import { ServiceError, WireError } from "../../../lib/base/errors.ts";
import { decodeMessage, encodeMessage } from "../../../lib/base/msgpack_codec.ts";
import { encodeUtf8 } from "../../../lib/base/utf8.ts";
import { decodeDrain } from "../../../lib/operations/drains/states.ts";
import { decodeLedger, encodeLedger } from "../../../lib/monitoring/alerts/log/old_ledger.ts";
import { decodeLog, NOTIFICATION_LOG } from "../../../lib/monitoring/alerts/log/log_codec.ts";
import { editLog, EMPTY_LOG } from "../../../lib/monitoring/alerts/log/notification_log.ts";
import { decodeFiring } from "../../../lib/monitoring/alerts/receivers/alertmanager.ts";
import { DeliveryError } from "../../../lib/monitoring/alerts/receivers/attempt.ts";
import { SmtpDialogue } from "../../../lib/monitoring/alerts/receivers/smtp.ts";
import { decodeOpenProblems } from "../../../lib/monitoring/silences/acks.ts";
import { decodeVersion } from "../../../lib/monitoring/alerts/select/versions.ts";
import { decodeSenders } from "../../../lib/monitoring/alerts/send/senders.ts";
import { decodeSilence, encodeSilence } from "../../../lib/monitoring/silences/entry.ts";
import { TURN } from "../../../lib/monitoring/alerts/send/turns.ts";
import { encode } from "@std/msgpack";
import { MSGPACK_COSTLY } from "../msgpack_mutations.ts";
import { type Subject, subject } from "../subject.ts";
import { expandDelta, LOG_DELTA, makeDelta } from "../../../lib/monitoring/alerts/log/log_delta.ts";

const common = { form: "msgpack" as const, errors: [WireError], costly: MSGPACK_COSTLY };
const TOLD = {
  kind: "check",
  schedule: "a",
  check: "b",
  state: "firing",
  severity: "warning",
} as const;

const LOG = editLog(EMPTY_LOG, 7, [{
  subject: TOLD,
  message: {
    value: { ...TOLD, isAccepted: true, serial: 1, starts: 1, lastEnd: 0, count: 1 },
    replaces: [],
  },
  put: [
    {
      node: "n",
      delivery: "accepted",
      severity: "warning",
      reason: "r",
      stamp: { session: 1, sequence: 2, runAtMs: 3 },
    },
    ...[20, 1].map((length) => ({
      node: "",
      members: Array.from({ length }, (_, index) => 100 * length + index),
      delivery: length > 1 ? "accepted" as const : "waiting" as const,
      severity: "critical" as const,
      reason: "r",
    })),
  ],
}]);

/** Every decoder of `lib/monitoring/alerts`. */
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
    name: "logs of receivers",
    samples: [encodeMessage(NOTIFICATION_LOG, LOG)],
    decode: decodeLog,
    again: (log) => decodeLog(encodeMessage(NOTIFICATION_LOG, log)),
  }),
  subject({
    ...common,
    name: "deltas of logs",
    samples: [encodeMessage(LOG_DELTA, makeDelta(LOG, []))],
    decode: (bytes) =>
      expandDelta(decodeMessage(bytes, { codec: LOG_DELTA, what: "a delta" }), LOG),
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
  subject({
    ...common,
    name: "drains",
    samples: [encode([false, "failed", true])],
    decode: decodeDrain,
  }),
  subject({
    ...common,
    name: "open problems of an acknowledgement",
    samples: [encode([["a"], [["base", "disk", ["a"]]]])],
    decode: decodeOpenProblems,
  }),
  subject({ ...common, name: "senders", samples: [encode(["a", "b"])], decode: decodeSenders }),
  subject({
    ...common,
    name: "matches of receivers",
    samples: [encode({ schedule: ["a*"], check: ["b"], severity: "critical", node: "n" })],
    decode: decodeVersion,
  }),
  subject({
    ...common,
    name: "turns of senders",
    samples: [encodeMessage(TURN.request, { receiver: "ops", holds: true })],
    decode: (bytes) => decodeMessage(bytes, { codec: TURN.request, what: "a turn" }),
  }),
  subject({
    name: "replies of mail servers",
    form: "text",
    samples: [encodeUtf8("220 a\r\n250-a\r\n250 AUTH LOGIN\r\n334 b\r\n334 c\r\n235\r\n")],
    errors: [DeliveryError, ServiceError],
    async decode(bytes) {
      const chunks = [bytes];
      const read = () => Promise.resolve(chunks.pop());
      const smtp = new SmtpDialogue({ read, write: () => Promise.resolve(), close() {} }, "mail");
      await smtp.open();
      await smtp.hello("a.test");
      await smtp.logIn("a", "b");
    },
  }),
  subject({
    name: "alerts that fire in Alertmanager",
    form: "text",
    samples: [encodeUtf8('[{"labels": {"node": "a"}, "annotations": {"summary": "b"}}]')],
    errors: [SyntaxError],
    decode(bytes) {
      const sets = decodeFiring(new TextDecoder().decode(bytes));
      if (sets.length === 0) throw new SyntaxError("no alert");
      return sets;
    },
  }),
];
