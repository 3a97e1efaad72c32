/**
 * A file that a member has replaced, as `gcheck history -diff` shows it.
 * @module
 */

/** Maximum size of a file that a member records, or shows a diff of in a dry run. */
export const KEPT_FILE_MAX_BYTES: number = 64 * 1024;

/** Why the content of a file is not shown. */
export type WithheldContent = "secret" | "large" | "binary" | "unreadable";

/** The message for each of those reasons. */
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
  /** Whether the change was rolled back, so that the old file is in place again. */
  readonly isUndone?: boolean | undefined;
}

/** A replacement on a member, with its diff. */
export interface ReplacedFile extends FileReplacement {
  readonly node: string;
  /** A unified diff without its header. It is empty if the old content is withheld. */
  readonly difference: string;
}
