/**
 * The user, the terminal and the files of `gcheck init` and `gcheck join`.
 * @module
 */
import { errorText, HostError } from "../../errors.ts";
import { readUserId } from "../startup/own_process.ts";

/** The methods that change files raise `HostError`. */
export const SETUP_MACHINE = {
  isRoot: (): boolean => readUserId() === 0,
  readsTerminal: (): boolean => Deno.stdin.isTerminal(),
  /** Whether a folder exists, can be read and is not empty. */
  hasFiles: (path: string): boolean => {
    try {
      return Array.from(Deno.readDirSync(path)).length > 0;
    } catch {
      return false;
    }
  },
  /** Creates a folder and its parents, unless it exists. */
  makeFolder: (path: string, mode: number): void =>
    change(path, () => Deno.mkdirSync(path, { recursive: true, mode })),
  /** Creates a file that all users can read; it must not exist. */
  createFile: (path: string, text: string): void =>
    change(path, () => Deno.writeTextFileSync(path, text, { createNew: true, mode: 0o644 })),
  remove: (path: string): void => change(path, () => Deno.removeSync(path)),
} as const;

function change(path: string, call: () => void): void {
  try {
    call();
  } catch (cause) {
    throw new HostError(`${path} cannot be written: ${errorText(cause)}`, { cause });
  }
}
