/**
 * The thresholds of a measured value as numbers, and how near a value is to them.
 * @module
 */
import type { PerformanceValue } from "./performance.ts";

/** A range of good values. A missing end is unlimited. */
export interface ValueThreshold {
  /** The outcome of a value outside the range. */
  readonly level: "warning" | "critical";
  readonly low?: number | undefined;
  readonly high?: number | undefined;
  /** Set if the values inside the range are the bad ones. */
  readonly isInverted?: boolean | undefined;
}

/** `[@][start:][end]`. Some plugins print a decimal comma, or repeat the unit. */
const RANGE = /^(@?)(?:(~|[-+\d.,eE]*)[a-zA-Z%]*:)?([-+\d.,eE]*)[a-zA-Z%]*$/;

/**
 * The thresholds that a plugin has printed with a value, multiplied by `factor` (Monitoring Plugins Development
 * Guidelines, section 2.5). A range without a start begins at 0, which is left out because it is no real limit.
 */
export function parseThresholds(value: PerformanceValue, factor = 1): ValueThreshold[] {
  const parseEnd = (text = "") => {
    const number = parseFloat(text.replace(",", ".")) * factor;
    return Number.isFinite(number) ? Number(number.toPrecision(15)) : undefined;
  };
  return (["warning", "critical"] as const).flatMap((level) => {
    const [, at, start, end] = RANGE.exec(value[level] ?? "") ?? [];
    const [low, high] = [parseEnd(start), parseEnd(end)];
    if (low === undefined && high === undefined) return [];
    if (at === "@") {
      return { level, low: start === "~" ? undefined : low ?? 0, high, isInverted: true };
    }
    return { level, low: low === 0 && high !== undefined ? undefined : low, high };
  });
}

/**
 * The distance of a value from its nearest critical threshold, or else from a warning threshold, as a share of
 * that threshold. It is negative beyond the threshold, and undefined without one: 72 has a margin of 0.1 to 80.
 */
export function computeMargin(
  value: number,
  thresholds: readonly ValueThreshold[],
): number | undefined {
  const critical = thresholds.filter(({ level }) => level === "critical");
  const margins = (critical.length > 0 ? critical : thresholds).map(({ low, high, isInverted }) => {
    const above = low === undefined ? Infinity : (value - low) / (Math.abs(low) || 1);
    const below = high === undefined ? Infinity : (high - value) / (Math.abs(high) || 1);
    return Math.min(above, below) * (isInverted ? -1 : 1);
  }).filter(Number.isFinite);
  return margins.length === 0 ? undefined : Math.min(...margins);
}
