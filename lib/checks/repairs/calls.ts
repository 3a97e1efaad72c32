/**
 * Turns the plan of a repair into a call, an order for the writer or a shell command, and runs that call.
 * @module
 */
import { errorText } from "../../base/errors.ts";
import { ACTION_OUTPUT_MAX_BYTES } from "../../base/limits.ts";
import { quoteWord } from "../../base/quote.ts";
import { encodeUtf8 } from "../../base/utf8.ts";
import { failureLine } from "../../model/action_line.ts";
import { endText } from "../../model/check.ts";
import type { DetachedStart, Host, OrderResult, ShellOptions } from "../../base/platform/host.ts";
import type { WriterAnswer } from "../../base/platform/writer.ts";
import type { DockerSession } from "../probes/docker/session.ts";
import type { OrderStep, WriterFolders, WriterOrder } from "../writer/operations.ts";
import { programShell } from "./plan_text.ts";
import { isProgram, type Operation, type RepairPlan } from "./repair.ts";
import {
  forFiles,
  listReloadedFiles,
  listTriggers,
  LOAD_UNITS,
  NOTE_UNITS,
  RELOAD_UNITS,
  RELOAD_UNITS_IF_ALLOWED,
  REVIVE_UNITS,
} from "./unit_reload.ts";

/** What the writers of a daemon need to know. */
export interface WriterAccess extends WriterFolders {
  /** Starts a writer for one order. */
  readonly command: readonly string[];
}

/** How a repair or an action is run: as a shell command, or as an order for the writer. */
export type RepairCall = { readonly shell: string } | { readonly order: WriterOrder };

/** Where calls run. */
export interface CallHost {
  readonly host: Pick<Host, "runShell" | "runWriter">;
  /** Absent without a daemon. */
  readonly writer?: WriterAccess | undefined;
  /** It forgets what a call may change. */
  readonly docker?: Pick<DockerSession, "whileWriting"> | undefined;
}

export interface PlanCallOptions {
  /** The check's own action. */
  readonly after: string | undefined;
  /** Whether the written files are rolled back if that action fails. */
  readonly undoes?: boolean | undefined;
  /** Whether systemd loads changed unit files even if there is no action. */
  readonly loadsUnits?: boolean;
  /** Whether the operations have already run, in a call that was shared with other checks. */
  readonly hasRun?: boolean;
  readonly sentAtMs?: number | undefined;
  /** As in `WriterOrder`. */
  readonly change?: string;
  readonly retainAs?: string | undefined;
  readonly reviewAs?: string | undefined;
}

/** How an order has ended. */
export interface OrderEnd extends Pick<WriterAnswer, "edited" | "changed" | "lost"> {
  /** Why it has failed, in one line. */
  readonly problem?: string;
}

/** A step that a shell can take without the writer. */
type ShellStep = Extract<OrderStep, { readonly kind: "print" | "shell" }>;

/**
 * Builds the call that runs a plan and then the check's action. On success, its last line says what was done.
 */
export function planCall(plan: RepairPlan, options: PlanCallOptions): RepairCall {
  const { operations } = plan;
  const { after, hasRun = false, sentAtMs, change, retainAs, reviewAs } = options;
  const steps = operations.flatMap((operation): OrderStep[] => [
    ...hasRun ? [] : [toStep(operation)],
    ...operation.done === undefined ? [] : [{ kind: "print", line: operation.done } as const],
  ]);
  const files = { ...listReloadedFiles(plan), isReviewed: reviewAs !== undefined };
  if (listTriggers(files.written).length > 0) {
    steps.unshift({ kind: "shell", command: programShell(NOTE_UNITS) });
  }
  if (after !== undefined) {
    const undoes = options.undoes === true && operations.length > 0;
    steps.push({ kind: "shell", undoes, ...planAction(after, files) });
  } else if (options.loadsUnits && files.written.length > 0) {
    const command = programShell(forFiles(RELOAD_UNITS_IF_ALLOWED, files));
    const afterUndo = programShell(forFiles(RELOAD_UNITS_IF_ALLOWED, { restored: files.written }));
    steps.push({ kind: "shell", command, undoes: options.undoes === true, afterUndo });
  }
  const done = operations.flatMap(({ done }) => done ?? []);
  if (done.length > (after === undefined ? 1 : 0)) {
    const line = [...done, ...after === undefined ? [] : ["ran the action"]].join(", ");
    steps.push({ kind: "print", line });
  }
  return steps.some(needsWriter)
    ? {
      order: { steps, sentAtMs, change, ...retainAs && { retainAs }, ...reviewAs && { reviewAs } },
    }
    : { shell: (steps as ShellStep[]).map(toShellLine).join("\n") };
}

