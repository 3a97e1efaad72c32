/**
 * The step "act" of the pipeline: records that a repair starts, and then carries out its plan and its action,
 * at most once.
 * @module
 */
import { ACTION_OUTPUT_MAX_BYTES } from "../../../base/limits.ts";
import { environmentOf } from "../../environment.ts";
import { messageOf, refusedAction, withShortReason } from "../../outcomes.ts";
import { withDependencies } from "../../packages/transaction.ts";
import type { Probe } from "../../probe.ts";
import { detachCall, planCall, type RepairCall, runCall, runOrder } from "../../repairs/calls.ts";
import { describeCall, programShell } from "../../repairs/plan_text.ts";
import { findSharedCall, type ProgramOperation, type RepairPlan } from "../../repairs/repair.ts";
import {
  actionText,
  findRepair,
  followingAction,
  hasSecretCommand,
  loadsUnits,
  withActionUser,
} from "../../repairs/traits.ts";
import { changesUnits } from "../../repairs/unit_reload.ts";
import { describeRefusal, withRefusedFile } from "../../repairs/validation.ts";
import {
  actionId,
  type ActionResult,
  type CheckResult,
  endText,
  type Outcome,
  resultOf,
} from "../../../model/check.ts";
import type { OrderResult, ShellOptions, ShellResult } from "../../../base/platform/host.ts";
import { abortReason } from "../../../base/platform/on_abort.ts";
import type { FileRefusal } from "../../../base/platform/writer.ts";
import { commandResult, prepareCommand } from "./detached_command.ts";
import { type EndedAction, hasSucceeded, resultOfAction } from "./ended_action.ts";
import { watchForeground, withForegroundAdvice } from "./foreground.ts";
import { withForcedReboot } from "./reboots.ts";
import type { FailedResult, RunnerParts, Task } from "../task.ts";
import { announceRepair } from "../change/retained.ts";

/** The result of an action that was still running when its node went down. */
export const INTERRUPTED: ActionResult = {
  end: { type: "interrupted" },
  output: "",
  droppedBytes: 0,
  durationMs: 0,
};

/**
 * A shell prefix that discards the output of a detached action with a secret. That output would be written to
 * the state directory, where the daemon cannot redact it.
 */
const WITHOUT_OUTPUT =
  "echo 'the output of a detached action with a secret is not kept'; exec >/dev/null 2>&1 8>&1; ";
const SWEEP_TIMEOUT_MS = 600_000;
const CLEAN_UP_TIMEOUT_MS = 15_000;

/** A failed result, and the plan of its repair if the check has a built-in repair. */
export interface Intent {
  readonly found: FailedResult;
  readonly plan?: RepairPlan | undefined;
}

/**
 * Runs the plan and the action of a check, and resolves with how they ended. Resolves with `undefined` if a
 * detached action is still running when the runner closes. Never rejects.
 */
export async function act(
  task: Task,
  probe: Probe,
  intent: Intent,
): Promise<EndedAction | undefined> {
  const { pipeline, check, revealed, stopping } = task;
  try {
    if (stopping.aborted) return refusedAction(abortReason(stopping));
    await pipeline.replaced?.keep(task, intent.plan);
    if (check.action === undefined) {
      // The repair is the command itself, as in a `copy`.
      const operations = intent.plan?.operations ?? [];
      if (!task.run.schedule) await pipeline.originals?.keep(task, operations);
      task.reviewAs = await task.reviews?.announce(task, { operations, services: [], lasting: [] });
      const reason = await task.run.journal?.commandStarting?.(check);
      if (reason !== undefined) return refusedAction(reason);
    } else await recordStart(task, intent);
    if (stopping.aborted) return refusedAction(abortReason(stopping));
    const message = check.action === undefined ? undefined : intent.found.outcome.reason;
    const environment = {
      ...environmentOf({ check, message, options: probe.options }),
      ...task.leavesRestarts && { NEEDRESTART_MODE: "l" },
      ...task.variables,
    };
    const start = pipeline.detached.runs(check) ? runDetached : runAttached;
    return await watchForeground(
      task,
      () => probe,
      (beforeTimeout) => start(task, probe, { ...intent, environment, beforeTimeout }),
    );
  } catch (error) {
    return refusedAction(revealed.reason(messageOf(error)));
  }
}

/** Removes the temporary files that killed writer processes have left, if any are recorded. Never rejects. */
export async function sweep({ host, writer }: RunnerParts): Promise<void> {
  try {
    if (writer?.records === undefined || !(await host.list(writer.records))?.length) return;
    const options = { id: crypto.randomUUID(), timeoutMs: SWEEP_TIMEOUT_MS };
    await runOrder({ host, writer }, { steps: [{ kind: "sweep" }] }, options);
  } catch {
    // The records stay for the next sweep.
  }
}

