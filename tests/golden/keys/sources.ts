/** Reads the source of the product. @module */

/** A module. Its text has no comments that begin a line. */
export interface SourceModule {
  readonly url: string;
  readonly text: string;
}

const COMMENT = /^ *(\/\*[^]*?\*\/|\/\/.*)/gm;

/** The modules below a folder, without tests. */
export function readSources(folder: URL): SourceModule[] {
  return [...Deno.readDirSync(folder)].flatMap(({ name, isDirectory }) => {
    if (isDirectory) return readSources(new URL(`${name}/`, folder));
    if (!name.endsWith(".ts") || /(_test|\.d)\.ts$/.test(name)) return [];
    const url = new URL(name, folder);
    return { url: url.href, text: Deno.readTextFileSync(url).replace(COMMENT, "") };
  });
}

/** The first group of each match of a global pattern. */
export function findAll(text: string, pattern: RegExp): string[] {
  return Array.from(text.matchAll(pattern), (match) => match[1]!);
}
