/**
 * The files of the web UI, as the HTTP server receives them.
 * @module
 */

/** The media type of each file of the web UI, by its name. */
export const PAGE_TYPES = {
  "index.html": "text/html; charset=utf-8",
  "page.js": "text/javascript; charset=utf-8",
  "page.css": "text/css; charset=utf-8",
  "icon.svg": "image/svg+xml",
} as const;

/** The content of each file of `PAGE_TYPES`, compressed with gzip. */
export type PageFiles = ReadonlyMap<string, Uint8Array<ArrayBuffer>>;
