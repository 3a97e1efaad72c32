/**
 * A member's durable record of what it has changed under the staged version of one schedule.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import {
  boolean,
  count,
  type Decoded,
  encodeMessage,
  list,
  oneOf,
  optional,
  record,
  text,
  tryDecode,
} from "../../../base/msgpack_codec.ts";
import { CHECK } from "../../../model/check_codec.ts";
import { RECORDED_SERVICES } from "../../../checks/runner/change/states.ts";
import type { Records } from "../../../base/platform/records.ts";
import type { ChangedPaths } from "../../../base/platform/writer.ts";

const TEXT = text({ max: 1024 * 1024 });

/** The entries of a version that has replaced one of an unfinished deployment. They can be rolled back alone. */
export type RollbackLayer = Decoded<typeof ROLLBACK_LAYER>;
const ROLLBACK_LAYER = record({
  /** The `digestVersion` of the version before it, and its own. */
  from: TEXT,
  to: TEXT,
  /** The index of its first entry. */
  first: count(),
});

/** The stage that a log belongs to, and the state of its rollback. */
export type RollbackHead = Decoded<typeof HEAD>;

/** The ports on which other hosts could reach a service before its first restart, such as `443/tcp`. */
export type ServicePorts = Decoded<typeof SERVICE_PORTS>;
const SERVICE_PORTS = record({ unit: TEXT, ports: list(TEXT) });

const HEAD = record({
  deployment: TEXT,
  /** The version number and the `digestVersion` of the old version; absent for a new schedule. */
  baseNumber: optional(count()),
  base: optional(TEXT),
  listeners: optional(list(SERVICE_PORTS)),
  /**
   * - `restoring`: the stage is withdrawn, and the old files are not all back yet.
   * - `restored`: the member runs the old version, which ends the rollback.
   * - `ended`: only the retained files remain to be deleted.
   */
  state: oneOf(["staged", "restoring", "restored", "ended"]),
  /** The newest last. A rollback covers only that one, or all entries if there is none. Absent in older records. */
  layers: optional(list(ROLLBACK_LAYER)),
});

/** The repairs of one check. */
export type RollbackEntry = Decoded<typeof ENTRY>;
const ENTRY = record({
  /** The id under which the writer retains the old files. */
  id: TEXT,
  check: TEXT,
  /** As `hashCheck` and `hashSubject` return them. */
  hash: TEXT,
  subject: TEXT,
  /** As `listSubjects` and `keepsAbsent` return them. */
  subjects: list(TEXT),
  removes: boolean,
  /** The file or folder that it manages. */
  path: optional(TEXT),
  isFolder: boolean,
  /** As in `StartingRepair`. */
  writes: TEXT,
  lasting: TEXT,
  changesUnits: boolean,
  recordedAtMs: optional(count()),
  services: RECORDED_SERVICES,
  /** Its action for people. */
  action: optional(TEXT),
  /** Whether that action has started with new files that the member may have restored at once. */
  hasActed: optional(boolean),
  /** Whether `validate` has refused the file in its last repair. */
  isRefused: optional(boolean),
  /** A check that always runs that action, if the action restarts or reloads something. */
  restart: optional(CHECK),
  /** What differed when the rollback began. It is stored before any file is restored. */
  changed: optional(record<ChangedPaths>({ replaced: list(TEXT), added: list(TEXT) })),
  /** Says where the files are that somebody had edited since. */
  edited: optional(TEXT),
});

/** One log. Its head has the key `SCHEDULE/ID`, and its entries `SCHEDULE/ID/NUMBER`. */
export class RollbackLog {
  readonly #records: Records;
  readonly #key: string;
  /** By their numbers, which may have gaps. */
  readonly #entries: (RollbackEntry | undefined)[] = [];

  readonly schedule: string;
  head: RollbackHead;

  /** Reads all logs. Raises `StoreError`. */
  static readAll(records: Records): RollbackLog[] {
    const logs: RollbackLog[] = [];
    for (const [key, bytes] of records.list()) {
      const last = logs.at(-1);
      const entry = last && key.startsWith(`${last.#key}/`) && tryDecode(ENTRY, bytes);
      const head = entry ? undefined : tryDecode(HEAD, bytes);
      if (entry) last.#entries[Number(key.split("/")[2])] = entry;
      if (head) logs.push(new RollbackLog(records, key, head));
    }
    return logs;
  }

  constructor(records: Records, key: string, head: RollbackHead) {
    this.#records = records;
    this.#key = key;
    this.schedule = key.split("/")[0]!;
    this.head = head;
  }

  /** The newest layer, if there is one. */
  get layer(): RollbackLayer | undefined {
    return this.head.layers?.at(-1);
  }

  /** The entries of that layer, or all, in the order of their first repairs. */
  get entries(): RollbackEntry[] {
    return this.#entries.slice(this.layer?.first).filter((entry) => entry !== undefined);
  }

  /** Begins a layer. */
  async addLayer(versions: Omit<RollbackLayer, "first">): Promise<void> {
    const layer = { ...versions, first: this.#entries.length };
    await this.move({ layers: [...this.head.layers ?? [], layer] });
  }

  /** Deletes the newest layer with its entries, after their rollback. The log is then staged again. */
  async deleteLayer(): Promise<void> {
    const { layers = [] } = this.head;
    const { first } = this.layer!;
    const deleted = Array.from(
      this.#entries.splice(first),
      (_, at) => this.#records.put(`${this.#key}/${first + at}`, undefined),
    );
    await Promise.all([...deleted, this.move({ layers: layers.slice(0, -1), state: "staged" })]);
  }

  /** Changes the head. A rollback goes on even if the disk refuses that, and is then repeated after a restart. */
  async move(change: Partial<RollbackHead>): Promise<void> {
    this.head = { ...this.head, ...change };
    await this.#records.put(this.#key, encodeMessage(HEAD, this.head));
  }

  /** Adds an entry, or replaces the one with its id. Rejects with `HostError` if that is not durable. */
  async put(entry: RollbackEntry): Promise<void> {
    const known = this.#entries.findIndex((each) => each?.id === entry.id);
    const index = known < 0 ? this.#entries.length : known;
    this.#entries[index] = entry;
    const [error] = (await Promise.all([
      this.#records.put(this.#key, encodeMessage(HEAD, this.head)),
      this.#records.put(`${this.#key}/${index}`, encodeMessage(ENTRY, entry)),
    ])).filter(Boolean);
    if (error) {
      throw new HostError(`not started: this node could not record the change: ${error.message}`);
    }
  }

  /** Deletes the stored log. */
  async delete(): Promise<void> {
    await this.#records.deleteRange({ from: this.#key, before: `${this.#key}0` });
  }
}
