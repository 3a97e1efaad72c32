/** The codecs of values that many records have. @module */
import { type Codec, count, text } from "../base/msgpack_codec.ts";
import { NAME_MAX_BYTES } from "../base/limits.ts";

/** The name of a member or of the daemon's own node. */
export const NODE_NAME: Codec<string> = text({ min: 1, max: NAME_MAX_BYTES });

/** A human-readable string from a daemon. */
export const FREE_TEXT: Codec<string> = text({ max: 64 * 1024 });

/** Unix milliseconds within the range of `Date`. */
export const TIME: Codec<number> = count(8.64e15);
