/**
 * The plan of a repair as text: in words, for the audit log, and as a shell command.
 * @module
 */
import { quoteWord } from "../../base/quote.ts";
import { encodeUtf8 } from "../../base/utf8.ts";
import type { ShellOptions } from "../../runtime/host.ts";
import type { OrderStep, WriterFolders, WriterOrder } from "../../writer/operations.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import { isProgram, type Operation, type ProgramOperation, type RepairPlan } from "./repair.ts";
import { changesUnits, RELOAD_UNITS } from "./unit_reload.ts";

/** How a daemon starts the writer. */
export interface WriterAccess extends WriterFolders {
  readonly command: readonly string[];
}

/** A shell command with what it reads. */
export interface ShellCall {
  readonly shell: string;
  readonly inputs?: ShellOptions["inputs"];
}

/** Options of `planShell`. */
export interface PlanShellOptions {
  /** The check's own action. */
  readonly after: string | undefined;
  /** Whether a failure of that action puts the written files back. */
  readonly undoes?: boolean | undefined;
  /** Whether a shared call has done the operations already. */
  readonly hasRun?: boolean;
  readonly writer: WriterAccess;
  readonly sentAtMs?: number | undefined;
  /** As in `WriterOrder`. */
  readonly change?: string;
}

/** What a plan would do, to follow the word "would". `after` is the check's own action. */
export function describePlan({ operations }: RepairPlan, after: string | undefined): string {
  const own = operations.flatMap(({ words }) => words ?? []).join(", ");
  if (after === undefined) return own;
  return own === "" ? `run: ${after}` : `${own}, then run: ${after}`;
}

/** An operation for the audit log: a program with its arguments, or what the writer does to a path. */
export function describeCall(operation: Operation): string {
  if (isProgram(operation)) {
    const { script, command, operands = [] } = operation;
    return [...script ? [script.name] : [], ...command, ...operands].map(quoteWord).join(" ");
  }
  const { mode, ...accounts } = "set" in operation && operation.set || {};
  const details = Object.entries({
    mode: mode?.toString(8),
    ...accounts,
    recursive: "isRecursive" in operation ? operation.isRecursive : undefined,
    target: "target" in operation ? operation.target : undefined,
  }).flatMap(([name, value]) => value === undefined ? [] : `${name}=${value}`);
  const added = "content" in operation && "added" in operation.content && operation.content.added;
  return [operation.kind, operation.path, ...details, ...added || []].map(quoteWord).join(" ");
}

/** The shell command of a program. */
export function programShell(operation: ProgramOperation): string {
  const { script, command, operands = [], input, doneBefore } = operation;
  const pipe = input === undefined ? "" : `printf '%s\\n' ${quoteWord(input)} | `;
  const words = [...command, ...operands].map(quoteWord).join(" ");
  const call = `${pipe}(set -- ${words}\n${script?.text ?? `${TOOL_ENVIRONMENT}; exec "$@"`}\n)`;
  if (doneBefore === undefined) return call;
  return `(said=$( ${call} 2>&1); status=$?
[ -z "$said" ] || printf '%s\\n' "$said"
[ $status = 0 ] || printf '%s, but %s\\n' ${quoteWord(doneBefore)} "\${said##*\n}"
exit $status)`;
}

/**
 * The shell command of a plan and of the action after it. If all succeeds, its last line says what was
 * done. One process of the writer takes all steps up to the last one that needs it.
 */
export function planShell({ operations }: RepairPlan, options: PlanShellOptions): ShellCall {
  const { after, hasRun = false, writer, sentAtMs, change } = options;
  const steps = operations.flatMap((operation): OrderStep[] => [
    ...hasRun ? [] : [toStep(operation)],
    ...operation.done === undefined ? [] : [{ kind: "print", line: operation.done } as const],
  ]);
  if (after !== undefined) {
    const undoes = options.undoes === true && operations.length > 0;
    // An action that follows a changed unit sees the new one, and systemd the old one after an undo.
    const afterUndo = changesUnits(operations) ? programShell(RELOAD_UNITS) : undefined;
    const command = `${afterUndo ? `${afterUndo} && ` : ""}/bin/sh -c ${quoteWord(after)} 6<&-`;
    steps.push({ kind: "shell", command, undoes, afterUndo });
  }
  const done = operations.flatMap(({ done }) => done ?? []);
  if (done.length > (after === undefined ? 1 : 0)) {
    const line = [...done, ...after === undefined ? [] : ["ran the action"]].join(", ");
    steps.push({ kind: "print", line });
  }
  const count = 1 +
    steps.findLastIndex((step) => step.kind === "shell" ? step.undoes : step.kind !== "print");
  const lines = steps.slice(count).map((step) =>
    step.kind === "print"
      ? `printf '%s\\n' ${quoteWord(step.line)}`
      : `${(step as { readonly command: string }).command} || exit`
  );
  if (count === 0) return { shell: lines.join("\n") };
  const { shell, inputs } = callWriter(writer, { steps: steps.slice(0, count), sentAtMs, change });
  return { shell: [`${shell} || exit`, ...lines].join("\n"), inputs };
}

/** The shell command that gives the writer an order. */
export function callWriter({ command, ...folders }: WriterAccess, order: WriterOrder): ShellCall {
  return {
    shell: `${command.map(quoteWord).join(" ")} <&6 6<&-`,
    inputs: { 6: encodeUtf8(JSON.stringify({ ...order, ...folders })) },
  };
}

function toStep(operation: Operation): OrderStep {
  if (isProgram(operation)) return { kind: "shell", command: programShell(operation) };
  const { words: _w, done: _d, lacks: _l, provides: _p, pulls: _c, replaces: _r, ...step } =
    operation;
  return step;
}
