/**
 * The last repair of each check, without its details. The list of repairs in a state is short, and is lost in
 * a restart. With these notes, a sender of alerts can still report every repair.
 * @module
 */
import { encodeMessage, list, tryDecode } from "../../base/msgpack_codec.ts";
import { isSuccess } from "../../model/check.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import {
  type Repair,
  REPAIR_NEWS_MS,
  REPAIR_NOTE,
  type RepairNote,
} from "../../model/views/fleet_model.ts";

/** No schedule has this name. */
const KEY = "/repaired";
const NOTES = list(REPAIR_NOTE);
const NOTES_MAX = 2_000;

/** The notes of one node. */
export class RepairNotes {
  readonly #records: Records;
  readonly #clock: Clock;
  #notes: readonly RepairNote[];

  /** Reads the stored notes. Raises `StoreError`. */
  constructor(records: Records, clock: Clock) {
    this.#records = records;
    this.#clock = clock;
    const stored = new Map(records.list()).get(KEY);
    this.#notes = (stored && tryDecode(NOTES, stored)) || [];
  }

  /** The notes that are recent enough to be reported at a Unix time, oldest first. */
  list(nowMs: number = this.#clock.wallMs()): RepairNote[] {
    return this.#notes.filter(({ atMs }) => nowMs - atMs < REPAIR_NEWS_MS);
  }

  /** Notes a repair that has ended. */
  add({ schedule, atMs, deployment, result: { check, outcome } }: Repair): void {
    const others = this.list().filter((each) => each.schedule !== schedule || each.check !== check);
    const note = {
      schedule,
      check,
      atMs,
      hasHelped: isSuccess(outcome),
      ...deployment && { deployment },
    };
    this.#notes = [...others, note].slice(-NOTES_MAX);
    void this.#records.put(KEY, encodeMessage(NOTES, this.#notes), { lazy: true });
  }
}
