/**
 * Reads the old and new content of the files that a plan changes, for `-dry-run -diff` and for the record of
 * replaced files.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { ACTION_OUTPUT_MAX_BYTES } from "../../base/limits.ts";
import { decodeText, diffLines } from "../../base/text_difference.ts";
import { printable } from "../../base/printable.ts";
import type { ArtifactAccess } from "../artifact_access.ts";
import { joinEntryPath } from "../../model/artifact.ts";
import { smallFile } from "../probes/small_file.ts";
import type { Operation, RepairPlan } from "../repairs/repair.ts";
import {
  KEPT_FILE_MAX_BYTES,
  WITHHELD_WORDS,
  type WithheldContent,
} from "../../model/replaced_file.ts";
import type { Revealed } from "../secrets/secrets.ts";
import { cutAction } from "../../model/action_line.ts";
import { hasStamp, type StampedBytes } from "../../model/file_stamp.ts";
import type { Excerpt } from "../../model/excerpts.ts";
import type { ActionResult, Check } from "../../model/check.ts";
import type { Host } from "../../base/platform/host.ts";
import type { CheckMemories } from "./check_memories.ts";
import { isConfidential } from "./confidential.ts";
import type { PathMarks } from "./path_marks.ts";
import type { RunContext } from "./types.ts";

/** A dry run shows the diffs of at most this many files of a folder. */
const FOLDER_DIFFERENCES_MAX = 16;
/** The first line of a private key in PEM format, as OpenSSL, OpenSSH and GnuPG write it. */
const PRIVATE_KEY = /-----BEGIN [A-Z0-9 ]*PRIVATE KEY/;

/** The part of a `Task` that is needed to read its files. */
export interface FileTask {
  readonly pipeline: {
    readonly host: Host;
    readonly closing: AbortSignal;
    readonly artifacts?: ArtifactAccess | undefined;
    readonly memories?: CheckMemories;
    readonly marks?: PathMarks;
    readonly ownPaths?: (() => readonly string[]) | undefined;
  };
  readonly run: Pick<RunContext, "id" | "schedule">;
  readonly check: Check;
  readonly revealed: Revealed;
}

/** The content of a file, or why it is not shown. Neither is set if the path is not a regular file. */
export interface FileText {
  readonly text?: string | undefined;
  readonly withheld?: WithheldContent | undefined;
  /** The size and modification time of a file on the host, which change when the file is replaced. */
  readonly stamp?: string | undefined;
  /** Whether every user of the host may read it. */
  readonly isPublic?: boolean;
}

/**
 * Reads a file of the host, or its copy at `source`. Uses the bytes in `present` if the file has not changed
 * since. Never rejects.
 */
export async function readFileText(
  task: FileTask,
  path: string,
  present?: StampedBytes,
  source: string = path,
): Promise<FileText> {
  const { host, closing: signal } = task.pipeline;
  try {
    const status = await host.fileStatus(source, { signal, follow: false });
    if (status?.type !== "file") return {};
    const stamp = JSON.stringify([status.sizeBytes, status.modifiedMs]);
    if (status.sizeBytes > KEPT_FILE_MAX_BYTES) return { stamp, withheld: "large" };
    const isKnown = hasStamp(status, present?.stamp);
    const bytes = isKnown ? present!.bytes : await smallFile(source, { host, signal });
    return { stamp, isPublic: (status.mode & 0o004) !== 0, ...judgeBytes(task, path, bytes) };
  } catch (error) {
    if (error instanceof HostError || signal.aborted) return { withheld: "unreadable" };
    throw error;
  }
}

/**
 * Returns the content that an operation would write; undefined if the operation does not contain all of it.
 */
export function findWrittenText(task: FileTask, operation: Operation): FileText | undefined {
  if (operation.kind !== "write" || "added" in operation.content) return undefined;
  if ("copy" in operation.content) return undefined;
  if ("pieces" in operation.content) {
    return isSmallPull(operation) ? undefined : { withheld: "large" };
  }
  return judgeBytes(task, operation.path, Uint8Array.fromBase64(operation.content.base64));
}

