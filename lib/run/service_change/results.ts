/**
 * The results of the checks of a service's change.
 * @module
 */
import { ACTION_OUTPUT_MAX_BYTES, VALIDATE_OUTPUT_MAX_BYTES } from "../../base/limits.ts";
import { quote } from "../../base/quote.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { withShortReason } from "../../checks/outcomes.ts";
import { findChangeGroups } from "../../model/change_groups.ts";
import { type Check, type CheckResult, isSettled } from "../../model/check.ts";
import { INTERRUPTED } from "../acting.ts";
import { lookOnly } from "../deciding.ts";
import type { Task } from "../task.ts";
import type { ServiceChangeEnd } from "./steps.ts";
import { reasonWithCodes } from "../../model/outcome_code.ts";

/** A reason names this many checks, and this many steps. */
const NAMED_MAX = 5;

/** What `describeEnd` needs beside the end. */
export interface EndParts {
  /** By name: what the checks that differed had found. */
  readonly before: ReadonlyMap<string, CheckResult>;
  /** Of `describeFailure`. */
  readonly cause: string | undefined;
  readonly durationMs: number;
}

/** What was undone and why, for a change that has failed. `names` are the checks that differed. */
export function describeFailure({ failure }: ServiceChangeEnd, names: readonly string[]): string {
  const { cause, state, undoProblem, lasting } = failure!;
  const subject = `the change of ${listSome(names.map(quote))}`;
  if (state === "left") return `${subject} stays, since its service did not run before: ${cause}`;
  const rest = lasting.length === 0 ? "" : `; not undone: ${listSome(lasting)}`;
  if (state === "undone") return `${subject} was undone: ${cause}${rest}`;
  return `${subject} failed, and so did its undo (${undoProblem}): ${cause}${rest}`;
}

/** The results of the checks that have differed, or were changed. */
export function describeEnd(
  { changed, done, failure }: ServiceChangeEnd,
  { before, cause, durationMs }: EndParts,
): CheckResult[] {
  return [...new Set([...before.keys(), ...changed.keys()])].map((name): CheckResult => {
    const found = changed.get(name)?.found ?? before.get(name)!;
    if (failure === undefined && !changed.has(name)) {
      return { ...found, outcome: { status: "pass" } };
    }
    const own = changed.get(name)?.output ?? "";
    // The words of `validate` may quote a file, so they have a field of their own.
    const failed = failure?.kind === "refused" || own.includes(failure?.output ?? "")
      ? ""
      : failure!.output;
    const whole = `${own}${failed}${failure ? "" : `${done.join(", ")}\n`}`;
    const { text: output, droppedBytes } = truncateUtf8(whole, ACTION_OUTPUT_MAX_BYTES);
    const end = { type: "exited", code: failure ? 1 : 0 } as const;
    const action = { end, output, droppedBytes, durationMs };
    if (failure === undefined) {
      return {
        ...found,
        outcome: { status: "repaired", ...reasonWithCodes(found.outcome) },
        action,
      };
    }
    const words = truncateUtf8(failure.output.trim(), VALIDATE_OUTPUT_MAX_BYTES).text;
    return {
      ...withCause(found, cause!),
      action,
      ...failure.kind === "refused" && { validateOutput: words },
      ...failure.state === "undone" && { isUndone: true },
    };
  });
}

/** The result of the check that stood for a change of an earlier session, which has been ended. */
export async function describeInterrupted(task: Task, found: CheckResult): Promise<CheckResult> {
  const action = INTERRUPTED;
  if (isSettled(await lookOnly(task)) && !task.pipeline.changes.findDebt(task.check)) {
    return { ...found, outcome: { status: "repaired", ...reasonWithCodes(found.outcome) }, action };
  }
  const cause = "the change was undone: the daemon went down before it was verified";
  return { ...withCause(found, cause), action, isUndone: true };
}

/** What its services would do after the repair of a check, to follow the words of its plan. */
export function describeSequel({ name, isFollowed }: Check, checks: readonly Check[]): string {
  const services = isFollowed ? findChangeGroups(checks).flatMap((each) => [...each.services]) : [];
  return services.map(([service, verbs]) => {
    if (!verbs.has(name)) return "";
    const { fields: { name: unit, validate } } = checks.find((each) => each.name === service)!;
    return `, then ${validate === undefined ? "" : "validate and "}${verbs.get(name)} ${unit}`;
  }).join("");
}

/** All checks of a change have the same reason, so that outputs and alerts say it once. */
export function withCause(found: CheckResult, cause: string): CheckResult {
  const status = found.outcome.status === "warning" ? "warning" : "fail";
  return {
    ...found,
    outcome: withShortReason({ status, reason: cause }),
  };
}

function listSome(items: readonly string[]): string {
  const more = items.length > NAMED_MAX ? ` and ${items.length - NAMED_MAX} more` : "";
  return items.slice(0, NAMED_MAX).join(", ") + more;
}
