/**
 * Marks on a codec who may read its field of a reply: every role that may make the request, or only `admin`.
 *
 *     const DRAIN = record({ isJob: open(boolean), failure: admin(TEXT, "file_content") });
 *
 * An object is marked if all its fields are, and `REPLIES` compiles only with marked fields.
 * `lib/daemon/api/hidden_replies.ts` redacts by the marks. JSON records and the web UI are built only from
 * replies, so they cannot reveal more.
 * @module
 */
import type { Codec } from "../base/msgpack_codec.ts";

/** What other roles get instead of a field that is only for `admin`. */
export type Hiding =
  /** Nothing. */
  | "all"
  /** A line that says who can read it. */
  | "notice"
  /** The command, with any recognizable passwords removed. */
  | "passwords"
  /** The text without quoted file content, file digests and the error line of an action. */
  | "file_content"
  /** A line that says who can read it, and one for each kind of excerpt. The plan of a dry run stays. */
  | "action_output"
  /** A line that says who can read a command's output, its exit code, and a keyed hash of its digest. A plan stays. */
  | "output"
  /** A keyed hash, which can still be compared for equality. */
  | "digest"
  /** The encoded report, redacted by the marks of `REPORT`. */
  | "report"
  /** A schedule's entry without the private values of its checks. Other entries are unchanged. */
  | "definition";

/** The mark of a field. */
export type Visibility = "open" | Hiding;

/** A value that every role may read. Raises `RangeError` for an object, whose fields need their own marks. */
export function open<T>(codec: Codec<T>): Codec<T, Visibility> {
  if (codec.properties) throw new RangeError("an object cannot be open: mark each of its fields");
  return { ...codec, mark: "open" };
}

/** A value, or a whole object, that only `admin` may read. */
export function admin<T>(codec: Codec<T>, hiding: Hiding = "all"): Codec<T, Visibility> {
  return { ...codec, mark: hiding };
}
