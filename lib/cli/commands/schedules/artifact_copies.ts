/**
 * Waits until another member has the artifacts of a schedule, so that they survive the loss of this
 * daemon.
 * @module
 */
import { formatDuration } from "../../../base/duration.ts";
import { UnreachableError } from "../../../base/errors.ts";
import { listArtifacts } from "../../../model/artifact.ts";
import { pollUntil } from "../../poll.ts";
import type { ScheduleChange } from "../../schedule_output.ts";
import { warn } from "../../safety_checks.ts";
import { repliesTo } from "../daemon_replies.ts";
import { ifInterrupted } from "../interrupted.ts";
import type { Plan } from "./schedule_plan.ts";

/** The first polling interval. */
const POLL_FIRST_MS = 20;
/** The polling interval doubles up to this value. */
const POLL_MAX_MS = 500;

/** Waits, up to `-timeout`, until another member has all artifacts of a written change. Warns if none has. */
export async function awaitCopies(plan: Plan, change: ScheduleChange): Promise<void> {
  const { context, name, next: { present } } = plan;
  const { receipts = [] } = change;
  // In a cluster of one member, there can be no second copy.
  if (present === undefined || receipts.length < 2) return;
  const deadlineMs = context.clock.nowMs() + context.settings.timeoutMs;
  for (const root of new Set(listArtifacts(present.checks).map(({ list }) => list))) {
    const problem = await ifInterrupted(
      // The schedule is written, so no error here changes the exit code.
      findProblem(plan, root, deadlineMs).catch((error) => {
        if (error instanceof UnreachableError) return error.message;
        throw error;
      }),
      `interrupted; schedule ${name} is sent, but its files may not be on any other member yet`,
    );
    if (problem === undefined) continue;
    return warn(
      context,
      `this daemon may have the only copy of the files of schedule ${name}, since ${problem}: keep it running; ` +
        "repeat the command to wait again",
    );
  }
}

async function findProblem(
  { context }: Plan,
  root: string,
  deadlineMs: number,
): Promise<string | undefined> {
  const lacking = await pollUntil(context, {
    read: async () => {
      const [reply] = await repliesTo(context, { type: "content_copies", root });
      const hasNoCopy = reply?.type === "content_copies" && reply.complete.length === 0;
      return hasNoCopy ? reply.holders : undefined;
    },
    isDone: (holders) => holders === undefined || holders.length === 0,
    timeoutMs: deadlineMs - context.clock.nowMs(),
    intervalMs: (_, attempt) => Math.min(POLL_FIRST_MS * 2 ** attempt, POLL_MAX_MS),
  });
  if (lacking === undefined) return undefined;
  if (lacking.length === 0) return "no other member that can store them is up";
  const within = formatDuration(context.settings.timeoutMs);
  return `${lacking.join(", ")} did not get them within -timeout ${within}`;
}
