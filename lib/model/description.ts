/**
 * The description of a batch for the list of batches. The origin stores it with the results, which it
 * keeps much longer than the batch.
 * @module
 */
import type { Check } from "./check.ts";
import { SIGNATURE_MAX_BYTES } from "../base/limits.ts";
import { boolean, bytes, type Decoded, optional, record, text } from "../base/msgpack_codec.ts";
import { literalPath } from "../base/paths.ts";
import { truncateUtf8 } from "../base/utf8.ts";
import type { Batch } from "./batch.ts";
import { type ReadBody, readBody } from "./body.ts";
import { tagsLabel } from "./tag_change.ts";
import { SENDER, type Sender } from "./sender.ts";

/** A longer command is cut. */
export const COMMAND_MAX_BYTES = 1_024;

/** What a batch does and who sent it. */
export type BatchDescription = Decoded<typeof DESCRIPTION>;
/** A description as the journal stores it. */
export const DESCRIPTION = record({
  /** The command of `gcheck run` or `copy`, as a shell would read it; absent for a check file. */
  command: optional(text({ max: COMMAND_MAX_BYTES })),
  dryRun: optional(boolean),
  /** Set by `run -same`. */
  isCompared: optional(boolean),
  sender: optional(SENDER),
  /** As in the batch; it names the key. */
  signature: bytes({ max: SIGNATURE_MAX_BYTES }),
});

/** Descriptions are read with each change of a batch's progress; a body is decoded once. */
const DESCRIBED = new WeakMap<Batch, BatchDescription>();

/** Describes a batch. */
export function describeBatch(batch: Batch): BatchDescription {
  const known = DESCRIBED.get(batch);
  if (known !== undefined) return known;
  const body = readBody(batch.body);
  const command = formatCommand(body, batch.sender);
  const description = {
    ...(command !== undefined && { command: shortened(command) }),
    ...((body.type === "dry_run" || body.type === "stored_dry_run") && { dryRun: true }),
    ...(body.type === "checks" && body.isCompared && { isCompared: true }),
    ...(batch.sender && { sender: batch.sender }),
    // A copy, since the signature may be a view of a large message.
    signature: batch.signature.slice(),
  };
  DESCRIBED.set(batch, description);
  return description;
}

/** What a batch is, for a member that waits for it: its command, its check files, or its change of tags. */
export function nameSubject(batch: Batch, body: ReadBody): string | undefined {
  if (body.type === "tags") return tagsLabel(body.changes);
  return describeBatch(batch).command ?? batch.sender?.file;
}

/** The command line of `gcheck run` or `copy`. That of a folder lacks the name of its source. */
function formatCommand(body: ReadBody, sender: Sender | undefined): string | undefined {
  if (!("checks" in body) || body.checks.length !== 1) return undefined;
  const { type, fields: { command, secret, path, delete: deletes } } = body.checks[0]!;
  if (isFolderCopy(body.checks, sender)) {
    return `copy ${deletes ? "-delete " : ""}(folder) ${quoted(literalPath(String(path)))}`;
  }
  const sent = findSentCommand(body.checks, sender);
  if ((sent !== "run" && sent !== "copy") || type !== "command" || secret) return undefined;
  return Array.isArray(command) ? command.map(String).map(quoted).join(" ") : String(command);
}

/** Whether checks are those of `gcheck copy` of a folder. */
export function isFolderCopy(checks: readonly Check[], sender: Sender | undefined): boolean {
  return checks.length === 1 && checks[0]!.type === "directory_equals" &&
    findSentCommand(checks, sender) === "copy";
}

/** `sender.command` of a batch with one check. In a batch of 0.14.0, only the name of that check tells it. */
function findSentCommand([check]: readonly Check[], sender: Sender = {}): string | undefined {
  if (sender.command !== undefined || sender.file !== undefined || sender.plan) {
    return sender.command;
  }
  const { name, type, fields } = check!;
  if (name === "folder" && type === "directory_equals" && fields.repair === true) return "copy";
  return name === "command" && fields.output === true ? "run" : undefined;
}

function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

function shortened(command: string): string {
  const { text, droppedBytes } = truncateUtf8(command, COMMAND_MAX_BYTES - 3);
  return droppedBytes === 0 ? text : `${text}…`;
}
