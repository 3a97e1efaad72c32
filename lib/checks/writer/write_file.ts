/**
 * The operation `write`: stages a file, runs `validate` on it, and renames it into place.
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { HostError } from "../../base/errors.ts";
import { decodeLatin1 } from "../../base/latin1.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { digestOfChunk, joinDigests, joinEntryPath } from "../../model/artifact.ts";
import { stampOf } from "../../model/file_stamp.ts";
import type { OpenEntry } from "../../base/platform/folders.ts";
import type { WriterAnswer, WrittenFile } from "../../base/platform/writer.ts";
import { describeWanted, readDigest } from "./entry_states.ts";
import { describeLoss, hasCapabilities } from "./extended_attributes.ts";
import type { KeptEntries } from "./kept_entries.ts";
import { type Leftovers, removeWithFiles } from "./leftovers.ts";
import { type FileContent, NEW_FILE_MODE, NOT_VALID, type WriteOperation } from "./operations.ts";
import {
  changing,
  type FileToStage,
  openStage,
  readChunks,
  stageFile,
  stageName,
  stagePath,
} from "./staging.ts";
import { DAMAGED_CHUNK, type OrderContext, type ReachedName } from "./order_context.ts";

const SET_ID_BITS = 0o6000;
const NAME_MAX_BYTES = 255;
const WORDS_MAX_BYTES = 1_000;
const VALIDATE = 'cd / && GOSSIPCHECK_FILE=$1 exec /bin/sh -c "$2" </dev/null 2>&1';

/** What a write needs of its writer. */
export interface WriteContext {
  readonly host: OrderContext;
  readonly leftovers: Leftovers;
  /** Present if the order may be rolled back. */
  readonly kept?: KeptEntries | undefined;
  /** Saves old states for all rollbacks that may follow; absent if none may. */
  readonly save?: KeptEntries["keep"] | undefined;
  /** For the answer. */
  readonly findings: {
    readonly written: WrittenFile[];
    edited?: readonly string[];
    changed?: Required<WriterAnswer>["changed"];
    unrestored?: Required<WriterAnswer>["unrestored"];
    isRestored?: boolean;
    followUp?: Required<WriterAnswer>["followUp"];
  };
}

/** `validate` has refused a file. The message quotes nothing. */
export class RefusedFileError extends HostError {
  /** What the command wrote. */
  output = "";
}

/** Writes a file. Resolves with a message if the file has lost capabilities. Rejects with `HostError`. */
export async function writeFile(
  operation: WriteOperation,
  context: WriteContext,
): Promise<string | undefined> {
  const { host, leftovers, save, findings } = context;
  const reached = await host.reach(operation);
  const isReplacedLink = operation.replacesLink && reached.entry?.status.type === "symlink";
  const slot = isReplacedLink ? { ...reached, entry: undefined } : reached;
  const { directory, name, path, entry: old } = slot;
  const staged = await describeStaged(operation, slot, host);
  await leftovers.add([stagePath(directory.path, host)]);
  using stage = changing(path, () => openStage(directory, host));
  using file = changing(path, () => stageFile(stage, staged));
  if (operation.validate !== undefined) {
    await validate(operation, { slot, stage, staged, digest: digestOfFile(file) }, context);
  }
  changing(path, () => file.sync());
  using present = directory.entry.open(name);
  if (operation.edited !== undefined && digestOfFile(present) !== operation.edited) {
    throw new HostError(`not written: another program has changed ${path} meanwhile; try again`);
  }
  const privileged = [staged.old, old].find((each) => each && hasCapabilities(each));
  const isLost = privileged !== undefined && !hasCapabilities(file);
  const loss = isLost ? describeLoss(path, privileged.readExtended()) : undefined;
  const digest = "pieces" in operation.content
    ? joinDigests(operation.content.pieces)
    : readDigest(file);
  await save?.([{ path, wanted: describeWanted({ type: "file", digests: [digest] }) }]);
  changing(path, () => {
    stage.rename(name, directory.entry, name);
    findings.written.push({ stamp: stampOf(file.status), digest });
    if (stage.names().length === 0) {
      directory.entry.remove(stageName(host), true);
      leftovers.forget(stagePath(directory.path, host));
    }
    directory.entry.sync();
  });
  return loss;
}

