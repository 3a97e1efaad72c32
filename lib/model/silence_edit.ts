/**
 * The silence that an edit in the history has added or removed.
 * @module
 */

/** The kinds of silences, and the end of a failed drain. */
export const SILENCE_EDIT_KINDS = ["silence", "maintenance", "ack", "accept", "drain_end"] as const;

/** A silence at the time of its edit. Times are Unix milliseconds. */
export interface SilenceEdit {
  readonly kind: typeof SILENCE_EDIT_KINDS[number];
  /** What it covers, in words that follow the label of the edit: `web-3`, `only alerts of a/b on web-3`. */
  readonly subject: string;
  /** Its windows in words: `for 2h at "0 3 * * 0" (UTC)`. */
  readonly recurrence?: string | undefined;
  /** When it takes effect, if that is later. */
  readonly fromMs?: number | undefined;
  /** The end of the silence, or of its current or next window. */
  readonly untilMs?: number | undefined;
}
