/**
 * Runs many test files as one module. Deno loads the sources anew for each module that it tests,
 * which takes longer than most unit tests. Each file still runs alone by its own path.
 * @module
 */
import { fromFileUrl } from "@std/path";

/** Number of modules among which the files are divided, so that they run in parallel. */
const PARTS = 4;
const ROOT = new URL("../../", import.meta.url);
const PLACES = ["lib/", "scripts/"];

/** Loads every fourth file of unit tests, from the one with the number `part`, 1 to 4. */
export async function loadPart(part: number): Promise<void> {
  const files = PLACES.flatMap((place) => testFilesIn(place));
  for (let index = part - 1; index < files.length; index += PARTS) {
    await import(new URL(files[index]!, ROOT).href);
  }
}

function testFilesIn(folder: string): string[] {
  const entries = [...Deno.readDirSync(fromFileUrl(new URL(folder, ROOT)))];
  return entries.toSorted((a, b) => a.name < b.name ? -1 : 1).flatMap(({ name, isDirectory }) => {
    if (isDirectory) return testFilesIn(`${folder}${name}/`);
    return name.endsWith("_test.ts") ? [`${folder}${name}`] : [];
  });
}
