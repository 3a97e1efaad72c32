/**
 * The changes of services that were undone, and that a schedule does not try again.
 *
 * A member remembers its own until their content changes, or an operator gives `-retry`. It also publishes
 * those of a new version in a replicated map, so that the members behind it leave theirs alone. An entry
 * only holds changes back, so it needs no signature.
 * @module
 */
import { createHash } from "node:crypto";
import { REASON_MAX_BYTES } from "../base/limits.ts";
import { count, encodeMessage, optional, row, text, tryDecode } from "../base/msgpack_codec.ts";
import { truncateUtf8 } from "../base/utf8.ts";
import { KEYS_MAX, type ReplicatedMap } from "../cluster/replication/replicated_map.ts";
import type { Replication } from "../cluster/replication/replication.ts";
import { TOKEN } from "../model/schedule_codec.ts";
import type { ChangeBrakes, ChangeSubject } from "../run/types.ts";
import type { OpenRecords, Records } from "../runtime/records.ts";
import type { Clock } from "../runtime/runtime.ts";
import type { Schedule } from "./catalog.ts";
import { hashCheck } from "./repair_log.ts";
import type { ServingMemory } from "./serving_memory.ts";

/** A change that was undone. In the map, its digest is of the checks as the definition has them. */
export interface UndoneChange {
  readonly digest: string;
  readonly cause: string;
  /** Present if it may be tried again: in another version, or from this Unix time on. */
  readonly retry?: { readonly version: string; readonly atMs: number } | undefined;
}

/** What a member knows of the changes of one service. */
interface OwnRecord {
  readonly undone?: UndoneChange | undefined;
  /** The hash of the entry that an operator has overruled. */
  readonly overruled?: string | undefined;
  /** The digest of the last content that has held here. */
  readonly good?: string | undefined;
}

/** The encoding of an `UndoneChange`. */
export const UNDONE_CHANGE = row<UndoneChange>({
  digest: TOKEN,
  cause: text({ max: REASON_MAX_BYTES }),
  retry: optional(row({ version: TOKEN, atMs: count() })),
});
const OWN_RECORD = row<OwnRecord>({
  undone: optional(UNDONE_CHANGE),
  overruled: optional(TOKEN),
  good: optional(TOKEN),
});

/** Options of `UndoneChanges`. */
export interface UndoneChangesOptions {
  /** The name of this node. */
  readonly self: string;
  readonly replication: Pick<Replication, "map">;
  readonly records: OpenRecords;
  readonly serving: Pick<ServingMemory, "isNew" | "hasPassed">;
  readonly clock: Clock;
}

/** The undone changes that one node knows. */
export class UndoneChanges {
  readonly #options: UndoneChangesOptions;
  readonly #map: ReplicatedMap;
  readonly #records: Records;
  readonly #own = new Map<string, OwnRecord>();

