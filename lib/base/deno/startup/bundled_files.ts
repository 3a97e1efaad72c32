/**
 * Reads the files of a bundle: scripts, code caches and the web UI.
 *
 * In the executable, these files appear to be in a folder below `$TMPDIR`, and Deno refuses to read any path
 * in /dev, /proc or /sys. If `$TMPDIR` is there, the executable imports the files as modules instead, which
 * takes more memory, and stores them in a global variable. See `scripts/build/compile.ts`.
 * @module
 */

type Bytes = Uint8Array<ArrayBuffer>;

/** The bytes of a file of the bundle. Raises the errors of Deno. */
export function readBundledFile(url: URL): Bytes {
  const { gossipcheckFiles } = globalThis as { gossipcheckFiles?: Record<string, Bytes> };
  if (gossipcheckFiles === undefined) return Deno.readFileSync(url);
  const bytes = gossipcheckFiles[url.pathname.split("/").at(-1)!];
  if (bytes === undefined) throw new Deno.errors.NotFound(`the executable lacks ${url}`);
  return new Uint8Array(bytes);
}
