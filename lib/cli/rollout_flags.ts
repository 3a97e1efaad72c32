/**
 * The values of the flags of a roll-out.
 * @module
 */
import { type Amount, parseAmount } from "../model/amount.ts";
import type { RolloutOptions } from "../model/progress.ts";
import { STAGE_SIZES_MAX } from "../model/stage_sizes.ts";
import type { ValueKind } from "../config/flag_table.ts";
import { integerBetween } from "../config/value_kinds.ts";
import { UsageError } from "../base/errors.ts";
import { ROLLOUT_MAX_FAILURES_MAX } from "../base/limits.ts";

/** A number of members, or a share of them. */
export type FailureLimit = number | { readonly percent: number };

/** The value of `-batch-size`: `10`, `10%`, or a list such as `1,10%,50%`. */
export const STAGE_SIZES: ValueKind<readonly Amount[]> = {
  placeholder: "N|N%,…",
  parse: (text) => {
    const sizes = text.split(",").map(parseAmount);
    if (sizes.length <= STAGE_SIZES_MAX) return sizes;
    throw new UsageError(`${sizes.length} sizes; maximum ${STAGE_SIZES_MAX}: the last one repeats`);
  },
};

const FAILURE_COUNT = integerBetween({ least: 0, most: ROLLOUT_MAX_FAILURES_MAX });

/** The value of `-max-failures`: `2` or `10%`. */
export const FAILURE_LIMIT: ValueKind<FailureLimit> = {
  placeholder: "N|N%",
  parse: (text, earlier) => {
    if (!text.endsWith("%")) return FAILURE_COUNT.parse(text, earlier);
    const percent = Number(/^\d+(\.\d+)?(?=%$)/.exec(text)?.[0]);
    if (percent <= 100) return { percent };
    throw new UsageError(`${JSON.stringify(text)} is no share; expected 0% to 100%`);
  },
};

/** The roll-out that the flags ask for. It has no new field unless they need one. */
export function rolloutOptions(
  sizes: readonly Amount[],
  limit: FailureLimit,
  delayMs: number | undefined,
): RolloutOptions {
  return {
    size: sizes.at(-1)!,
    maxFailures: typeof limit === "number" ? limit : 0,
    ...(typeof limit !== "number" && { maxFailuresPercent: limit.percent }),
    ...(sizes.length > 1 && { firstSizes: sizes.slice(0, -1) }),
    ...(delayMs ? { delayMs } : {}),
  };
}

/** The value of `-max-failures` for a schedule. Raises `UsageError` for a share. */
export function failureCount(limit: FailureLimit): number {
  if (typeof limit === "number") return limit;
  throw new UsageError(
    `flag -max-failures is ${limit.percent}%; a schedule needs a number of nodes`,
  );
}
