/**
 * The command `schedule`: lists, shows, pauses, resumes and removes schedules, and dispatches the other
 * subcommands.
 * @module
 */
import { STEP_DONE } from "../../../daemon/api/entry_changes.ts";
import { EXIT_CODE, UsageError } from "../../../base/errors.ts";
import { nameProblem } from "../../../model/schedule_codec.ts";
import type { ControlStep } from "../../../operations/schedules/definition.ts";
import { decodeVersions, tryDecodeVersions } from "../../../operations/schedules/versions.ts";
import { printOutput } from "../../output.ts";
import { listOutput, printChange, showOutput } from "../../schedule_output.ts";
import { signerOf } from "../../signed_submission.ts";
import type { CommandContext, ContextOf } from "../context.ts";
import { apiOf } from "../daemon_replies.ts";
import { removeEntry, writerOf } from "../entries.ts";
import { unknownSchedule } from "../../../monitoring/collectors/selection.ts";
import { addSchedule } from "./schedule_add.ts";
import { readSchedules, warnOfDropped } from "./schedule_plan.ts";
import { rollBack } from "./schedule_rollback.ts";
import { runSchedule } from "./schedule_run.ts";
import { withUnaccepted } from "../notices.ts";

/** Runs the subcommand. Returns the exit code. */
export async function schedule(context: ContextOf<"schedule">): Promise<number> {
  const { argument, secondArgument: name = "" } = context.settings;
  const step = argument as ControlStep | "add" | "list" | "show" | "remove" | "rollback" | "export";
  if (step === "list") return await withUnaccepted(context, "schedule", () => list(context));
  if (step === "export") {
    return await (await import("./schedule_export.ts")).exportSchedules(context, name);
  }
  const problem = nameProblem(name);
  if (problem !== undefined) throw new UsageError(problem);
  if (step === "add") return await addSchedule(context, name);
  if (step === "rollback") return await rollBack(context, name);
  const { schedules, entries } = await readSchedules(context, { names: [name] });
  const current = entries.get(name)!;
  const { entry } = current;
  if (step === "remove" && entry !== undefined) {
    const removed = await removeEntry(context, { ...current, entry }, await signerOf(context));
    const { receipts, entry: { counter: version } } = removed;
    warnOfDropped({ context, name, versions: tryDecodeVersions(entry.value), next: {} });
    return printChange(context, { schedule: name, version, change: "removed", receipts });
  }
  const info = schedules.find((each) => each.name === name);
  if (entry?.value === undefined || info === undefined || step === "remove") {
    throw unknownSchedule(name, schedules);
  }
  if (step === "run") return await runSchedule(context, info, entry);
  if (step !== "show") {
    const writer = writerOf(context, await signerOf(context));
    const { receipts } = await writer.controlSchedule(entry, step, context.clock.wallMs());
    const change = STEP_DONE[step];
    return printChange(context, { schedule: name, version: entry.counter, change, receipts });
  }
  printOutput(context, showOutput(info, decodeVersions(entry.value), context.clock.wallMs()));
  return EXIT_CODE.ok;
}

async function list(context: CommandContext): Promise<number> {
  const schedules = await apiOf(context).schedules();
  printOutput(context, listOutput(schedules, context.clock.wallMs()));
  return EXIT_CODE.ok;
}
