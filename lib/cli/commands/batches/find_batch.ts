/**
 * Resolves a batch id that may be abbreviated, and formats the commands that show or cancel a
 * batch.
 * @module
 */
import { type BatchId, ID_CHARACTERS, isBatchId, issueTimeOf } from "../../../model/id.ts";
import type { BatchInfo } from "../../../model/views/read_model.ts";
import { UsageError } from "../../../base/errors.ts";
import { hintedCommand } from "../../hints.ts";
import type { CommandContext } from "../context.ts";
import { apiOf, repliesTo } from "../daemon_replies.ts";
import { withReplies } from "../send_ahead.ts";

/** Maximum length of an argument quoted in an error, in characters. */
const QUOTED_MAX_LENGTH = 40;
/** Words for the newest batch. */
const NEWEST = /^(?:last|latest|newest|recent|prev|previous)$/i;

/**
 * Resolves `typed` to a batch id. A complete id is returned without asking the daemon; the first
 * characters of an id are looked up in the daemon's list. Case does not matter. For
 * `results`, `last` is the newest batch of that list.
 * Raises `UsageError` if no id can begin with `typed` (before anything is sent), or if
 * no batch of the list, or more than one, begins with it.
 */
export async function batchIdOf(
  context: CommandContext,
  typed: string,
): Promise<BatchId> {
  const start = upperCase(typed);
  if (isBatchId(start)) return start;
  const { command } = context.settings;
  if (command === "results" && start === "LAST") {
    const [newest] = (await apiOf(context).ask({ type: "batches" })).batches;
    if (newest === undefined) throw new UsageError("this daemon knows no recent batch");
    return newest.batchId;
  }
  if (NEWEST.test(typed)) {
    const hint = command === "results"
      ? `for the newest, use "${seeLater(context, "last")}"`
      : `the newest may be somebody else's, so give an id from "${seeLater(context, undefined)}"`;
    throw new UsageError(`${quoted(typed)} is not a batch id: ${hint}`);
  }
  // Ids begin with a digit, and most names of schedules with a letter.
  if ((command === "pause" || command === "resume") && /^[a-z][\w.-]*$/i.test(typed)) {
    throw new UsageError(
      `${
        quoted(typed)
      } is not a batch id: for a schedule, use "gcheck schedule ${command} ${typed}"`,
    );
  }
  if (!isStartOfId(start)) {
    throw new UsageError(
      `${quoted(typed)} is not a batch id or the start of one: expected at most ${ID_CHARACTERS} ` +
        "characters of 0-9 and A-Z without I, L, O and U, the first from 0 to 7; see " +
        `"${seeLater(context, undefined)}"`,
    );
  }
  let known = await apiOf(context).ask({ type: "batches" });
  if (known.more && !known.batches.some(({ batchId }) => batchId.startsWith(start))) {
    const sinceMs = issueTimeOf(start.padEnd(ID_CHARACTERS, "0"));
    known = await apiOf(context).ask({ type: "batches", sinceMs });
  }
  return listedId(context, typed, start, known.batches);
}

/**
 * Like `batchIdOf`, for a command that then reads the results without waiting. The results are requested
 * in the same round trip. If that works, the returned context replays them instead of asking the daemon
 * again.
 */
export async function findResults(
  context: CommandContext,
  typed: string,
): Promise<{ readonly batchId: BatchId; readonly context: CommandContext }> {
  const idStart = upperCase(typed);
  if (isBatchId(idStart) || !isStartOfId(idStart)) {
    return { batchId: await batchIdOf(context, typed), context };
  }
  const first = idStart.padEnd(ID_CHARACTERS, "0") as BatchId;
  // After an error the results are asked for again, by their whole id.
  const early = repliesTo(context, { type: "results", batchId: first, idStart })
    .catch(() => undefined);
  const batchId = await batchIdOf(context, typed);
  const replies = await early ?? [];
  if (replies[0]?.type !== "accepted" || replies[0].batchId !== batchId) {
    return { batchId, context };
  }
  return { batchId, context: withReplies(context, { type: "results", batchId }, replies) };
}

/** Only a to z: the upper case of some other letters is a letter that ids contain (U+017F is S). */
function upperCase(typed: string): string {
  return typed.replace(/[a-z]/g, (letter) => letter.toUpperCase());
}

function isStartOfId(text: string): boolean {
  return text !== "" && isBatchId(text.padEnd(ID_CHARACTERS, "0"));
}

function listedId(
  context: CommandContext,
  typed: string,
  start: string,
  batches: readonly BatchInfo[],
): BatchId {
  const [found, ...others] = batches.map(({ batchId }) => batchId)
    .filter((id) => id.startsWith(start));
  if (found === undefined) {
    throw new UsageError(
      `no recent batch begins with ${quoted(typed)}: see "${seeLater(context, undefined)}", ` +
        "or give the complete id of an older one",
    );
  }
  if (others.length > 0) {
    throw new UsageError(
      `${others.length + 1} batches begin with ${quoted(typed)}: give more of the id`,
    );
  }
  return found;
}

function quoted(typed: string): string {
  return JSON.stringify(
    typed.length > QUOTED_MAX_LENGTH ? `${typed.slice(0, QUOTED_MAX_LENGTH)}…` : typed,
  );
}

/** The command line that shows a batch, or lists all. */
export function seeLater(context: CommandContext, batchId: string | undefined): string {
  return hintedCommand(
    context.settings,
    batchId === undefined ? ["results"] : ["results", batchId],
  );
}

/** The command line that cancels a batch. */
export function cancelCommand(context: CommandContext, batchId: string): string {
  return hintedCommand(context.settings, ["cancel", batchId]);
}

/** The command line that pauses a roll-out. */
export function pauseCommand(context: CommandContext, batchId: string): string {
  return hintedCommand(context.settings, ["pause", batchId]);
}

/** The command line that resumes a roll-out. */
export function resumeCommand(context: CommandContext, batchId: string): string {
  return hintedCommand(context.settings, ["resume", batchId]);
}
