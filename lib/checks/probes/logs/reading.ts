/**
 * What the readers of files and of the journal have in common: their result, and the bound on a run.
 * @module
 */
import { CHECK_TIMEOUT_MS } from "../../../base/limits.ts";
import type { ProbeContext } from "../../check_type.ts";
import type { LineMatches } from "./matching_lines.ts";

/** Lines that may have been written, and cannot be read. */
export interface Loss {
  readonly reason: string;
  /** Set if the loss follows from the host's configuration, such as a journal that is kept only in memory. */
  readonly isExpected?: boolean;
}

/** What a run has read of a log. */
export interface LogReading<Place> {
  /** Where the next run continues. It is stored as JSON. */
  readonly place: Place;
  readonly matches: LineMatches;
  /** Whether the run has left lines to the next one. */
  readonly isBehind: boolean;
  readonly loss?: Loss | undefined;
  /** Lines that this run cannot read. Unlike `loss`, this is reported only while its cause lasts. */
  readonly unseen?: Loss | undefined;
  /** Set if there is no such log. */
  readonly isMissing?: boolean;
}

/** Adds up what a run has read of several files or journals. */
export function joinReadings(
  readings: readonly Omit<LogReading<unknown>, "place">[],
): Omit<LogReading<unknown>, "place"> {
  const worst = (all: (Loss | undefined)[]) =>
    all.find((each) => each && !each.isExpected) ?? all.find(Boolean);
  return {
    matches: {
      count: readings.reduce((sum, { matches }) => sum + matches.count, 0),
      undecided: readings.reduce((sum, { matches }) => sum + (matches.undecided ?? 0), 0),
      lines: readings.flatMap(({ matches }) => matches.lines),
    },
    isBehind: readings.some(({ isBehind }) => isBehind),
    loss: worst(readings.map(({ loss }) => loss)),
    unseen: worst(readings.map(({ unseen }) => unseen)),
  };
}

/** Starts a timer for a third of the check's timeout. The returned function says whether that time is up. */
export function startBudget({ host, timeoutMs = CHECK_TIMEOUT_MS }: ProbeContext): () => boolean {
  const { clock } = host.services;
  const endMs = clock.nowMs() + timeoutMs / 3;
  return () => clock.nowMs() >= endMs;
}
