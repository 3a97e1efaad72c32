/**
 * The rule for members that have been down for over a day: a command names them, but does not fail for them.
 * @module
 */
import { foldNames } from "./name_list.ts";
import type { MemberInfo } from "./read_model.ts";

/** Whether a command is incomplete if it has missed these members. */
export function isIncompleteWithout(
  missed: readonly string[],
  members: readonly Pick<MemberInfo, "name" | "isLongDown">[],
): boolean {
  const excused = new Set(members.filter(({ isLongDown }) => isLongDown).map(({ name }) => name));
  return missed.some((name) => !excused.has(name));
}

/** The command that removes members. It has the name of a single one, if that needs no shell quoting. */
export function suggestForget(names: readonly string[]): string {
  return `"gcheck forget ${
    names.length === 1 && /^\w[\w.-]*$/.test(names[0]!) ? names[0] : "NAME"
  }"`;
}

/** One line that names the members that have been down for over a day, or none if there are none. */
export function describeLongDown(names: readonly string[]): string[] {
  if (names.length === 0) return [];
  const head = `down for over a day, and no longer counted (${names.length})`;
  const them = names.length === 1 ? "it" : "them";
  return [`${head}: ${foldNames(names).join(", ")}; start ${them}, or run ${suggestForget(names)}`];
}
