/**
 * Finds what one of the measured values of a check is, and the thresholds that its fields set for it.
 * @module
 */
import { isObject } from "../base/data_formats/json_values.ts";
import { UsageError } from "../base/errors.ts";
import type { Check, FieldValue } from "../model/check.ts";
import type { ValueThreshold } from "../model/thresholds.ts";
import type { Quantity, Unit } from "./fields/quantity.ts";
import type { Kind } from "./fields/kinds.ts";
import { checkType } from "./registry.ts";

/** For each unit of performance data: the unit of its comparisons, and how many of those it has. */
const UNITS: ReadonlyMap<string, readonly [Unit, number]> = new Map([
  ["", ["number", 1]],
  ["%", ["percent", 1]],
  ["B", ["bytes", 1]],
  ["s", ["ms", 1_000]],
]);

/**
 * The thresholds of a value, in its unit. The label is that of `judge`, such as `free_percent`, and may follow a
 * mount point. A matcher, and a field that still has a variable, give no threshold.
 */
export function findThresholds(
  { type: name, fields }: Pick<Check, "type" | "fields">,
  { label, unit }: { readonly label: string; readonly unit: string },
): ValueThreshold[] {
  const type = checkType(name);
  if (type?.listThresholds !== undefined) return type.listThresholds(fields);
  const field = findField(label);
  const kind = type?.fields[field]?.kind;
  if (kind?.name !== "comparison") return [];
  const [compared, factor = 1] = UNITS.get(unit) ?? [];
  const { warn = null } = fields;
  const given = { warning: isObject(warn) ? warn[field] : undefined, critical: fields[field] };
  return (["warning", "critical"] as const).flatMap((level) =>
    readComparisons(kind as Kind<Quantity>, given[level])
      .filter(({ unit }) => unit === compared)
      .map(({ operator, bound }) => ({
        level,
        low: operator.startsWith("<") ? undefined : bound / factor,
        high: operator.startsWith(">") ? undefined : bound / factor,
        ...operator === "!=" && { isInverted: true },
      }))
  );
}

/** What a value is: `Time since the last boot`. By default, that is the first clause of its field's summary. */
export function describeValue(
  { type: name, fields }: Pick<Check, "type" | "fields">,
  { label }: { readonly label: string },
): string | undefined {
  const type = checkType(name);
  const field = findField(label);
  const definition = type?.fields[field];
  if (definition?.kind?.name !== "comparison") return undefined;
  return type!.describeValue?.(field, fields) ?? definition.summary.split(/[:.]|, such as/)[0];
}

function findField(label: string): string {
  return label.replace(/^.* /s, "").replace(/_percent$/, "");
}

function readComparisons(
  kind: Kind<Quantity>,
  value: FieldValue | undefined,
): NonNullable<Quantity["comparisons"]> {
  try {
    return value === undefined ? [] : kind.read(value).comparisons ?? [];
  } catch (error) {
    if (error instanceof UsageError) return [];
    throw error;
  }
}
