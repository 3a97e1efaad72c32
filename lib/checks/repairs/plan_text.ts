/**
 * The plan of a repair as text: in words, for the audit log, and as a shell command.
 * @module
 */
import { quoteWord } from "../../base/quote.ts";
import type { RepairPlan, RepairStep } from "./repair.ts";

/** Lets a script find the tools of root and read their messages, whatever the daemon's environment is. */
export const TOOL_ENVIRONMENT =
  'export LC_ALL=C PATH="$PATH:/usr/sbin:/usr/bin:/sbin:/bin"; umask 022';

/** What a plan would do, to follow the word "would". `after` is the check's own action. */
export function describePlan({ steps }: RepairPlan, after: string | undefined): string {
  const own = steps.map(({ words }) => words).join(", ");
  if (after === undefined) return own;
  return own === "" ? `run: ${after}` : `${own}, then run: ${after}`;
}

/** The program of a step with its arguments, for the audit log. */
export function describeCall({ script, command, operands = [] }: RepairStep): string {
  return [...script ? [script.name] : [], ...command, ...operands].map(quoteWord).join(" ");
}

/** The shell command of one step. */
export function stepShell({ script, command, operands = [] }: RepairStep): string {
  const words = [...command, ...operands].map(quoteWord).join(" ");
  return `(set -- ${words}\n${script?.text ?? `${TOOL_ENVIRONMENT}; exec "$@"`}\n)`;
}

/**
 * The shell command of a plan and of the action after it. If all succeeds, its last line says what was
 * done. With `hasRun`, a shared call has made the steps already.
 */
export function planShell(
  { steps, undo }: RepairPlan,
  after: string | undefined,
  { hasRun = false } = {},
): string {
  const print = (text: string) => `printf '%s\\n' ${quoteWord(text)}`;
  const lines = steps.flatMap((step) => [
    ...hasRun ? [] : [`${stepShell(step)} || exit`],
    ...step.done === undefined ? [] : [print(step.done)],
  ]);
  if (after !== undefined) {
    const action = `/bin/sh -c ${quoteWord(after)} 6<&- 7<&- 8<&-`;
    if (undo === undefined) lines.push(`${action} || exit`);
    else {
      lines.unshift(undo.save);
      lines.push(`${action} || {\nstatus=$?\n${undo.restore}\nexit $status\n}`);
    }
  }
  const done = steps.flatMap((step) => step.done ?? []);
  if (done.length > (after === undefined ? 1 : 0)) {
    lines.push(print([...done, ...after === undefined ? [] : ["ran the action"]].join(", ")));
  }
  return lines.join("\n");
}
