/**
 * Finds the ends of a service in systemd's own messages, and whether a job has asked for each.
 * @module
 */
import { MESSAGE_IDS, nameSignal, type UnitMessage } from "../unit_history.ts";
import type { WorkloadEnd } from "./workload.ts";

/** A stop that has no message about its beginning follows the end of the unit within this time. */
const SAME_JOB_MS = 250;
/** The exit codes of a program that INT or TERM has ended. */
const TERMINATED_CODES = ["130", "143"];

/**
 * The ends in the messages of one unit; `undefined` if they have no start, as if the journal stores only errors.
 * The systemd of a user does not log a clean end, which then shows only in the next start.
 */
export function findUnitEnds(messages: readonly UnitMessage[]): WorkloadEnd[] | undefined {
  const ends: WorkloadEnd[] = [];
  let phase: "up" | "stopping" | "down" | "between" = "up";
  let [invocation, exitStatus]: (string | undefined)[] = [];
  let exit: Partial<WorkloadEnd> | undefined;
  const end = (atMs: number, how: WorkloadEnd["how"], more?: Partial<WorkloadEnd>) =>
    ends.push({ ...more, atMs, how });
  for (const { id, atMs, ...message } of messages) {
    switch (id) {
      case MESSAGE_IDS.starting:
      case MESSAGE_IDS.started:
        if (phase === "up" && invocation && invocation !== message.invocation) end(atMs, "clean");
        [phase, invocation, exitStatus, exit] = ["up", message.invocation, undefined, undefined];
        break;
      case MESSAGE_IDS.processExit:
        exitStatus ??= message.exitStatus;
        // A reload may have failed long before the main process ends.
        if (exit === undefined || message.command === "ExecStart") exit = readExit(message);
        break;
      case MESSAGE_IDS.stopping:
        end(atMs, "requested");
        phase = "stopping";
        break;
      case MESSAGE_IDS.success:
      case MESSAGE_IDS.failure: {
        const failure = TERMINATED_CODES.includes(exitStatus ?? "") ? "signal" : "error";
        if (phase === "stopping") break;
        end(atMs, id === MESSAGE_IDS.success ? "clean" : failure, {
          ...exit,
          ...message.result === "oom-kill" && { isOutOfMemory: true },
          ...phase !== "up" && !exit && { hasNotStarted: true },
        });
        [phase, exitStatus, exit] = ["down", undefined, undefined];
        break;
      }
      case MESSAGE_IDS.restartScheduled:
        if (phase === "up") end(atMs, "clean");
        phase = "between";
        break;
      case MESSAGE_IDS.stopped:
        // A unit that is starting, or that waits for its restart, is stopped without `stopping`.
        if (phase === "down" && atMs - ends.at(-1)!.atMs < SAME_JOB_MS) ends.pop();
        if (phase === "down" || phase === "up") end(atMs, "requested");
        phase = "between";
    }
  }
  const starts: string[] = [MESSAGE_IDS.starting, MESSAGE_IDS.started];
  return messages.some(({ id }) => starts.includes(id)) ? ends : undefined;
}

function readExit(
  { exitKind = "exited", exitStatus }: Pick<UnitMessage, "exitKind" | "exitStatus">,
): Partial<WorkloadEnd> {
  const number = Number(exitStatus);
  if (!Number.isSafeInteger(number) || number < 0) return {};
  return exitKind === "exited" ? { exitCode: number } : { signal: nameSignal(number) };
}
