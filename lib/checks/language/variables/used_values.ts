/**
 * Lists the values of the variables that check files use, and hides the confidential ones.
 * @module
 */
import { createHash } from "node:crypto";
import { asWritten, type SourceNode } from "../../../base/data_formats/source.ts";
import { utf8Length } from "../../../base/utf8.ts";
import { hiddenCommand, isPasswordName } from "../../../model/passwords.ts";
import { SHOWN_VALUE_MAX_BYTES, type VariableValue } from "../../../model/variable_values.ts";
import type { Variables } from "../../variables/names.ts";
import { mergeVariables, sectionsOf } from "../../variables/sections.ts";
import { splitFile } from "../files/includes.ts";

/** The names of the variables that a text refers to. */
export function findVariableNames(text: string): string[] {
  return Array.from(text.matchAll(/\bvars\.([\w-]+)/g), ([, name]) => name!);
}

/**
 * The variables that the checks with `secret` refer to in these files. If such a check `isInRole`, any variable
 * of an include or of `defaults` may reach it under another name.
 */
export function listSecretNames(roots: readonly SourceNode[], isInRole: boolean): string[] {
  const listNames = ({ value, children = [] }: SourceNode): string[] =>
    typeof value === "string" ? findVariableNames(value) : children.flatMap(listNames);
  const isSecret = ({ type, children = [] }: SourceNode): boolean =>
    (type === "property" && children[0]?.value === "secret" && children[1]?.value !== false) ||
    children.some(isSecret);
  return roots.map(splitFile).flatMap(({ checks, includes, defaults }) => [
    ...checks?.children?.filter(isSecret) ?? [],
    ...isInRole ? [...includes, ...defaults] : [],
  ]).flatMap(listNames);
}

/** The `defaults` of these files as they are written. An earlier file overrides a later one. */
export function readWrittenDefaults(roots: readonly SourceNode[]): Variables {
  const nodes = roots.flatMap((root) => splitFile(root).defaults).filter((it) =>
    it.type === "object"
  );
  return mergeVariables(nodes.map((node) => asWritten(node).written as Variables).reverse());
}

/** The values of the `used` variables, each from the first of the `scopes` that has it. */
export function listUsedValues(
  scopes: readonly Variables[],
  { used, secret }: Record<"used" | "secret", ReadonlySet<string>>,
): VariableValue[] {
  return [...used].sort().flatMap((name) => {
    const scope = scopes.find((it) => Object.hasOwn(it, name) || sectionsOf(it, name).length > 0);
    if (scope === undefined) return [];
    const value = Object.hasOwn(scope, name) ? scope[name] : null;
    const sections = sectionsOf(scope, name).map(([key, values]) => [key, values[name]]);
    // `-var` gives a string for what a file has as a number.
    const text = typeof value === "object" ? undefined : String(value);
    const json = JSON.stringify([text ?? value, sections]);
    const digest = createHash("sha256").update(json).digest("hex").slice(0, 16);
    const isShown = text !== undefined && sections.length === 0 && !secret.has(name) &&
      utf8Length(text) <= SHOWN_VALUE_MAX_BYTES && !isPasswordName(name) &&
      hiddenCommand(text) === text;
    return { name, digest, shown: isShown ? text : undefined };
  });
}