  /** Raises `StoreError` and `WireError`. */
  constructor(options: UndoneChangesOptions) {
    this.#options = options;
    this.#map = options.replication.map({
      name: "schedule_undone",
      maxKeys: KEYS_MAX,
      refusal: ({ value }) =>
        value && !tryDecode(UNDONE_CHANGE, value) ? "its value is malformed" : undefined,
    });
    this.#records = options.records("schedules.undone");
    for (const [key, bytes] of this.#records.list()) {
      this.#own.set(key, tryDecode(OWN_RECORD, bytes) ?? {});
    }
  }

  /** Calls back with the name of a schedule of which another member has undone a change. */
  onUndone(listener: (schedule: string) => void): void {
    this.#map.onChange(({ key, value }, isLocal) =>
      value && !isLocal && listener(key.split("/")[0]!)
    );
  }

  /** As in `ChangeBrakes`. It also forgets a change whose content is another one now. */
  find(schedule: Schedule, change: ChangeSubject): ReturnType<ChangeBrakes["findUndone"]> {
    const { clock, self, serving } = this.#options;
    const key = makeKey(schedule, change);
    const [{ undone, overruled } = {}, entry] = [this.#own.get(key), this.#map.get(key)];
    if (change.differing.length === 0 && this.#own.get(key)?.good !== change.digest()) {
      void this.#update(key, { good: change.digest() });
    }
    const holds = ({ retry }: UndoneChange) =>
      !retry || retry.version === schedule.entry.hash && clock.wallMs() < retry.atMs;
    const describe = (member: string, { cause }: UndoneChange) => ({
      cause: `on ${member} ${cause}`,
      hold: `the change was undone; "gcheck schedule run ${schedule.name} -retry" tries it again`,
    });
    if (undone && undone.digest !== change.digest()) {
      const isOwn = entry?.writer === self;
      void this.#update(key, { undone: undefined, overruled: isOwn ? entry.hash : overruled });
      if (isOwn) return void this.#publish(key, undefined);
    } else if (undone && holds(undone)) return describe(self, undone);
    if (!entry?.value || entry.hash === overruled) return undefined;
    // A bare host has nothing to lose, and the repair of a drift is no new version.
    if (!serving.hasPassed(schedule.name, change.service) || !this.#isNew(schedule, change)) {
      return undefined;
    }
    const other = tryDecode(UNDONE_CHANGE, entry.value)!;
    const isSame = other.digest === digestDefinition(schedule, change);
    return isSame && holds(other) ? describe(entry.writer, other) : undefined;
  }

  /** As in `ChangeBrakes`. */
  async ended(
    schedule: Schedule,
    change: ChangeSubject,
    failure: Parameters<ChangeBrakes["ended"]>[1],
  ): Promise<void> {
    const key = makeKey(schedule, change);
    const [{ overruled } = {}, entry] = [this.#own.get(key), this.#map.get(key)];
    if (failure === undefined) {
      await this.#store(key, { good: change.digest() });
      if (entry?.hash === overruled) await this.#publish(key, undefined);
      return;
    }
    // That is a fault of this host, as of any other repair, and has the usual back-off.
    if (failure.kind === "unplaced") return;
    const cause = truncateUtf8(failure.cause, REASON_MAX_BYTES).text;
    const atMs = Math.floor(this.#options.clock.wallMs()) +
      schedule.definition.brakes.repairWindowMs;
    const retry = failure.kind === "harmful" ? undefined : { version: schedule.entry.hash, atMs };
    await this.#update(key, { undone: { digest: change.digest(), cause, retry } });
    if (failure.kind === "unreached" || !this.#isNew(schedule, change)) return;
    await this.#publish(key, { digest: digestDefinition(schedule, change), cause, retry });
  }

  /** Allows this member another try of each change of a schedule. */
  retry(schedule: string): void {
    const keys = [...this.#own.keys(), ...this.#map.entries().map(({ key }) => key)];
    for (const key of new Set(keys.filter((key) => key.startsWith(`${schedule}/`)))) {
      void this.#update(key, { undone: undefined, overruled: this.#map.get(key)?.hash });
    }
  }

  /** To be called when a schedule was removed. */
  forget(schedule: string): void {
    for (const key of this.#own.keys()) {
      if (key.startsWith(`${schedule}/`)) void this.#store(key, undefined);
    }
  }

  /** A content is also new if a secret or a template gives another text. */
  #isNew(schedule: Schedule, change: ChangeSubject): boolean {
    const { good = change.digest() } = this.#own.get(makeKey(schedule, change)) ?? {};
    return good !== change.digest() ||
      change.differing.some((check) => this.#options.serving.isNew(schedule, check));
  }

  #update(key: string, fields: OwnRecord): Promise<void> {
    return this.#store(key, { ...this.#own.get(key), ...fields });
  }

  /** If the disk is full, the record lasts for this session. */
  async #store(key: string, record: OwnRecord | undefined): Promise<void> {
    if (record) this.#own.set(key, record);
    else if (!this.#own.delete(key)) return;
    await this.#records.put(key, record && encodeMessage(OWN_RECORD, record));
  }

  /** If the map refuses it, each member finds out by itself. */
  async #publish(key: string, undone: UndoneChange | undefined): Promise<void> {
    if (undone === undefined && !this.#map.get(key)?.value) return;
    await this.#map.announce(key, undone && encodeMessage(UNDONE_CHANGE, undone)).catch(() => {});
  }
}

function makeKey({ name }: Schedule, { service }: ChangeSubject): string {
  return `${name}/${createHash("sha256").update(service).digest("hex").slice(0, 16)}`;
}

function digestDefinition({ definition, entry }: Schedule, { checks }: ChangeSubject): string {
  const hashes = definition.checks.filter(({ name }) => checks.includes(name)).map(hashCheck);
  return createHash("sha256").update([entry.removals, ...hashes].join()).digest("hex");
}
