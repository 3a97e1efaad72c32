/**
 * The blocks between the markers of a check's items.
 * @module
 */
import { type Line, nameLine } from "./lines.ts";
import { type LineRule, listMarkers } from "./rules.ts";

/** Matches a common first marker, which may belong to another check or another tool. */
export const BEGIN_MARKER: RegExp = /^\W+BEGIN\b/;
/** Matches a common end marker, which may belong to another check or another tool. */
export const END_MARKER: RegExp = /^\W+END\b/;

/** The blocks in one version of a file. The lines of a block include its markers. */
export interface MarkedBlocks {
  /** Maps a first marker to its blocks. */
  readonly byMarker: ReadonlyMap<string, readonly (readonly Line[])[]>;
  /** Maps each line of a block to that block. No other item may change these lines. */
  readonly byLine: ReadonlyMap<Line, readonly Line[]>;
  /** Describes a marker without its partner. Guessing the end of that block could delete the rest of the file. */
  readonly loneMarker?: string | undefined;
}

/** Finds the blocks of the items. */
export function findMarkedBlocks(lines: readonly Line[], rules: readonly LineRule[]): MarkedBlocks {
  const pairs = rules.flatMap(({ marker }) => marker === undefined ? [] : [listMarkers(marker)]);
  const pairByText = new Map(pairs.flatMap((pair) => pair.map((text) => [text, pair] as const)));
  const byMarker = new Map(pairs.map(([begin]) => [begin, [] as Line[][]]));
  const byLine = new Map<Line, Line[]>();
  let open: { readonly at: number; readonly end: string } | undefined;
  for (let at = 0; pairs.length > 0 && at < lines.length; at++) {
    const text = lines[at]!.text.trim();
    const pair = pairByText.get(text);
    if (pair === undefined) continue;
    const [begin, end] = pair;
    if (open === undefined && text !== begin) {
      return { byMarker, byLine, loneMarker: `${nameLine(lines[at]!)} ends no block` };
    }
    if (open === undefined) {
      open = { at, end };
      continue;
    }
    if (text !== open.end) break;
    const block = lines.slice(open.at, at + 1);
    byMarker.get(begin)!.push(block);
    for (const line of block) byLine.set(line, block);
    open = undefined;
  }
  const loneMarker = open &&
    `the block that begins in ${nameLine(lines[open.at]!)} has no end marker`;
  return { byMarker, byLine, loneMarker };
}
