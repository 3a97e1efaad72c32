/**
 * Short descriptions of what is at a path, by which the writer recognizes an entry even after a reboot. They
 * contain no device or inode numbers, since some file systems change these at each mount.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { CHUNK_BYTES, digestOfChunk, joinDigests, type ListEntry } from "../../model/artifact.ts";
import type { OpenEntry } from "../../base/platform/folders.ts";
import { readChunks } from "./staging.ts";

/** The state of a path that does not exist. */
export const NOTHING = "nothing";

/** Reads a regular file, and returns its digest in the form of `joinDigests`. Raises `HostError`. */
export function readDigest(file: OpenEntry): string {
  return joinDigests(Array.from(readChunks(file), digestOfChunk));
}

/** The type and the content that an operation gives a path. */
export function describeWanted(
  entry:
    | { readonly type: "directory" }
    | Pick<ListEntry & { readonly type: "symlink" }, "type" | "target">
    | Pick<ListEntry & { readonly type: "file" }, "type" | "digests">,
): string {
  if (entry.type === "file") return `file ${joinDigests(entry.digests)}`;
  return entry.type === "symlink" ? `symlink ${entry.target}` : entry.type;
}

/** Describes an existing entry in the format of `describeWanted`. */
export function describeContent(entry: OpenEntry | undefined): string {
  if (entry === undefined) return NOTHING;
  const { type, linkTarget } = entry.status;
  if (type === "symlink") return describeWanted({ type, target: linkTarget! });
  try {
    return type === "file" ? describeWanted({ type, digests: [readDigest(entry)] }) : type;
  } catch (error) {
    // A daemon that is not root can replace a file that it cannot read.
    if (!(error instanceof HostError)) throw error;
    return type;
  }
}

/** Identifies an entry that is about to be replaced. A large file is not read. */
export function describeOld(entry: OpenEntry | undefined): string {
  if (entry?.status.type !== "file") return describeContent(entry);
  const { mode, sizeBytes, modifiedMs = 0 } = entry.status;
  const content = sizeBytes > CHUNK_BYTES ? "file" : describeContent(entry);
  return `${content} ${mode} ${sizeBytes} ${Math.floor(modifiedMs)}`;
}
