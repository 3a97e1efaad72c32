/**
 * What stops `deploy` before it sends anything, unless it has `-force`. `plan` lists the same.
 * @module
 */
import { quote } from "../../base/quote.ts";
import type { CommandContext } from "../commands/context.ts";
import { describeUntested } from "./canary.ts";
import type { FileComparison } from "./file_comparison.ts";
import type { SchedulePreview } from "./preview.ts";
import { listSecretGaps } from "./secret_gaps.ts";

/** All known mistakes of a plan: those of the review, and those that its dry runs have shown. */
export async function listMistakes(
  context: CommandContext,
  compared: FileComparison,
  previews: readonly SchedulePreview[],
): Promise<string[]> {
  return [
    ...compared.mistakes,
    ...await listSecretGaps(context, compared, previews),
    ...previews.flatMap(listDoomed),
    ...previews.flatMap(listUntested),
  ];
}

function listDoomed({ plan, steps }: SchedulePreview): string[] {
  const doomed = steps.filter(({ kind, introduced }) => kind === "impossible" && introduced);
  return Array.from(
    new Set(doomed.map(({ check }) => check)),
    (check) => `a new step cannot work: check ${quote(check)} of schedule ${plan.name}`,
  );
}

/** Without any tester, the deployment still sends the earlier schedules, and stops at this one. */
function listUntested(preview: SchedulePreview): string[] {
  const absent = [...preview.unreached, ...preview.silenced];
  const testers = preview.targeted.filter((node) => !absent.includes(node));
  const gap = testers.length > 0 && describeUntested(preview, { testers, absent });
  return gap ? [gap] : [];
}
