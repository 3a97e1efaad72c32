/**
 * The rule for members that have been down for over a day: a command names them, but does not fail for them.
 * @module
 */
import type { MemberInfo } from "./read_model.ts";

/** Whether a command is incomplete if it has missed these members. */
export function isIncompleteWithout(
  missed: readonly string[],
  members: readonly Pick<MemberInfo, "name" | "isLongDown">[],
): boolean {
  const excused = new Set(members.filter(({ isLongDown }) => isLongDown).map(({ name }) => name));
  return missed.some((name) => !excused.has(name));
}
