/**
 * Fits the columns of a table to the width of a terminal.
 * @module
 */

/** A column of a table, and how it shrinks on a narrow terminal. */
export interface Column {
  readonly head: string;
  /** Its share of the width, relative to other columns that are cut. Default 1. */
  readonly weight?: number;
  /** Whether the column is truncated only as a last resort, like an id or a state. */
  readonly fixed?: boolean;
  /** Whether its cells are names, which are cut so that they still differ. */
  readonly names?: boolean;
  /** Whether it is left out before other columns become hard to read. */
  readonly optional?: boolean;
}

/** Spaces between two columns. */
export const COLUMN_GAP = 2;
/** Optional columns are left out before a column of weight 1 is cut below this width. */
const READABLE_WIDTH = 12;
/** Nothing is cut below this width: columns at the right are left out instead. */
const MIN_WIDTH = 4;

/**
 * The columns that are shown, with their widths. Leaves out optional columns from the right, and then
 * narrows the widest of the others, until all fit in `maxWidth`. Heads are cut last.
 */
export function fitColumns<T extends Column & { readonly width: number }>(
  columns: readonly T[],
  maxWidth: number,
): T[] {
  const fits = (widths: readonly number[]) => totalWidth(widths) <= maxWidth;
  const shown = [...columns];
  const limited = (limit: number, { cutFixed = false } = {}) =>
    shown.map(({ head, width, weight = 1, fixed }) => {
      if (fixed && !cutFixed) return width;
      const least = cutFixed ? MIN_WIDTH : Math.max(MIN_WIDTH, head.length);
      return Math.min(width, Math.max(least, Math.floor(limit * weight)));
    });
  while (!fits(limited(READABLE_WIDTH))) {
    const last = shown.findLastIndex(({ optional }) => optional);
    if (last === -1) break;
    shown.splice(last, 1);
  }
  while (shown.length > 1 && !fits(limited(0, { cutFixed: true }))) shown.pop();
  const cutFixed = !fits(limited(0));
  let limit = maxWidth;
  while (limit > 0 && !fits(limited(limit, { cutFixed }))) limit -= 0.5;
  const widths = limited(limit, { cutFixed });
  return shown.map((column, at) => ({ ...column, width: widths[at]! }));
}

/** The columns that fit whole in `maxWidth` after the widest have been left out. The first one stays. */
export function keepWholeColumns<T extends { readonly width: number }>(
  columns: readonly T[],
  maxWidth: number,
): T[] {
  const shown = [...columns];
  while (shown.length > 1 && totalWidth(shown.map(({ width }) => width)) > maxWidth) {
    const widest = shown.slice(1).reduce((most, each) => each.width >= most.width ? each : most);
    shown.splice(shown.indexOf(widest), 1);
  }
  return shown;
}

function totalWidth(widths: readonly number[]): number {
  return widths.reduce((sum, width) => sum + width + COLUMN_GAP, -COLUMN_GAP);
}
