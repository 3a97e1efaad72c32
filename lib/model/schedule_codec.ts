/**
 * The codecs and limits of a schedule's name and settings, which its definition and the replies of the
 * API share.
 * @module
 */
import { WireError } from "../base/errors.ts";
import { EVERY_MAX_MS, EVERY_MIN_MS, NAME_MAX_BYTES, SCHEDULE_COUNT_MAX } from "../base/limits.ts";
import {
  checked,
  type Codec,
  type Codecs,
  count,
  type Decoded,
  type Fields,
  type IfDeclared,
  list,
  malformed,
  type ObjectCodec,
  optional,
  row,
  taggedRow,
  text,
} from "../base/msgpack_codec.ts";
import { AMOUNT } from "./amount.ts";
import { open, type Visibility } from "./visibility.ts";

/** When a schedule runs. `zone` is a name of the IANA database. */
export type Timing =
  | { readonly type: "every"; readonly everyMs: number }
  | { readonly type: "cron"; readonly cron: string; readonly zone: string };

/** Maximum voters of a schedule. */
export const VOTERS_MAX = 5;
/** Maximum length of a cron expression, and of the name of a time zone. */
export const CRON_MAX_BYTES = 255;

const NAME_PATTERN = /^[A-Za-z0-9][\w.-]{0,63}$/;

/** The name of a member. */
export const MEMBER: Codec<string> = text({ min: 1, max: NAME_MAX_BYTES });
/** An epoch, the hash of a version, or an id. */
export const TOKEN: Codec<string> = text({ min: 1, max: 64 });

/** The name of a schedule. */
export const SCHEDULE_NAME: Codec<string> = checked(TOKEN, (name, at) => {
  if (NAME_PATTERN.test(name)) return name;
  throw malformed(at, "the name of a schedule");
});

/** A count within bounds. */
export function between(least: number, most: number): Codec<number> {
  return checked(count(most), (value, at) => {
    if (value >= least) return value;
    throw malformed(at, `at least ${least}`);
  });
}

/**
 * A row that refuses unknown items, so that a node never runs a schedule while ignoring a setting of a later
 * release.
 */
export function exactRow<T extends object = object, M = unknown, F extends Codecs = Codecs>(
  fields: IfDeclared<T, NoInfer<Fields<T, M>>, F>,
): ObjectCodec<T, M, F>;
export function exactRow(fields: Codecs): Codec<object> {
  const codec = row(fields);
  return {
    ...codec,
    decode: (value, at) => {
      const further = Array.isArray(value) ? value.slice(Object.keys(fields).length) : [];
      if (further.every((item) => item === null)) return codec.decode(value, at);
      throw new WireError("malformed", `${at} has a setting that this version does not know`);
    },
  };
}

/** The limits on the repairs of a schedule. */
export type RepairLimits = Decoded<typeof REPAIR_LIMITS>;
/** The encoding of the repair limits of a schedule. */
export const REPAIR_LIMITS = checked(
  exactRow({
    /** Members that may repair at once. Default: all. */
    maxRepairing: optional(AMOUNT),
    /** Repairs of one check on one member within `repairWindowMs`. */
    maxRepairs: open(between(1, SCHEDULE_COUNT_MAX)),
    repairWindowMs: open(between(EVERY_MIN_MS, EVERY_MAX_MS)),
    /** All repairs halt when repairs have failed on this many members. Default: they never halt. */
    maxFailures: open(optional(between(1, SCHEDULE_COUNT_MAX))),
    /** The voters that enforce `maxRepairing` and `maxFailures`; empty if neither is set. */
    arbiters: open(list(MEMBER, VOTERS_MAX)),
  }),
  (limits, at) => {
    const { arbiters } = limits;
    const isValid = new Set(arbiters).size === arbiters.length &&
      needsVoters(limits) === arbiters.length > 0;
    if (isValid) return limits;
    throw malformed(
      `${at}.arbiters`,
      "different names, given if and only if a repair limit needs them",
    );
  },
);

/** When a schedule runs. */
export const TIMING = taggedRow<Timing, "type", Visibility>("type", {
  every: { everyMs: open(between(EVERY_MIN_MS, EVERY_MAX_MS)) },
  cron: {
    cron: open(text({ min: 1, max: CRON_MAX_BYTES })),
    zone: open(text({ min: 1, max: CRON_MAX_BYTES })),
  },
});

/** Whether members must ask voters before they repair. */
export function needsVoters(
  { maxRepairing, maxFailures }: Omit<RepairLimits, "arbiters">,
): boolean {
  return maxRepairing !== undefined || maxFailures !== undefined;
}

/** Why a string is not a valid schedule name; `undefined` if it is valid. */
export function nameProblem(name: string): string | undefined {
  if (NAME_PATTERN.test(name)) return undefined;
  return `${
    JSON.stringify(name)
  } is not a valid schedule name; expected up to 64 letters, digits, ` +
    '".", "_" and "-", with a letter or digit first';
}
