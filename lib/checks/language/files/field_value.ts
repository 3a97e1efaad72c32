/**
 * Reads the value of a field, and preserves what the author meant by numbers such as `0o644` or `3.10`.
 * @module
 */
import type { Check, FieldValue, LongIntegers } from "../../../model/check.ts";
import {
  BOUND_NAMES,
  isLongInteger,
  trailingZeroWarning,
} from "../../../base/data_formats/numbers.ts";
import { mapNode, type SourceNode } from "../../../base/data_formats/source.ts";

/**
 * Returns the value of a field. The caller puts the name of the field before each message that `warn` gets.
 */
export function fieldValueOf(
  node: SourceNode,
  { field, warn }: { readonly field: string; readonly warn?: (message: string) => void },
): FieldValue {
  if (node.type === "string" && node.written === undefined) return node.value as string;
  return mapNode(node, ({ value, written }, key = "") => {
    if (written === undefined) return value as FieldValue;
    // A mode is compared digit by digit.
    if (field === "mode" && /^0o[0-7]+$/.test(written)) return written.slice(2).padStart(4, "0");
    if (BOUND_NAMES.includes(key)) {
      const isRounded = isLongInteger(written) && BigInt(written) !== BigInt(value as number);
      return isRounded ? written : value as number;
    }
    const warning = trailingZeroWarning(written);
    if (warning !== undefined) warn?.(`has ${warning}`);
    return isLongInteger(written) ? written : value as number;
  });
}

/** Lists the integers beyond 2^53 in a value. One that is written both with and without quotes is a string. */
export function listLongIntegers(node: SourceNode): LongIntegers {
  const types: Record<string, "number" | "string"> = {};
  mapNode(node, ({ value, written }) => {
    if (isLongInteger(written)) types[written] ??= "number";
    if (isLongInteger(value)) types[value] = "string";
    return null;
  });
  return types;
}

/**
 * Adds the types of the long integers that the `values` of a repair have got from variables. `readAll` lists those
 * of all files.
 */
export function withVariableIntegers(check: Check, readAll: () => LongIntegers): Check {
  const { repair, values } = check.fields;
  if (repair !== true || values === undefined) return check;
  // The values of a variable for several targets are inside one string.
  const digits = JSON.stringify(values).match(/-?\d{16,}/g) ?? [];
  const added = digits.filter((each) => !check.longIntegers?.[each] && readAll()[each])
    .map((each) => [each, readAll()[each]!] as const);
  if (added.length === 0) return check;
  return { ...check, longIntegers: { ...check.longIntegers, ...Object.fromEntries(added) } };
}
