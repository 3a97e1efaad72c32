/**
 * The local files, local folders and downloads that a command sends as artifacts.
 * @module
 */
import { isAbsolute, join } from "@std/path";
import { findExclusionProblem } from "../base/path_patterns.ts";
import type { PackageIdentity } from "../checks/check_type.ts";
import type { UrlSource } from "../checks/fields/url_source.ts";
import type { Downloader } from "../operations/artifacts/archives/downloader.ts";
import type { FingerprintOptions } from "../model/fingerprints.ts";
import { showUrl } from "../base/url_password.ts";
import { SourceListing, type SourceOptions } from "../operations/artifacts/source_listing.ts";
import type { FolderReader } from "../base/platform/folders.ts";
import { HostError, UsageError } from "../base/errors.ts";
import { type Inspect, requireDecodableNames } from "../base/undecodable_names.ts";
import type { WantedSource } from "../checks/language/files/paths.ts";
import { ARTIFACT_DEFAULT_MAX_BYTES, type ArtifactName } from "../model/artifact.ts";

const DELETES_ALL =
  "has no files, so the whole destination would be emptied: name the right folder";

/** Reads each source once, however many clusters or checks name it. */
export class SourceFiles {
  readonly #reader: FolderReader;
  readonly #inspect: Inspect;
  readonly #known: FingerprintOptions;
  readonly #listings = new Map<string, SourceListing>();
  /** For each entry of `#listings`: the check that all file names in the source are valid UTF-8. */
  readonly #verified = new Map<string, Promise<void>>();
  readonly #downloads = new Map<SourceListing, FolderReader>();

  constructor(reader: FolderReader, inspect: Inspect, known: FingerprintOptions = {}) {
    this.#known = known;
    this.#inspect = inspect;
    this.#reader = reader;
  }

  /** The type and size of a path, after following links; undefined if it cannot be inspected. */
  describe(path: string): { readonly isFolder: boolean; readonly sizeBytes: number } | undefined {
    try {
      const real = this.#reader.realPath(path);
      const status = real === undefined ? undefined : this.#reader.status(real);
      return status && { isFolder: status.type === "directory", sizeBytes: status.sizeBytes };
    } catch {
      // The error is reported later, when the source is read.
      return undefined;
    }
  }

  /** Reads a source. With `deletes`, an empty source is an error. Rejects with `UsageError`. */
  async read(
    path: string,
    options: SourceOptions & { readonly deletes?: boolean },
  ): Promise<SourceListing> {
    const problem = options.exclude?.length &&
      findExclusionProblem(options.exclude, this.#absolutePaths(path));
    if (problem) throw new UsageError(`cannot send ${JSON.stringify(path)}: exclude ${problem}`);
    const { exclude, maxBytes, fileMode, directoryMode } = options;
    const key = JSON.stringify([path, exclude, maxBytes, fileMode, directoryMode]);
    const listing = this.#listings.get(key) ??
      new SourceListing(this.#reader, path, { ...options, ...this.#known });
    this.#listings.set(key, listing);
    const verified = this.#verified.get(key) ?? requireDecodableNames(listing.tree, this.#inspect);
    this.#verified.set(key, verified);
    await verified.catch((cause) => {
      if (!(cause instanceof HostError)) throw cause;
      throw new UsageError(`cannot send ${JSON.stringify(path)}: ${cause.message}`, { cause });
    });
    if (!options.deletes || listing.files > 0) return listing;
    throw new UsageError(`${JSON.stringify(path)} ${DELETES_ALL}`);
  }

  /** Implements `FileAccess.readArtifact`. */
  async readForCheck(path: string, wanted: WantedSource): Promise<ArtifactName | undefined> {
    const found = this.describe(path);
    if (!wanted.isFolder && (!found || found.isFolder || found.sizeBytes <= wanted.inlineBytes)) {
      return undefined;
    }
    if (wanted.isFolder && found?.isFolder === false) {
      throw new UsageError(`${JSON.stringify(path)} is not a folder: use file_equals`);
    }
    const remedy = "split it, or use gcheck copy -max-size";
    return (await this.read(path, { ...wanted, maxBytes: ARTIFACT_DEFAULT_MAX_BYTES, remedy }))
      .name;
  }

  /** Implements `FileAccess.download`. */
  async readDownload(
    source: UrlSource,
    wanted: WantedSource,
    downloader: Downloader,
  ): Promise<ArtifactName> {
    const key = JSON.stringify([source.sha256, source.extract, wanted]);
    const reader = await downloader.open(source, wanted.isFolder ? "directory" : "file");
    const label = showUrl(source.url);
    const limit = { maxBytes: ARTIFACT_DEFAULT_MAX_BYTES, remedy: "extract or exclude a part" };
    try {
      const listing = this.#listings.get(key) ??
        new SourceListing(reader, "/", { ...wanted, ...limit, label });
      this.#listings.set(key, listing);
      this.#downloads.set(listing, reader);
      if (!wanted.deletes || listing.files > 0) return listing.name;
    } catch (cause) {
      throw cause instanceof UsageError ? new HostError(cause.message, { cause }) : cause;
    }
    throw new HostError(`the folder from ${label} ${DELETES_ALL}`);
  }

  /** Implements `FileAccess.identifyPackage`. */
  async identifyPackage(content: ArtifactName | Uint8Array): Promise<PackageIdentity> {
    const { identifyPackage } = await import("../operations/artifacts/archives/package_header.ts");
    if (content instanceof Uint8Array) return await identifyPackage(content);
    const listing = this.find(content.list)!;
    using file = (this.#downloads.get(listing) ?? this.#reader).open(listing.tree.top);
    return await identifyPackage(file);
  }

  /** The source of the artifact with this list digest; undefined if the command has not read it. */
  find(list: string): SourceListing | undefined {
    return this.#listings.values().find(({ name }) => name.list === list);
  }

  /** The files and links of all local sources so far. The links above each of them are resolved. */
  listLocalFiles(): string[] {
    return [...this.#listings.values()].filter((listing) => !this.#downloads.has(listing))
      .flatMap(({ tree, paths }) => paths.map((path) => join(tree.top, path)));
  }

  /** The absolute forms of a path: one as it was typed, and one with links resolved. */
  #absolutePaths(path: string): string[] {
    try {
      const typed = isAbsolute(path) ? join(path) : join(this.#reader.realPath(".") ?? "/", path);
      return [typed, this.#reader.realPath(path) ?? typed];
    } catch {
      // The error is reported later, when the source is read.
      return [];
    }
  }
}
