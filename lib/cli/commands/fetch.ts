/**
 * The command `fetch`: brings a file, a folder or what matches a pattern from each member to a local folder.
 * @module
 */
import type { RequestSource } from "../../daemon/api/client.ts";
import type { ReplyOf } from "../../daemon/api/protocol.ts";
import { bytesText } from "../../base/byte_size.ts";
import { UnreachableError, UsageError } from "../../base/errors.ts";
import { BATCH_EXPIRES_DEFAULT_MS, PATH_MAX_BYTES } from "../../base/limits.ts";
import { literalPath, unexpandedPart } from "../../base/paths.ts";
import { utf8Length } from "../../base/utf8.ts";
import { encodeWantedFile, type WantedFile } from "../../model/fetch.ts";
import { fetchRecord, fetchText } from "../../model/views/records/fetch_records.ts";
import { countIfAny } from "../../model/views/text/counts.ts";
import { FetchedFiles } from "../fetched_files.ts";
import { printOutput } from "../output.ts";
import { RedrawnLines } from "../redrawn_lines.ts";
import { type Signer, signerOf, signOrder } from "../signed_submission.ts";
import type { CommandContext, ContextOf, ContextWith } from "./context.ts";
import type { PlannedChange } from "./planned_change.ts";
import { follow, makeTimeoutError } from "./daemon_replies.ts";
import { Interrupted } from "./interrupted.ts";
import { freeBytes } from "../../base/free_bytes.ts";
import { findExclusionProblem, hasWildcard, splitAtWildcard } from "../../base/path_patterns.ts";
import { mayBeMistyped, reviewTargetFlags } from "./member_review.ts";

/** The daemon stops waiting for a member after `-timeout`. `gcheck` waits this much longer for the daemon. */
const DAEMON_GRACE_MS = 5_000;

/** Plans to fetch the file, and to show what was downloaded. */
export async function planFetch(context: ContextOf<"fetch">): Promise<PlannedChange> {
  const { settings } = context;
  const { argument = "", secondArgument: folderPath = "", maxFileBytes: maxBytes } = settings;
  if (folderPath === "") throw new UsageError("command fetch needs PATH FOLDER");
  const wanted = { ...readPath(argument), maxBytes, exclude: settings.excluded };
  const top = wanted.isPattern ? splitAtWildcard(wanted.path).folder : wanted.path;
  const problem = findExclusionProblem(wanted.exclude ?? [], [top]);
  if (problem !== undefined) throw new UsageError(`flag -exclude: ${problem}`);
  const request = await fetchRequest(context, wanted, await signerOf(context));
  return { needs: "admin", send: () => fetchInto(context, request, wanted) };
}

async function fetchInto(
  context: CommandContext,
  request: RequestSource,
  wanted: WantedFile,
): Promise<number> {
  const { settings: { secondArgument: folderPath = "" }, clock } = context;
  const { path, maxBytes } = wanted;
  const name = wanted.isPattern ? "" : path.slice(path.lastIndexOf("/") + 1);
  const folder = await context.openDownloadFolder(folderPath);
  const files = new FetchedFiles({ folder, folderPath, name, maxBytes });
  const startMs = clock.nowMs();
  const { batchId: id, state } = await receive(context, request, files);
  const nodes = [...files.ended.values()];
  const record = fetchRecord({ id, path, nodes, state, elapsedMs: clock.nowMs() - startMs });
  const { left, name_conflicts, unjoined_peers } = record;
  const gaps = left ?? name_conflicts ?? unjoined_peers;
  printOutput(context, {
    text: (options) => fetchText(record, state, options),
    document: record,
    lines: [...record.nodes, ...(gaps ? [{ left, name_conflicts, unjoined_peers }] : [])],
  });
  return record.exit_status;
}

