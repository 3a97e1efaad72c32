/** Decoders of the parameters and bodies of HTTP requests. @module */
import { UsageError } from "../../../lib/base/errors.ts";
import {
  parseObject,
  readCredential,
  readQuery,
  readSilence,
} from "../../../lib/daemon/http/api/input.ts";
import { decodeSilence, encodeSilence } from "../../../lib/monitoring/silences/entry.ts";
import { type Subject, subject } from "../subject.ts";

// A range of names expands to at most the names of a target.
const common = { form: "text" as const, errors: [UsageError], valueMaxBytes: () => 1_000_000 };
const texts = (...samples: string[]) => samples.map((text) => new TextEncoder().encode(text));
const KNOWN = ["target", "nodes", "since", "check", "passing"] as const;

/** Every decoder of `lib/daemon/http`. */
export const HTTP_DECODERS: readonly Subject[] = [
  subject({
    ...common,
    name: "parameters of the HTTP API",
    samples: texts("target=role=web,memory>4G&passing=false", "nodes=a*,b[1-3]&since=7d&check=a/b"),
    decode(bytes) {
      const given = new URLSearchParams(new TextDecoder().decode(bytes));
      const all = Object.fromEntries(given.keys().map((name) => [name, given.getAll(name)]));
      return readQuery(all, { known: KNOWN, nowMs: 1e12 });
    },
  }),
  subject({
    ...common,
    name: "logins of the HTTP API",
    samples: texts('{"code":"abc"}', '{"token":"gct_a_00"}'),
    decode: (bytes) => readCredential(parseObject(bytes)),
  }),
  subject({
    ...common,
    name: "silences of the HTTP API",
    samples: texts('{"nodes":["a*","b[1-2]"],"schedule":"s","check":"c","for":"2h","comment":"x"}'),
    decode(bytes) {
      const { for: durationMs = 1, ...fields } = readSilence(parseObject(bytes));
      // What is accepted here must be readable by every member.
      return decodeSilence(
        encodeSilence({ comment: "", ...fields, createdAtMs: 0, endsAtMs: durationMs, author: "" }),
      );
    },
  }),
];
