/**
 * Marks the measured values that say how full or busy a host is. The alert about a failed member quotes them.
 * @module
 */
import { boolean, type Decoded, oneOf, row, text } from "../base/msgpack_codec.ts";

/** Maximum length of the path of a disk. */
export const GAUGE_PATH_MAX_BYTES = 255;

/** What a measured value says about its host. Every kind but a load is a percentage. */
export type Gauge = Decoded<typeof GAUGE>;
/** The encoding of a `Gauge`. */
export const GAUGE = row({
  kind: oneOf(["disk", "inodes", "memory", "load", "load_per_core"]),
  /** The path of a disk; otherwise empty. */
  path: text({ max: GAUGE_PATH_MAX_BYTES }),
  /** Whether the value is the share that is free, and not the share that is used. */
  isFree: boolean,
});
