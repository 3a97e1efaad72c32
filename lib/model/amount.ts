/**
 * A number or a percentage of members, as in `-limit` and the stages of a roll-out.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import { checked, type Codec, count, malformed, number, tagged } from "../base/msgpack_codec.ts";
import { open, type Visibility } from "./visibility.ts";

/** A number of members, at least 1, or a percentage above 0 and at most 100, rounded up to whole members. */
export type Amount =
  | { readonly type: "count"; readonly count: number }
  | { readonly type: "percent"; readonly percent: number };

/** Reads `10` or `10%`. Raises `UsageError`. */
export function parseAmount(text: string): Amount {
  const match = /^(\d+(?:\.\d+)?)\s*(%?)$/.exec(text.trim());
  const value = Number(match?.[1]);
  if (match?.[2] === "%" && value > 0 && value <= 100) return { type: "percent", percent: value };
  if (match?.[2] === "" && Number.isSafeInteger(value) && value > 0) {
    return { type: "count", count: value };
  }
  throw new UsageError(
    `"${text}" is not an amount; write a number of members, such as 10, or a percentage, such as 10%`,
  );
}

/** Converts an amount to a number of members out of `total`: at most all, and at least 1 if there are any. */
export function resolveAmount(amount: Amount, total: number): number {
  // Round first, because 7 % of 100 is 7.000000000000001 in floating point.
  const wanted = amount.type === "count"
    ? amount.count
    : Math.ceil(Number((total * amount.percent / 100).toFixed(6)));
  return Math.min(total, Math.max(1, wanted));
}

/** An amount as it travels in a request. */
export const AMOUNT = tagged<Amount, "type", Visibility>("type", {
  count: { count: open(checked(count(), (value, at) => inRange(value, { at, max: Infinity }))) },
  percent: { percent: open(checked(number, (value, at) => inRange(value, { at, max: 100 }))) },
});

/** A percentage from 0 to 100. */
export const PERCENT: Codec<number> = checked(
  number,
  (value, at) => value === 0 ? value : inRange(value, { at, max: 100 }),
);

function inRange(value: number, { at, max }: { at: string; max: number }): number {
  if (value > 0 && value <= max) return value;
  throw malformed(at, max === Infinity ? "above 0" : `above 0 and at most ${max}`);
}
