/**
 * A write replaces a file under one of its names only.
 * @module
 */

/** The note to follow the words for such a write; empty if the file has no other hard link. */
export function noteOtherLinks(count: number | undefined): string {
  if (count === undefined) return "";
  return ` (${count} other hard link${count === 1 ? " keeps" : "s keep"} the old file)`;
}
