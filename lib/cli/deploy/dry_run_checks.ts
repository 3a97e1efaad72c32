/**
 * Adapts the checks of a schedule for the dry run of a plan. This is needed in three cases: a member does
 * not have the new value of a secret yet, a `check` token may not send every check, or a schedule depends
 * on something that an earlier schedule would create.
 * @module
 */
import { effectOf } from "../../operations/security/tokens/read_only.ts";
import { BATCH_BODY_MAX_BYTES, CHECK_NAME_MAX_BYTES, CHECKS_MAX } from "../../base/limits.ts";
import { utf8Length } from "../../base/utf8.ts";
import { mayUseSecret, namesSecret } from "../../checks/secrets/named.ts";
import { encodeBody } from "../../model/body.ts";
import { type Check, listReferencedNames } from "../../model/check.ts";
import { listArtifacts } from "../../model/artifact.ts";
import { renameCheck, withSecretContent } from "../../checks/rewrites.ts";
import { hasFileContent } from "../../operations/schedules/file_difference.ts";

/** Stands in for content with a new secret value. No file has this content, so the check reports a change. */
const UNSENT_CONTENT = "gcheck plan: the value of a secret that is not sent yet\n";

/** The checks of a schedule for a dry run. */
export interface AdaptedChecks {
  readonly checks: readonly Check[];
  /** The checks that are not sent, each with the cause. */
  readonly omitted: ReadonlyMap<string, "secret" | "token">;
  /** The checks that use a secret whose value would change. */
  readonly withNewSecret: ReadonlySet<string>;
}

/**
 * Adapts checks for members that would get new values of `secrets`. A file that uses such a secret gets
 * placeholder content, so that its directory and its owner are still examined. Any other check that uses
 * such a secret is omitted, because it could try a wrong password.
 */
export function adaptChecks(
  checks: readonly Check[],
  { secrets, isAdmin }: { readonly secrets: readonly string[]; readonly isAdmin: boolean },
): AdaptedChecks {
  const used = secrets.filter((name) => mayUseSecret({ checks }, name));
  const usesNew = (check: Check) => {
    const alone = { checks: [check] };
    return used.some((name) => mayUseSecret(alone, name));
  };
  const omitted = new Map<string, "secret" | "token">();
  const sent = checks.flatMap((check) => {
    const adapted = usesNew(check) && hasFileContent(check)
      ? withSecretContent(check, UNSENT_CONTENT)
      : check;
    if (!isAdmin && needsAdmin(check)) omitted.set(check.name, "token");
    else if (usesNew(adapted)) omitted.set(check.name, "secret");
    return omitted.has(check.name) ? [] : [adapted];
  });
  const byName = new Map(checks.map((check) => [check.name, check]));
  const bypass = (names: readonly string[] = [], field: "dependsOn" | "after"): string[] => {
    const found = new Set(names);
    // The loop also visits the names that it adds.
    for (const name of found) {
      const { dependsOn = [], after = [] } = omitted.has(name) ? byName.get(name)! : {};
      for (const other of field === "after" ? [...dependsOn, ...after] : dependsOn) {
        found.add(other);
      }
    }
    return [...found].filter((name) => !omitted.has(name));
  };
  return {
    checks: omitted.size === 0 ? sent : sent.map((check) => ({
      ...check,
      ...check.dependsOn && { dependsOn: bypass(check.dependsOn, "dependsOn") },
      ...check.after && { after: bypass(check.after, "after") },
    })),
    omitted,
    withNewSecret: new Set(checks.filter(usesNew).map(({ name }) => name)),
  };
}

function needsAdmin(check: Check): boolean {
  return effectOf({ type: "dry_run", checks: [check] }) !== undefined ||
    listArtifacts([check]).length > 0 || namesSecret([check]) ||
    listReferencedNames(check, "env").length > 0;
}

/** The name of a check among those of `chainSchedules`. */
export function chainedName(schedule: string, check: string): string {
  return `${schedule}/${check}`;
}

/**
 * Combines the checks of several schedules into one batch, in which each schedule runs after the previous
 * one. A dry run then plans each schedule as if the earlier changes had been made. Undefined if the checks
 * exceed the limits of a batch.
 */
export function chainSchedules(
  schedules: readonly { readonly name: string; readonly checks: readonly Check[] }[],
): Check[] | undefined {
  const chained: Check[] = [];
  let before: string[] = [];
  for (const { name: schedule, checks } of schedules) {
    const rename = (name: string) => chainedName(schedule, name);
    for (const check of checks) {
      const renamed = renameCheck(check, rename);
      chained.push({ ...renamed, after: [...renamed.after!, ...before] });
    }
    if (checks.length > 0) before = checks.map(({ name }) => rename(name));
  }
  const fits = chained.length <= CHECKS_MAX &&
    chained.every(({ name }) => utf8Length(name) <= CHECK_NAME_MAX_BYTES) &&
    encodeBody({ type: "dry_run", checks: chained }).length <= BATCH_BODY_MAX_BYTES;
  return fits ? chained : undefined;
}
