/**
 * The files that a user names: a file, the check files of a directory, or those that match a pattern.
 * @module
 */
import { dirname, globToRegExp, join } from "@std/path";
import { formatOfPath } from "../../../base/data_formats/formats.ts";
import type { ArtifactName } from "../../../model/artifact.ts";
import type { UrlSource } from "../../fields/url_source.ts";
import type { PackageIdentity } from "../../check_type.ts";

/** Reads the files of the user. */
export interface FileAccess {
  /** Reads a file, or stdin for `-`. Rejects with `UsageError` that names it. */
  read(path: string): Promise<Uint8Array>;
  /**
   * Lists the names in a directory; `undefined` if the path is not a directory. Rejects with `UsageError`.
   */
  list(path: string): Promise<readonly string[] | undefined>;
  /**
   * Reads a folder, or a file of over `inlineBytes`, as an artifact; `undefined` for a smaller file. Rejects
   * with `UsageError`.
   */
  readArtifact?(path: string, wanted: WantedSource): Promise<ArtifactName | undefined>;
  /**
   * Reads a source at a URL as an artifact. Rejects with `HostError`. If it is absent, such a source stays in
   * its check.
   */
  download?(source: UrlSource, wanted: WantedSource): Promise<ArtifactName>;
  /** Reads the header of a source that is a package. Rejects with `HostError`. */
  identifyPackage?(content: ArtifactName | Uint8Array): Promise<PackageIdentity>;
}

/** What a check expects of its source. */
export interface WantedSource {
  readonly isFolder: boolean;
  readonly inlineBytes: number;
  readonly exclude: readonly string[];
  readonly deletes: boolean;
  readonly fileMode?: string | undefined;
  readonly directoryMode?: string | undefined;
}

/** Lists the check files of a directory, sorted by name. Any other path is returned as the only item. */
export async function filesAt(path: string, access: FileAccess): Promise<readonly string[]> {
  const names = path === "-" ? undefined : await access.list(path);
  if (names === undefined) return [path];
  return names.filter((name) => !name.startsWith(".") && formatOfPath(name) !== undefined)
    .toSorted().map((name) => join(path, name));
}

/**
 * Lists the files that the pattern of an include matches, sorted. The pattern is relative to the directory of
 * the including file, and may have shell wildcards in any component. The result may be empty.
 */
export async function filesMatching(
  pattern: string,
  { from, access }: { readonly from: string; readonly access: FileAccess },
): Promise<readonly string[]> {
  const isAbsolute = pattern.startsWith("/");
  let found = [isAbsolute ? "/" : from === "-" ? "." : dirname(from)];
  for (const part of pattern.split("/").filter((each) => each !== "")) {
    const isPattern = /[*?[]/.test(part);
    found = isPattern
      ? (await Promise.all(found.map((path) => matchesIn(path, { part, access })))).flat()
      : found.map((path) => join(path, part));
  }
  return (await Promise.all(found.map((path) => filesAt(path, access)))).flat();
}

async function matchesIn(
  directory: string,
  { part, access }: { readonly part: string; readonly access: FileAccess },
): Promise<string[]> {
  const expression = globToRegExp(part);
  const names = await access.list(directory) ?? [];
  return names.filter((name) =>
    expression.test(name) && (part.startsWith(".") || !name.startsWith("."))
  ).toSorted().map((name) => join(directory, name));
}
