/**
 * The result of `add -repair`, before anything is written.
 * @module
 */
import type { WrittenCheck } from "../../../checks/language/files/extend.ts";

/** A local file that belongs to a check. */
export interface SavedCopy {
  readonly path: string;
  readonly parts: Iterable<Uint8Array>;
  readonly mode: number;
}

/** What to write and to print. */
export interface Adoption {
  readonly checks: readonly WrittenCheck[];
  readonly copies: readonly SavedCopy[];
  /** One line for each thing, and then what the user must still do. A command is indented. */
  readonly notes: readonly string[];
}
