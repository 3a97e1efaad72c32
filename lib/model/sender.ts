/**
 * Who sent a batch.
 * @module
 */
import { NAME_MAX_BYTES } from "../base/limits.ts";
import { type Codec, optional, record, text } from "../base/msgpack_codec.ts";

/** Who sent a batch. It informs, and authorizes nothing: only a signature is verified. */
export interface Sender {
  /** The local user who ran `gcheck`, as `gcheck` states it. */
  readonly user?: string;
}

/** A sender as it travels in an order and in a batch. A map, so that fields can be added. */
export const SENDER: Codec<Sender> = record<Sender>({
  user: optional(text({ min: 1, max: NAME_MAX_BYTES })),
});
