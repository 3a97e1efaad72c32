/**
 * What a batch has changed on its members, or would change. The terminal and the page say that in place
 * of "passed" and "failed"; the verdict and the exit status do not depend on it.
 * @module
 */
import type { CheckResult } from "../model/check.ts";
import { readCopyOutput } from "../model/reason_patterns.ts";
import { plural } from "./text/counts.ts";

/** What `findEffect` needs of a result. A JSON record of an outcome has it. */
export interface EffectSource {
  readonly status: string;
  readonly action?: { readonly end: string } | undefined;
  readonly output?: string | undefined;
}

/** `changed`: a repair has succeeded, or a file was copied. `planned`: a dry run would do that. */
export type ChangeEffect = "changed" | "planned";

/** The effects of a batch. */
export interface ChangeCounts {
  /** `planned` for a dry run. */
  readonly effect: ChangeEffect;
  /** The members with such a result. */
  readonly members: number;
  /** By outcome: such results. The dry run of a repair fails, and that of a file's copy passes. */
  readonly results: Readonly<Record<string, number>>;
}

/** A result as `findEffect` needs it. */
export function toEffectSource({ outcome, action, output }: CheckResult): EffectSource {
  return {
    status: outcome.status,
    action: action && { end: action.end.type },
    output: output?.text,
  };
}

/** Whether the command of a batch is that of `gcheck copy`. */
export function isCopy(command = ""): boolean {
  return command.startsWith("copy ");
}

/** The effect of a result, if it has one. `command` is that of its batch, if that has one. */
export function findEffect(
  { status, action, output = "" }: EffectSource,
  command?: string,
): ChangeEffect | undefined {
  if (status === "repaired") return "changed";
  if (action?.end === "would_run") return "planned";
  return status === "pass" && isCopy(command) ? readCopyOutput(output) : undefined;
}

/** Counts the effects in the results of each member; undefined if there are none. */
export function countChanges(
  members: readonly (readonly EffectSource[])[],
  command?: string,
): ChangeCounts | undefined {
  const changes = members.map((results) => results.filter((each) => findEffect(each, command)))
    .filter((results) => results.length > 0);
  if (changes.length === 0) return undefined;
  const results: Record<string, number> = {};
  for (const { status } of changes.flat()) results[status] = (results[status] ?? 0) + 1;
  return { effect: findEffect(changes[0]![0]!, command)!, members: changes.length, results };
}

/** `5 members would change`, or `2 of 5 members changed` for a batch with this many members. */
export function describeChanges({ effect, members }: ChangeCounts, total = members): string {
  const verb = effect === "planned" ? "would change" : "changed";
  return `${members === total ? "" : `${members} of `}${plural(total, "member")} ${verb}`;
}
