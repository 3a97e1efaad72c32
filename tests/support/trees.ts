/**
 * Makes and describes folders, for the tests of large files.
 * @module
 */
import { createHash, randomBytes as makeRandom } from "node:crypto";
import { dirname } from "@std/path";
import { CHUNK_DIRECTORY } from "../../lib/base/platform/folders.ts";

/** Writes a file, and creates its folders. */
export function put(path: string, content: string | Uint8Array, mode = 0o644): void {
  Deno.mkdirSync(dirname(path), { recursive: true });
  Deno.writeFileSync(
    path,
    typeof content === "string" ? new TextEncoder().encode(content) : content,
  );
  Deno.chmodSync(path, mode);
}

/** Creates an empty file whose name has bytes in octal, such as `caf\351`. */
export function putRawName(folder: string, name: string): void {
  const args = ["-c", ': > "$1/$(printf "$2")"', "sh", folder, name];
  if (!new Deno.Command("/bin/sh", { args }).outputSync().success) throw new Error(`no ${name}`);
}

/** Bytes that neither repeat nor compress. */
export function randomBytes(length: number): Uint8Array {
  return makeRandom(length);
}

/** The mode and the digest or target of each entry of a folder, or of one file. */
export function describeTree(top: string): Map<string, string> {
  const found = new Map<string, string>();
  const visit = (path: string) => {
    const whole = path === "" ? top : `${top}/${path}`;
    const { isFile, isDirectory, mode } = Deno.lstatSync(whole);
    const content = isFile
      ? createHash("sha256").update(Deno.readFileSync(whole)).digest("hex")
      : !isDirectory && Deno.readLinkSync(whole);
    if (path !== "" || isFile) found.set(path, `${mode!.toString(8)} ${content}`);
    const names = isDirectory ? Array.from(Deno.readDirSync(whole), ({ name }) => name) : [];
    for (const name of names.sort()) visit(path === "" ? name : `${path}/${name}`);
  };
  visit("");
  return found;
}

/** The size of the chunks in the directory of a node. */
export function storedBytes(nodeDirectory: string): number {
  const directory = `${nodeDirectory}/${CHUNK_DIRECTORY}`;
  try {
    return Array.from(Deno.readDirSync(directory))
      .reduce((sum, { name }) => sum + Deno.statSync(`${directory}/${name}`).size, 0);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return 0;
    throw error;
  }
}

/** Waits until a condition holds and raises nothing, for a minute at most. */
export async function until(holds: () => boolean | Promise<boolean>): Promise<void> {
  for (const endMs = Date.now() + 60_000;; await new Promise((done) => setTimeout(done, 50))) {
    try {
      if (await holds()) return;
      if (Date.now() > endMs) throw new Error(`it does not come true: ${holds}`);
    } catch (error) {
      if (Date.now() > endMs) throw error;
    }
  }
}
