/**
 * Runs the commands of a change, and describes their failures.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import { ACTION_OUTPUT_MAX_BYTES } from "../../../base/limits.ts";
import { environmentOf } from "../../environment.ts";
import { formatConfigCommand } from "../../probes/compose/spec.ts";
import { type RepairCall, runCall } from "../../repairs/calls.ts";
import { endText } from "../../../model/check.ts";
import { hasSucceeded, resultOfAction } from "../actions/ended_action.ts";
import { SERVICE_LOG_HEAD } from "../../../model/excerpts.ts";
import { ServiceOutput } from "../service_output.ts";
import { makeProbe, type Task } from "../task.ts";
import { findServiceTraits } from "../../repairs/restarts.ts";

/** The steps of a change, in their order. */
export type ChangeStep = "repair" | "validate" | "restart" | "verify";

/** The failure of a step. Any other error during a change counts as a fault of the host. */
export class StepError extends HostError {
  /** The redacted output of the command that failed, unless that is `quoted`. */
  output = "";
  /** The output of `validate`, or of a command that prints the journal of a service. */
  quoted: ServiceOutput | undefined;
  /** Set if a `validate` command has refused the files, or if the socket of sshd ignores them. */
  isRefusal = false;
  /** The name of the check that failed, or of the check whose service failed. */
  check: string | undefined;
  /** Set if other members could no longer connect to this member. */
  isLockout = false;

  /** Creates an error with the given fields. */
  static with(message: string, fields: Partial<StepError>): StepError {
    return Object.assign(new StepError(message), fields);
  }
}

/** One command of a change. */
export interface ChangeCommand {
  readonly call: RepairCall;
  /** The name of the command in its error message, such as `the restart`. */
  readonly name: string;
  /** The command as the audit log shows it. */
  readonly line: string;
  /** Set if the output of a failure is a `ServiceOutput`: its source. */
  readonly source?: string | undefined;
  /** Whether a first line of that output, if the log of a service follows it, is the public reason. */
  readonly statesReason?: boolean | undefined;
  /** Set if it writes no file that Compose reads. */
  readonly keepsFiles?: boolean | undefined;
  /** The id of the change. */
  readonly id: string;
  readonly timeoutMs: number;
  /** The reason of the failed check that the command repairs. */
  readonly message?: string | undefined;
}

/** Runs a command, and audits its end. Resolves with its output. Rejects with `StepError` if it fails. */
export async function runCommand(task: Task, command: ChangeCommand): Promise<string> {
  const { pipeline, run, check, variables, redactor } = task;
  const { call, name, line, source, id, timeoutMs, message } = command;
  using slot = pipeline.checkSlots.slot(run);
  const { options } = makeProbe(task, slot);
  const where = command.keepsFiles ? { host: pipeline.host, writer: pipeline.writer } : pipeline;
  const ended = await runCall(where, call, {
    id,
    environment: { ...environmentOf({ check, options, message }), ...variables },
    timeoutMs: Math.max(1, Math.round(timeoutMs)),
    outputLimitBytes: ACTION_OUTPUT_MAX_BYTES,
    keepsLastOutput: true,
    signal: run.signal,
  });
  const { end, output: own } = resultOfAction({ ...ended, durationMs: 0 }, task.revealed);
  const output = redactor.text(own);
  run.audit?.after({
    event: "action_ended",
    check: check.name,
    command: line,
    outcome: endText(end),
  });
  if (hasSucceeded({ end })) return output;
  const { refusal } = ended.answer ?? {};
  const how = `${end.type === "timed_out" ? "" : "failed with "}${endText(end)}`;
  if (refusal !== undefined) {
    const quoted = new ServiceOutput("validate", refusal.output);
    throw StepError.with(`${name} ${how} (${refusal.reason})`, { quoted, isRefusal: true });
  }
  const [first = ""] = output.split("\n", 1);
  const hasReason = command.statesReason && output.startsWith(`${first}\n${SERVICE_LOG_HEAD}`);
  const rest = hasReason ? output.slice(first.length + 1) : output;
  const written = source ? { quoted: new ServiceOutput(source, rest) } : { output };
  throw StepError.with(`${name} ${hasReason ? `failed (${first})` : how}`, written);
}

/** Runs the `validate` of a service, if it has one. Rejects with `StepError` if it refuses the files. */
export async function validateService(
  task: Task,
  limits: Pick<ChangeCommand, "id" | "timeoutMs">,
): Promise<void> {
  const { run, check, revealed } = task;
  const { validate, project } = findServiceTraits(check) ?? {};
  const line = project ? formatConfigCommand(project) : validate;
  const shell = findServiceTraits(revealed.real)?.validate;
  if (line === undefined || shell === undefined) return;
  run.audit?.before({ event: "action_started", check: check.name, command: line });
  const command = { ...limits, call: { shell }, name: "validate", source: "validate", line };
  await runCommand(task, { ...command, keepsFiles: project !== undefined }).catch((error) => {
    throw error instanceof StepError ? Object.assign(error, { isRefusal: true }) : error;
  });
}

/** Whether the `validate` of each service accepts the present files. Never rejects. */
export async function areValid(services: readonly Task[], id: string): Promise<boolean> {
  try {
    for (const task of services) {
      await validateService(task, { id, timeoutMs: task.check.actionTimeoutMs });
    }
    return true;
  } catch {
    return false;
  }
}
