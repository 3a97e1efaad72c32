/**
 * The warning about members that a command has named, and that have been down for over a day.
 * @module
 */
import { printable } from "../../../base/printable.ts";
import { describeLongDown } from "../../../model/views/long_down.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import { warn } from "../../safety_checks.ts";
import type { CommandContext } from "../context.ts";

/** Suggests `gcheck forget` for those of `named` that have been down for over a day. */
export function warnOfLongDown(
  context: CommandContext,
  named: readonly string[],
  members: readonly Pick<MemberInfo, "name" | "isLongDown">[],
): void {
  const names = new Set(named);
  const found = members.filter(({ name, isLongDown }) => isLongDown && names.has(name));
  for (const line of describeLongDown(found.map(({ name }) => printable(name)))) {
    warn(context, line);
  }
}
