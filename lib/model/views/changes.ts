/**
 * Finds what a batch has changed, or would change in a dry run. The terminal and the web UI show this instead
 * of "passed" and "failed". It does not affect the verdict or the exit code.
 * @module
 */
import type { Sender } from "../sender.ts";
import type { CheckResult } from "../check.ts";
import { plural } from "./text/counts.ts";

/** What `findEffect` needs of a result. A JSON record of an outcome has it. */
export interface EffectSource {
  readonly status: string;
  readonly action?: { readonly end: string } | undefined;
  readonly copy?: ChangeEffect | undefined;
}

/** `changed`: a repair has succeeded, or a file was copied. `planned`: a dry run would do that. */
export type ChangeEffect = "changed" | "planned";

/** The number of changes that a batch has made or would make. */
export interface ChangeCounts {
  /** `planned` for a dry run. */
  readonly effect: ChangeEffect;
  /** The number of members with at least one change. */
  readonly members: number;
  /**
   * The number of changes by outcome. In a dry run, a planned repair is `fail` and a planned copy is `pass`.
   */
  readonly results: Readonly<Record<string, number>>;
}

/** A result as `findEffect` needs it. */
export function toEffectSource({ outcome, action, copy }: CheckResult): EffectSource {
  return {
    status: outcome.status,
    action: action && { end: action.end.type },
    copy,
  };
}

/** Whether `gcheck copy` has sent a batch. For a batch of 0.14.0, only its command line tells that. */
export function isCopy(
  { command = "", sender }: { readonly command?: string; readonly sender?: Sender } = {},
): boolean {
  return sender?.command === undefined ? command.startsWith("copy ") : sender.command === "copy";
}

/** Whether a result is a change or a planned change. */
export function findEffect(
  { status, action, copy }: EffectSource,
): ChangeEffect | undefined {
  if (status === "repaired") return "changed";
  if (action?.end === "would_run") return "planned";
  return status === "pass" ? copy : undefined;
}

/** Counts the effects in the results of each member; undefined if there are none. */
export function countChanges(
  members: readonly (readonly EffectSource[])[],
): ChangeCounts | undefined {
  const changes = members.map((results) => results.filter((each) => findEffect(each)))
    .filter((results) => results.length > 0);
  if (changes.length === 0) return undefined;
  const results: Record<string, number> = {};
  for (const { status } of changes.flat()) results[status] = (results[status] ?? 0) + 1;
  return { effect: findEffect(changes[0]![0]!)!, members: changes.length, results };
}

/** `5 members would change`, or `2 of 5 members changed` for a batch with this many members. */
export function describeChanges({ effect, members }: ChangeCounts, total = members): string {
  const verb = effect === "planned" ? "would change" : "changed";
  return `${members === total ? "" : `${members} of `}${plural(total, "member")} ${verb}`;
}
