/**
 * Lists the pages and the other files that a user gets with the programs.
 * @module
 */
import { join } from "@std/path";

/** The files in `folder` of the project at `root` and in its subfolders, by their sorted paths. */
export function filesBelow(root: string, folder: string): string[] {
  return Array.from(Deno.readDirSync(join(root, folder))).flatMap(({ name, isDirectory }) =>
    isDirectory ? filesBelow(root, `${folder}/${name}`) : [`${folder}/${name}`]
  ).sort();
}

/** The paths of the README and of all pages of the manual, in the project at `root`. */
export function pagesIn(root: string): string[] {
  return ["README.md", ...filesBelow(root, "docs").filter((path) => path.endsWith(".md"))];
}