/**
 * Writes the end of an action to the audit log, and returns the check's result with the action added. If the
 * check is itself a command, such as a `copy`, the end becomes its outcome instead.
 */
export function endAction(task: Task, found: CheckResult, ended: EndedAction): CheckResult {
  const { run, check, revealed } = task;
  if (check.action === undefined) return endCommand(task, found, ended);
  const action = resultOfAction(ended, revealed);
  const { end } = action;
  run.audit?.after({
    event: end.type === "refused" ? "action_refused" : "action_ended",
    check: check.name,
    command: actionText(check) ?? "",
    outcome: end.type === "refused" ? end.reason : endText(end),
  });
  const outcome = ended.isForeground ? withForegroundAdvice(found.outcome) : found.outcome;
  const result = { ...found, outcome, action };
  const refusal = findRefusal(task, ended);
  if (refusal !== undefined) return withRefusedFile(result, refusal);
  const output = ended.lastOutput ? action.output : revealed.output(ended.output);
  return findRepair(check)?.explain?.(result, output) ?? result;
}

/**
 * Runs the command of `gcheck run -detach`. Resolves with `undefined` if the command is still running when
 * the runner closes. Never rejects.
 */
export async function runDetachedCommand(
  task: Task,
  probe: Probe,
): Promise<CheckResult | undefined> {
  const { pipeline: { detached: runner, prober }, run, check, revealed, index, stopping } = task;
  const notRun = (outcome: Outcome) => resultOf(check, { outcome, durationMs: 0 });
  const refusal = runner.refusal(check);
  if (refusal !== undefined) return notRun({ status: "error", reason: refusal });
  const start = await prepareCommand(probe, prober);
  probe.slot.release();
  if ("status" in start) return notRun(start);
  const detached = { check, index, found: commandResult(revealed, INTERRUPTED) };
  try {
    await run.journal?.actionStarting(check, task.redactor.result(task, detached.found));
    if (stopping.aborted) return notRun({ status: "skipped", reason: abortReason(stopping) });
    await runner.start(probe.options.batchId, detached, start);
  } catch (error) {
    return notRun(revealed.outcome({ status: "error", reason: messageOf(error) }));
  }
  const ended = await runner.wait(probe.options.batchId, detached, run.signal);
  return ended && commandResult(revealed, ended);
}

/**
 * Writes the start of an action to the audit log. If the repair does not describe its own commands, the entry
 * also lists the operations of the plan, one per line.
 */
export function auditStart({ run, check, revealed }: Task, plan: RepairPlan | undefined): void {
  const operations = findRepair(check)?.lines ? [] : plan?.operations ?? [];
  const calls = operations.map((operation) => revealed.output(describeCall(operation)));
  if (plan?.afterTimeout) {
    calls.push(`after a timeout: ${revealed.output(describeCall(plan.afterTimeout))}`);
  }
  const command = [actionText(check), ...calls].join("\n");
  run.audit?.before({ event: "action_started", check: check.name, command });
}

async function recordStart(task: Task, { found, plan }: Intent): Promise<void> {
  auditStart(task, plan);
  await task.run.journal?.actionStarting(task.check, task.redactor.result(task, found));
  await announceRepair(task, plan?.operations ?? []);
  await task.pipeline.owed.starting(task.check);
  const reloads = loadsUnits(task.check) || followingAction(task.check) !== undefined;
  if (reloads && changesUnits(plan?.operations ?? [])) {
    await task.pipeline.owed.oweReload(task.check);
  }
}

type Start = Intent & Pick<ShellOptions, "environment" | "beforeTimeout">;

/**
 * Builds the call that carries out a plan and then the check's action. Without a plan, only the action runs.
 */
export function makeCall(
  task: Task,
  plan: RepairPlan | undefined,
  { hasRun = false } = {},
): RepairCall {
  const { run: { sentAtMs }, check, revealed } = task;
  const real = withActionUser(revealed.real);
  if (plan === undefined) return { shell: withForcedReboot(check, real.action!) };
  const after = followingAction(real);
  const undoes = findRepair(check)?.undoes;
  return planCall(plan, {
    after,
    undoes,
    loadsUnits: loadsUnits(check),
    hasRun,
    sentAtMs,
    retainAs: task.retainAs,
    reviewAs: task.reviewAs,
  });
}

