/**
 * Turns a parsed check back into the fields of a check file.
 * @module
 */
import { formatDuration } from "../../../base/duration.ts";
import type { Check, Condition, FieldValue, Retry } from "../../../model/check.ts";
import type { FieldValues } from "../../check_type.ts";
import { COMMON_FIELDS } from "../../fields/fields.ts";
import { escapedTexts } from "../../variables/fill.ts";
import type { WrittenCheck } from "./extend.ts";

/** Converts a check to the fields of a check file. Omits what only Goss files can express, such as `meta`. */
export function writtenCheck(check: Check): WrittenCheck {
  const { type, action, retry, onlyIf, templates = [] } = check;
  const duration = (ms: number | undefined) => ms === undefined ? undefined : formatDuration(ms);
  const unlessDefault = (field: "action_timeout" | "recheck", ms: number | undefined) =>
    duration(ms) === COMMON_FIELDS[field].default ? undefined : duration(ms);
  const fields = {
    type,
    ...check.fields,
    action,
    action_user: check.actionUser,
    action_timeout: unlessDefault("action_timeout", check.actionTimeoutMs),
    recheck: action && unlessDefault("recheck", check.recheckMs ?? 0),
    serial: check.serial,
    detach: check.detach,
    timeout: duration(check.timeoutMs),
    retry: retry && writtenRetry(retry),
    severity: check.severity,
    only_if: onlyIf && writtenCondition(onlyIf),
    depends_on: check.dependsOn,
    after: check.after,
    skip: check.skip,
    title: check.title,
    description: check.description,
  };
  return {
    name: escapedTexts(check.name) as string,
    fields: escapedFields(fields, templates),
    ...check.longIntegers && { longIntegers: check.longIntegers },
  };
}

/** The value of the field `retry`. */
export function writtenRetry({ attempts, delayMs }: Retry): FieldValue {
  return { attempts, delay: formatDuration(delayMs) };
}

/** The value of the field `only_if`. */
export function writtenCondition(condition: Condition): FieldValue | undefined {
  if (condition.type !== "check") return condition.target.where;
  return { type: condition.check.type, ...condition.check.fields };
}

/**
 * Escapes literal double braces. Fields that are templates are not escaped, and come last in their original
 * order, which the parser preserves.
 */
function escapedFields(
  fields: Readonly<Record<string, FieldValue | undefined>>,
  templates: readonly string[],
): FieldValues {
  const rank = (field: string) => templates.findIndex((each) => each.split(".")[0] === field);
  const inner = templates.flatMap((each) => /^only_if\.(.*)/.exec(each)?.[1] ?? []);
  const entries = Object.entries(fields).flatMap(([field, value]): [string, FieldValue][] => {
    if (value === undefined) return [];
    if (field !== "only_if" || typeof value !== "object") {
      return [[field, templates.includes(field) ? value : escapedTexts(value)]];
    }
    const condition = Object.entries(value as FieldValues)
      .map(([name, each]) => [name, inner.includes(name) ? each : escapedTexts(each)]);
    return [[field, Object.fromEntries(condition)]];
  });
  return Object.fromEntries(entries.sort(([a], [b]) => rank(a) - rank(b)));
}
