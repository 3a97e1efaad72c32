/**
 * The last hour of a member, as a reader joins it from the chunks of a copy.
 * @module
 */
import { tryDecode } from "../../../base/msgpack_codec.ts";
import type { HistoryEvent } from "../../../model/views/fleet_model.ts";
import { EVENT } from "../codec.ts";
import { addFailure, MemberEvents, type TimeMark } from "../graphs/marks.ts";
import type { Sample } from "../graphs/samples.ts";
import { type GraphedCheck, VALUES_MAX } from "../graphs/value_index.ts";
import { CHUNK, type ChunkCheck, type ValueDefinition } from "./methods.ts";
import { findEventKey, hideSecret } from "./recent_events.ts";

/** A value with at least one sample. */
export interface CopiedValue extends ValueDefinition {
  /** Whether the last run has measured it. */
  readonly isCurrent: boolean;
  readonly samples: readonly Sample[];
}

/** A check with at least one value. */
export interface CopiedCheck extends GraphedCheck {
  readonly severity: number;
  readonly failures: readonly TimeMark[];
  readonly values: readonly CopiedValue[];
}

/** The last hour of a member. Times are Unix times by the clock of the reader, except those in events. */
export interface LastHour {
  /** When the member has last added to it. */
  readonly atMs: number;
  readonly checks: readonly CopiedCheck[];
  readonly marks: readonly TimeMark[];
  /** The oldest first. */
  readonly events: readonly HistoryEvent[];
}

/** Reads the last hour of members that do not answer. It leaves out those of which it finds no copy. */
export type LastHourReader = (
  members: readonly string[],
  options?: { readonly sinceMs?: number },
) => Promise<ReadonlyMap<string, LastHour>>;

/** The member of a copy, and what the reader knows beside its chunks. */
export interface CopyOrigin {
  readonly member: string;
  /** When its last chunk was sent. */
  readonly atMs: number;
  /** Whether a check has `secret: true` now, and whether it still exists. */
  readonly judge: (check: GraphedCheck) => "scheduled" | "removed" | "secret";
}

interface JoinedCheck extends GraphedCheck {
  severity: number;
  readonly failures: TimeMark[];
  readonly values: Map<number, ValueDefinition & { isCurrent: boolean; samples: Sample[] }>;
}

/** Joins chunks. It skips what it cannot decode, and events about other members. Undefined if nothing is left. */
export function joinChunks(
  encoded: readonly Uint8Array[],
  { member, atMs, judge }: CopyOrigin,
): LastHour | undefined {
  const chunks = encoded.flatMap((bytes) => tryDecode(CHUNK, bytes) ?? []);
  if (chunks.length === 0) return undefined;
  const offsetMs = atMs - chunks.at(-1)!.atMs;
  const toOwnTime = (timeMs: number) => Math.max(0, Math.min(atMs, Math.floor(timeMs + offsetMs)));
  const checks = new Map<string, JoinedCheck>();
  const marks = new MemberEvents();
  const events = new Map<string | number, HistoryEvent>();
  const isSecret = (check: GraphedCheck) => judge(check) === "secret";
  for (const chunk of chunks) {
    for (const event of chunk.events.map((bytes) => tryDecode(EVENT, bytes))) {
      if (event?.node !== member) continue;
      events.set(findEventKey(event) ?? events.size, hideSecret(event, isSecret));
    }
    for (const mark of chunk.marks) if (mark.kind !== "failure") marks.add(mark);
    for (const each of chunk.checks) {
      const { schedule, check } = each;
      const key = `${schedule}/${check}`;
      const joined = checks.get(key) ??
        { schedule, check, severity: 0, failures: [], values: new Map() };
      checks.set(key, joined);
      addToCheck(joined, each);
    }
  }
  const moveMark = (mark: TimeMark) => (
    { ...mark, fromMs: toOwnTime(mark.fromMs), toMs: toOwnTime(mark.toMs) }
  );
  const shown = [...checks.values()].filter((it) =>
    it.values.size > 0 && judge(it) === "scheduled"
  );
  return {
    atMs,
    checks: shown.slice(-VALUES_MAX).map(({ failures, values, ...check }) => ({
      ...check,
      failures: failures.map(moveMark),
      values: [...values.values()].slice(-VALUES_MAX).map(({ samples, ...value }) => (
        { ...value, samples: samples.map((it) => ({ ...it, atMs: toOwnTime(it.atMs) })) }
      )),
    })),
    marks: marks.list(-Infinity).map(moveMark),
    events: [...events.values()],
  };
}

/** Successive chunks may overlap by a sample. */
function addToCheck(joined: JoinedCheck, { severity, failures, values }: ChunkCheck): void {
  joined.severity = severity;
  for (const failure of failures) addFailure(joined.failures, { ...failure, kind: "failure" });
  for (const value of joined.values.values()) value.isCurrent = false;
  for (const { id, isCurrent, samples: added, definition } of values) {
    const known = joined.values.get(id);
    const samples = known?.samples ?? [];
    const lastMs = samples.at(-1)?.atMs ?? -Infinity;
    for (const sample of added) if (sample.atMs > lastMs) samples.push(sample);
    const defined = definition ?? known;
    if (defined && samples.length > 0) joined.values.set(id, { ...defined, isCurrent, samples });
  }
}
