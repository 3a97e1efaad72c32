/**
 * Gets the sources at URLs for `gcheck`, from its cache or from their server. Every file is verified against
 * its checksum.
 * @module
 */
import { createHash } from "node:crypto";
import { bytesText } from "../../../base/byte_size.ts";
import { HostError } from "../../../base/errors.ts";
import { showUrl } from "../../../base/url_password.ts";
import type { UrlSource } from "../../../checks/fields/url_source.ts";
import { ARTIFACT_DEFAULT_MAX_BYTES } from "../../../model/artifact.ts";
import type { FolderReader } from "../../../base/platform/folders.ts";
import type { DownloadCache, ScratchFile, SizedFile } from "../../../base/platform/url_files.ts";
import { type ArchiveTree, readerOfFile } from "./archive_tree.ts";
import { readChunks } from "./decompress.ts";
import type { BodySink, UrlRequest } from "./get_url.ts";
import { unpackArchive } from "./unpack.ts";

export interface DownloaderOptions {
  readonly cache: DownloadCache;
  /** Rejects with `HostError`. */
  readonly get: (request: UrlRequest, sink: BodySink) => Promise<void>;
  readonly warn: (message: string) => void;
  /** Shows a progress line until the returned function is called. */
  readonly showProgress: (line: () => string) => () => void;
}

/** Downloads and unpacks each file once, however many checks name it. */
export class Downloader {
  readonly #options: DownloaderOptions;
  /** Keyed by checksum and URL. */
  readonly #files = new Map<string, Promise<SizedFile>>();
  /** Keyed by checksum, and for a single compressed file also by its name. */
  readonly #trees = new Map<string, Promise<ArchiveTree>>();

  constructor(options: DownloaderOptions) {
    this.#options = options;
  }

  /** A reader whose path `/` is the file or the folder of a source. Rejects with `HostError`. */
  async open(source: UrlSource, type: "file" | "directory"): Promise<FolderReader> {
    const { url, sha256, extract } = source;
    const file = await once(this.#files, sha256 + showUrl(url), () => this.#get(source))
      .catch(explain(`cannot download ${showUrl(url)}`));
    if (type === "file" && extract === undefined) return readerOfFile(file);
    const fileName = nameUnpacked(url);
    const unpack = () => unpackArchive(file, this.#options.cache.createScratch(), { fileName });
    return await once(this.#trees, `${sha256}/${fileName}`, unpack)
      .then((tree) => tree.select(extract ?? ".", type))
      .catch(explain(`cannot unpack ${showUrl(url)}`));
  }

  async #get(source: UrlSource): Promise<SizedFile> {
    const { cache, warn } = this.#options;
    // The cache is keyed by the URL too. A new URL with the old checksum must fail, and not return the old
    // file.
    const kept = cache.find(source.sha256, showUrl(source.url));
    if (kept !== undefined && checksumOf(kept) === source.sha256) return kept;
    const file = cache.createDownload();
    try {
      await this.#download(source, file);
    } catch (error) {
      file.discard();
      throw error;
    }
    if (!file.keep(source.sha256, showUrl(source.url))) {
      warn(
        `cannot store the download of ${showUrl(source.url)} in ${cache.directory ?? "a cache"}, ` +
          "so the next command repeats it: set XDG_CACHE_HOME to a folder that only you can write",
      );
    }
    return file;
  }

  async #download({ url, sha256, headers }: UrlSource, file: ScratchFile): Promise<void> {
    const { get, showProgress } = this.#options;
    const hash = createHash("sha256");
    let total = "";
    const name = url.pathname.split("/").at(-1) || url.host;
    const stop = showProgress(() => `downloading ${name}: ${bytesText(file.sizeBytes)}${total}`);
    await get(
      { url, headers },
      {
        maxBytes: ARTIFACT_DEFAULT_MAX_BYTES,
        onSize: (bytes) => {
          total = ` of ${bytesText(bytes)}`;
        },
        write(bytes) {
          hash.update(bytes);
          file.append(bytes);
        },
      },
    ).finally(stop);
    const found = hash.digest("hex");
    if (found === sha256) return;
    const head = new TextDecoder().decode(file.readAt(0, new Uint8Array(64)));
    const remedy = /^\s*<(?:!doctype )?html/i.test(head)
      ? "it is a web page: give the URL of the file itself"
      : "compare the URL and the checksum with those that the publisher states";
    throw new HostError(`its sha256 is ${found}; expected ${sha256}; ${remedy}`);
  }
}

/** The name that gunzip would give the file at a URL. */
function nameUnpacked({ pathname }: URL): string {
  return pathname.replace(/.*\//, "").replace(/\.(?:gz|xz|zst|zstd)$/i, "").replace(
    /^\.*$/,
    "file",
  );
}

function checksumOf(file: SizedFile): string {
  const hash = createHash("sha256");
  for (const chunk of readChunks(file)) hash.update(chunk);
  return hash.digest("hex");
}

function once<T>(results: Map<string, T>, key: string, make: () => T): T {
  if (!results.has(key)) results.set(key, make());
  return results.get(key)!;
}

/** Returns an error handler that prefixes the message of a `HostError`. */
function explain(what: string): (cause: unknown) => never {
  return (cause) => {
    throw cause instanceof HostError
      ? new HostError(`${what}: ${cause.message}`, { cause })
      : cause;
  };
}
