/**
 * The guard of a roll-out: what `-healthy` and `-drain` ask of each member. It is part of the body, so
 * it is signed with the checks.
 * @module
 */
import { type Codec, count, type Decoded, optional, row, text } from "../base/msgpack_codec.ts";
import { open } from "./visibility.ts";

/** The longest time of `-drain` and of `-healthy-timeout`. */
export const GUARD_MAX_MS: number = 24 * 3_600_000;
/** The default of `-healthy-timeout`. */
export const HEALTHY_TIMEOUT_MS: number = 5 * 60_000;

/** Maximum length of the value of `-healthy`. */
export const HEALTHY_MAX_BYTES = 128;

/** The names in a value of `-healthy`. A member must pass those of them that target it. */
export function healthSchedules(healthy: string): string[] {
  return healthy.split(",");
}

/** The value of `-healthy`. */
export const GUARD_SCHEDULE: Codec<string> = text({ min: 1, max: HEALTHY_MAX_BYTES });

/** What a member does before and after its change. */
export type Guard = Decoded<typeof GUARD>;
/** A guard as it travels in a body. */
export const GUARD = row({
  /** The schedule that it must pass after the change; see `healthSchedules`. */
  schedule: open(GUARD_SCHEDULE),
  /** The time that the member has to pass that schedule. */
  timeoutMs: open(count(GUARD_MAX_MS)),
  /** How long it is drained before the change; absent if it is not drained. */
  drainMs: open(optional(count(GUARD_MAX_MS))),
});
