/**
 * The variants of checks that a plan or a deployment needs. They are made here, so that those commands need not
 * know the fields of any check type.
 * @module
 */
import { isSubscriber, listPatterns, VERBS } from "../model/change_groups.ts";
import type { Check } from "../model/check.ts";
import { fillChecks } from "./variables/node.ts";

/** The path by which a check keeps a file from being purged, as it is written in the check. */
export function findNamedPath({ fields: { path } }: Check): string | undefined {
  return typeof path === "string" ? path : undefined;
}

/**
 * A skipped check that names the same path. It has `absent`, because a role purges only if it has a file that
 * matches its pattern, and a placeholder must not count as one.
 */
export function toPlaceholder({ fields, templates, actionTimeoutMs }: Check, name: string): Check {
  return {
    ...{ name, type: "file_exists", fields: { path: fields.path!, absent: true } },
    ...{ actionTimeoutMs, skip: true, ...templates?.includes("path") && { templates: ["path"] } },
  };
}

/** The same check, which removes no unmanaged files. */
export function withoutPurge({ fields: { purge: _, ...fields }, ...check }: Check): Check {
  return { ...check, fields };
}

/** Replaces the content that a check writes, and keeps the lines of the current file out of its result. */
export function withSecretContent({ templates, ...check }: Check, content: string): Check {
  const others = templates?.filter((field) => field !== "content");
  return {
    ...check,
    fields: { ...check.fields, content, secret: true },
    ...others?.length && { templates: others },
  };
}

/** Renames a check, and the checks that it refers to. */
export function renameCheck(check: Check, rename: (name: string) => string): Check {
  const subscribed = VERBS.filter((verb) => `${verb}_after` in check.fields)
    .map((verb) => [`${verb}_after`, listPatterns(check, verb).map(rename)]);
  return {
    ...check,
    name: rename(check.name),
    dependsOn: check.dependsOn?.map(rename) ?? [],
    after: check.after?.map(rename) ?? [],
    ...isSubscriber(check) && { fields: { ...check.fields, ...Object.fromEntries(subscribed) } },
  };
}

/** Expands a member's variables in a path. A variable without a value is left as it is. */
export function fillPath(path: string, values: Parameters<typeof fillChecks>[1]): string {
  const check = {
    name: "path",
    type: "file_exists",
    fields: { path },
    templates: ["path"],
    actionTimeoutMs: 0,
  };
  return String(fillChecks([check], values, { validates: false })[0]!.fields.path);
}
