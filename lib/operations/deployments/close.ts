/**
 * Decides what is left to do when a deployment has been committed, aborted or stopped. It needs only the record, so
 * the client of the deployment and any later one take the same steps (`lib/cli/deploy/closing.ts`).
 * @module
 */
import type { NamedVersion } from "../../model/secret_versions.ts";
import {
  type Deployment,
  type DeploymentStep,
  isStopped,
  listRolledBack,
  promotesSecret,
} from "./record.ts";

/**
 * What happens to the halt (`-max-failures`) of a schedule:
 * - `end halt`: a withdrawn version has caused it, if there is one.
 * - `name halt`: it is older than that version, and stays.
 * - `reset failures`: a fix is deployed, so the failures of the old version must no longer count.
 */
export type HaltStep = "end halt" | "name halt" | "reset failures";

/**
 * What happens to the entry of a schedule:
 * - `keep`: the new version becomes the current one.
 * - `restore`: the stage is deleted.
 * - `narrow`: the stage loses the members of the record's `partialAbort`.
 */
export type EntryStep = "keep" | "remove" | "restore" | "narrow";

/** One step of `close`. Each is safe to repeat. */
export type ClosingStep =
  | { readonly type: HaltStep | EntryStep; readonly schedule: string }
  | { readonly type: "drop" | "promote"; readonly secrets: readonly NamedVersion[] };

/**
 * The steps in their order. A later client notices an unclosed deployment by its stages, so the halts and the dropped
 * secrets come before the entries. A secret is promoted last, since the schedules outside the file then get it.
 */
export function close(deployment: Deployment): ClosingStep[] {
  const { state, steps, turn } = deployment;
  const stops = isStopped(deployment);
  if (!stops && (state === "running" || state === "continued")) return [];
  const withdrawn = stops ? listRolledBack(deployment, turn) : deployment.rolledBack;
  const chooseHalt = (step: DeploymentStep): HaltStep | undefined => {
    if (withdrawn.includes(step.schedule)) return step.wasHalted ? "name halt" : "end halt";
    return step.replacesFailure && !stops ? "reset failures" : undefined;
  };
  const chooseEntry = ({ schedule, to }: DeploymentStep): EntryStep => {
    if (stops) return "narrow";
    if (withdrawn.includes(schedule)) return "restore";
    return to === undefined ? "remove" : "keep";
  };
  // The remaining stages of a stopped deployment use its staged secrets.
  const { drop, promote } = Object.groupBy(
    stops ? [] : deployment.secrets,
    ({ name }) => promotesSecret(deployment, name) ? "promote" : "drop",
  );
  return [
    ...steps.flatMap((step) => {
      const type = step.isChanged && chooseHalt(step);
      return type ? { type, schedule: step.schedule } : [];
    }),
    ...drop ? [{ type: "drop", secrets: drop } as const] : [],
    ...steps.map((step) => ({ type: chooseEntry(step), schedule: step.schedule })),
    ...promote ? [{ type: "promote", secrets: promote } as const] : [],
  ];
}
