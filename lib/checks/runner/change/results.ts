/**
 * The results of the checks of a service's change.
 * @module
 */
import {
  ACTION_OUTPUT_MAX_BYTES,
  NAMED_MAX,
  VALIDATE_OUTPUT_MAX_BYTES,
} from "../../../base/limits.ts";
import { listSome } from "../../../base/lists.ts";
import { quote } from "../../../base/quote.ts";
import { truncateUtf8 } from "../../../base/utf8.ts";
import { withShortReason } from "../../outcomes.ts";
import type { CheckResult } from "../../../model/check.ts";
import { reasonWithCodes } from "../../../model/outcome_code.ts";
import type { SpannedReason } from "../../../model/private_span.ts";
import type { ChangeFailure, ChangeResult } from "./steps.ts";

/** What `describeEnd` needs beside the result. */
export interface EndParts {
  /** The results of the failing checks before the change, by check name. */
  readonly before: ReadonlyMap<string, CheckResult>;
  readonly durationMs: number;
}

/** Names a change after its failing checks: `the change of "conf", "index"`. */
export function nameChange(names: readonly string[]): string {
  return `the change of ${listSome(names.map(quote), NAMED_MAX)}`;
}

/** Describes why a change failed and whether it was rolled back. `names` are the checks that it repaired. */
export function describeFailure(
  failure: Omit<ChangeFailure, "fault">,
  names: readonly string[],
): string {
  const { cause, state, problem, lasting } = failure;
  const subject = nameChange(names);
  if (state === "left") return `${subject} stays, since its service did not run before: ${cause}`;
  if (state === "edited") return `${subject} stays, since a file was edited meanwhile: ${cause}`;
  if (state === "rolled_back" && failure.isStaged && lasting.length > 0) {
    return `${subject} has failed: ${cause}`;
  }
  const rest = lasting.length === 0 ? "" : `; not undone: ${listSome(lasting, NAMED_MAX)}`;
  const extent = lasting.length === 0 ? "" : " in part";
  if (state === "rolled_back") return `${subject} was undone${extent}: ${cause}${rest}`;
  return `${subject} failed, and so did its rollback (${problem}): ${cause}${rest}`;
}

/** Builds the results of the checks that failed before the change, or that the change has repaired. */
export function describeEnd(
  { changed, done, failure }: ChangeResult,
  { before, durationMs }: EndParts,
): CheckResult[] {
  return [...new Set([...before.keys(), ...changed.keys()])].map((name): CheckResult => {
    const found = changed.get(name)?.found ?? before.get(name)!;
    if (failure === undefined && !changed.has(name)) {
      return { ...found, outcome: { status: "pass" } };
    }
    const whole = `${changed.get(name)?.output ?? ""}${failure ? "" : `${done.join(", ")}\n`}`;
    const { text: output, droppedBytes } = truncateUtf8(whole, ACTION_OUTPUT_MAX_BYTES);
    const end = { type: "exited", code: failure ? 1 : 0 } as const;
    const action = { end, output, droppedBytes, durationMs };
    if (failure === undefined) return { ...asRepaired(found), action };
    const { validateOutput: words, serviceLog: text, errorLine, state } = failure;
    return {
      ...withCause(found, { reason: describeFailure(failure, [...before.keys()]) }),
      action: { ...action, ...text && { excerpts: [{ kind: "service_log", text }] } },
      ...words !== undefined &&
        { validateOutput: truncateUtf8(words.trim(), VALIDATE_OUTPUT_MAX_BYTES).text },
      ...errorLine && { errorLine },
      ...state === "rolled_back" && { isUndone: true },
      ...failure.isStillServing && { isStillServing: true },
    };
  });
}

/** Marks a result as `repaired`, and keeps the reason of the failure. */
export function asRepaired(found: CheckResult): CheckResult {
  return { ...found, outcome: { status: "repaired", ...reasonWithCodes(found.outcome) } };
}

/**
 * Replaces the reason of a result with the cause of a failed change. All checks of a change get the same reason,
 * so that outputs and alerts can show it once.
 */
export function withCause(found: CheckResult, cause: SpannedReason): CheckResult {
  const status = found.outcome.status === "warning" ? "warning" : "fail";
  return { ...found, outcome: withShortReason({ status, ...cause }) };
}
