/**
 * What a member remembers in order to find crashes: the workloads that each scheduled check names, and the state of
 * each at its last reading. It is stored when it changes, so a crash is also found after a restart of the daemon.
 * @module
 */
import {
  count,
  type Decoded,
  encodeMessage,
  list,
  number,
  oneOf,
  optional,
  row,
  text,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import type { Records } from "../../base/platform/records.ts";
import { WORKLOAD_STATES, type WorkloadName } from "../../checks/probes/workloads/workload.ts";
import type { WorkloadCursor } from "./findings.ts";

const TEXT = text({ max: 4_096 });

/** A scheduled check of a service or a Compose project. */
export type NamingCheck = Decoded<typeof NAMING_CHECK>;
const NAMING_CHECK = row({
  schedule: TEXT,
  check: TEXT,
  /** The `workloadKey` of each workload whose crashes count, and of each that the check excuses. */
  counted: list(TEXT),
  excused: list(TEXT),
  /** When the check has last run, in Unix milliseconds. The stored time is that of the last change. */
  ranAtMs: count(),
});

const CURSOR = row<WorkloadCursor & { readonly boot?: string | undefined }>({
  state: oneOf(WORKLOAD_STATES),
  start: TEXT,
  restarts: count(),
  judgedMs: number,
  ahead: count(),
  boot: optional(TEXT),
});

/** Begins the key of a check. No kind of workload does. */
const CHECK_PREFIX = "check ";

/** Identifies a workload in the memory. */
export function workloadKey({ kind, name }: WorkloadName): string {
  return `${kind} ${name}`;
}

/** The memory of one member. */
export class WorkloadMemory {
  readonly #records: Records;
  readonly #boot: string | undefined;
  readonly #checks = new Map<string, NamingCheck>();
  readonly #cursors = new Map<string, WorkloadCursor>();

  /** Raises `StoreError`. */
  constructor(records: Records, boot: string | undefined) {
    this.#records = records;
    this.#boot = boot;
    for (const [key, bytes] of records.list()) {
      const check = key.startsWith(CHECK_PREFIX) && tryDecode(NAMING_CHECK, bytes);
      const cursor = !key.startsWith(CHECK_PREFIX) && tryDecode(CURSOR, bytes);
      if (check) this.#checks.set(key, check);
      // A reboot has reset what the supervisors count.
      const fresh = cursor && cursor.boot !== boot &&
        { state: "ended" as const, restarts: 0, ahead: 0 };
      if (cursor) this.#cursors.set(key, { ...cursor, ...fresh });
    }
  }

  /** Notes a run of a check. Returns when it has last run; undefined if this is its first run. */
  noteCheck(now: NamingCheck): number | undefined {
    const key = `${CHECK_PREFIX}${now.schedule}/${now.check}`;
    const last = this.#checks.get(key);
    this.#checks.set(key, now);
    const describe = (it: NamingCheck) => JSON.stringify([it.counted, it.excused]);
    if (last === undefined || describe(last) !== describe(now)) {
      this.#write(key, encodeMessage(NAMING_CHECK, now));
      this.#dropUnnamed();
    }
    return last?.ranAtMs;
  }

  /** The checks that name a workload, in the order of their names. */
  listNaming(key: string): NamingCheck[] {
    return [...this.#checks].sort(([a], [b]) => a < b ? -1 : 1).map(([, check]) => check)
      .filter(({ counted, excused }) => counted.includes(key) || excused.includes(key));
  }

  /** Forgets all other checks, and the workloads that only those name. */
  retain(isKept: (check: NamingCheck) => boolean): void {
    for (const [key, check] of this.#checks) {
      if (isKept(check)) continue;
      this.#checks.delete(key);
      this.#write(key, undefined);
    }
    this.#dropUnnamed();
  }

  findCursor(key: string): WorkloadCursor | undefined {
    return this.#cursors.get(key);
  }

  setCursor(key: string, cursor: WorkloadCursor): void {
    this.#cursors.set(key, cursor);
    this.#write(key, encodeMessage(CURSOR, { ...cursor, boot: this.#boot }));
  }

  #dropUnnamed(): void {
    const named = new Set(this.#checks.values().flatMap((it) => [...it.counted, ...it.excused]));
    for (const key of this.#cursors.keys()) {
      if (named.has(key)) continue;
      this.#cursors.delete(key);
      this.#write(key, undefined);
    }
  }

  #write(key: string, bytes: Uint8Array | undefined): void {
    void this.#records.put(key, bytes, { lazy: true });
  }
}
