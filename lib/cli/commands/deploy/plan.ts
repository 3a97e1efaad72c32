/**
 * The command `plan`: shows what `deploy` would do to the schedules, the secrets and the hosts.
 * @module
 */
import { EXIT_CODE, UsageError } from "../../../base/errors.ts";
import { describeNames } from "../../../model/views/name_list.ts";
import type { PlanRecord } from "../../../model/views/records/plan_records.ts";
import { printOutput } from "../../output.ts";
import { invalidChecks } from "../check_file.ts";
import type { CommandContext, ContextOf, ContextWith } from "../context.ts";
import { deriveContext } from "../derived_context.ts";
import { type PlannedChange, planNothing } from "../planned_change.ts";
import {
  compareFile,
  type FileComparison,
  previewFile,
  requireStages,
  warnOfMistakes,
} from "../../deploy/file_comparison.ts";
import { describeOldMembers } from "../../deploy/deploy_output.ts";
import { planRecord, planText } from "../../deploy/plan_output.ts";
import { waive, warn } from "../../safety_checks.ts";
import { listMistakes } from "../../deploy/refusals.ts";
import type { SchedulePreview } from "../../deploy/preview.ts";
import { printable } from "../../../base/printable.ts";
import { shortenId } from "../../../operations/deployments/record.ts";
import { apiOf } from "../daemon_replies.ts";
import { findSignatureRefusal } from "../../deploy/signature_refusals.ts";
import { warnOfLongDown } from "../members/long_down.ts";
import { isIncompleteWithout } from "../../../model/views/long_down.ts";

/** Plans the command `plan`. Its `send` only runs dry runs, and changes nothing. */
export async function planPlan(given: ContextOf<"plan">): Promise<PlannedChange> {
  const context = deriveContext(given, { settings: { ...given.settings, dryRun: true } });
  const compared = await compareFile(context);
  if (compared === undefined) return planNothing(invalidChecks(context));
  return planPreview(context, compared);
}

/** Plans to show what deploying would do. */
export function planPreview(
  context: ContextWith<"strict">,
  compared: FileComparison,
): PlannedChange {
  return {
    isUnchanged: true,
    async send() {
      const previews = await previewFile(context, compared);
      const record = planRecord(compared, previews);
      printOutput(context, {
        text: (options) => planText(compared, previews, options),
        document: record,
      });
      await warnOfRunning(context, compared);
      warnOfMistakes(context, compared);
      warnOfOldMembers(context, record);
      warnOfLongDown(
        context,
        record.schedules.flatMap((it) => it.unreached),
        compared.facts.members,
      );
      if (await warnOfRefusal(context, compared, previews)) return EXIT_CODE.failed;
      return findExitCode(record, compared.facts, {
        isStrict: context.settings.strict ?? false,
        isUnsure: compared.edits.some(({ plan }) => plan.isUnsure),
      });
    },
  };
}

async function warnOfRunning(context: CommandContext, { edits }: FileComparison): Promise<void> {
  const ids = edits.flatMap(({ plan }) => plan.versions.stage?.deployment ?? []).map(shortenId);
  if (ids.length === 0) return;
  for (const reply of await apiOf(context).replies({ type: "deployments" })) {
    if (reply.type !== "deployment_record") continue;
    const { id, outcome, user = "another operator" } = reply.record;
    if (outcome !== "running" || !ids.includes(id)) continue;
    warn(
      context,
      `deployment ${id} by ${printable(user)} is running: deploy would wait for it, and plan again`,
    );
  }
}

function warnOfOldMembers(context: CommandContext, { schedules }: PlanRecord): void {
  const names = [...new Set(schedules.flatMap((schedule) => schedule.too_old ?? []))];
  if (names.length === 0) return;
  warn(context, describeOldMembers(describeNames(names, { maxColumns: 200 })));
}

/** Lists the reasons for which `deploy` would refuse the plan. Resolves with whether there are any. */
async function warnOfRefusal(
  context: ContextWith<"forces">,
  compared: FileComparison,
  previews: readonly SchedulePreview[],
): Promise<boolean> {
  // Only `admin` may ask for the keys, and a plan without `-sign` says nothing about the deploy's key.
  const mayAsk = compared.signer !== undefined && compared.caller.role === "admin";
  const untrusted = mayAsk ? await findSignatureRefusal(context, compared, previews) : undefined;
  const mistakes = await listMistakes(context, compared, previews);
  const reasons = mistakes.filter((each) => !waive(context, each));
  if (untrusted !== undefined) {
    const reason = `${untrusted.problem}: ${untrusted.remedy}`;
    if (!untrusted.mayBeForced || !waive(context, reason)) reasons.push(reason);
  }
  try {
    requireStages(compared);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    reasons.push(error.message);
  }
  for (const each of reasons) warn(context, `deploy would refuse this plan: ${each}`);
  return reasons.length > 0;
}

function findExitCode(
  { schedules, empty }: PlanRecord,
  { members }: FileComparison["facts"],
  { isStrict, isUnsure }: { readonly isStrict: boolean; readonly isUnsure: boolean },
): number {
  const isImpossible = schedules.some(({ steps }) => steps.some((it) => it.kind === "impossible"));
  if (isImpossible || (isStrict && !empty)) return EXIT_CODE.failed;
  const isIncomplete = schedules.some(({ unreached }) => isIncompleteWithout(unreached, members));
  return isIncomplete || (isStrict && isUnsure) ? EXIT_CODE.unanswered : EXIT_CODE.ok;
}
