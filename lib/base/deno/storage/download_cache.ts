/**
 * Keeps the downloads of `gcheck` in a private directory, each under its checksum. The calls block.
 * @module
 */
import { HostError } from "../../errors.ts";
import type { DownloadCache, PartialDownload, ScratchFile } from "../../platform/url_files.ts";
import { reasonOf } from "./downloads.ts";
import { attempt, createOwn } from "./folder_cache.ts";

const DAY_MS = 24 * 60 * 60 * 1_000;
/** A download is evicted once it has not been used for this long. */
const UNUSED_MAX_MS = 90 * DAY_MS;
/** Ends the name of a file that is being written, or that an interrupted command has left. */
const PARTIAL = ".partial";
/** Ends the name of the list of URLs at which a file was found. */
const URLS = ".urls";

/**
 * Opens the cache in a directory. If the directory cannot be made private to the user, the temporary folder
 * is used.
 */
export function openDownloadCache(directory: string | undefined): DownloadCache {
  const create = () => {
    const own = directory && attempt(() => createOwn(directory)) ? directory : undefined;
    const path = inFile("create", own ?? "the temporary folder", () => {
      return Deno.makeTempFileSync({ dir: own, prefix: "gcheck-", suffix: PARTIAL });
    });
    const file = inFile("open", path, () => new OpenFile(path, { read: true, write: true }));
    return { file, own, remove: () => void attempt(() => Deno.removeSync(path)), path };
  };
  return {
    directory,
    find(sha256, url) {
      if (directory === undefined) return undefined;
      const path = `${directory}/${sha256}`;
      const now = new Date();
      // A file that the user has put there has no such list.
      const urls = attempt(() => Deno.readTextFileSync(path + URLS).split("\n"));
      if (urls?.includes(url) === false) return undefined;
      for (const used of [path, path + URLS]) attempt(() => Deno.utimeSync(used, now, now));
      return attempt(() =>
        Deno.statSync(path).isFile ? new OpenFile(path, { read: true }) : undefined
      );
    },
    createDownload(): PartialDownload {
      const { file, own, remove, path } = create();
      if (own === undefined) remove();
      else attempt(() => evict(own));
      const keep = (sha256: string, url: string) => {
        const isKept = own !== undefined && attempt(() => {
          Deno.writeTextFileSync(`${own}/${sha256}${URLS}`, `${url}\n`, { append: true });
          Deno.renameSync(path, `${own}/${sha256}`);
          return true;
        }) === true;
        if (!isKept) remove();
        return isKept;
      };
      return Object.assign(file, { keep, discard: remove });
    },
    createScratch() {
      const { file, remove } = create();
      remove();
      return file;
    },
  };
}

class OpenFile implements ScratchFile {
  readonly #path: string;
  readonly #file: Deno.FsFile;
  sizeBytes: number;

  constructor(path: string, options: Deno.OpenOptions) {
    this.#path = path;
    this.#file = Deno.openSync(path, options);
    this.sizeBytes = this.#file.statSync().size;
  }

  readAt(offset: number, buffer: Uint8Array): Uint8Array {
    return inFile("read", this.#path, () => {
      this.#file.seekSync(offset, Deno.SeekMode.Start);
      let filled = 0;
      while (filled < buffer.length) {
        const count = this.#file.readSync(buffer.subarray(filled));
        if (count === null) break;
        filled += count;
      }
      return buffer.subarray(0, filled);
    });
  }

  append(bytes: Uint8Array): void {
    inFile("write", this.#path, () => {
      this.#file.seekSync(this.sizeBytes, Deno.SeekMode.Start);
      for (let at = 0; at < bytes.length;) at += this.#file.writeSync(bytes.subarray(at));
    });
    this.sizeBytes += bytes.length;
  }
}

function evict(directory: string): void {
  for (const { name } of Deno.readDirSync(directory)) {
    const path = `${directory}/${name}`;
    const ageMs = Date.now() - Deno.lstatSync(path).mtime!.getTime();
    if (ageMs > (name.endsWith(PARTIAL) ? DAY_MS : UNUSED_MAX_MS)) Deno.removeSync(path);
  }
}

function inFile<T>(verb: string, path: string, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    const place = verb === "create" ? `a file in ${path}` : path;
    throw new HostError(`cannot ${verb} ${place}: ${reasonOf(cause)}`, { cause });
  }
}
