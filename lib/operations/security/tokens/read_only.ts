/**
 * Decides whether a batch is read-only, which is required of the batches of a `check` token. Anything that
 * this version does not know counts as a change, since a node of a later release might run it.
 * @module
 */
import { checkType } from "../../../checks/registry.ts";
import { guardOf, type ReadBody } from "../../../model/body.ts";
import type { Check, Probed } from "../../../model/check.ts";
import { renewsLists } from "../../../checks/repairs/traits.ts";

/**
 * Describes what a batch does other than reading, such as `check "app" has an action`. Returns undefined if
 * it is read-only.
 */
export function effectOf(body: ReadBody): string | undefined {
  if (body.type === "unreadable") return `the batch cannot be read: ${body.reason}`;
  if (body.type === "keys") return "the batch is an operation on the cluster keys";
  if (body.type === "tags") return "the batch changes tags";
  if (body.type === "stored_dry_run") return "the batch runs the stored checks of a schedule";
  if (body.type === "dry_run" && body.showsFiles) return "the batch has -diff, which shows files";
  if (guardOf(body)) return "the batch has -healthy, which runs a schedule with its repairs";
  for (const check of body.checks) {
    const effect = effectOfCheck(check, { isDryRun: body.type === "dry_run" });
    if (effect !== undefined) return `check ${JSON.stringify(check.name)} ${effect}`;
  }
  return undefined;
}

function effectOfCheck(check: Check, { isDryRun }: { isDryRun: boolean }): string | undefined {
  if (check.problem !== undefined) return "has a setting that this daemon does not know";
  const own = effectOfProbe(check);
  if (own !== undefined) return own;
  const ofCondition = check.onlyIf?.type === "check" && effectOfProbe(check.onlyIf.check);
  if (ofCondition) return `has an only_if that ${ofCondition}`;
  if (check.action === undefined) return undefined;
  if (!isDryRun) return "has an action";
  return renewsLists(check) ? "refreshes the package index" : undefined;
}

function effectOfProbe({ type, fields }: Probed): string | undefined {
  const known = checkType(type);
  if (known === undefined) return `has the unknown type ${JSON.stringify(type)}`;
  if (known.runs.program === "user") return "runs a command";
  const unknown = Object.keys(fields).find((field) => !Object.hasOwn(known.fields, field));
  if (unknown !== undefined) return `has the unknown field ${JSON.stringify(unknown)}`;
  return known.runs.findEffect?.(fields);
}