async function describeStaged(
  operation: WriteOperation,
  slot: ReachedName,
  host: OrderContext,
): Promise<FileToStage> {
  const { content, set = {}, ifNew = {}, edited } = operation;
  const { directory, name, path, entry: old } = slot;
  const status = old?.status;
  if (status?.type === "symlink") {
    throw new HostError(`${path} is a symbolic link to ${status.linkTarget}: name that file`);
  }
  if (status && status.type !== "file") throw new HostError(`${path} is not a regular file`);
  if ("copy" in content) return { name, ...await describeCopy(content.copy, host) };
  if (edited !== undefined || "added" in content) await host.requireOwnName(slot);
  const owner = await host.findIds(set);
  const first = await host.findIds(old ? {} : ifNew);
  const { sentAtMs = 0 } = host.order;
  const { userId = status?.userId, groupId = status?.groupId } = owner;
  // Like chown, clear the set-ID bits if the owner changes. One user's program must not run as another user.
  const isOwned = userId === status?.userId && groupId === status?.groupId;
  const keptMode = status && (isOwned ? status.mode : status.mode & ~SET_ID_BITS);
  return {
    name,
    old,
    chunks: await readContent(content, old, host),
    owner: { userId: owner.userId ?? first.userId, groupId: owner.groupId ?? first.groupId },
    mode: set.mode ?? keptMode ?? ifNew.mode ?? NEW_FILE_MODE,
    label: old ? undefined : await host.findLabel(directory, "file", path),
    // Use the send time only if it is later than that of the old file. One version of a template can render
    // different contents over time, and programs notice a change only if the modification time advances.
    modifiedMs: sentAtMs > (status?.modifiedMs ?? 0) ? sentAtMs : undefined,
  };
}

async function describeCopy(path: string, host: OrderContext): Promise<Omit<FileToStage, "name">> {
  const { entry } = await host.reach({ path });
  if (entry?.status.type !== "file") throw new HostError(`${path} is not a regular file`);
  const chunks = { [Symbol.iterator]: () => readChunks(entry) };
  return { old: entry, chunks, owner: {}, mode: entry.status.mode, isCopy: true };
}

/** The bytes of the file. They can be read several times. */
async function readContent(
  content: Exclude<FileContent, { readonly copy: string }>,
  old: OpenEntry | undefined,
  host: OrderContext,
): Promise<Iterable<Uint8Array>> {
  if ("base64" in content) return [Uint8Array.fromBase64(content.base64)];
  if ("added" in content) {
    const bytes = old?.readAt(0, new Uint8Array(old.status.sizeBytes)) ?? new Uint8Array();
    const lines = decodeLatin1(bytes).split("\n");
    if (lines.at(-1) === "") lines.pop();
    const kept = lines.filter((line) => !content.dropped.includes(line));
    const all = [...kept, ...new Set(content.added).difference(new Set(kept))];
    return [Buffer.from(all.map((line) => `${line}\n`).join(""), "latin1")];
  }
  const readChunk = await host.openStore();
  return {
    *[Symbol.iterator]() {
      for (const digest of content.pieces) {
        const chunk = readChunk(digest);
        if (digestOfChunk(chunk) !== digest) throw new HostError(DAMAGED_CHUNK);
        yield chunk;
      }
    },
  };
}

/**
 * Runs the `validate` command on a copy of the new file. The copy is beside the destination, so that relative
 * includes work, and its name ends with the destination's name. It has the final permissions, since the
 * command may run as the service's user.
 */
async function validate(
  { validate: command, isSecret }: WriteOperation,
  file: { slot: ReachedName; stage: OpenEntry; staged: FileToStage; digest: string },
  { host, leftovers }: WriteContext,
): Promise<void> {
  const { slot: { directory, name, path }, stage, staged, digest } = file;
  const whole = `.gcheck-copy.${host.system.token.slice(0, 6)}-${name}`;
  const trial = truncateUtf8(whole, NAME_MAX_BYTES).text;
  const trialPath = joinEntryPath(directory.path, trial);
  await leftovers.add([trialPath]);
  changing(path, () => {
    stageFile(stage, { ...staged, name: trial })[Symbol.dispose]();
    stage.rename(trial, directory.entry, trial);
  });
  const { status, output } = await host.system.ask(VALIDATE, { args: [trialPath, command!] });
  const isEdited = digestAt(directory.entry, trial) !== digest;
  removeWithFiles(directory.entry, trial, host);
  if (status !== 0) {
    const words = isSecret ? "" : output.trimEnd().replace(/[\n\t ]+/g, " ");
    const { text } = truncateUtf8(words, WORDS_MAX_BYTES);
    throw Object.assign(new RefusedFileError(`${NOT_VALID}${status}`), { output: text });
  }
  if (isEdited) {
    throw new RefusedFileError(
      `${NOT_VALID}0, but it has changed the file, which it may only read`,
    );
  }
}

/** The SHA-256 of a regular file; empty for anything else. */
function digestOfFile(file: OpenEntry | undefined): string {
  if (file?.status.type !== "file") return "";
  const hash = createHash("sha256");
  for (const chunk of readChunks(file)) hash.update(chunk);
  return hash.digest("hex");
}

/** The digest of the file with this name, which is closed again; empty if there is none. */
function digestAt(directory: OpenEntry, name: string): string {
  using file = directory.open(name);
  return digestOfFile(file);
}
