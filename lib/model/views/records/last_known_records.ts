/**
 * The last known state of a member that is down, as JSON and as text.
 * @module
 */
import type { LastKnown } from "../last_known.ts";
import { isoTime } from "../text/times.ts";
import type { Time } from "./json_types.ts";

/** What other members know of a member that is down. A value is absent if no check has measured it. */
export interface LastKnownRecord {
  /** The latest time at which the member is known to have run. */
  readonly heard_at: Time;
  /** When it last sent its values and events to other members. Absent if none of them has a copy. */
  readonly copied_at?: Time;
  /** Its fullest disk. */
  readonly disk?: LastKnownDiskRecord;
  readonly memory_used_percent?: number;
  /** The load average of the shortest period that a check has measured. */
  readonly load?: LastKnownLoadRecord;
}

/** How full a disk was. */
export interface LastKnownDiskRecord {
  readonly path: string;
  readonly used_percent: number;
  /** True if the percentage is that of its inodes. */
  readonly inodes?: true;
}

/** A load average. */
export interface LastKnownLoadRecord {
  /** `load1`, `load5` or `load15`. */
  readonly label: string;
  readonly value: number;
  readonly per_core: boolean;
}

/** The JSON record of a last known state. */
export function lastKnownRecord(known: LastKnown): LastKnownRecord {
  const { heardAtMs, copiedAtMs, disk, memoryUsedPercent, load } = known;
  return {
    heard_at: isoTime(heardAtMs),
    ...copiedAtMs !== undefined && { copied_at: isoTime(copiedAtMs) },
    ...disk && {
      disk: {
        path: disk.path,
        used_percent: disk.usedPercent,
        ...disk.isInodes && { inodes: true },
      },
    },
    ...memoryUsedPercent !== undefined && { memory_used_percent: memoryUsedPercent },
    ...load && { load: { label: load.label, value: load.value, per_core: load.isPerCore } },
  };
}

/** `disk /var 98.2% used, memory 41% used, load 0.52 per core over 15 min`; empty if none of them was measured. */
export function describeGauges(
  { disk, memory_used_percent: memory, load }: LastKnownRecord,
): string {
  const path = disk?.path ? ` ${disk.path}` : "";
  const period = load?.label.replace(/^load(\d+)$/, "over $1 min");
  return [
    disk && `disk${path} ${disk.used_percent}%${disk.inodes ? " of inodes" : ""} used`,
    memory !== undefined && `memory ${memory}% used`,
    load && `load ${load.value}${load.per_core ? " per core" : ""} ${period}`,
  ].filter(Boolean).join(", ");
}
