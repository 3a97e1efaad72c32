/**
 * Sends the batch of `check`, `run`, `copy`, `patch` or `reboot`, and shows its results.
 *
 * Invariants:
 * - Planning only reads from the cluster. Artifacts and the batch are sent only by `send`.
 * - The body is encoded once, here, and exactly those bytes are signed and sent.
 * - A target that excludes members is checked for typos before anything is sent or signed.
 * - A batch is sent at most once. After a lost connection, `gcheck` only asks for its results again.
 * - A timeout or Control-C never cancels a batch. At most, it pauses a roll-out (`pause.ts`), or asks
 *   whether to cancel a followed command (`following.ts`).
 * @module
 */
import { basename } from "@std/path";
import { type BatchBody, encodeBody } from "../../../model/body.ts";
import type { Check } from "../../../model/check.ts";
import type { Target } from "../../../model/target.ts";
import type { RequestSource } from "../../../daemon/api/client.ts";
import { EXIT_CODE } from "../../../base/errors.ts";
import {
  ACTIONS_EXPIRE_DEFAULT_MS,
  BATCH_EXPIRES_DEFAULT_MS,
  NAME_MAX_BYTES,
  ROLLOUT_EXPIRES_DEFAULT_MS,
} from "../../../base/limits.ts";
import { printable } from "../../../base/printable.ts";
import { utf8Length } from "../../../base/utf8.ts";
import { owedNodes } from "../../../model/views/batch_report.ts";
import { missingRecords, sentRecord } from "../../../model/views/records/json_records.ts";
import { type NodeResults, nodeResults } from "../../../model/views/node_results.ts";
import type { BatchState } from "../../../model/views/read_model.ts";
import {
  leftLines,
  missingLines,
  owedLines,
  unjoinedLines,
} from "../../../model/views/text/batch_status.ts";
import { mayBeRefused } from "../../../model/views/target_review.ts";
import { lacksNodes } from "../../../model/views/verdict.ts";
import { type Output, printOutput } from "../../output.ts";
import {
  batchRequest,
  type Signer,
  signerOf,
  type UnsignedBatch,
} from "../../signed_submission.ts";
import { type FileMistake, refuseMistakes, warn, warnOfGuesses } from "../../safety_checks.ts";
import type { CommandContext, ContextWith } from "../context.ts";
import { apiOf, makeTimeoutError, repliesTo } from "../daemon_replies.ts";
import { warnOfExpiry } from "./pause.ts";
import { interruptedEarly, showBatch, untilRolloutEnds } from "./show_batch.ts";
import { ifInterrupted } from "../interrupted.ts";
import { type PlannedChange, planNothing } from "../planned_change.ts";
import {
  mayBeMistyped,
  needsReview,
  reviewForMembers,
  reviewTargetFlags,
} from "../member_review.ts";
import { dependsOnMembers, reviewOnMembers } from "../member_mistakes.ts";
import type { TypeLookup } from "../older_members.ts";
import { sendAhead } from "../send_ahead.ts";
import { listArtifacts } from "../../../model/artifact.ts";
import type { CommandField, SettingsWith } from "../../client_flags.ts";

/** The context of a command that sends checks. `check` and `run` have all flags that shape a batch. */
type BatchContext = ContextWith<CommandField<"check" | "run">>;

/** Sends checks and, without `-no-wait`, waits for their results. Returns the exit code. */
export async function sendChecks(
  context: CommandContext,
  checks: readonly Check[],
): Promise<number> {
  return await (await planChecks(context, checks)).send();
}

/** Whether no flag selects members. */
export function isForAll({ target, failedOf, limit }: SettingsWith<"failedOf" | "limit">): boolean {
  return (target.where ?? target.nodes ?? failedOf ?? limit) === undefined;
}

/** Plans `sendChecks`. For checks from files, pass `checkType` to get warnings about older members, and
 * the known mistakes of those files. */
export async function planChecks(
  given: BatchContext,
  checks: readonly Check[],
  checkType: TypeLookup = () => undefined,
  inFiles: readonly FileMistake[] = [],
): Promise<PlannedChange> {
  const { settings, collector } = given;
  const { failedOf, healthy, rollout, expiresInMs, signKeyFile, wait = true } = settings;
  // A target for several clusters is compared with the members of all of them.
  const isReviewed = collector === undefined && mayBeMistyped(settings.target);
  const needsMembers = Boolean(failedOf ?? healthy ?? (rollout && expiresInMs));
  const context = sendAhead(
    given,
    (api) => [needsMembers && api.members(), healthy && api.schedules()],
  );
  // A target that cannot be refused is reviewed beside the batch, which saves a round trip.
  const checksFirst = needsMembers || signKeyFile !== undefined || mayBeRefused(settings.target);
  const chosen = failedOf === undefined
    ? settings
    : await (await import("./failed_of.ts")).failedTarget(context, failedOf);
  if ("exitCode" in chosen) return planNothing(chosen.exitCode);
  refuseMistakes(context, await listMistakes(context, checks, chosen.target, inFiles));
  if (isReviewed && checksFirst) await reviewTargetFlags(context);
  const guard = settings.healthy === undefined
    ? undefined
    : await (await import("../guard.ts")).guardFor(context, checks, chosen.target);
  const body: BatchBody = settings.dryRun
    ? { type: "dry_run", checks, ...settings.showsFiles && { showsFiles: true } }
    : { type: "checks", checks, ...(guard && { guard }), isCompared: settings.comparesOutputs };
  await warnOfExpiry(context, checks, chosen.target);
  const batch = unsignedBatch(context, body, chosen.target);
  const signer = await signerOf(context);
  const hasArtifacts = listArtifacts(checks).length > 0;
  const show = (request: RequestSource) =>
    wait
      ? showBatch(rollout?.delayMs || guard ? untilRolloutEnds(context) : context, request, checks)
      : sendWithoutWaiting(context, request);
  return {
    needs: hasArtifacts ? "admin" : { type: "check", ...batch },
    stageDelayMs: rollout?.delayMs,
    async send() {
      given.onSourcesRead?.();
      if (hasArtifacts) await (await import("../upload.ts")).uploadArtifacts(given, checks);
      const isOrdered = signer && mayAct(context, checks) && !settings.dryRun;
      const request = batchRequest(
        batch,
        isOrdered ? await withPrecedence(context, signer) : signer,
      );
      // Compute the warnings in parallel with the batch. If the daemon fails, `show` reports that.
      const warned = Promise.allSettled([
        isReviewed && !checksFirst && reviewTargetFlags(context),
        needsReview(checks, checkType) &&
        review(context, checks, chosen.target, checkType),
      ]);
      return await show(request).finally(() => warned);
    },
  };
}

