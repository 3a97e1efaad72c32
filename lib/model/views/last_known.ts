/**
 * The last known state of a member that is down, as the status has it.
 * @module
 */
import { CHECK_NAME_MAX_BYTES, PERFORMANCE_MAX_BYTES } from "../../base/limits.ts";
import {
  boolean,
  type Decoded,
  list,
  number,
  optional,
  record,
  text,
} from "../../base/msgpack_codec.ts";
import { GAUGE_PATH_MAX_BYTES } from "../gauge.ts";
import { SCHEDULE_NAME } from "../schedule_codec.ts";
import { TIME } from "../value_codecs.ts";
import { open } from "../visibility.ts";

/** What other members know of a member that is down. Times are by the clock of the node that answers. */
export type LastKnown = Decoded<typeof LAST_KNOWN>;
/** The encoding of a `LastKnown`. */
export const LAST_KNOWN = record({
  /** The latest time at which it is known to have run. */
  heardAtMs: open(TIME),
  /** When it last sent its values and events. Absent if no member has a copy. */
  copiedAtMs: open(optional(TIME)),
  /** The fullest disk. */
  disk: optional(record({
    path: open(text({ max: GAUGE_PATH_MAX_BYTES })),
    usedPercent: open(number),
    isInodes: open(boolean),
  })),
  memoryUsedPercent: open(optional(number)),
  /** The load average of the shortest period that was measured. */
  load: optional(record({
    label: open(text({ max: 255 })),
    value: open(number),
    isPerCore: open(boolean),
  })),
  /** The last values of each check that has measured any. */
  values: list(record({
    schedule: open(SCHEDULE_NAME),
    check: open(text({ max: CHECK_NAME_MAX_BYTES })),
    performance: open(text({ max: PERFORMANCE_MAX_BYTES })),
  })),
});
