/**
 * The repair of `updates`: the script of `gcheck patch`.
 * @module
 */
import { formatDuration } from "../../../base/duration.ts";
import { ACTION_TIMEOUT_MAX_MS } from "../../../base/limits.ts";
import type { CheckResult } from "../../../model/check.ts";
import { listKeptPackages } from "../../packages/required.ts";
import { PACKAGE_SCRIPT } from "../../packages/script.ts";
import type { RepairType } from "../../repairs/repair.ts";

/** The repair of `updates`. */
export const UPDATE_REPAIR: RepairType<{ readonly kept: readonly string[] }> = {
  upgradeStep: "install",
  defaults: { action_timeout: formatDuration(ACTION_TIMEOUT_MAX_MS) },
  detach: "always",
  usesPackageManager: true,
  // `exclude` is not part of the line, because leaving packages out needs no additional permission.
  lines: (fields) => [
    "pending" in fields ? "builtin:patch" : "builtin:patch -security",
    ...fields.autoremove === true ? ["builtin:autoremove"] : [],
  ],
  subject: () => "updates",
  manages: () => undefined,
  owes: false,
  async probe({ autoremove }, context) {
    return { kept: await listKeptPackages({ autoremoves: autoremove === true }, context) };
  },
  plan(fields, { kept }) {
    const kind = "pending" in fields ? "all" : "security";
    const script = { name: "patch", text: PACKAGE_SCRIPT };
    const removes = fields.autoremove === true;
    const command = [
      kind,
      ...[fields.exclude ?? []].flat().map((pattern) => `--exclude=${pattern}`),
      ...kept.map((name) => `--keep=${name}`),
      ...fields.skip_unavailable === true ? ["--skip-unavailable"] : [],
      ...removes ? ["--autoremove"] : [],
    ];
    const words = `install ${kind} updates${removes ? " and remove unneeded packages" : ""}`;
    return { operations: [{ kind: "packages", words, command, script }] };
  },
  explain: withChangedPackages,
  addsNotes: true,
};

/** Replaces the result's output, which listed the pending packages, with the packages that have changed. */
function withChangedPackages(result: CheckResult): CheckResult {
  const { output = "", droppedBytes = 0 } = result.action ?? {};
  return output === "" ? result : { ...result, output: { text: output.trimEnd(), droppedBytes } };
}
