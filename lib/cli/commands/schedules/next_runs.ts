/**
 * Says when the schedules that a command has written run next.
 * @module
 */
import { UnreachableError } from "../../../base/errors.ts";
import { describeMissingReceiver } from "../../../model/views/receiver_model.ts";
import { describeNextRuns, printLine, type ScheduleChange } from "../../schedule_output.ts";
import type { CommandContext } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";

/** On a terminal, says when the written schedules run next, and whether their failures would alert nobody. */
export async function printNextRuns(
  context: CommandContext,
  changes: readonly ScheduleChange[],
): Promise<void> {
  const names = changes.filter(({ change, dryRun }) =>
    !dryRun && ["added", "replaced"].includes(change)
  )
    .map(({ schedule }) => schedule);
  if (!context.terminal || context.settings.output !== "text" || names.length === 0) return;
  // The change has been made, so ignore a daemon that no longer answers.
  const all = await apiOf(context).schedules().catch((error) => {
    if (error instanceof UnreachableError) return [];
    throw error;
  });
  const written = all.filter(({ name }) => names.includes(name));
  const nextRuns = describeNextRuns(written, context.clock.wallMs());
  for (const line of [...nextRuns, ...describeMissingReceiver(written)]) printLine(context, line);
}
