/**
 * Numbers whose text says more than their value: `3.10`, and integers beyond 2^53, which are kept as
 * texts because a double would round them.
 * @module
 */
import type { FieldValue } from "../model/check.ts";

/** The matchers whose value is a bound, which is a number however it is written. */
export const BOUND_NAMES: readonly string[] = ["gt", "ge", "lt", "le"];

/** Whether a value is the text of an integer beyond 2^53. */
export function isLongInteger(value: unknown): value is string {
  return typeof value === "string" && /^-?[1-9]\d{15,}$/.test(value) &&
    !Number.isSafeInteger(Number(value));
}

/** The number that a text such as `1.50`, `1e3` or `0x1f` stands for; `undefined` if it is none. */
export function numberIn(text: string): number | undefined {
  const isNumber = /^(?:-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?|0x[\da-f]+)$/i.test(text);
  return isNumber && Number.isFinite(Number(text)) ? Number(text) : undefined;
}

/** Negative, zero or positive as `one` is less, equal or greater; exact for two long integers. */
export function compareNumbers(one: number | string, other: number | string): number {
  const isExact = isLongInteger(one) && isLongInteger(other);
  return isExact ? Number(BigInt(one) - BigInt(other)) : Number(one) - Number(other);
}

/** Like `JSON.parse`, but a long integer becomes a text. Raises `SyntaxError`. */
export function parseExactJson(text: string): FieldValue {
  if (!/\d{16}/.test(text)) return JSON.parse(text);
  return JSON.parse(
    text,
    (_key, value, context?: { readonly source?: string }) =>
      isLongInteger(context?.source) ? context.source : value,
  );
}

/** A warning about a number that is written like a version, such as `3.10`; it follows "has". */
export function trailingZeroWarning(written: string): string | undefined {
  if (!/^\d+\.\d+0$/.test(written)) return undefined;
  return `the number ${written}, which equals ${Number(written)}; ` +
    `write "${written}" in quotes to compare it as a string`;
}
