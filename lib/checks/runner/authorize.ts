/**
 * Decides whether a check may run on this node: it must be valid, and the node's policy must allow it.
 * @module
 */
import type { Check } from "../../model/check.ts";
import { REASON_MAX_BYTES } from "../../base/limits.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { digestSetup } from "../probes/command_line.ts";
import { fieldProblems } from "../fields/fields.ts";
import { findType } from "../registry.ts";
import { findRepair, followingAction, repairLines } from "../repairs/traits.ts";
import type { Revealed } from "../secrets/secrets.ts";
import { conditionCheck } from "./preconditions.ts";
import { findUserProgram } from "../probe_runs.ts";

/** The policy of a node: the check types and actions that may run on it. */
export interface ActionPolicy {
  /** Why an action is not allowed on this node; `undefined` if it is allowed. */
  refusal(command: string, setup?: string): string | undefined;
  /** Why a command of a check is not allowed on this node; `undefined` if it is allowed. */
  commandRefusal(command: string, setup?: string): string | undefined;
  /** Whether checks of a type are allowed on this node. */
  checkTypeAllowed(type: string): boolean;
}

/** Returns why a check or its `only_if` condition cannot run on this node; `undefined` if both can. */
export function checkProblem(
  revealed: Revealed,
  policy: ActionPolicy | undefined,
): string | undefined {
  const { check } = revealed;
  const condition = conditionCheck(check);
  const problem = condition && probeProblem(condition, revealed.fieldsOf(condition), policy);
  return probeProblem(check, revealed.fieldsOf(check), policy) ??
    (problem && `only_if: ${problem}`);
}

/** Why the action of a valid check may not run on this node; `undefined` if it may. */
export function actionRefusal(check: Check, policy: ActionPolicy | undefined): string | undefined {
  const repair = findRepair(check);
  const setup = check.actionUser && digestSetup({ user: check.actionUser });
  if (repair === undefined) return policy?.refusal(check.action ?? "", setup);
  if (check.detach && !repair.detach) return `a repair of ${check.type} cannot be detached`;
  const lines = repairLines(check);
  const after = followingAction(check);
  if (lines === undefined) return `a repair of ${check.type} needs its content`;
  for (const line of repair.restoresOriginal ? [] : lines) {
    const refusal = repair.countsAsCommand ? policy?.commandRefusal(line) : policy?.refusal(line);
    if (refusal === undefined) continue;
    // The result already shows the command of a one-line repair, so the reason need not repeat it.
    const isShown = repair.lines && lines.length === 1 &&
      !lines[0]!.startsWith(`builtin:${check.type} `);
    return isShown ? refusal : `${refusal}; its line: ${line}`;
  }
  return after && policy?.refusal(after, setup);
}

/**
 * Validates a check and asks the policy about it. The policy sees `check`, which has placeholders for its
 * secrets. The validation uses `fields`, which have the real values.
 */
function probeProblem(
  check: Check,
  fields: Check["fields"],
  policy: ActionPolicy | undefined,
): string | undefined {
  const type = findType(check);
  if (type === undefined) {
    const typeName = truncateUtf8(JSON.stringify(check.type), REASON_MAX_BYTES).text;
    return `unsupported: this node's version has no check type ${typeName}`;
  }
  if (check.problem !== undefined) return check.problem;
  if (!type.isInternal && !(policy?.checkTypeAllowed(type.name) ?? true)) {
    return `the policy of this node does not allow checks of type ${type.name}`;
  }
  const invalid = fieldProblems(type, fields);
  const repair = invalid.length === 0 ? findRepair(check) : undefined;
  const problems = repair?.problems?.(fields, new Set(Object.keys(fields))) ?? invalid;
  if (problems.length === 0) {
    const program = findUserProgram(type);
    if (program === undefined) return undefined;
    const command = program.formatCommand(check.fields);
    return policy?.commandRefusal(command, program.digestSetup?.(check.fields));
  }
  const listed = problems.map(({ field, message }) =>
    field ? `field ${field} ${message}` : message
  );
  return truncateUtf8(listed.join("; "), REASON_MAX_BYTES).text;
}
