/**
 * The secrets of `gcheck secret set` as files of mode 0600, in a folder of mode 0700.
 * @module
 */
import { join } from "@std/path";
import { errorText, HostError } from "../../errors.ts";
import type { SecretStore } from "../../platform/secret_store.ts";
import { exists } from "./exists.ts";
import { removeIfExists, StagedFile } from "./staged_file.ts";

/**
 * The temporary name of a file while it is written. It cannot collide, since the name of a secret never
 * begins with a dot.
 */
const STAGED = ".new";

/** The store in a folder, which the first write creates. */
export function openSecretStore(directory: string): SecretStore {
  const failure = (doing: string, cause: unknown) =>
    new HostError(`cannot ${doing} ${directory}: ${errorText(cause)}`, { cause });
  return {
    readAll() {
      try {
        if (!exists(directory)) return new Map();
        removeIfExists(join(directory, STAGED));
        const files = [...Deno.readDirSync(directory)].filter(({ isFile }) => isFile);
        return new Map(
          files.map(({ name }) => [name, Deno.readTextFileSync(join(directory, name))]),
        );
      } catch (cause) {
        throw failure("read", cause);
      }
    },
    async write(name, text) {
      try {
        await Deno.mkdir(directory, { recursive: true, mode: 0o700 });
        using file = new StagedFile(join(directory, name), { stagedPath: join(directory, STAGED) });
        file.write(text);
        await file.commit();
      } catch (cause) {
        throw failure("write to", cause);
      }
    },
    async remove(name) {
      try {
        await Deno.remove(join(directory, name));
      } catch (cause) {
        if (!(cause instanceof Deno.errors.NotFound)) throw failure("remove a file of", cause);
      }
    },
  };
}

/** Removes the store with all its secrets, unless it is gone. Raises `HostError`. */
export function removeSecretStore(directory: string): void {
  try {
    if (exists(directory)) Deno.removeSync(directory, { recursive: true });
  } catch (cause) {
    throw new HostError(`cannot remove ${directory}: ${errorText(cause)}`, { cause });
  }
}
