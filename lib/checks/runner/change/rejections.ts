/**
 * Saves and rolls back the writes that a tool of the host reviews (`reviewed_writes.ts`), and builds their results.
 * The rollback is that of any failed change (`changes.ts`); this file only chooses its order and its restarts.
 * @module
 */
import { ACTION_OUTPUT_MAX_BYTES, VALIDATE_OUTPUT_MAX_BYTES } from "../../../base/limits.ts";
import { quote } from "../../../base/quote.ts";
import { truncateUtf8, utf8Length } from "../../../base/utf8.ts";
import type { ChangeGroup } from "../../../model/change_groups.ts";
import type { ActionResult, CheckResult } from "../../../model/check.ts";
import { withCaveat, withShortReason } from "../../outcomes.ts";
import type { ReviewFinding } from "../../repairs/reviews/review.ts";
import { followingAction } from "../../repairs/traits.ts";
import { changesUnits } from "../../repairs/unit_reload.ts";
import { hasSucceeded } from "../actions/ended_action.ts";
import { hashSubject } from "../actions/owed.ts";
import { ServiceOutput } from "../service_output.ts";
import type { StartedWrite, Task } from "../task.ts";
import { describeFailure } from "./results.ts";
import type { ChangeRecord, RecordedService } from "./states.ts";

/** The repair of one check, from its start until its review has ended. */
export interface ReviewedWrite extends StartedWrite {
  readonly task: Task;
  readonly paths: readonly string[];
  readonly group: ChangeGroup | undefined;
  /** The change under whose id the old files are saved. */
  readonly record: ChangeRecord;
  readonly reviewed: PromiseWithResolvers<void>;
  isReviewed?: boolean;
  /** Set if the change of its service has rolled it back already. */
  isUndone?: boolean;
  finding?: ReviewFinding | undefined;
  /** Set after the first attempt of its rollback. */
  end?: { readonly reason: string; readonly isUndone: boolean };
}

/** Records that the old files of a repair are going to be saved. Rejects with `HostError`. */
export async function saveWrite(
  task: Task,
  started: StartedWrite & Pick<ReviewedWrite, "paths" | "group">,
): Promise<ReviewedWrite> {
  const { check, pipeline: { changes, boot } } = task;
  const record = await changes.reserve({
    subjects: [hashSubject(check)],
    timeoutMs: check.actionTimeoutMs,
    boot: boot?.id,
  });
  return { ...started, task, record, reviewed: Promise.withResolvers() };
}

/**
 * Rolls back writes, the newest first, and sets their `end`. systemd is reloaded and the units restart once, when
 * all files are back. Never rejects.
 */
export async function rollBackRejected(
  writes: readonly ReviewedWrite[],
  rejections: readonly ReviewFinding[],
): Promise<void> {
  const restarts = listRestarts(writes, rejections);
  const lastStep = {
    services: restarts,
    restarts,
    changesUnits: writes.some(({ operations }) => changesUnits(operations)),
  };
  let problem: string | undefined;
  const edited = new Set<ReviewedWrite>();
  for (const write of writes.toReversed()) {
    const { task: { run, check, pipeline, redactor }, finding } = write;
    const record = { ...write.record, ...write === writes[0] && lastStep };
    const change = await pipeline.changes.rollBackReserved(record, redactor.text(finding!.problem));
    const outcome = change.problem ?? "exit 0";
    run.audit?.after({ event: "action_ended", check: check.name, command: "undo", outcome });
    problem ??= change.problem;
    if (change.record.skipsRollback) edited.add(write);
  }
  for (const write of writes) {
    const together = writes.filter(({ finding }) => finding === write.finding);
    const names = together.map(({ task }) => task.check.name);
    const state = edited.has(write) ? "edited" : problem ? "broken" : "rolled_back";
    const lasting = together.flatMap(listLasting);
    const reason = describeFailure(
      { cause: write.finding!.problem, state, problem, lasting, isStaged: !!write.task.run.retain },
      names,
    );
    write.end = { reason, isUndone: state === "rolled_back" };
  }
}

function listLasting({ lasting, task: { check } }: ReviewedWrite): string[] {
  return [...lasting, ...followingAction(check) ? [`the action of ${quote(check.name)}`] : []];
}

/** The units that have read the rejected files, or that the change has left dead. */
function listRestarts(
  writes: readonly ReviewedWrite[],
  rejections: readonly ReviewFinding[],
): RecordedService[] {
  const dead = rejections.flatMap(({ restart }) =>
    restart ? [{ ...restart, verb: "restart" } as const] : []
  );
  const subscribers = writes.flatMap(({ services }) => services).filter(({ wasDown }) => !wasDown);
  const all: RecordedService[] = [...subscribers, ...dead];
  return Array.from(
    Map.groupBy(all, ({ unit }) => unit).values(),
    (same) => same.findLast(({ verb }) => verb === "restart") ?? same[0]!,
  );
}

/** Builds the result of a check whose write has a finding. */
export function withFinding(
  { task, finding, end }: ReviewedWrite,
  result: CheckResult,
): CheckResult {
  const { problem, output } = finding!;
  if (end === undefined) return { ...result, outcome: withCaveat(result.outcome, problem) };
  const { redactor, check } = task;
  const { reason, isUndone } = end;
  const status = check.severity === "warning" ? "warning" : "fail";
  const quoted = output === undefined ? undefined : redactor.serviceOutput(
    task,
    redactor.audience([task]),
    new ServiceOutput(output.source, output.text),
  );
  return {
    ...result,
    outcome: withShortReason({ status, reason }),
    action: result.action && asRejected(result.action, isUndone),
    ...result.copy && { output: { text: reason, droppedBytes: 0, status: 1 } },
    ...result.copy && isUndone && { copy: undefined },
    ...quoted?.text &&
      { validateOutput: truncateUtf8(quoted.text, VALIDATE_OUTPUT_MAX_BYTES).text },
    ...quoted?.errorLine && { errorLine: quoted.errorLine },
    ...isUndone && { isUndone },
  };
}

/** Makes a repair count as failed, so that a schedule backs off. */
function asRejected(action: ActionResult, isUndone: boolean): ActionResult {
  if (!hasSucceeded(action)) return action;
  const line = `the change has failed${isUndone ? ", so the write was rolled back" : ""}\n`;
  const { text } = truncateUtf8(action.output, ACTION_OUTPUT_MAX_BYTES - utf8Length(line) - 1);
  const output = text.replace(/[^\n]$/, "$&\n") + line;
  return { ...action, end: { type: "exited", code: 1 }, output };
}