/** All known mistakes of the checks. Warns of the guesses. */
async function listMistakes(
  context: ContextWith<"forces">,
  checks: readonly Check[],
  target: Target,
  inFiles: readonly FileMistake[],
): Promise<string[]> {
  const inFolders = listArtifacts(checks).length > 0
    ? await (await import("../upload.ts")).reviewFolders(context, checks)
    : [];
  const onMembers = context.settings.command === "check" && checks.some(dependsOnMembers)
    ? await reviewOnMembers(checks, await apiOf(context).members(), target)
    : [];
  const mistakes = [...inFiles, ...inFolders].map(({ message }) => message);
  return [...new Set(mistakes), ...warnOfGuesses(context, onMembers)];
}

async function review(
  context: CommandContext,
  checks: readonly Check[],
  target: Target,
  checkType: TypeLookup,
): Promise<void> {
  const members = await apiOf(context).members();
  const warnings = reviewForMembers(checks, target, members, checkType);
  for (const warning of warnings) warn(context, warning);
}

/**
 * Sends a batch, and names the members that cannot get it now. Returns the exit code: 3 if there
 * are such members.
 */
async function sendWithoutWaiting(
  context: CommandContext,
  request: RequestSource,
): Promise<number> {
  const [accepted] = await ifInterrupted(repliesTo(context, request), interruptedEarly(context));
  if (accepted?.type !== "accepted") throw makeTimeoutError(context);
  const { batchId, state, warnings = [] } = accepted;
  for (const warning of warnings) warn(context, warning);
  const missing = (accepted.missing ?? []).map(nodeResults);
  printOutput(context, sentOutput(batchId, missing, state));
  const owed = owedNodes(missing, state);
  const lines = [
    ...missingLines(missing),
    ...leftLines(state, owed),
    ...owedLines(owed, state),
    ...unjoinedLines(state?.unjoinedPeers),
  ];
  for (const line of lines) context.printError(`gcheck: ${line}\n`);
  const isWhole = missing.every((node) => node.state !== "unreached") &&
    (state === undefined || !lacksNodes(state));
  return isWhole ? EXIT_CODE.ok : EXIT_CODE.unanswered;
}

/** The output of `-no-wait`; `missing` are the members that were not alive. */
export function sentOutput(
  batchId: string,
  missing: readonly NodeResults[],
  state?: BatchState,
): Output {
  const batch = {
    batchId,
    nodes: missing,
    owed: owedNodes(missing, state),
    state,
  };
  return {
    text: () => `${printable(batchId)}\n`,
    document: sentRecord(batch),
    lines: [{ batch: batchId }, ...missingRecords(batch)],
  };
}

function mayAct({ settings }: CommandContext, checks: readonly Check[]): boolean {
  return settings.command !== "check" || checks.some(({ action }) => action !== undefined);
}

/** The body is encoded here, and these bytes are signed and sent. */
function unsignedBatch(
  context: BatchContext,
  sent: BatchBody & { readonly checks: readonly Check[] },
  target: Target,
): UnsignedBatch {
  const { limit, rollout, expiresInMs, wait = true, aliveOnly } = context.settings;
  const body = encodeBody(sent);
  // A batch that changes hosts expires sooner, so that a member that returns late changes nothing
  // unexpectedly.
  const defaultMs = mayAct(context, sent.checks)
    ? ACTIONS_EXPIRE_DEFAULT_MS
    : BATCH_EXPIRES_DEFAULT_MS;
  return {
    order: {
      type: "unsigned",
      body,
      target,
      expiresInMs: expiresInMs ?? (rollout === undefined ? defaultMs : ROLLOUT_EXPIRES_DEFAULT_MS),
      ...(expiresInMs !== undefined && { hasDeadline: true }),
      sender: { user: context.user(), command: context.settings.command, ...nameFiles(context) },
    },
    ...(limit === undefined ? {} : { limit }),
    ...(rollout === undefined ? {} : { rollout }),
    ...(aliveOnly ? { aliveOnly } : {}),
    wait,
    ...(context.settings.follows && { follow: true }),
  };
}

/** The names of the check files of `gcheck check`, which are the title of its batch. */
function nameFiles({ settings: { command, files = [] } }: ContextWith<"files">): { file?: string } {
  const file = files.filter((path) => !/^-$|^\/dev\//.test(path)).map((path) => basename(path))
    .join(", ");
  return command === "check" && file !== "" && utf8Length(file) <= NAME_MAX_BYTES ? { file } : {};
}

/**
 * Adds the precedence of the next batch to the signer, because the daemon cannot add it to signed content.
 */
async function withPrecedence(context: CommandContext, signer: Signer): Promise<Signer> {
  const { precedence } = await apiOf(context).ask({ type: "precedence" });
  return { ...signer, precedence };
}
