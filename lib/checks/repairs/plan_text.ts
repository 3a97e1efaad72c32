/**
 * The plan of a repair as text: in words, for the audit log, and its programs as shell commands.
 * @module
 */
import { quoteWord } from "../../base/quote.ts";
import { TOOL_ENVIRONMENT } from "../writer/tools.ts";
import { isProgram, type Operation, type ProgramOperation, type RepairPlan } from "./repair.ts";

/** What a plan would do, to follow the word "would". `after` is the check's own action. */
export function describePlan(
  { operations, movedSockets = [] }: RepairPlan,
  after: string | undefined,
): string {
  const own = operations.flatMap(({ words }) => words ?? []).join(", ");
  const action = after === undefined ? [] : [`run: ${after}`];
  const restarts = movedSockets.map(({ socket, service }) =>
    service === undefined ? `restart ${socket}` : `restart ${socket} with ${service}`
  );
  return [own, ...action, ...restarts].filter(Boolean).join(", then ");
}

/** An operation for the audit log: a program with its arguments, or what the writer does to a path. */
export function describeCall(operation: Operation): string {
  if (isProgram(operation)) {
    const { script, command, operands = [] } = operation;
    return [...script ? [script.name] : [], ...command, ...operands].map(quoteWord).join(" ");
  }
  const { mode, ...accounts } = ("set" in operation && operation.set) || {};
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
