/**
 * Reads the daemon's configuration from its environment and from files.
 * @module
 */
import { errorText, UsageError } from "../../errors.ts";
import { readRulesFile, readSecretFile } from "../storage/secret_file.ts";
import { readVariable } from "./own_process.ts";

/** The `ConfigMachine` of `lib/daemon/config` on Deno. */
export const CONFIG_MACHINE = {
  variable: readVariable,
  kindOf(path: string): "file" | "folder" | undefined {
    try {
      return Deno.statSync(path).isDirectory ? "folder" : "file";
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return undefined;
      throw unreadable(path, error);
    }
  },
  list(folder: string): string[] {
    try {
      return Array.from(Deno.readDirSync(folder), ({ name }) => name);
    } catch (error) {
      throw unreadable(folder, error);
    }
  },
  read: (path: string): string => readRulesFile(path),
  mustBeSecret(path: string): void {
    // Allow a file of root that is readable by a group. An unprivileged daemon can then read it, but not
    // change it.
    const { uid, gid } = Deno.statSync(path);
    readSecretFile(path, { groupReads: uid === 0 && gid !== 0 });
  },
} as const;

function unreadable(path: string, cause: unknown): UsageError {
  const remedy = "make it readable, or give -config none";
  return new UsageError(`${path} cannot be read (${errorText(cause)}): ${remedy}`, { cause });
}
