/**
 * Stores what checks remember between runs, such as the position in a log file. Each check of a schedule has
 * its own records, which are deleted with the check. A limited number of records about the host are shared by
 * all checks.
 * @module
 */
import { encodeUtf8 } from "../../base/utf8.ts";
import type { CheckMemory, Remembered } from "../check_type.ts";
import { readRecord, type Records } from "../../base/platform/records.ts";

/** Names of schedules and checks have no control characters. */
const SEPARATOR = "\n";
const OWN = rangeBelow("check");
const SHARED = rangeBelow("host");
/** Records about the host beyond this number are not written. */
const SHARED_MAX = 1_000;

/** The memories of the checks of one node. */
export class CheckMemories {
  readonly #records: Records;
  /** Values that are not durable yet, or whose write has failed. */
  readonly #unwritten = new Map<string, string>();

  constructor(records: Records) {
    this.#records = records;
  }

  /** The memory of a check; `schedule` is absent in a batch. */
  forCheck(schedule: string | undefined, check: string, isReadOnly = false): CheckMemory {
    return {
      own: (role) =>
        schedule === undefined
          ? undefined
          : this.#remembered(OWN.from + [schedule, check, role].join(SEPARATOR), isReadOnly),
      shared: <T>(subject: string): Remembered<T> => {
        const { read, write } = this.#remembered<T>(SHARED.from + subject);
        const hasRoom = () =>
          read() !== undefined || this.#records.list(SHARED).length < SHARED_MAX;
        return { read, write: (value) => hasRoom() ? write(value) : Promise.resolve() };
      },
    };
  }

  /** Deletes the records of the checks that this node no longer runs, of all schedules or of `only`. Raises `StoreError`. */
  keepOnly(isRun: (schedule: string, check: string) => boolean, only?: string): void {
    const range = only === undefined ? OWN : rangeBelow(OWN.from + only);
    const keys = [...this.#records.list(range).map(([key]) => key), ...this.#unwritten.keys()];
    for (const key of keys.filter((each) => each.startsWith(range.from))) {
      const [, schedule = "", check = ""] = key.split(SEPARATOR);
      if (isRun(schedule, check)) continue;
      this.#unwritten.delete(key);
      void this.#records.put(key, undefined);
    }
  }

  #remembered<T>(key: string, isReadOnly = false): Remembered<T> {
    const stored = () => {
      const bytes = readRecord(this.#records, key);
      return bytes && new TextDecoder().decode(bytes);
    };
    const current = () => this.#unwritten.get(key) ?? stored();
    return {
      read: () => {
        const text = current();
        return text === undefined ? undefined : JSON.parse(text);
      },
      write: async (value) => {
        const text = JSON.stringify(value);
        if (isReadOnly || (!this.#unwritten.has(key) && text === stored())) return;
        this.#unwritten.set(key, text);
        const error = await this.#records.put(key, encodeUtf8(text), { lazy: true });
        if (error === undefined && this.#unwritten.get(key) === text) this.#unwritten.delete(key);
      },
    };
  }
}

/** The keys that consist of a prefix and further parts. `\v` is the character after `SEPARATOR`. */
function rangeBelow(prefix: string): { readonly from: string; readonly before: string } {
  return { from: prefix + SEPARATOR, before: `${prefix}\v` };
}
