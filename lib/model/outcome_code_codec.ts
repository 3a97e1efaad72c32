/**
 * The encoding of the codes of an outcome. Each string is sent as its start and length in the reason.
 * @module
 */
import { WireError } from "../base/errors.ts";
import {
  boolean,
  type Codec,
  count,
  list,
  optional,
  taggedRow,
  text,
  type ValueType,
} from "../base/msgpack_codec.ts";
import { REASON_MAX_BYTES } from "../base/limits.ts";
import { carriedCodes, type Coded, type OutcomeCode } from "./outcome_code.ts";

/** An outcome with more codes travels without any. */
const CODES_MAX = 4;

const part = text({ max: REASON_MAX_BYTES });
const CODES = list(
  taggedRow<OutcomeCode, "type">("type", {
    flag: { text: part, subject: part, attribute: part, value: boolean, note: optional(part) },
    updates: { text: part, kind: part, count: count(), names: part, expected: part },
    not_installed: { text: part, names: part, count: count() },
    installed: { text: part, name: part, versions: optional(part) },
    command_failed: { text: part, command: part, status: count(), line: part },
    folder: { text: part, path: part, files: count(), removed: count(), missing: boolean },
    log_lines: { text: part, news: optional(part) },
    lines_lost: { text: part },
    transient: { text: part, unsynced: optional(boolean) },
    unaudited: { text: part },
    awaits_resend: { text: part },
    broad_match: { text: part },
    foreground: { text: part },
    other_host: { text: part, host: part },
    server_error: { text: part },
    no_majority: { text: part, noun: part, scope: part, groups: part },
  }),
  CODES_MAX,
);

/** The item of an outcome that `packCodes` has written; `unpackCodes` validates it. */
export const PACKED_CODES: Codec<ValueType | undefined> = {
  encode: (value) => value ?? null,
  decode: (value) => value as ValueType ?? undefined,
};

/** The codes of an outcome as they travel; undefined if it has none that its reason shows. */
export function packCodes(outcome: Coded): ValueType | undefined {
  const codes = carriedCodes(outcome);
  const { reason = "" } = outcome;
  if (codes === undefined || codes.length > CODES_MAX) return undefined;
  const pack = (item: ValueType, index: number) =>
    index > 0 && typeof item === "string" ? [reason.indexOf(item), item.length] : item;
  return (CODES.encode(codes) as ValueType[][]).map((items) => items.map(pack));
}

/** Reads what `packCodes` has written. Codes of a later version are dropped, and the reason remains. */
export function unpackCodes(packed: ValueType, reason = ""): readonly OutcomeCode[] | undefined {
  if (!Array.isArray(packed) || packed.length === 0 || !packed.every(Array.isArray)) {
    return undefined;
  }
  const unpack = (item: unknown) =>
    Array.isArray(item) && item.every(Number.isInteger)
      ? reason.slice(item[0], item[0] + item[1])
      : item;
  try {
    const codes = CODES.decode(packed.map((items) => items.map(unpack)), "codes");
    return carriedCodes({ reason, codes });
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}
