/**
 * Stages files. Each file is written completely, with its owner, mode, ACL and label, in a _stage_: a staging
 * directory that nobody else can read. A single rename then moves it into place.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { CHUNK_BYTES, joinEntryPath } from "../../model/artifact.ts";
import type { OpenEntry, Ownership } from "../../base/platform/folders.ts";
import { copyExtended, LABEL } from "./extended_attributes.ts";
import { STAGED_PREFIX } from "./operations.ts";
import type { Directory, OrderContext } from "./order_context.ts";

/** A file or a link to stage. If `owner` is empty, it gets the owner of the entry that it replaces. */
export interface EntryToStage {
  readonly name: string;
  readonly owner: Ownership;
  /** What it replaces, if that is of the same type. */
  readonly old?: OpenEntry | undefined;
  /** Its label, if it is new. */
  readonly label?: Uint8Array | undefined;
}

/** A file to stage. */
export interface FileToStage extends EntryToStage {
  readonly chunks: Iterable<Uint8Array>;
  readonly mode: number;
  /** Whether `chunks` are the content of `old`. */
  readonly isCopy?: boolean;
  /** In Unix milliseconds. Default: now. */
  readonly modifiedMs?: number | undefined;
}

/** The name of a writer's stage in any directory. */
export function stageName({ system }: OrderContext): string {
  return STAGED_PREFIX + system.token;
}

/** The path of a writer's stage in a directory. */
export function stagePath(directory: string, host: OrderContext): string {
  return joinEntryPath(directory, stageName(host));
}

/**
 * Creates and opens the stage of a directory: a subdirectory that only the writer's user can enter. Files in
 * it inherit the same group and ACL as files in the parent directory. Raises `HostError`.
 */
export function openStage({ entry, path }: Directory, host: OrderContext): OpenEntry {
  entry.createDirectory(stageName(host), 0o700);
  const stage = host.openMadeDirectory(entry, stageName(host));
  if (stage !== undefined && host.isClosedToOthers(stage)) return stage;
  throw new HostError(`${stagePath(path, host)} was replaced`);
}

/** Writes a file into a stage, and returns it. Raises `HostError`. */
export function stageFile(stage: OpenEntry, staged: FileToStage): OpenEntry {
  const { name, chunks, mode, modifiedMs, old, isCopy = false } = staged;
  const file = stage.createFile(name);
  try {
    for (const chunk of chunks) file.write(chunk);
    adopt(file, staged);
    if (old !== undefined) copyExtended(old.readExtended(), file, { isCopy });
    // After the owner, which clears the set-ID bits, and after the ACL, whose mask it sets.
    file.setMode(mode);
    if (modifiedMs !== undefined) file.setTime(modifiedMs);
    return file;
  } catch (error) {
    file[Symbol.dispose]();
    throw error;
  }
}

/** Makes a link in a stage. Raises `HostError`. */
export function stageLink(stage: OpenEntry, staged: EntryToStage, target: string): void {
  stage.createLink(staged.name, target);
  using link = stage.open(staged.name)!;
  adopt(link, staged);
}

/** Gives a new entry its owner and its label. Raises `HostError`. */
export function adopt(entry: OpenEntry, { owner, old, label }: Omit<EntryToStage, "name">): void {
  const { userId = old?.status.userId, groupId = old?.status.groupId } = owner;
  entry.setOwner({ userId, groupId });
  if (label !== undefined) entry.setExtended(LABEL, label);
}

/** Reads a regular file. Each chunk is valid until the next. Raises `HostError`. */
export function* readChunks(file: OpenEntry): Generator<Uint8Array> {
  const buffer = new Uint8Array(CHUNK_BYTES);
  let at = 0;
  while (true) {
    const part = file.readAt(at, buffer);
    if (part.length === 0) return;
    yield part;
    at += part.length;
  }
}

/** Runs `change`, and adds the path to the message of its error. Raises `HostError`. */
export function changing<T>(path: string, change: () => T): T {
  try {
    return change();
  } catch (cause) {
    if (!(cause instanceof HostError)) throw cause;
    throw new HostError(`cannot change ${path}: ${cause.message}`, { cause });
  }
}
