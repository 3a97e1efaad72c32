/**
 * Tracks the files that a writer would leave behind if it were killed: staged files, and old files that are
 * saved for a rollback. The writer lists them in a record before creating them, and locks that record for as
 * long as it runs. A sweep therefore removes exactly what dead writers have left.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { encodeUtf8 } from "../../base/utf8.ts";
import { splitEntryPath } from "../../model/artifact.ts";
import type { OpenEntry } from "../../base/platform/folders.ts";
import { UnsafePathError } from "./links.ts";
import { STAGED_PREFIX } from "./operations.ts";
import { deviceOf, type Directory, type OrderContext } from "./order_context.ts";

/** The suffix of the files that list what a change has saved. */
export const LIST_SUFFIX = ".list";

/**
 * The name of the hidden directories that contain the saved files of a change or an order. `id` is the id of
 * the change, or the token of the order.
 */
export function nameKeptFolder(id: string): string {
  return `${STAGED_PREFIX}kept.${id}`;
}

/** The record of one writer. Each of its lines is a list of paths in JSON. */
export class Leftovers {
  readonly #host: OrderContext;
  readonly #paths = new Set<string>();
  #record: { readonly directory: Directory; readonly file: OpenEntry } | undefined;

  constructor(host: OrderContext) {
    this.#host = host;
  }

  /** The directory of the record, once something was added; undefined if there is none. */
  get directory(): Directory | undefined {
    return this.#record?.directory;
  }

  /**
   * Records paths. Call it before creating them. They must have no links, and names that nobody else uses.
   */
  async add(paths: readonly string[]): Promise<void> {
    const added = paths.filter((path) => !this.#paths.has(path));
    if (added.length === 0) return;
    for (const path of added) this.#paths.add(path);
    try {
      this.#record ??= await this.#createRecord();
      const { file } = this.#record;
      file.write(encodeUtf8(`${JSON.stringify(added)}\n`));
      file.sync();
    } catch (error) {
      // Continue without a record: a full state directory must not prevent an operator from fixing the host.
      if (!(error instanceof HostError)) throw error;
    }
  }

  /** Removes all that was added and is still there, and then the record. */
  async clear(): Promise<void> {
    if (!await removeAll(this.#paths, this.#host)) return;
    this.#record?.directory.entry.remove(this.#host.system.token, false);
  }

  /** Stops tracking a path, because it is gone or must stay. */
  forget(path: string): void {
    this.#paths.delete(path);
  }

  async #createRecord() {
    const { order: { records }, system } = this.#host;
    const directory = records && await this.#host.openDirectory(records, { creates: true });
    if (!directory) throw new HostError("there is no directory for records");
    const file = directory.entry.createFile(system.token);
    file.lock();
    return { directory, file };
  }
}

/** Removes what dead writers have left, and their records. Rejects with `HostError`. */
export async function sweep(host: OrderContext): Promise<void> {
  const records = await host.openDirectory(host.order.records!);
  for (const name of records?.entry.names().filter((name) => !name.includes(".")) ?? []) {
    using file = records!.entry.open(name);
    if (!file?.lock()) continue;
    // If there is a list, the saved files are still needed for a rollback.
    using kept = records!.entry.open(nameKeptFolder(name));
    if (kept?.names().some((each) => each.endsWith(LIST_SUFFIX))) continue;
    const text = new TextDecoder().decode(file.readAt(0, new Uint8Array(file.status.sizeBytes)));
    // Ignore an incomplete last line. The paths in it were never created.
    const paths: string[] = text.split("\n").slice(0, -1).flatMap((line) => JSON.parse(line));
    if (await removeAll(paths, host)) records!.entry.remove(name, false);
  }
}

/** Removes a file, or a directory with the files in it, or a whole stage, unless it is gone. Raises `HostError`. */
export function removeWithFiles(directory: OpenEntry, name: string, host: OrderContext): void {
  using entry = directory.open(name);
  const isDirectory = entry?.status.type === "directory";
  if (isDirectory && host.isOwnDirectory(entry, directory)) {
    const isStage = name.startsWith(STAGED_PREFIX) && mayHoldTrees(entry);
    for (const inner of entry.names()) {
      if (isStage) removeTree(entry, inner);
      else entry.remove(inner, false);
    }
  }
  directory.remove(name, isDirectory);
}

/** Whether a stage may contain directories: no other user can enter it, and change what is below it. */
export function mayHoldTrees(stage: OpenEntry): boolean {
  return (stage.status.mode & 0o077) === 0;
}

/** Follows no link, and enters no other file system. */
function removeTree(directory: OpenEntry, name: string): void {
  using entry = directory.open(name);
  const isDirectory = entry?.status.type === "directory";
  if (isDirectory && deviceOf(entry.status) === deviceOf(directory.status)) {
    for (const inner of entry.names()) removeTree(entry, inner);
  }
  directory.remove(name, isDirectory);
}

/** Resolves with whether all are gone. */
async function removeAll(paths: Iterable<string>, host: OrderContext): Promise<boolean> {
  let isClean = true;
  for (const path of paths) {
    const { folder, name } = splitEntryPath(path);
    try {
      const directory = await host.openDirectory(folder || "/");
      if (directory) removeWithFiles(directory.entry, name, host);
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      // If the parent is no longer a directory, there is nothing left to remove.
      isClean &&= error instanceof UnsafePathError;
    }
  }
  return isClean;
}
