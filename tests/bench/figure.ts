/**
 * Figures of `deno task bench`: what was measured, beside the least that it can be on this machine.
 * @module
 */

/** A line of the table. */
export interface Figure {
  /** What was measured, such as `last action, 20 nodes, group 4, median of 20 rounds`. */
  readonly what: string;
  /** In `unit`. */
  readonly value: number;
  readonly unit: "%" | "B" | "MB" | "ms" | "/s" | "×";
  /** What the same takes without gossipcheck, in the same unit: the value is a multiple of it. */
  readonly floor?: { readonly what: string; readonly value: number };
  /** Stands in place of a floor. */
  readonly note?: string;
}

/** A part of the table. */
export interface Section {
  /** Selects it on the command line. */
  readonly name: string;
  /** What it lacks on this machine; `undefined` if nothing. */
  readonly missing?: () => Promise<string | undefined>;
  /** Measures, and tells each figure as soon as it is known. */
  readonly measure: (tell: (figure: Figure) => void) => Promise<void>;
}

/** The line of a figure in the table. */
export function lineOf({ what, value, unit, floor, note = "" }: Figure): string {
  const amount = `${rounded(value)} ${unit}`.padStart(10);
  const over = floor === undefined
    ? note
    : `${rounded(value / floor.value)} × ${rounded(floor.value)} ${unit} (${floor.what})`;
  return `  ${what.padEnd(78)}${amount}   ${over}`.trimEnd();
}

/** The middle value; the higher one of two. */
export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN;
}

/** Three significant digits, as far as they are digits behind the point. */
function rounded(value: number): string {
  const digits = value >= 100 ? 0 : value >= 10 ? 1 : 2;
  return String(Number(value.toFixed(digits)));
}
