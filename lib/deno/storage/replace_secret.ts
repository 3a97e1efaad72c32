/**
 * Replaces the contents of a secret file atomically.
 * @module
 */
import { dirname } from "@std/path";
import { errorText, HostError } from "../../base/errors.ts";
import { writeAll } from "../write_all.ts";

/**
 * Replaces the contents of a secret file by `text`, with mode 0600, and resolves when it is on the
 * disk, which may be slow. After a crash the file has either the old or the new contents. If the path
 * is a symbolic link, its target is replaced. Rejects with `HostError`; the file then has either the
 * old or the new contents.
 */
export async function replaceSecretFile(path: string, text: string): Promise<void> {
  try {
    const target = await Deno.realPath(path);
    const unfinished = `${target}.new`;
    // A file that a crash left would keep its mode.
    await removeIfExists(unfinished);
    try {
      await writeNew(unfinished, text);
      await Deno.rename(unfinished, target);
    } catch (error) {
      await removeIfExists(unfinished);
      throw error;
    }
    // The rename is on the disk only after the directory is.
    const folder = await Deno.open(dirname(target), { read: true });
    try {
      await folder.sync();
    } finally {
      folder.close();
    }
  } catch (cause) {
    const text = errorText(cause);
    throw new HostError(`${path} cannot be written: ${text}`, { cause });
  }
}

async function writeNew(path: string, text: string): Promise<void> {
  using file = await Deno.open(path, { write: true, createNew: true, mode: 0o600 });
  writeAll(file, text);
  await file.sync();
}

async function removeIfExists(path: string): Promise<void> {
  try {
    await Deno.remove(path);
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}
