/**
 * The names of the formats of check files, for `-format`. The parsers are in `formats.ts`.
 * @module
 */

/** The languages of check files. */
export const LANGUAGES = ["json", "jsonc", "yaml", "toml"] as const;

/** The name of a language. */
export type Language = typeof LANGUAGES[number];

/** All formats. `goss` is the format of the tool Goss, in YAML or JSON. */
export const FORMAT_NAMES = [...LANGUAGES, "goss"] as const;

/** The name of a format. */
export type FormatName = typeof FORMAT_NAMES[number];
