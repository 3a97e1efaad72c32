/**
 * A file that a member has replaced, as `gcheck history -diff` shows it.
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
import { MEMBER, SCHEDULE_NAME } from "./schedule_codec.ts";

/** A member keeps, and compares in a dry run, files of up to this size. */
export const KEPT_FILE_MAX_BYTES: number = 64 * 1024;

/** Why the lines of a file are not known. */
export type WithheldContent = "secret" | "large" | "binary" | "unreadable";

/** Each of them in words. */
export const WITHHELD_WORDS: Readonly<Record<WithheldContent, string>> = {
  secret: "it is secret",
  large: `it is larger than ${KEPT_FILE_MAX_BYTES / 1024} KiB`,
  binary: "it is not text",
  unreadable: "it could not be read",
};

/** When and why a file was replaced or removed. */
export interface FileReplacement {
  /** A Unix time. */
  readonly atMs: number;
  readonly path: string;
  /** Absent for a batch. */
  readonly schedule?: string | undefined;
  readonly check: string;
  /** `drift`: the check had passed, or had written the file, with the same fields before. */
  readonly cause: "new_version" | "drift" | "batch";
  readonly withheld?: WithheldContent | undefined;
  /** Whether the old file is back, since its service's change was cut short. */
  readonly isUndone?: boolean | undefined;
}

/** A replacement on a member, with its difference. */
export interface ReplacedFile extends FileReplacement {
  readonly node: string;
  /** In the unified format, without a head. It is empty if the old text is withheld. */
  readonly difference: string;
}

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

/** A `ReplacedFile` as it travels. A difference has both texts, and a sign for each of their lines. */
export const REPLACED_FILE: Codec<ReplacedFile> = row<ReplacedFile>({
  node: MEMBER,
  difference: text({ max: 5 * KEPT_FILE_MAX_BYTES }),
  ...FILE_REPLACEMENT,
});