/** If a unit file has changed, systemd is reloaded before the action, and again after a rollback. */
function planAction(
  action: string,
  files: ReturnType<typeof listReloadedFiles>,
): { readonly command: string; readonly afterUndo?: string } {
  const own = `/bin/sh -c ${quoteWord(action)} 6<&-`;
  if (files.written.length === 0) return { command: own };
  const parts = [programShell(LOAD_UNITS), own, programShell(forFiles(REVIVE_UNITS, files))];
  const afterUndo = programShell(forFiles(RELOAD_UNITS, { restored: files.written }));
  return { command: parts.join(" && "), afterUndo };
}

/** Runs a call, and waits for its end. Rejects with `HostError` if it cannot be started. */
export function runCall(
  { host, writer, docker }: CallHost,
  call: RepairCall,
  options: ShellOptions,
): Promise<OrderResult> {
  const run = () =>
    "shell" in call
      ? host.runShell(call.shell, options)
      : host.runWriter(withFolders(call.order, writer), options);
  return docker ? docker.whileWriting(run) : run();
}

/** Runs an order that belongs to no check, such as a restore. Nothing cancels it. Never rejects. */
export async function runOrder(
  where: CallHost,
  order: WriterOrder,
  { id, timeoutMs }: Pick<ShellOptions, "id" | "timeoutMs">,
): Promise<OrderEnd> {
  try {
    const options = { id, timeoutMs, environment: {}, outputLimitBytes: ACTION_OUTPUT_MAX_BYTES };
    const { end, output, answer } = await runCall(where, { order }, options);
    const { status, error, edited, changed, lost } = answer ?? {};
    if (status === 0) return { ...edited && { edited }, ...changed && { changed } };
    return { problem: error ?? (failureLine(output) || endText(end)), ...lost && { lost } };
  } catch (error) {
    return { problem: errorText(error) };
  }
}

/**
 * Converts a call to a detached action, which cannot use the daemon's writer processes. It starts its own
 * writer for all steps up to the last one that needs a writer.
 */
export function detachCall(
  call: RepairCall,
  writer: WriterAccess | undefined,
): Omit<DetachedStart, "environment"> {
  if ("shell" in call) return { command: call.shell };
  const { steps } = call.order;
  const count = 1 + steps.findLastIndex(needsWriter);
  const order = { ...call.order, steps: steps.slice(0, count) };
  const start = (writer?.command ?? []).map(quoteWord).join(" ");
  const rest = (steps.slice(count) as ShellStep[]).map(toShellLine);
  return {
    command: [`${start} <&6 >&8 6<&- 8>&- || exit`, "exec 6<&- 8>&-", ...rest].join("\n"),
    inputs: { 6: encodeUtf8(JSON.stringify(withFolders(order, writer))) },
    hasAnswer: true,
  };
}

function withFolders(order: WriterOrder, writer: WriterAccess | undefined): WriterOrder {
  const { command: _, ...folders } = writer ?? {};
  return { ...order, ...folders };
}

function needsWriter(step: OrderStep): boolean {
  return step.kind === "shell" ? step.undoes === true : step.kind !== "print";
}

function toShellLine(step: ShellStep): string {
  return step.kind === "print"
    ? `printf '%s\\n' ${quoteWord(step.line)}`
    : `${step.command} || exit`;
}

function toStep(operation: Operation): OrderStep {
  if (isProgram(operation)) return { kind: "shell", command: programShell(operation) };
  const {
    words: _w,
    done: _d,
    lacks: _l,
    provides: _p,
    pulls: _c,
    replaces: _r,
    present: _b,
    ...step
  } = operation;
  return step;
}
