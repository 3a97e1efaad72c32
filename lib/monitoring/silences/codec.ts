/**
 * The codecs of a silence, which its entry and the replies of the API share.
 * @module
 */
import {
  CHECK_NAME_MAX_BYTES,
  COMMENT_MAX_BYTES,
  NAME_MAX_BYTES,
  PART_NAMES_MAX_BYTES,
  TARGET_MAX_BYTES,
} from "../../base/limits.ts";
import {
  count,
  type Fields,
  list,
  oneOf,
  optional,
  row,
  text,
  trailing,
} from "../../base/msgpack_codec.ts";
import { NODE_PATTERNS } from "../../model/target.ts";
import {
  type AcceptedPartsRecord,
  type AcknowledgedProblemRecord,
  HOLDS,
  type Silence,
  SILENCE_KINDS,
  type SilenceInfo,
  type Windows,
} from "../../model/views/silence_model.ts";

const NAME = text({ min: 1, max: NAME_MAX_BYTES });
const CHECK = text({ min: 1, max: CHECK_NAME_MAX_BYTES });
/** The latest time that a `Date` can represent. */
const TIME = count(8.64e15);

/** The codecs of a silence. */
export const SILENCE_FIELDS: Fields<Silence> = {
  nodes: optional(NODE_PATTERNS),
  schedule: optional(NAME),
  check: optional(CHECK),
  createdAtMs: TIME,
  endsAtMs: TIME,
  author: text({ max: NAME_MAX_BYTES }),
  comment: text({ max: COMMENT_MAX_BYTES }),
  // An older entry lacks the rest.
  kind: optional(oneOf(SILENCE_KINDS)),
  hold: optional(oneOf(HOLDS)),
  target: optional(text({ min: 1, max: TARGET_MAX_BYTES })),
  startsAtMs: optional(TIME),
  windows: optional(
    row<Windows>({ cron: text({ min: 1, max: 1_000 }), zone: NAME, durationMs: TIME }),
  ),
  problems: optional(list(row<AcknowledgedProblemRecord>({
    schedule: optional(NAME),
    check: optional(CHECK),
    nodes: optional(list(NAME)),
    severity: optional(oneOf(["warning"])),
  }))),
  // An entry without this accepts all parts.
  parts: trailing(list(row<AcceptedPartsRecord>({
    schedule: NAME,
    check: CHECK,
    names: list(text({ max: PART_NAMES_MAX_BYTES })),
    nodes: optional(list(NAME)),
  }))),
};

/** The codecs of a silence that a node has listed. */
export const SILENCE_INFO_FIELDS: Fields<SilenceInfo> = {
  id: NAME,
  ...SILENCE_FIELDS,
  // After some members have left a maintenance, this names all others.
  nodes: optional(list(NAME)),
  matched: optional(list(NAME)),
  nextAtMs: optional(TIME),
  untilMs: optional(TIME),
};
