/**
 * What checks can do with the large files and folders that they name. `lib/content` implements it.
 * @module
 */
import { HostError } from "../base/errors.ts";
import type { ContentName, FileEntry } from "../model/content.ts";
import type { Ownership } from "../runtime/folders.ts";

/** A folder that is to have a content. */
export interface FolderRequest {
  readonly content: ContentName;
  /** Absolute, and without links. */
  readonly path: string;
  readonly exclude: readonly string[];
  readonly deletes: boolean;
  readonly owner: Ownership;
  /** Whether the check must see no file of the daemon. */
  readonly isConfined: boolean;
}

/** What is to be done to a path. */
export type FolderStep = "add" | "change" | "remove";

/** How a folder differs from a content. */
export interface FolderFindings {
  readonly counts: Readonly<Record<FolderStep, number>>;
  /** The first differences; none if it is equal. `what` says what is to change. */
  readonly lines: readonly {
    readonly step: FolderStep;
    readonly path: string;
    readonly what: string;
  }[];
  /** Why it cannot be made equal. */
  readonly obstacle?: string | undefined;
  /** The pieces of the files to write. */
  readonly pieces: readonly string[];
  /** Those of these files that may have some of their pieces already. */
  readonly partlyThere: readonly FileEntry[];
}

/** The contents that a node can get. The methods reject with `HostError`, also if the signal aborts. */
export interface ContentAccess {
  /** The one entry of a content that is a file. */
  describeFile(content: ContentName, signal: AbortSignal): Promise<FileEntry>;
  /** The paths that the pieces of a file have once they are pulled: in order, each followed by NUL. */
  listPieces(content: ContentName, signal: AbortSignal): Promise<Uint8Array>;
  /** Brings all pieces of a file to this node, if it can from the files at `similar`. Resolves as `listPieces`. */
  pullFile(
    content: ContentName,
    similar: readonly string[],
    signal: AbortSignal,
  ): Promise<Uint8Array>;
  compareFolder(request: FolderRequest, signal: AbortSignal): Promise<FolderFindings>;
  /** Brings to this node the pieces that a folder was found to lack. */
  pullFolder(request: FolderRequest, found: FolderFindings, signal: AbortSignal): Promise<void>;
  /** The command that makes a folder equal after `pullFolder`, and the first line of its input. */
  orderWriting(
    request: FolderRequest,
    signal: AbortSignal,
  ): Promise<{ readonly command: readonly string[]; readonly order: Uint8Array }>;
}

/** The contents of a probe. Raises `HostError` if its node keeps none. */
export function requireContents(
  { contents }: { readonly contents?: ContentAccess | undefined },
): ContentAccess {
  if (contents !== undefined) return contents;
  throw new HostError("a large file or a folder needs a state directory, which this node lacks");
}
