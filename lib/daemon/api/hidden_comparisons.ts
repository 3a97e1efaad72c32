/**
 * Tells a caller that cannot read a schedule's private values which of them differ from the caller's own
 * values. Each response confirms or refutes a guess, so after a difference the next comparison of that
 * schedule is delayed.
 * @module
 */
import type { Check } from "../../model/check.ts";
import { pause } from "../../base/platform/on_abort.ts";
import type { Timers } from "../../base/platform/runtime.ts";
import { DEFINITIONS } from "../../operations/schedules/definition.ts";
import { diffHiddenValues } from "../../operations/schedules/difference.ts";
import { decodeVersions } from "../../operations/schedules/versions.ts";
import type { EntryService } from "./entry_requests.ts";
import type { ReplyTo, Request } from "./protocol.ts";

/** Minimum time from a comparison that found a difference to the next one of that schedule. */
export const GUESS_INTERVAL_MS = 1_000;

/** Answers `compare_hidden`. */
export class HiddenComparisons {
  readonly #entries: EntryService;
  readonly #timers: Timers;
  /** By schedule: resolves when it may be compared again. */
  readonly #delays = new Map<string, Promise<void>>();

  constructor(entries: EntryService, timers: Timers) {
    this.#entries = entries;
    this.#timers = timers;
  }

  /** Compares checks with the present version of a schedule. */
  async compare(
    { schedule, checks }: Request<"compare_hidden">,
    signal: AbortSignal,
  ): Promise<ReplyTo<"compare_hidden">> {
    while (this.#delays.has(schedule) && !signal.aborted) await this.#delays.get(schedule);
    if (signal.aborted) return { type: "error", code: "busy", message: "the request has ended" };
    const fields = diffHiddenValues(this.#checksOf(schedule), checks);
    if (fields.length > 0) {
      const delay = pause(GUESS_INTERVAL_MS, this.#timers, new AbortController().signal);
      this.#delays.set(schedule, delay.then(() => void this.#delays.delete(schedule)));
    }
    return { type: "hidden_differences", fields };
  }

  #checksOf(schedule: string): readonly Check[] {
    const value = this.#entries.replication.find(DEFINITIONS)?.get(schedule)?.value;
    return (value && decodeVersions(value).present?.checks) ?? [];
  }
}
