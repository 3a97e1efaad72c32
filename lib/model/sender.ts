/**
 * Who sent a batch.
 * @module
 */
import { NAME_MAX_BYTES } from "../base/limits.ts";
import { type Codec, optional, record, text } from "../base/msgpack_codec.ts";

/** Who sent a batch. It has no effect on whether a node runs the batch. */
export interface Sender {
  /** The local user who ran `gcheck`, as `gcheck` states it. */
  readonly user?: string;
  /** The name of the token that the origin has verified; absent for the daemon's own token. */
  readonly token?: string;
}

/** A sender as it travels in an order and in a batch. A map, so that fields can be added. */
export const SENDER: Codec<Sender> = record<Sender>({
  user: optional(text({ min: 1, max: NAME_MAX_BYTES })),
  token: optional(text({ min: 1, max: NAME_MAX_BYTES })),
});
