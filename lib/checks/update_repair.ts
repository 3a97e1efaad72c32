/**
 * The repair of `updates`: the script of `gcheck patch`.
 * @module
 */
import { formatDuration } from "../base/duration.ts";
import { ACTION_TIMEOUT_MAX_MS } from "../base/limits.ts";
import type { CheckResult } from "../model/check.ts";
import { PACKAGE_SCRIPT } from "./packages/script.ts";
import type { RepairType } from "./repairs/repair.ts";

/** Renews the lists of packages, as the audit log names that and as a shell command. */
export const REFRESH = {
  name: "builtin:patch -refresh",
  shell: `(set -- refresh\n${PACKAGE_SCRIPT})`,
} as const;

/** The repair of `updates`. */
export const UPDATE_REPAIR: RepairType = {
  type: "updates",
  defaults: { action_timeout: formatDuration(ACTION_TIMEOUT_MAX_MS) },
  detach: "always",
  usesPackageManager: true,
  lines: (fields) => ["pending" in fields ? "builtin:patch" : "builtin:patch -security"],
  subject: () => "updates",
  plan(fields) {
    const kind = "pending" in fields ? "all" : "security";
    const script = { name: "patch", text: PACKAGE_SCRIPT };
    return { steps: [{ words: `install ${kind} updates`, command: [kind], script }] };
  },
  explain: withChangedPackages,
};

/** The packages that have changed take the place of those that were pending. */
function withChangedPackages(result: CheckResult): CheckResult {
  const { output = "", droppedBytes = 0 } = result.action ?? {};
  return output === "" ? result : { ...result, output: { text: output.trimEnd(), droppedBytes } };
}
