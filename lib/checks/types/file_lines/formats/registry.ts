/**
 * The values of the field `format` of `file_lines`.
 * @module
 */
import { readBraces } from "./braces.ts";
import type { OutlineReader } from "./outline.ts";
import { readIndented, readIni, readPlain } from "./sections.ts";

/** The names of the formats. */
export const FORMAT_NAMES = ["plain", "ini", "indented", "braces"] as const;

/** The name of a format. */
export type LineFormat = typeof FORMAT_NAMES[number];

/** The reader of each format. */
export const READERS: Readonly<Record<LineFormat, OutlineReader>> = {
  plain: readPlain,
  ini: readIni,
  indented: readIndented,
  braces: readBraces,
};
