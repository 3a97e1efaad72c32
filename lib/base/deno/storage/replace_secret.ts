/**
 * Replaces the contents of a secret file, or of a file with rules, atomically.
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
export function replaceSecretFile(path: string, text: string): Promise<void> {
  return replaceFile(path, text, { keepsMode: false });
}

/** As `replaceSecretFile`, but the file keeps its permissions, so that other users can still read it. */
export function replaceRulesFile(path: string, text: string): Promise<void> {
  return replaceFile(path, text, { keepsMode: true });
}

async function replaceFile(
  path: string,
  text: string,
  { keepsMode }: { readonly keepsMode: boolean },
): Promise<void> {
  try {
    const target = await Deno.realPath(path);
    using file = new StagedFile(target);
    file.write(text);
    if (keepsMode) file.setMode((await Deno.stat(target)).mode! & 0o777);
    await file.commit();
  } catch (cause) {
    const text = errorText(cause);
    throw new HostError(`${path} cannot be written: ${text}`, { cause });
  }
}
