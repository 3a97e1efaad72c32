/**
 * The SELinux labels of new entries. An entry gets the label that the host's policy defines for its path, as
 * with `restorecon`. The exception is a directory whose type differs from the policy, for example after
 * `chcon` or in a container volume: entries there keep their inherited label.
 * @module
 */
import { encodeUtf8 } from "../../base/utf8.ts";
import { joinEntryPath, splitEntryPath } from "../../model/artifact.ts";
import type { OpenEntry, WriterSystem } from "../../base/platform/folders.ts";
import type { FileType } from "../../base/platform/host.ts";
import { LABEL } from "./extended_attributes.ts";
import { TOOL_ENVIRONMENT } from "./tools.ts";

/** Maps file types to the arguments of `matchpathcon -m`. */
const LABELLED_TYPES: Partial<Record<FileType, string>> = { directory: "dir", symlink: "lnk_file" };

/** New entries of one type below a directory. */
export interface NewEntries {
  readonly top: { readonly path: string; readonly entry: OpenEntry };
  readonly type: FileType;
  /** Absolute, and without links. */
  readonly paths: readonly string[];
}

/** The labels to set, by path; none on a host without labels. Rejects with `HostError`. */
export async function findLabels(
  system: WriterSystem,
  { top, type, paths }: NewEntries,
): Promise<ReadonlyMap<string, Uint8Array>> {
  if (paths.length === 0 || !top.entry.readExtended().has(LABEL)) return new Map();
  const folders = new Set(paths.map((path) => splitEntryPath(path).folder));
  const sources = new Map(Array.from(folders, (folder) => [folder, findSource(top, folder)]));
  const expected = await askPolicy(
    system,
    "directory",
    [...sources.values()].map(({ path }) => path),
  );
  const isRelabelled = (path: string) => {
    const source = sources.get(splitEntryPath(path).folder)!;
    return expected.has(source.path) && readType(expected.get(source.path)!) !== source.type;
  };
  const labels = await askPolicy(system, type, paths.filter((path) => !isRelabelled(path)));
  return new Map(Array.from(labels, ([path, label]) => [path, encodeUtf8(`${label}\0`)]));
}

/** The last existing directory on the way to a folder, from which new entries there inherit their type. */
function findSource(
  top: NewEntries["top"],
  folder: string,
): { path: string; type: string | undefined } {
  let { path } = top;
  let entry = top.entry.open(".")!;
  for (const name of folder.slice(path.length).split("/").filter(Boolean)) {
    const inner = entry.open(name);
    const isDirectory = inner?.status.type === "directory";
    (isDirectory ? entry : inner)?.[Symbol.dispose]();
    if (!isDirectory) break;
    entry = inner;
    path = joinEntryPath(path, name);
  }
  const label = new TextDecoder().decode(entry.readExtended().get(LABEL));
  entry[Symbol.dispose]();
  return { path, type: readType(label) };
}

/** The labels that the policy has, by path. */
async function askPolicy(
  system: WriterSystem,
  type: FileType,
  paths: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  if (paths.length === 0) return new Map();
  const { output } = await system.ask(`${TOOL_ENVIRONMENT}; xargs -0 matchpathcon -n -m "$1"`, {
    args: [LABELLED_TYPES[type] ?? "file"],
    input: paths.join("\0"),
  });
  const labels = output.split("\n").slice(0, -1);
  if (labels.length !== paths.length) return new Map();
  const pairs = labels.map((label, index) => [paths[index]!, label] as const);
  return new Map(pairs.filter(([, label]) => label.includes(":")));
}

/** The type of a label `user:role:type:level`. */
function readType(label: string): string | undefined {
  return label.split(/[:\0]/)[2];
}
