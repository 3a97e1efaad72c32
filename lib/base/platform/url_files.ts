/**
 * The interfaces to the files in which `gcheck` keeps and unpacks a source at a URL. Types only.
 * @module
 */

/** An open file of a known size. It stays open until the program ends. The calls raise `HostError`. */
export interface SizedFile {
  readonly sizeBytes: number;
  /** Fills `buffer` from `offset` on, and returns the filled part: less only at the end of the file. */
  readAt(offset: number, buffer: Uint8Array): Uint8Array;
}

/** A file that only grows, and is gone when the program ends. */
export interface ScratchFile extends SizedFile {
  append(bytes: Uint8Array): void;
}

/** A download on its way into the cache. */
export interface PartialDownload extends ScratchFile {
  /** Puts it into the cache. Returns false if there is none; the file can be read either way. */
  keep(sha256: string, url: string): boolean;
  discard(): void;
}

/** Keeps downloads by their checksums. A reader must verify what it finds. */
export interface DownloadCache {
  /** Absent if the user has no home directory. */
  readonly directory: string | undefined;
  /** Finds a file by its checksum. A file that was downloaded only from other URLs is not returned. */
  find(sha256: string, url: string): SizedFile | undefined;
  /** Raises `HostError`, as does `createScratch`. */
  createDownload(): PartialDownload;
  createScratch(): ScratchFile;
}
