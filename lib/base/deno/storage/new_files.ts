/**
 * Saves the files of `gcheck add -repair`. An existing file is never replaced.
 * @module
 */
import { createHash } from "node:crypto";
import { dirname, join } from "@std/path";
import { UsageError } from "../../errors.ts";
import type { Spool } from "../../platform/downloads.ts";
import { createFolder } from "./check_file.ts";
import { reasonOf } from "./downloads.ts";
import { exists } from "./exists.ts";

const PART_BYTES = 256 * 1024;

/** Creates a file and its folders, unless it exists with these bytes. Raises `UsageError`. */
export function createFile(path: string, parts: Iterable<Uint8Array>, mode: number): void {
  createFolder(dirname(path));
  attempt(path, () => {
    if (exists(path)) {
      using file = Deno.openSync(path);
      if (digest(readParts(file)) === digest(parts)) return;
      throw new Error(
        "it exists with other content; remove it, or give the role a folder of its own",
      );
    }
    using file = Deno.openSync(path, { write: true, createNew: true, mode });
    try {
      for (const part of parts) writePart(file, part);
    } catch (error) {
      Deno.removeSync(path);
      throw error;
    }
  });
}

/** Opens a spool on the file system of a folder, which is created if necessary. Raises `UsageError`. */
export function openSpool(folder: string): Spool {
  createFolder(folder);
  const path = join(folder, `.gcheck-${crypto.randomUUID()}.partial`);
  const file = attempt(
    path,
    () => Deno.openSync(path, { read: true, write: true, createNew: true, mode: 0o600 }),
  );
  attempt(path, () => Deno.removeSync(path));
  return {
    write: (part) => attempt(path, () => writePart(file, part)),
    [Symbol.iterator]: () => readParts(file),
  };
}

function writePart(file: Deno.FsFile, part: Uint8Array): void {
  for (let at = 0; at < part.length;) at += file.writeSync(part.subarray(at));
}

function* readParts(file: Deno.FsFile): Generator<Uint8Array> {
  const buffer = new Uint8Array(PART_BYTES);
  file.seekSync(0, Deno.SeekMode.Start);
  while (true) {
    const read = file.readSync(buffer);
    if (read === null) break;
    yield buffer.subarray(0, read);
  }
}

function digest(parts: Iterable<Uint8Array>): string {
  const hash = createHash("sha256");
  for (const part of parts) hash.update(part);
  return hash.digest("hex");
}

function attempt<T>(path: string, step: () => T): T {
  try {
    return step();
  } catch (cause) {
    throw new UsageError(`cannot create ${JSON.stringify(path)}: ${reasonOf(cause)}`, { cause });
  }
}
