/**
 * Finds references, such as `{{node.name}}`, in a `source`, which is sent without rendering. Many programs have
 * braces of their own. So a reference is a known mistake only if it names a secret, or a variable, tag or fact that
 * exists here.
 * @module
 */
import type { Warning } from "../../../base/errors.ts";
import { isObject } from "../../../base/data_formats/json_values.ts";
import { FACT_NAMES } from "../../../model/facts.ts";
import type { FieldValues } from "../../check_type.ts";
import { clientNames, type Scope } from "../../variables/names.ts";
import { isDefined, mayBeTemplate } from "./ansible_habits.ts";
import { readText } from "./ignored_files.ts";

/** GitHub Actions writes `${{ secrets.x }}`. */
const REFERENCE =
  /(?<!\$)\{\{-? *((?:vars|node|tags|facts|secrets)\.[\w.-]{1,100}) *(?:\||-?\}\})/g;

/** Whether a name is a secret's, or one that every member has. */
export function isAlwaysOurs(name: string): boolean {
  return /^secrets\.|^node\.(?:name|address)$/.test(name) ||
    FACT_NAMES.some((fact) => name === `facts.${fact}`);
}

/**
 * Reviews the content that was read from a `source`. Tags are left to `findUnrenderedTag`, unless `isOffline` says
 * that no members will be known. The caller puts the name of the field before the message.
 */
export function findUnrenderedName(
  fields: FieldValues,
  { scope, isOffline = false }: { readonly scope: Scope; readonly isOffline?: boolean | undefined },
): Warning | undefined {
  const exists = (name: string) => isAlwaysOurs(name) || isDefined(name, clientNames(scope));
  const mayExist = (name: string) =>
    name.startsWith("vars.") || (isOffline && name.startsWith("tags."));
  return findReference(fields, exists, !mayBeTemplate(fields.path)) ??
    findReference(fields, mayExist, false);
}

/** Like `findUnrenderedName`, for the tags that the members have. */
export function findUnrenderedTag(
  fields: FieldValues,
  hasTag: (tag: string) => boolean,
): Warning | undefined {
  const exists = (name: string) => name.startsWith("tags.") && hasTag(name.slice("tags.".length));
  return findReference(fields, exists, !mayBeTemplate(fields.path));
}

function findReference(
  { content }: FieldValues,
  matches: (name: string) => boolean,
  isCertain: boolean,
): Warning | undefined {
  // A file with double braces travels in base64. A string has only those that its author has escaped.
  if (content === undefined || !isObject(content) || !("base64" in content)) return undefined;
  const found = readText(content).matchAll(REFERENCE).find(([, name]) => matches(name!));
  if (found === undefined) return undefined;
  const message =
    `has ${found[0].replace(/ *\|$/, "}}")}, which is copied to the file unchanged; ` +
    "to substitute it, use template";
  const escape = '; to keep it as text, use template, and write its "{{" as {{"{{"}}';
  return { message: isCertain ? message + escape : message, isCertain };
}