async function runDetached(
  task: Task,
  { options }: Probe,
  { found, plan, environment, beforeTimeout }: Start,
) {
  const { pipeline: { detached: runner, writer }, run, check, revealed, index } = task;
  const start = detachCall(makeCall(task, plan), writer);
  // A secret in a managed file is on the disk anyway, so only secrets in the commands count here.
  const hasSecret = findRepair(check)?.detach === "unasked"
    ? hasSecretCommand(check)
    : actionText(revealed.real) !== actionText(check);
  const command = hasSecret ? WITHOUT_OUTPUT + start.command : start.command;
  await runner.start(options.batchId, { check, index, found }, { ...start, command, environment });
  return await runner.wait(options.batchId, { check, index, found }, run.signal, beforeTimeout);
}

/**
 * Runs a repair that is not detached. If the plan is a single call of the package manager, that call may be
 * combined with the calls of other checks.
 */
async function runAttached(
  task: Task,
  probe: Probe,
  { plan, environment, beforeTimeout }: Start,
): Promise<EndedAction> {
  const { pipeline: { clock }, run: { signal }, check, share } = task;
  const startMs = clock.nowMs();
  const run = (call: RepairCall) =>
    runCall(task.pipeline, call, {
      id: actionId({ ...probe.options, check: check.name }),
      environment,
      timeoutMs: Math.max(1, check.actionTimeoutMs - Math.round(clock.nowMs() - startMs)),
      beforeTimeout,
      outputLimitBytes: ACTION_OUTPUT_MAX_BYTES,
      keepsLastOutput: true,
      signal,
    });
  const call = findSharedCall(plan);
  let shared: ShellResult | undefined;
  if (share && call) {
    probe.slot.release();
    const { result, dependencies, isShared } = await share.run(
      call,
      (shell) => run({ shell }),
    );
    shared = result;
    plan = { operations: [withDependencies(call, dependencies, isShared)] };
  }
  share?.[Symbol.dispose]();
  const result: OrderResult = shared && !hasSucceeded(shared)
    ? shared
    : await run(makeCall(task, plan, { hasRun: shared !== undefined }));
  if (result.end.type === "timed_out" && plan?.afterTimeout) await cleanUp(task, plan.afterTimeout);
  if (followingAction(check) === undefined) task.written = result.answer?.written;
  const output = (result === shared ? "" : shared?.output ?? "") + result.output;
  return { ...result, output, durationMs: Math.round(clock.nowMs() - startMs) };
}

/** Runs the `afterTimeout` of a plan. Its failure shows in the next run of the check. */
async function cleanUp({ pipeline: { host } }: Task, program: ProgramOperation): Promise<void> {
  await host.runShell(programShell(program), {
    id: crypto.randomUUID(),
    timeoutMs: CLEAN_UP_TIMEOUT_MS,
    environment: {},
    outputLimitBytes: ACTION_OUTPUT_MAX_BYTES,
  });
}

/** Returns the redacted output of `validate` if it has refused the file. */
function findRefusal({ revealed }: Task, { answer }: EndedAction): FileRefusal | undefined {
  return answer?.refusal && { ...answer.refusal, output: revealed.output(answer.refusal.output) };
}

/** Builds the result of a command that has run as a repair, such as a `copy`. */
function endCommand(task: Task, found: CheckResult, ended: EndedAction): CheckResult {
  const { check, revealed, stopping } = task;
  const { end } = ended;
  const durationMs = found.durationMs + ended.durationMs;
  const refusal = findRefusal(task, ended);
  if (end.type === "exited" && refusal !== undefined) {
    const { reason, validateOutput } = describeRefusal(refusal);
    const output = { text: reason, droppedBytes: 0, status: end.code };
    const outcome = revealed.outcome({ status: "fail", reason });
    return resultOf(check, { outcome, durationMs, output, validateOutput });
  }
  if (end.type === "exited") {
    const text = revealed.output(ended.output);
    const { output, ...outcome } = findRepair(check)!
      .endCommand!(check.fields, { status: end.code, text });
    const result = resultOf(check, { outcome: revealed.outcome(outcome), durationMs, output });
    return outcome.status === "pass" ? { ...result, copy: "changed" } : result;
  }
  const outcome: Outcome = end.type === "refused"
    ? stopping.aborted
      ? { status: "skipped", reason: abortReason(stopping) }
      : { status: "error", reason: `not changed: ${end.reason}` }
    : {
      status: "error",
      reason: end.type === "timed_out"
        ? `timed out after ${check.actionTimeoutMs / 1_000} s`
        : `interrupted after its command had started: ${
          stopping.aborted ? abortReason(stopping) : endText(end)
        }`,
    };
  return resultOf(check, { outcome: withShortReason(outcome), durationMs });
}
