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
import { open, type Visibility } from "../../model/visibility.ts";

const NAME = text({ min: 1, max: NAME_MAX_BYTES });
const CHECK = text({ min: 1, max: CHECK_NAME_MAX_BYTES });
/** The latest time that a `Date` can represent. */
const TIME = count(8.64e15);

/** The codecs of a silence. */
export const SILENCE_FIELDS: Fields<Silence, Visibility> = {
  nodes: open(optional(NODE_PATTERNS)),
  schedule: open(optional(NAME)),
  check: open(optional(CHECK)),
  createdAtMs: open(TIME),
  endsAtMs: open(TIME),
  author: open(text({ max: NAME_MAX_BYTES })),
  comment: open(text({ max: COMMENT_MAX_BYTES })),
  // An older entry lacks the rest.
  kind: open(optional(oneOf(SILENCE_KINDS))),
  hold: open(optional(oneOf(HOLDS))),
  target: open(optional(text({ min: 1, max: TARGET_MAX_BYTES }))),
  startsAtMs: open(optional(TIME)),
  windows: optional(
    row<Windows, Visibility>({
      cron: open(text({ min: 1, max: 1_000 })),
      zone: open(NAME),
      durationMs: open(TIME),
    }),
  ),
  problems: optional(list(row<AcknowledgedProblemRecord, Visibility>({
    schedule: open(optional(NAME)),
    check: open(optional(CHECK)),
    nodes: open(optional(list(NAME))),
    severity: open(optional(oneOf(["warning"]))),
  }))),
  // An entry without this accepts all parts.
  parts: trailing(list(row<AcceptedPartsRecord, Visibility>({
    schedule: open(NAME),
    check: open(CHECK),
    names: open(list(text({ max: PART_NAMES_MAX_BYTES }))),
    nodes: open(optional(list(NAME))),
  }))),
};

/** The codecs of a silence that a node has listed. */
export const SILENCE_INFO_FIELDS: Fields<SilenceInfo, Visibility> = {
  id: open(NAME),
  ...SILENCE_FIELDS,
  // After some members have left a maintenance, this names all others.
  nodes: open(optional(list(NAME))),
  matched: open(optional(list(NAME))),
  nextAtMs: open(optional(TIME)),
  untilMs: open(optional(TIME)),
};
