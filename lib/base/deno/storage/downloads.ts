/**
 * Writes fetched files. Only their owner can read them, regardless of their modes on the members, because on
 * a member a file may have been protected by its directory.
 * @module
 */
import { errorText, EXIT_CODE, HostError, UsageError } from "../../errors.ts";
import type { Download, DownloadFolder } from "../../platform/downloads.ts";
import { StagedFile } from "./staged_file.ts";

const FOLDER_MODE = 0o700;

/** Opens a folder, and creates it with its parents if need be. Raises `UsageError`. */
export function openDownloadFolder(folder: string): DownloadFolder {
  const isNew = statusOf(folder) === undefined;
  try {
    Deno.mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  } catch (cause) {
    const reason = isNew ? reasonOf(cause) : "it exists, and is not a directory";
    throw new UsageError(`cannot create the folder ${JSON.stringify(folder)}: ${reason}`, {
      cause,
    });
  }
  const unfinished = new Set<Download>();
  // SIGHUP gets no handler, since a handler would defeat nohup.
  const terminate = () => {
    for (const download of unfinished) download.discard();
    Deno.exit(EXIT_CODE.terminated);
  };
  Deno.addSignalListener("SIGTERM", terminate);
  return {
    create(subfolder, path) {
      const names = path.split("/");
      if (names.length > 1) createDirectories(folder, [subfolder, ...names.slice(0, -1)]);
      return createDownload(
        [folder, subfolder, ...names.slice(0, -1)].join("/"),
        names.at(-1)!,
        unfinished,
      );
    },
    createDirectory: (subfolder, path) =>
      createDirectories(folder, [subfolder, ...path.split("/")]),
    has: (subfolder, name) => statusOf(`${folder}/${subfolder}/${name}`)?.isFile ?? false,
    close() {
      Deno.removeSignalListener("SIGTERM", terminate);
      if (isNew) removeQuietly(folder);
    },
  };
}

/** Follows no link, which could lead out of the folder. */
function createDirectories(folder: string, names: readonly string[]): void {
  let path = folder;
  try {
    for (const name of names) {
      path += `/${name}`;
      const before = statusOf(path);
      if (before === undefined) Deno.mkdirSync(path, { mode: FOLDER_MODE });
      else if (!before.isDirectory) throw new Error("it is a link, or is not a directory");
    }
  } catch (cause) {
    throw new HostError(`cannot write ${path}: ${reasonOf(cause)}`, { cause });
  }
}

function createDownload(directory: string, name: string, unfinished: Set<Download>): Download {
  const path = `${directory}/${name}`;
  const stagedPath = `${directory}/.gcheck-${crypto.randomUUID()}.partial`;
  const attempt = <T>(step: () => T): T => {
    try {
      return step();
    } catch (cause) {
      throw new HostError(`cannot write ${path}: ${reasonOf(cause)}`, { cause });
    }
  };
  const before = statusOf(directory);
  const file = attempt(() => {
    if (before === undefined) Deno.mkdirSync(directory, { mode: FOLDER_MODE });
    // A link could lead out of the folder.
    else if (!before.isDirectory) throw new Error(`${directory} is a link, or is not a directory`);
    return new StagedFile(path, { stagedPath, mayBeLost: true });
  });
  const download: Download = {
    write: (data) => attempt(() => file.write(data)),
    finish: (modifiedMs) =>
      attempt(() => {
        if (modifiedMs !== undefined) file.setModified(modifiedMs);
        file.commitSync();
        unfinished.delete(download);
      }),
    discard() {
      unfinished.delete(download);
      file[Symbol.dispose]();
      if (before === undefined) removeQuietly(directory);
    },
  };
  unfinished.add(download);
  return download;
}

/** Does not follow a link at the end of the path. */
function statusOf(path: string): Deno.FileInfo | undefined {
  try {
    return Deno.lstatSync(path);
  } catch {
    return undefined;
  }
}

/** Removes a file or an empty directory, if it can. */
function removeQuietly(path: string): void {
  try {
    Deno.removeSync(path);
  } catch {
    // It is gone, or contains other files.
  }
}

/** The text of an error of the system, without its number and the call. */
export function reasonOf(error: unknown): string {
  return errorText(error).replace(/ \(os error \d+\).*/s, "");
}
