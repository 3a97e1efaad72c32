/**
 * Shows a plan, and asks whether it may be deployed.
 * @module
 */
import { printable } from "../../base/printable.ts";
import type { ContextWith } from "../commands/context.ts";
import { Interrupted } from "../commands/interrupted.ts";
import {
  type FileComparison,
  previewAgain,
  previewFile,
  warnOfMistakes,
} from "./file_comparison.ts";
import { planRecord, planText } from "./plan_output.ts";
import type { SchedulePreview } from "./preview.ts";
import { listMistakes } from "./refusals.ts";
import { isChange } from "./steps.ts";
import { adviseOwnDeploy } from "./secret_gaps.ts";
import { findSignatureRefusal } from "./signature_refusals.ts";
import { judgeMistakes, warn } from "../safety_checks.ts";

/** Makes the plan. On a terminal it asks, and asks again if the plan has gained a step meanwhile. */
export async function agreeOnPlan(
  context: ContextWith<"isConfirmed">,
  compared: FileComparison,
): Promise<{ previews: SchedulePreview[]; isApproved: boolean }> {
  let previews = await previewFile(context, compared);
  const asks = context.interactive && !context.settings.isConfirmed &&
    !planRecord(compared, previews).empty;
  while (await approve(context, compared, previews, { asks })) {
    if (!asks) return { previews, isApproved: true };
    const approved = listChanges(previews);
    previews = await previewAgain(context, compared, { hasSecrets: false });
    if (listChanges(previews).isSubsetOf(approved)) return { previews, isApproved: true };
    context.printError("gcheck: the members have changed meanwhile, so this is the new plan\n");
  }
  return { previews, isApproved: false };
}

function listChanges(previews: readonly SchedulePreview[]): Set<string> {
  return new Set(
    previews.flatMap(({ plan, steps }) =>
      steps.filter(isChange).map(({ node, check, details }) =>
        JSON.stringify([plan.name, node, check, details])
      )
    ),
  );
}

/** Shows the plan. Resolves with whether it may be deployed. */
async function approve(
  context: ContextWith<"forces">,
  compared: FileComparison,
  previews: readonly SchedulePreview[],
  { asks }: { readonly asks: boolean },
): Promise<boolean> {
  const { output, forces } = context.settings;
  if (output === "text") context.print(planText(compared, previews, context));
  else if (asks) context.printError(planText(compared, previews, context));
  warnOfMistakes(context, compared);
  for (const each of adviseOwnDeploy(compared, previews)) warn(context, each);
  const refusal = await findSignatureRefusal(context, compared, previews);
  if (refusal !== undefined && !refusal.mayBeForced) {
    // A member that refuses the dry run fails each of its steps, which says nothing more.
    for (const each of forces ? [] : compared.mistakes) {
      context.printError(`gcheck: ${printable(each)}\n`);
    }
    context.printError(
      `gcheck: ${printable(refusal.problem)}, so nothing was sent: ${refusal.remedy}\n`,
    );
    return false;
  }
  const mistakes = await listMistakes(context, compared, previews);
  if (refusal !== undefined) mistakes.push(`${refusal.problem}: ${refusal.remedy}`);
  const error = judgeMistakes(context, mistakes);
  if (error !== undefined) {
    context.printError(`gcheck: ${printable(error.message)}\n`);
    return false;
  }
  if (!asks || await context.confirm!("Deploy this plan?")) return true;
  if (context.interrupted.aborted) throw new Interrupted("interrupted; nothing was sent");
  context.printError("gcheck: nothing was sent\n");
  return false;
}
