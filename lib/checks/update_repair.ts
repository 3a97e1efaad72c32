/**
 * The repair of `updates`: the script of `gcheck patch`, and then the check's action.
 * @module
 */
import { type Check, type CheckResult, installsUpdates } from "../model/check.ts";
import { quoteWord } from "./command_line.ts";
import { type BuiltInRepair, NO_COMMAND } from "./built_in_repair.ts";
import { PATCH_SCRIPT } from "./patch_script.ts";

/** Renews the lists of packages, as the audit log names that and as a shell command. */
export const REFRESH = { name: "builtin:patch -refresh", shell: patchCommand("refresh") } as const;

/** The repair of a check; undefined if it installs no updates. */
export function updateRepairOf(check: Check): BuiltInRepair | undefined {
  const { fields, action } = check;
  if (!installsUpdates(check) || action === undefined) return undefined;
  const isAll = "pending" in fields;
  const after = action === NO_COMMAND ? undefined : action;
  const patch = patchCommand(isAll ? "all" : "security");
  return {
    name: isAll ? "builtin:patch" : "builtin:patch -security",
    after,
    shell: after === undefined ? patch : `${patch} && /bin/sh -c ${quoteWord(after)}`,
    explain: withChangedPackages,
  };
}

function patchCommand(step: "refresh" | "all" | "security"): string {
  return `(set -- ${step}\n${PATCH_SCRIPT})`;
}

/** The packages that have changed take the place of those that were pending. */
function withChangedPackages(result: CheckResult): CheckResult {
  const { output = "", droppedBytes = 0 } = result.action ?? {};
  return output === "" ? result : { ...result, output: { text: output.trimEnd(), droppedBytes } };
}