/** The path on the members. Raises `UsageError`. */
function readPath(typed: string): Pick<WantedFile, "path" | "isPattern"> {
  const what = `the path ${JSON.stringify(typed)}`;
  if (!typed.startsWith("/")) {
    throw new UsageError(
      `${what} is not absolute: expected a path on the members that begins with /`,
    );
  }
  if (/\/\.{1,2}\/*$|^\/+$/.test(typed)) throw new UsageError(`${what} does not end with a name`);
  const isPattern = hasWildcard(typed);
  const unexpanded = unexpandedPart(
    typed.replace(/\\.|([*?[])/gs, (all, wild) => wild ? "_" : all),
  );
  if (unexpanded !== undefined) {
    throw new UsageError(
      `${what} has ${unexpanded}, which fetch does not expand: write it out, or put a backslash ` +
        "before the character",
    );
  }
  const bytes = utf8Length(typed);
  const path = typed.replace(/\/+$/, "");
  if (bytes <= PATH_MAX_BYTES) return isPattern ? { path, isPattern } : { path: literalPath(path) };
  throw new UsageError(`the path is ${bytes} bytes long; maximum ${PATH_MAX_BYTES}`);
}

/** The request for a file of the targeted members. */
export async function fetchRequest(
  context: ContextWith<"aliveOnly" | "expiresInMs">,
  wanted: WantedFile,
  signer: Signer | undefined,
): Promise<RequestSource> {
  const { target, aliveOnly, timeoutMs } = context.settings;
  const { expiresInMs = BATCH_EXPIRES_DEFAULT_MS } = context.settings;
  // A target for several clusters is compared with the members of all of them.
  if (mayBeMistyped(target) && context.collector === undefined) await reviewTargetFlags(context);
  const body = encodeWantedFile(wanted);
  const sender = { user: context.user() };
  const order = { type: "unsigned", body, target, expiresInMs, sender } as const;
  return async ({ node, grant }) => {
    const request = {
      type: "fetch",
      order,
      aliveOnly,
      patienceMs: timeoutMs,
    } as const;
    if (signer === undefined) return request;
    const named = { ...order, sender: { ...sender, token: (await grant)?.token } };
    return { ...request, order: await signOrder(named, { ...signer, node, held: false }) };
  };
}

/** Passes the replies to `files` until the transfer of each member has ended. Leaves no partial file. */
async function receive(
  context: CommandContext,
  request: RequestSource,
  files: FetchedFiles,
): Promise<Required<Pick<ReplyOf<"accepted">, "batchId" | "state">>> {
  const { settings: { timeoutMs, target }, clock } = context;
  const startMs = clock.nowMs();
  let accepted: ReplyOf<"accepted"> | undefined;
  const describe = () => progressText(files, accepted?.nodes.length ?? 0, clock.nowMs() - startMs);
  context.collector?.progress?.(describe);
  const line = new RedrawnLines({
    ...context,
    write: context.printError,
    lines: () => [describe()],
  });
  let reason = "the daemon has sent nothing of it";
  try {
    const isSettled = await follow(context, request, (reply) => {
      if (reply.type === "file_part") {
        files.add(reply.node, reply.data, reply.sizeBytes, reply.isArchive);
        freeBytes(reply.data);
      }
      if (reply.type === "file_end") files.end(reply.node, reply.end);
      if (reply.type !== "accepted") return;
      accepted = reply;
      line.start();
    }, () => timeoutMs + DAEMON_GRACE_MS);
    if (!isSettled) throw makeTimeoutError(context);
  } catch (error) {
    if (error instanceof Interrupted) {
      const whole = files.ended.values().filter(({ file }) => file !== undefined).toArray().length;
      throw new Interrupted(`interrupted; whole files stay (${whole}), partial ones are removed`);
    }
    // If the connection is lost midway, still report the files that have arrived.
    if (accepted === undefined || !(error instanceof UnreachableError)) throw error;
    reason = error.message;
  } finally {
    line.stop();
    for (const node of accepted?.nodes ?? []) files.end(node, { status: "unreached", reason });
    files.close();
  }
  if (accepted === undefined) throw makeTimeoutError(context);
  return { batchId: accepted.batchId, state: accepted.state ?? { target, cancelled: false } };
}

/** Such as `2/5 members, 1 without a file, 120M of 512M, 40M/s, 3.0s`. */
function progressText(files: FetchedFiles, nodes: number, elapsedMs: number): string {
  const { ended, progress: { bytes, knownBytes } } = files;
  const failed = ended.values().reduce((sum, { file }) => sum + Number(file === undefined), 0);
  const seconds = elapsedMs / 1_000;
  return [
    `${ended.size}/${nodes} members`,
    ...countIfAny(failed, "without a file"),
    `${bytesText(bytes)} of ${bytesText(knownBytes)}`,
    `${bytesText(Math.round(bytes / Math.max(seconds, 0.1)))}/s`,
    `${seconds.toFixed(1)}s`,
  ].join(", ");
}
