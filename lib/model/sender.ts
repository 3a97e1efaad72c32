/**
 * Who sent a batch, and who changed a replicated entry.
 * @module
 */
import { COMMENT_MAX_BYTES, NAME_MAX_BYTES } from "../base/limits.ts";
import { boolean, count, type Decoded, optional, record, text } from "../base/msgpack_codec.ts";
import { open, type Visibility } from "./visibility.ts";

/** Who changed a replicated entry, such as a schedule. */
export interface Author extends Pick<Sender, "user" | "token"> {
  /** In Unix milliseconds, by the author's clock. */
  readonly atMs: number;
  readonly comment?: string;
}

const NAME = optional(text({ min: 1, max: NAME_MAX_BYTES }));

/** Who sent a batch. It has no effect on whether a node runs the batch. */
export type Sender = Decoded<typeof SENDER>;
/** A sender as it travels in an order and in a batch. A map, so that fields can be added. */
export const SENDER = record({
  /** The local user who ran `gcheck`, as `gcheck` states it. */
  user: open(NAME),
  /** The name of the token that the origin has verified; absent for the daemon's own token. */
  token: open(NAME),
  /** The names of the check files of `gcheck check`, without their folders, as `gcheck` states them. */
  file: open(NAME),
  /** The command of `gcheck` that has sent the checks, such as `run` or `copy`. Absent up to 0.14.0. */
  command: open(NAME),
  /** Set on the dry runs of a plan, which lists for people leave out, and only their targets get. */
  plan: open(optional(boolean)),
});

/** An author in an entry and in replies. */
export const AUTHOR = record<Author, Visibility>({
  user: open(NAME),
  token: open(NAME),
  atMs: open(count(8.64e15)),
  comment: open(optional(text({ max: COMMENT_MAX_BYTES }))),
});
