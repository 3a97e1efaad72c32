/**
 * Compares a whole file with its desired content, mode and owner, and plans the write. `file_equals` and
 * `copy` share this. `probeFile` compares, and `planFile` turns its result into the write. Small content is
 * compared byte by byte, and an artifact by the digests of its chunks.
 * @module
 */
import { noteOtherLinks } from "../probes/hard_links.ts";
import { HostError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import { type ArtifactName, digestOfChunk, joinDigests } from "../../model/artifact.ts";
import { hasStamp, type StampedBytes, stampOf } from "../../model/file_stamp.ts";
import type { FileStatus } from "../../base/platform/host.ts";
import { NEW_FILE_MODE } from "../writer/operations.ts";
import type { ProbeContext } from "../check_type.ts";
import { readBlocks } from "../probes/text/file_blocks.ts";
import { streamChunks } from "../probes/text/file_chunks.ts";
import { requireArtifacts } from "../artifact_access.ts";
import { type Input, readInputBytes } from "../probes/command_input.ts";
import type { Operation } from "./repair.ts";

const LINE_FEED = 0x0a;
const OTHERS_READ = 0o004;

/** The desired state of a file. Attributes that are not given are left unchanged. */
export interface ManagedFile {
  readonly path: string;
  /** In octal digits, as is `newMode`, which is for a file that does not exist yet. */
  readonly mode?: string | undefined;
  readonly newMode?: string | undefined;
  readonly owner?: string | undefined;
  readonly group?: string | undefined;
  readonly validate?: string | undefined;
  readonly secret?: boolean | undefined;
  /** Whether the file replaces a symbolic link; undefined if there is no such choice. */
  readonly replace_link?: boolean | undefined;
}

/** The current owner and group of a file. Each is set only if it differs from the wanted one. */
export interface OtherAccounts {
  readonly owner?: string | undefined;
  readonly group?: string | undefined;
}

/** The result of comparing a file with its desired state. */
export interface SeenFile {
  /** The status of the path itself, without following a link. */
  readonly file: FileStatus | undefined;
  /** For a symbolic link: its final target. */
  readonly linkEnd?: string | undefined;
  /** The wanted bytes, or the chunks of a large file. */
  readonly content: Uint8Array | {
    readonly name: ArtifactName;
    readonly chunks: readonly string[];
  };
  /** Absent if the path is a regular file with the wanted content. For a large file, `line` is not known. */
  readonly difference?: { readonly line?: number } | undefined;
  readonly other: OtherAccounts;
  /** The current content, if the file is small and differs. */
  readonly present?: StampedBytes | undefined;
}

/**
 * Compares a file with its desired state. `present` is the content from an earlier comparison, which is
 * reused if the file is unchanged. Rejects with `HostError`.
 */
export async function probeFile(
  wanted: ManagedFile & Pick<SeenFile, "present">,
  input: Input,
  context: ProbeContext,
): Promise<SeenFile> {
  const { path } = wanted;
  const isArtifact = "list" in input;
  const content = isArtifact
    ? {
      name: input,
      chunks: (await requireArtifacts(context).describeFile(input, context.signal)).digests,
    }
    : await readInputBytes(input, context);
  const file = await context.host.fileStatus(path, { ...context, follow: false });
  if (file?.type !== "file") {
    const linkEnd = await findLinkEnd(path, file, context);
    return { file, linkEnd, content, difference: {}, other: {} };
  }
  const other = await compareAccounts(file, wanted, context);
  if (isAsWritten(file, content, context)) return { file, content, other };
  if (content instanceof Uint8Array) {
    return { file, content, other, ...await compareBytes(wanted, file, content, context) };
  }
  const isEqual = file.sizeBytes === content.name.size &&
    await hasChunks(path, content.chunks, context);
  return { file, content, other, difference: isEqual ? undefined : {} };
}

/** Compares a regular file with the wanted bytes. The result is empty if they are equal. */
async function compareBytes(
  { path, present: earlier }: Pick<ManagedFile, "path"> & Pick<SeenFile, "present">,
  file: FileStatus,
  content: Uint8Array,
  context: ProbeContext,
): Promise<Pick<SeenFile, "difference" | "present">> {
  const cached = hasStamp(file, earlier?.stamp) ? earlier!.bytes : undefined;
  const opened = cached ? undefined : await context.host.openFile(path, context);
  if (!cached && !opened) throw new HostError(`${path} was deleted while it was examined`);
  const line = await firstDifference(opened ? streamChunks(opened, context) : [cached!], content);
  if (line === undefined) return {};
  // Copy the bytes, because all files that one helper process has read share a buffer.
  const bytes = cached ?? opened!.content?.slice();
  return { difference: { line }, ...bytes && { present: { stamp: stampOf(file), bytes } } };
}

/**
 * The final target of a chain of symbolic links, as in /etc/alternatives. If the chain cannot be followed, it
 * returns the first link's target. Undefined if the path is not a link.
 */
export async function findLinkEnd(
  path: string,
  status: FileStatus | undefined,
  context: ProbeContext,
): Promise<string | undefined> {
  if (status?.type !== "symlink") return undefined;
  try {
    return await context.host.realPath(path, context) ?? status.linkTarget;
  } catch (error) {
    if (error instanceof HostError) return status.linkTarget;
    throw error;
  }
}

/** Compares the owner and the group of a file with names or ids. Rejects with `HostError`. */
export async function compareAccounts(
  { userId, groupId }: FileStatus,
  { owner, group }: Pick<ManagedFile, "owner" | "group">,
  context: ProbeContext,
): Promise<OtherAccounts> {
  const { accounts } = context.host;
  const compare = async (kind: "user" | "group", id: number, expected = String(id)) => {
    if (expected === String(id)) return undefined;
    if ((await accounts[kind](expected, context))?.id === id) return undefined;
    return (await accounts[kind](id, context))?.name ?? String(id);
  };
  return {
    owner: await compare("user", userId, owner),
    group: await compare("group", groupId, group),
  };
}

/** How the attributes of a file differ, for a reason: `mode is "0600", expected "0640"`. */
export function describeAttributes(
  { mode, owner, group }: ManagedFile,
  file: FileStatus,
  other: OtherAccounts,
): (string | undefined)[] {
  return [
    mode === undefined || parseInt(mode, 8) === file.mode
      ? undefined
      : `mode is "${file.mode.toString(8).padStart(4, "0")}", expected "${mode}"`,
    other.owner && `owner is ${quote(other.owner)}, expected ${quote(owner!)}`,
    other.group && `group is ${quote(other.group)}, expected ${quote(group!)}`,
  ];
}

/** What is to change, such as `content` and `mode 644 to 600`; for a new file, what it gets. */
export function listChanges(
  { mode, newMode = NEW_FILE_MODE.toString(8), owner, group }: ManagedFile,
  { file, difference, other }: Omit<SeenFile, "content">,
): string[] {
  const changes = file === undefined
    ? [`mode ${mode ?? newMode}`, owner && `owner ${owner}`, group && `group ${group}`]
    : [
      difference && "content",
      mode && parseInt(mode, 8) !== file.mode && `mode ${file.mode.toString(8)} to ${mode}`,
      other.owner && `owner ${other.owner} to ${owner}`,
      other.group && `group ${other.group} to ${group}`,
    ];
  return changes.filter((change) => typeof change === "string");
}

/** The notes to follow the words for a write. A `newMode` that keeps others out counts as a secret. */
export function noteWrite(wanted: ManagedFile, file: FileStatus | undefined): string {
  const { secret, newMode } = wanted;
  const isPrivate = secret || (newMode !== undefined && !(parseInt(newMode, 8) & OTHERS_READ));
  return noteOtherLinks(file?.otherLinks) + (isPrivate ? noteOpenMode(wanted, file) : "");
}

/** A file without a wanted mode keeps its own, because a service may need it. */
function noteOpenMode({ mode }: ManagedFile, file: FileStatus | undefined): string {
  if (mode !== undefined || file?.type !== "file" || (file.mode & OTHERS_READ) === 0) return "";
  return ` (it keeps mode ${file.mode.toString(8)}, so every user may read it: give a mode)`;
}

/** The operation that writes the file; none if it is as wanted. */
export function planFile(wanted: ManagedFile, seen: SeenFile): Operation[] {
  const { path, mode, newMode, owner, group, validate, secret, replace_link } = wanted;
  const { file, content } = seen;
  const replacesLink = replace_link === true && file?.type === "symlink";
  const isInTheWay = file !== undefined && file.type !== "file" && !replacesLink;
  const changes = [
    ...replacesLink ? [`link to ${file.linkTarget} replaced by a file`] : [],
    ...listChanges(wanted, file?.type === "file" ? seen : { ...seen, file: undefined }),
  ];
  if (changes.length === 0) return [];
  const hasPreview = changes.join() !== "content";
  const octal = (digits?: string) => digits === undefined ? undefined : parseInt(digits, 8);
  const notes = noteWrite(wanted, file);
  return [{
    kind: "write",
    words: `write ${path}${replacesLink ? " in place of its link" : notes}`,
    report: `${file ? "changed" : "created"}: ${changes.join(", ")}${notes}`,
    ...hasPreview &&
      { preview: `would ${file ? "change" : "create"}: ${describePreview(changes)}` },
    path,
    set: { mode: octal(mode), owner, group },
    ...seen.present && { present: seen.present },
    ...newMode !== undefined && { ifNew: { mode: octal(newMode) } },
    ...validate !== undefined && { validate, isSecret: secret },
    ...replacesLink && { replacesLink },
    ...isInTheWay &&
      { lacks: [{ kind: "removal", name: path, refusal: describeObstacle(wanted, seen) }] },
    ...content instanceof Uint8Array ? { content: { base64: content.toBase64() } } : {
      content: { pieces: content.chunks },
      pulls: {
        content: content.name,
        pieces: content.chunks,
        similar: [{ path, digests: content.chunks }],
      },
    },
  }];
}

/** The changes for a dry run. The wanted mode loses its leading zero: `mode 600 to 644`. */
function describePreview(changes: readonly string[]): string {
  return changes.join(", ").replace(/\b(mode (?:\d+ to )?)0(?=\d{3})/, "$1");
}

/** Why the write is refused, if the path is a link or something else than a regular file. */
function describeObstacle(
  { path, replace_link }: ManagedFile,
  { file, linkEnd = file?.linkTarget }: SeenFile,
): string {
  if (file?.type !== "symlink") return `${path} is not a regular file`;
  const advice = linkEnd === "/dev/null" ? "it is masked, so unmask it" : "name that file";
  const alternative = replace_link === false ? ', or add "replace_link: true"' : "";
  return `${path} is a symbolic link to ${linkEnd}: ${advice}${alternative}`;
}

/** Whether the repair has just written this content, and the file has not changed since. */
function isAsWritten(
  file: FileStatus,
  content: SeenFile["content"],
  { listWritten }: ProbeContext,
): boolean {
  const written = listWritten?.().find(({ stamp }) => hasStamp(file, stamp));
  return written !== undefined && written.digest ===
      (content instanceof Uint8Array ? digestOfChunk(content) : joinDigests(content.chunks));
}

/** The number of the first line in which a file differs; `undefined` if it has exactly these bytes. */
async function firstDifference(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  expected: Uint8Array,
): Promise<number | undefined> {
  let offset = 0;
  let line = 1;
  for await (const chunk of chunks) {
    for (let index = 0; index < chunk.length; index++) {
      if (chunk[index] !== expected[offset++]) return line;
      if (chunk[index] === LINE_FEED) line++;
    }
  }
  return offset === expected.length ? undefined : line;
}

async function hasChunks(
  path: string,
  digests: readonly string[],
  context: ProbeContext,
): Promise<boolean> {
  let count = 0;
  for await (const block of readBlocks(context.host, path, context)) {
    if (digestOfChunk(block) !== digests[count++]) return false;
  }
  return count === digests.length;
}
