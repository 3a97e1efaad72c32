/**
 * What checks can do with the large files and folders that they name. `lib/content` implements it.
 * @module
 */
import { HostError } from "../base/errors.ts";
import type { ContentName, FileEntry } from "../model/content.ts";
import type { Ownership } from "../runtime/folders.ts";
import type { FolderChanges } from "../writer/operations.ts";

/** A folder that is to have a content. */
export interface FolderRequest {
  readonly content: ContentName;
  /** Absolute, and without links. */
  readonly path: string;
  readonly exclude: readonly string[];
  readonly deletes: boolean;
  /** Paths from its top that are not removed, since other checks keep them. */
  readonly spared: readonly string[];
  readonly owner: Ownership;
  /** Whether the findings are to have the `changes`. */
  readonly isRepaired: boolean;
  /** Whether the check must see no file of the daemon. */
  readonly isConfined: boolean;
}

/** What is to be done to a path. */
export type FolderStep = "add" | "change" | "remove";

/** How a folder differs from a content. */
export interface FolderFindings {
  readonly counts: Readonly<Record<FolderStep, number>>;
  /** How many of the paths to add or change are no directories. */
  readonly files: number;
  /** The first differences; none if it is equal. `what` says what is to change. */
  readonly lines: readonly {
    readonly step: FolderStep;
    readonly path: string;
    readonly what: string;
  }[];
  /** Why it cannot be made equal. */
  readonly obstacle?: string | undefined;
  /** Present if it differs and is to be repaired. */
  readonly changes?: FolderChanges & Omit<ContentPull, "content">;
}

/** The pieces of a content that a node needs. */
export interface ContentPull {
  readonly content: ContentName;
  readonly pieces: readonly string[];
  /** Local files that may have some of these pieces already. */
  readonly similar: readonly { readonly path: string; readonly digests: readonly string[] }[];
}

/** The contents that a node can get. The methods reject with `HostError`, also if the signal aborts. */
export interface ContentAccess {
  /** The one entry of a content that is a file. */
  describeFile(content: ContentName, signal: AbortSignal): Promise<FileEntry>;
  /** Pulls a content that is a small file, and resolves with its bytes. */
  readFile(content: ContentName, signal: AbortSignal): Promise<Uint8Array>;
  /** Pulls those of some paths in a folder that are files of up to `maxBytes`, and resolves with their bytes. */
  readSmallFiles(
    content: ContentName,
    wanted: { readonly paths: readonly string[]; readonly maxBytes: number },
    signal: AbortSignal,
  ): Promise<Map<string, Uint8Array>>;
  compareFolder(request: FolderRequest, signal: AbortSignal): Promise<FolderFindings>;
  /** The pieces of the list of a content; none where checks only look. */
  listParts(content: ContentName, signal: AbortSignal): Promise<readonly string[]>;
  /** Brings pieces into the store of this node. */
  pull(pull: ContentPull, signal: AbortSignal): Promise<void>;
}

/** The contents of a probe. Raises `HostError` if its node keeps none. */
export function requireContents(
  { contents }: { readonly contents?: ContentAccess | undefined },
): ContentAccess {
  if (contents !== undefined) return contents;
  throw new HostError(
    "a large file or a directory needs a state directory, which this member lacks",
  );
}
