/**
 * The table of a schedule's settings. Everything else is derived from it: the stored form, the replies of the
 * API, the diff between two versions, `show`, `export`, JSON and roll-outs.
 * @module
 */
import { formatDuration } from "../base/duration.ts";
import { SCHEDULE_COUNT_MAX } from "../base/limits.ts";
import { boolean, type Codec, type Fields, optional } from "../base/msgpack_codec.ts";
import { AMOUNT, type Amount } from "./amount.ts";
import { GUARD, type Guard } from "./guard.ts";
import { TARGET, type Target } from "./target.ts";
import {
  between,
  REPAIR_LIMITS,
  type RepairLimits,
  TIMING,
  type Timing,
} from "./schedule_codec.ts";
import { open, type Visibility } from "./visibility.ts";

/** What an operator sets of a schedule, besides its checks. */
export interface ScheduleSettings {
  readonly timing: Timing;
  readonly target: Target;
  /** The name of this property is a key on the wire and on disk. */
  readonly brakes: RepairLimits;
  /** Consecutive failing runs before a check alerts. */
  readonly alertAfter: number;
  /** Members on which a check must fail before it alerts. Default: one. */
  readonly alertWhen?: Amount;
  /** Present if a member drains itself for its repairs. */
  readonly guard?: Guard;
  /** Members on which a check must fail before it fails in the status, or alerts. Default: one. */
  readonly failWhen?: Amount;
  /**
   * True if the repairs are planned work. A check that waits for its repair is then _due_, and not a problem.
   */
  readonly job?: boolean;
}

/** One setting. Its functions are called only if it is set. */
interface Setting<T> {
  /** Its index in a stored definition. An index never changes; a new setting takes the next one. */
  readonly at: number;
  readonly codec: Codec<T, Visibility>;
  /**
   * Whether the members of a stage use the new value. Otherwise all members switch to it when the roll-out
   * ends.
   */
  readonly isStaged: boolean;
  /** Its values by the names of their flags. Different values must give different results. */
  readonly flags: (value: NonNullable<T>) => Readonly<Record<string, unknown>>;
  /** Its fields of `ScheduleRecord`. */
  readonly record: (value: NonNullable<T>) => object;
}

/** The index of the checks in a stored definition. */
export const CHECKS_AT = 5;

type Key = keyof ScheduleSettings;

/** In the order in which `show` lists them. */
const SETTINGS: { readonly [K in Key]-?: Setting<ScheduleSettings[K]> } = {
  timing: {
    at: 0,
    codec: TIMING,
    isStaged: true,
    flags: (timing) =>
      timing.type === "every"
        ? { every: formatDuration(timing.everyMs) }
        : { cron: timing.cron, "time-zone": timing.zone },
    record: (timing) =>
      timing.type === "every"
        ? { every_ms: timing.everyMs }
        : { cron: timing.cron, time_zone: timing.zone },
  },
  job: {
    at: 8,
    codec: open(optional(boolean)),
    isStaged: false,
    flags: (job) => ({ job }),
    record: () => ({ job: true }),
  },
  target: {
    at: 1,
    codec: TARGET,
    isStaged: true,
    flags: ({ where, nodes }) => ({ target: where, nodes: nodes?.join(",") }),
    record: (target) => ({ target }),
  },
  brakes: {
    at: 2,
    codec: REPAIR_LIMITS,
    isStaged: false,
    flags: (limits) => ({
      "max-repairing": limits.maxRepairing && amountValue(limits.maxRepairing),
      "max-repairs": limits.maxRepairs,
      "repair-window": formatDuration(limits.repairWindowMs),
      "max-failures": limits.maxFailures,
      arbiters: limits.arbiters.join(",") || undefined,
    }),
    record: (limits) => ({
      max_repairing: limits.maxRepairing && amountText(limits.maxRepairing),
      max_repairs: limits.maxRepairs,
      repair_window_ms: limits.repairWindowMs,
      max_failures: limits.maxFailures,
      arbiters: limits.arbiters,
    }),
  },
  guard: {
    at: 6,
    codec: optional(GUARD),
    isStaged: true,
    flags: ({ drainMs = 0, schedule, timeoutMs }) => ({
      drain: formatDuration(drainMs),
      healthy: schedule,
      "healthy-timeout": formatDuration(timeoutMs),
    }),
    record: (guard) => ({
      drain_ms: guard.drainMs,
      healthy: guard.schedule,
      healthy_timeout_ms: guard.timeoutMs,
    }),
  },
  alertAfter: {
    at: 3,
    codec: open(between(1, SCHEDULE_COUNT_MAX)),
    isStaged: false,
    flags: (runs) => ({ "alert-after": runs }),
    record: (runs) => ({ alert_after: runs }),
  },
  alertWhen: {
    at: 4,
    codec: optional(AMOUNT),
    isStaged: false,
    flags: (amount) => ({ "alert-when": amountValue(amount) }),
    record: (amount) => ({ alert_when: amountText(amount) }),
  },
  failWhen: {
    at: 7,
    codec: optional(AMOUNT),
    isStaged: false,
    flags: (amount) => ({ "fail-when": amountValue(amount) }),
    record: (amount) => ({ fail_when: amountText(amount) }),
  },
};

const LIST = Object.entries(SETTINGS) as [Key, Setting<unknown>][];

/** The codecs of the settings, by their keys. */
export const SETTINGS_FIELDS = Object.fromEntries(
  LIST.map(([key, { codec }]) => [key, codec]),
) as Fields<ScheduleSettings, Visibility>;

/** The fields of a stored definition, in their order. */
export function storedFields<C>(checks: Codec<C>): Fields<ScheduleSettings & { checks: C }> {
  const all = [...LIST, ["checks", { at: CHECKS_AT, codec: checks }] as const]
    .sort(([, a], [, b]) => a.at - b.at).map(([key, { codec }]) => [key, codec]);
  return Object.fromEntries(all);
}

/** Merges the values of one column of the table for all settings that are set. */
export function describeSettings<C extends "flags" | "record">(
  settings: ScheduleSettings,
  column: C,
): ReturnType<NonNullable<Setting<unknown>[C]>> {
  const parts = LIST.map(([key, each]) => settings[key] && each[column]?.(settings[key]));
  return Object.assign({}, ...parts);
}

/**
 * The settings for the members of a stage: `shared`, with the settings that are `isStaged` taken from
 * `staged`.
 */
export function withStagedSettings<T extends ScheduleSettings>(shared: T, staged: T): T {
  const merged = { ...shared };
  for (const [key, { isStaged }] of LIST) {
    if (!isStaged) continue;
    if (staged[key] === undefined) delete merged[key];
    else Object.assign(merged, { [key]: staged[key] });
  }
  return merged;
}

/** `2` or `10%`. */
export function amountText(amount: Amount): string {
  return amount.type === "count" ? String(amount.count) : `${amount.percent}%`;
}

function amountValue(amount: Amount): number | string {
  return amount.type === "count" ? amount.count : amountText(amount);
}
