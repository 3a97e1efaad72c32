/**
 * `leven` (MIT): the Levenshtein distance. That of `@std/text` keeps a table of 4 MB in every process.
 * @module
 */
export { default as levenshteinDistance } from "npm:leven@4.1.0";
