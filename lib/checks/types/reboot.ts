/**
 * The internal check type that `gcheck reboot` sends. It always fails until its action has rebooted the host,
 * so check files cannot use it.
 * @module
 */
import { type CheckType, optional } from "../check_type.ts";
import { BOOLEAN } from "../fields/kinds.ts";

/** Passes if the host has rebooted since the check's action was started. */
export const REBOOT: CheckType = {
  name: "reboot",
  summary: "",
  fields: { force: optional(BOOLEAN, ""), inhibitors: optional(BOOLEAN, "") },
  example: {},
  runs: { program: "none" },
  readsFiles: () => false,
  isInternal: true,
  reboots: ({ force, inhibitors }) => ({ force: force === true, inhibitors: inhibitors === true }),
  probe: (_fields, { hasRebooted }) =>
    Promise.resolve(
      hasRebooted === undefined
        ? { status: "error", reason: "not rebooted: this member cannot read its boot id" }
        : hasRebooted
        ? { status: "pass" }
        : { status: "fail", reason: "a reboot is due" },
    ),
};