/** Adds diffs to the preview of a plan in a dry run. A plan with its own details is left as it is. */
export async function withDifferences(
  task: FileTask,
  plan: RepairPlan,
  action: ActionResult,
): Promise<ActionResult> {
  const folder = plan.operations.find((operation) => operation.kind === "folder");
  if (folder !== undefined) return await withFolderDifferences(task, folder, action);
  if (plan.details ?? plan.difference) return action;
  let output = "";
  const excerpts: Excerpt[] = [];
  for (const operation of plan.operations) {
    const after = findWrittenText(task, operation) ?? await pullWrittenText(task, operation);
    if (after === undefined || operation.kind !== "write") continue;
    const before = await readFileText(task, operation.path, operation.present);
    const withheld = after.withheld ?? before.withheld;
    const lines = withheld ? [] : diffLines(before.text ?? "", after.text ?? "");
    if (operation.preview !== undefined) output += `${operation.preview}\n`;
    if (withheld) output += `no lines are shown: ${WITHHELD_WORDS[withheld]}\n`;
    else if (lines.length > 0) excerpts.push({ kind: "difference", text: `${lines.join("\n")}\n` });
  }
  if (output === "" && excerpts.length === 0) return action;
  const texts = { output, droppedBytes: 0, ...excerpts.length > 0 && { excerpts } };
  return cutAction({ ...action, ...texts }, ACTION_OUTPUT_MAX_BYTES);
}

function isSmallPull({ pulls }: Operation): boolean {
  return pulls !== undefined && pulls.content.size <= KEPT_FILE_MAX_BYTES;
}

/** Fetches the content of a small file that is copied, or is sent as an artifact. Never rejects. */
async function pullWrittenText(
  task: FileTask,
  operation: Operation,
): Promise<FileText | undefined> {
  const { artifacts, closing } = task.pipeline;
  if (operation.kind === "write" && "copy" in operation.content) {
    return await readFileText(task, operation.path, undefined, operation.content.copy);
  }
  if (operation.kind !== "write" || !isSmallPull(operation)) return undefined;
  const bytes = await artifacts?.readFile(operation.pulls!.content, closing).catch(() => undefined);
  return bytes ? judgeBytes(task, operation.path, bytes) : { withheld: "unreadable" };
}

/** Adds the changed lines of the first small files that the repair of a folder would overwrite or remove. */
async function withFolderDifferences(
  task: FileTask,
  { realPath, replaces = [], pulls, extra }: Operation & { readonly kind: "folder" },
  action: ActionResult,
): Promise<ActionResult> {
  const { artifacts, closing } = task.pipeline;
  const paths = replaces.slice(0, FOLDER_DIFFERENCES_MAX).map((path) =>
    path.slice(realPath.length + 1)
  );
  if (paths.length === 0 || pulls === undefined) return action;
  const wanted = { paths, maxBytes: KEPT_FILE_MAX_BYTES };
  const written = await artifacts?.readSmallFiles(pulls.content, wanted, closing).catch(() =>
    undefined
  );
  const removed = new Set(extra.map(({ path }) => path));
  let text = "";
  for (const name of paths) {
    const path = joinEntryPath(realPath, name);
    const bytes = removed.has(name) ? new Uint8Array() : written?.get(name);
    if (bytes === undefined) continue;
    const before = await readFileText(task, path);
    const after = judgeBytes(task, path, bytes);
    if (before.text === undefined || after.text === undefined) continue;
    const lines = diffLines(before.text, after.text);
    if (lines.length > 0) text += `file ${printable(name)}\n${lines.join("\n")}\n`;
  }
  if (text === "") return action;
  const difference = task.revealed.action({ ...action, excerpts: [{ kind: "difference", text }] });
  return cutAction(difference, ACTION_OUTPUT_MAX_BYTES);
}

/**
 * Decides whether the content of a file may be shown. A file may contain a secret that its check does not
 * name.
 */
function judgeBytes(task: FileTask, path: string, bytes: Uint8Array): FileText {
  if (isConfidential(task, [path])) return { withheld: "secret" };
  if (bytes.length > KEPT_FILE_MAX_BYTES) return { withheld: "large" };
  const text = decodeText(bytes);
  if (text === undefined) return { withheld: "binary" };
  const hasSecret = PRIVATE_KEY.test(text) || task.revealed.output(text) !== text;
  return hasSecret ? { withheld: "secret" } : { text };
}
