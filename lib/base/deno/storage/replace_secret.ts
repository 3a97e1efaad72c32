/**
 * Replaces the contents of a secret file atomically.
 * @module
 */
import { errorText, HostError } from "../../errors.ts";
import { StagedFile } from "./staged_file.ts";

/**
 * Replaces the contents of a secret file by `text`, with mode 0600, and resolves when it is on the
 * disk, which may be slow. After a crash the file has either the old or the new contents. If the path
 * is a symbolic link, its target is replaced. Rejects with `HostError`; the file then has either the
 * old or the new contents.
 */
export async function replaceSecretFile(path: string, text: string): Promise<void> {
  try {
    using file = new StagedFile(await Deno.realPath(path));
    file.write(text);
    await file.commit();
  } catch (cause) {
    const text = errorText(cause);
    throw new HostError(`${path} cannot be written: ${text}`, { cause });
  }
}
