/**
 * The encoding of replaced files.
 * @module
 */
import { CHECK_NAME_MAX_BYTES, PATH_MAX_BYTES } from "../base/limits.ts";
import {
  boolean,
  type Codec,
  count,
  type Fields,
  oneOf,
  optional,
  row,
  text,
} from "../base/msgpack_codec.ts";
import { type FileReplacement, KEPT_FILE_MAX_BYTES, type ReplacedFile } from "./replaced_file.ts";
import { MEMBER, SCHEDULE_NAME } from "./schedule_codec.ts";

/** The fields of a `FileReplacement`, on a disk and on their way. */
export const FILE_REPLACEMENT: Fields<FileReplacement> = {
  atMs: count(Number.MAX_SAFE_INTEGER),
  path: text({ max: 2 * PATH_MAX_BYTES }),
  schedule: optional(SCHEDULE_NAME),
  check: text({ max: CHECK_NAME_MAX_BYTES }),
  cause: oneOf(["new_version", "drift", "batch"]),
  withheld: optional(oneOf(["secret", "large", "binary", "unreadable"])),
  isUndone: optional(boolean),
};

/**
 * The encoding of a `ReplacedFile`. A diff can contain both versions, plus a sign for each of their lines.
 */
export const REPLACED_FILE: Codec<ReplacedFile> = row<ReplacedFile>({
  node: MEMBER,
  difference: text({ max: 5 * KEPT_FILE_MAX_BYTES }),
  ...FILE_REPLACEMENT,
});
