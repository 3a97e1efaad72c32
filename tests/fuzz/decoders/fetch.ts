/** Decoders of the order and the calls of a fetch. @module */
import { WireError } from "../../../lib/base/errors.ts";
import { type Codec, decodeMessage, encodeMessage } from "../../../lib/base/msgpack_codec.ts";
import { END_TRANSFER, READ_PART } from "../../../lib/operations/fetch/methods.ts";
import { decodeWantedFile, encodeWantedFile } from "../../../lib/model/fetch.ts";
import { BATCH } from "../../support/samples/gossip_samples.ts";
import { MSGPACK_COSTLY } from "../msgpack_mutations.ts";
import { type Subject, subject } from "../subject.ts";
import { ArchiveDecoder, encodeArchiveRecord } from "../../../lib/model/fetch_archive.ts";

const common = { form: "msgpack" as const, errors: [WireError], costly: MSGPACK_COSTLY };
const transfer = new Uint8Array(16);

/** The subject for messages of a codec. */
export function messages<T>(name: string, codec: Codec<T>, samples: readonly T[]): Subject {
  return subject({
    ...common,
    name,
    samples: samples.map((sample) => encodeMessage(codec, sample)),
    decode: (bytes) => decodeMessage(bytes, { codec, what: name }),
  });
}

export const FETCH_DECODERS: readonly Subject[] = [
  subject({
    ...common,
    name: "orders of a fetch",
    samples: [encodeWantedFile({ path: "/var/log/syslog", maxBytes: 2 ** 30 })],
    decode: decodeWantedFile,
  }),
  messages("requests of file.read", READ_PART.request, [
    { transfer, order: BATCH, received: 0, offset: 0, length: 9 },
  ]),
  messages("answers of file.read", READ_PART.response, [
    { type: "wait" },
    { type: "part", sizeBytes: 1, data: Uint8Array.of(1), end: { status: "fetched" } },
    { type: "failed", end: { status: "missing", reason: "/a does not exist" } },
  ]),
  subject({
    ...common,
    form: "bytes",
    name: "archives of a fetch",
    samples: [encodeArchiveRecord({ type: "file", path: "a/b" })],
    decode: (bytes) => [...new ArchiveDecoder().push(bytes)],
  }),
  messages("requests of file.close", END_TRANSFER.request, [transfer]),
];
