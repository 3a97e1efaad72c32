/**
 * Prints how `keys trust` has ended, and chooses its exit code.
 * @module
 */
import { EXIT_CODE } from "../../base/errors.ts";
import { printable } from "../../base/printable.ts";
import type { KeyListRecord } from "../../model/views/records/json_types.ts";
import { fingerprint } from "../../operations/security/allowed_signers.ts";
import { printOutput } from "../output.ts";
import { receiptsStatus, receiptsText, type ShownReceipt } from "../schedule_output.ts";
import type { ContextOf } from "./context.ts";
import { isNeeded, type TrustPlan } from "./key_list_plan.ts";
import { listLinesToCommit, recordChanges } from "./key_list_text.ts";
import { listSigningLines, recordSigning, type SigningCandidate } from "./sign_entries.ts";

/** How the command has ended. */
export interface TrustOutcome {
  /** The entries that it has signed; absent in a dry run. */
  readonly chosen?: ReadonlySet<SigningCandidate>;
  /** The entries that it would have signed if it had gone on. */
  readonly declined?: ReadonlySet<SigningCandidate>;
  /** Absent if the list was not sent. */
  readonly receipts?: readonly ShownReceipt[];
  /** Why it was not sent. */
  readonly ending?: string;
}

/** Returns the exit code. */
export function reportOutcome(
  context: ContextOf<"keys">,
  plan: TrustPlan,
  outcome: TrustOutcome,
): number {
  const { chosen, declined, receipts = [], ending } = outcome;
  const { isStolen, dryRun } = context.settings;
  const decided = chosen ? plan.affected.filter((each) => !declined?.has(each)) : [];
  const signing = recordSigning(decided, chosen ?? new Set(), {
    unverified: isStolen
      ? "send it again from your own source with -sign, or remove it"
      : "repeat the command on a terminal without -yes to review it, or name the key that has " +
        "signed it with -trusted-keys",
  });
  const lines = outcome.receipts || dryRun ? listLinesToCommit(plan) : [];
  const commit = lines.length === 0
    ? []
    : [`commit to ${context.settings.secondArgument}, in place of the same keys:`, ...lines];
  const record: KeyListRecord = {
    key: fingerprint(plan.list.signedBy),
    cluster: plan.list.cluster,
    ...dryRun && { dry_run: true },
    changes: recordChanges(plan),
    ...lines.length > 0 && { lines_to_commit: lines },
    ...signing,
    members: receipts,
  };
  printOutput(context, {
    text: (options) =>
      listSigningLines(signing).map((line) => `${printable(line)}\n`).join("") +
      (ending ? `${ending}\n` : receiptsText("the list is in force", receipts, options)) +
      commit.map((line) => `${printable(line)}\n`).join(""),
    document: record,
  });
  const hasStopped = decided.some((each) => isNeeded(each) && !chosen!.has(each));
  return hasStopped ? EXIT_CODE.failed : receiptsStatus(receipts);
}
