/**
 * The entries of a backup: what is saved of each path, and the operations that restore it.
 * @module
 */
import { digestOfChunk } from "../../../model/artifact.ts";
import type { FileStatus } from "../../../runtime/host.ts";
import type { ProbeContext } from "../../check_type.ts";
import { readBlocks } from "../../probes/text/file_blocks.ts";
import type { Operation } from "../../repairs/repair.ts";
import { wording } from "../../repairs/steps.ts";

/** The part of a file's status that a backup stores. */
export type SavedStatus = Omit<FileStatus, "modifiedMs" | "isTouched" | "identity">;

/** Leaves out what a restore does not need. */
export function toSaved(
  { type, mode, userId, groupId, sizeBytes, linkTarget }: FileStatus,
): SavedStatus {
  return { type, mode, userId, groupId, sizeBytes, ...linkTarget !== undefined && { linkTarget } };
}

/** A path as it was before a deployment. It is stored as JSON. */
export interface BackupEntry {
  /** Absolute. */
  readonly path: string;
  /** Whether the entry describes the target of a link at the path, and not the link itself. */
  readonly follow?: boolean | undefined;
  /** Absent if nothing was there. */
  readonly status?: SavedStatus | undefined;
  /** The path of the copy of a regular file. Absent if only its mode and owner are saved. */
  readonly copy?: string | undefined;
  /** Set if the deployment can only remove this path. It is then restored only if it is missing. */
  readonly ifMissing?: boolean | undefined;
}

/** Plans the operations that restore these paths; none if they are unchanged. Rejects with `HostError`. */
export async function planRestore(
  entries: readonly BackupEntry[],
  context: ProbeContext,
): Promise<Operation[]> {
  const { host } = context;
  const outerFirst = entries.toSorted((a, b) => a.path.length - b.path.length);
  const operations: Operation[] = [];
  const removed = new Set<string>();
  for (const { path } of outerFirst.toReversed().filter(({ status }) => !status)) {
    const present = await host.fileStatus(path, { ...context, follow: false });
    const names = present?.type === "directory" ? await host.list(path, context) : [];
    if (present === undefined || names?.some((name) => !removed.has(`${path}/${name}`))) continue;
    removed.add(path);
    operations.push(removal(path, present));
  }
  for (const entry of outerFirst.filter(({ status }) => status)) {
    const present = await host.fileStatus(entry.path, { ...context, follow: !!entry.follow });
    if (present && entry.ifMissing) continue;
    operations.push(...await planEntry(entry, present, context));
  }
  return operations;
}

async function planEntry(
  { path, follow, status, copy }: BackupEntry,
  present: FileStatus | undefined,
  context: ProbeContext,
): Promise<Operation[]> {
  const { type, mode, userId, groupId, sizeBytes, linkTarget } = status!;
  const isSameType = present?.type === type;
  const hasAttributes = isSameType && present.userId === userId && present.groupId === groupId &&
    present.mode === mode;
  const clearing = present && !isSameType ? [removal(path, present)] : [];
  const words = wording("restore", path);
  const set = {
    owner: String(userId),
    group: String(groupId),
    ...type !== "symlink" && { mode },
  };
  const attributes = { kind: "attributes", path, follow, set } as const;
  if (copy !== undefined) {
    const isEqual = hasAttributes && present.sizeBytes === sizeBytes &&
      await readDigests(path, context) === await readDigests(copy, context);
    return isEqual ? [] : [...clearing, { kind: "write", ...words, path, content: { copy } }];
  }
  if (type === "symlink" && present?.linkTarget !== linkTarget) {
    return [...clearing, { kind: "link", ...words, path, target: linkTarget! }, attributes];
  }
  if (type === "directory" && !isSameType) {
    return [...clearing, { kind: "directory", ...words, path, ifNew: { mode: 0o700 } }, attributes];
  }
  return isSameType && !hasAttributes ? [{ ...attributes, ...words }] : [];
}

function removal(path: string, { type }: FileStatus): Operation {
  return { kind: "remove", ...wording("remove", `the ${type} ${path}`), path };
}

async function readDigests(path: string, context: ProbeContext): Promise<string> {
  let digests = "";
  for await (const block of readBlocks(context.host, path, context)) {
    digests += digestOfChunk(block);
  }
  return digests;
}
