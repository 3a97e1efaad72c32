/**
 * Puts the lists of `gcheck keys trust` in force on one member, by the rules of `key_list_rules.ts`.
 *
 * Invariants:
 * - The file of `-trusted-keys` is the only source of trust. A list takes effect by replacing that file, so it
 *   survives a downgrade and the loss of the state, and root edits the keys that are really in force.
 * - A list is recorded as taken after the file was written. After a crash in between, it is taken again, with the
 *   same result. The record is in the state, and also beside the file (`taken_list_file.ts`).
 * - A member that catches up takes the lists before it fetches the entries that their keys have signed.
 * @module
 */
import { errorText } from "../../base/errors.ts";
import { count, encodeMessage, list, row, trailing, tryDecode } from "../../base/msgpack_codec.ts";
import { within } from "../../base/platform/on_abort.ts";
import { type OpenRecords, readRecord, type Records } from "../../base/platform/records.ts";
import type { Clock, Log, Timers } from "../../base/platform/runtime.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import type { ReplicatedMap } from "../../gossip/replication/replicated_map.ts";
import type { Replication } from "../../gossip/replication/replication.ts";
import type { TargetedMember } from "../../model/target.ts";
import type { NoticeRecord } from "../../model/views/view/notices.ts";
import { digestSigners, fingerprint } from "./allowed_signers.ts";
import {
  decodeKeyList,
  KEY_LIST_RULES,
  LIST_ID,
  type StoredKeyList,
  verifyKeyList,
} from "./key_list.ts";
import {
  applyList,
  compareLists,
  findNextStep,
  findObstacle,
  findWriteRefusal,
  type ListObstacle,
  listPending,
  type ListReader,
  type ListStep,
  listUndeleted,
  type TakenLists,
} from "./key_list_rules.ts";
import type { Trust } from "./trust.ts";

/** The collection with the position of the last list that this member has taken. */
const TAKEN_RECORDS = "trust.taken_list";
const TAKEN_KEY = "last";
const POSITION = row<TakenLists>({ atMs: count(), id: LIST_ID, heads: trailing(list(LIST_ID)) });
/** The pause before a member tries a list again that it could not take. */
const RETRY_MS = 30_000;
/** The pause after a list has arrived. A member that was cut off gets several in a row, and must judge them together. */
const SETTLE_MS = 500;
/** How long replication waits for the file of the keys, whose file system may hang. */
const FILE_WAIT_MS = 2_000;

export interface KeyListFollowerOptions {
  readonly trust: Pick<Trust, "trustedSigners" | "takenFile" | "readKeysFile" | "writeKeysFile">;
  readonly replication: Pick<Replication, "map" | "synced" | "isCurrent">;
  /** This member as targets see it. */
  readonly self: () => TargetedMember;
  /** The id of its cluster. */
  readonly cluster: () => string;
  /** Called when the trusted keys have changed. */
  readonly onKeysChange: () => void;
  readonly records: OpenRecords;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: Log;
}

/** The lists of keys on one member. */
export class KeyListFollower {
  readonly #options: KeyListFollowerOptions;
  readonly #timers: TimerSet;
  readonly #records: Records;
  readonly #map: ReplicatedMap;
  /** The stored lists, verified, by their ids. */
  readonly #lists = new Map<string, StoredKeyList>();
  /** The ids of the lists that are being deleted. */
  readonly #voided = new Set<string>();
  readonly #startedAtMs: number;
  /** Whether the map has been current since the start. The other maps may follow later. */
  #hasAllLists = false;
  #taken: TakenLists | undefined;
  /** Why the file could not be replaced in the last attempt. */
  #failure: string | undefined;
  #lastReview: Promise<void> = Promise.resolve();
  #cancelRetry = () => {};
  #onReview = () => {};

  /** Opens the map. Raises `StoreError` and `WireError`. */
  constructor(options: KeyListFollowerOptions) {
    this.#options = options;
    this.#timers = new TimerSet(options.timers);
    this.#startedAtMs = options.clock.wallMs();
    this.#records = options.records(TAKEN_RECORDS);
    const stored = readRecord(this.#records, TAKEN_KEY);
    this.#taken = stored && tryDecode(POSITION, stored);
    this.#map = options.replication.map({
      ...KEY_LIST_RULES,
      writeRefusal: (entry) =>
        findWriteRefusal(decodeKeyList(entry)!, [...this.#lists.values()], this.#read()),
      makesRoom: (entry) => this.#makesRoom(entry),
      isObsolete: ({ key }) => this.#voided.has(key),
      afterSync: () => this.#afterSync(),
    });
    for (const entry of this.#map.entries()) this.#add(entry);
    this.#map.onChange((entry) => {
      this.#add(entry);
      this.#timers.after(SETTLE_MS, () => this.review());
    });
    this.#map.onDistrust(() => this.#onReview());
    this.#timers.after(0, () => this.review());
  }

  /** Takes the lists that are due. Call it when the keys, tags or facts of this member have changed. */
  review(): void {
    void this.#takeInTurn();
  }

  /** Sets the one listener, which is called when `listNotices` may have changed. */
  onReview(listener: () => void): void {
    this.#onReview = listener;
  }

  /** A notice if the newest list that is meant for this member would change its keys, and is not taken. */
  listNotices(): NoticeRecord[] {
    const reader = this.#read();
    const refused = this.#map.listDistrusted().flatMap((entry) => decodeKeyList(entry) ?? []);
    const list = listPending([...this.#lists.values(), ...refused], reader)
      // A key that was removed may have signed lists for any time to come.
      .findLast((each) =>
        findObstacle(each, reader) !== "future" ||
        !findObstacle(each, { ...reader, wallMs: Infinity })
      );
    if (list === undefined) return [];
    const obstacle = findObstacle(list, reader);
    if (digestSigners(applyList(list, reader)) === digestSigners(reader.signers!)) return [];
    if (obstacle === undefined && this.#failure === undefined) return [];
    const [cause, remedy] = obstacle ? describeObstacle(obstacle, list) : [
      this.#failure,
      "let the daemon replace that file, or replace it yourself and reload the daemon",
    ];
    const problem = `a list of trusted keys is not in force, because ${cause}`;
    return [{ type: "list_not_taken", members: [], problem, remedy }];
  }

  /** Takes no further list. */
  close(): void {
    this.#timers.close();
  }

  #add(entry: Entry): void {
    const list = verifyKeyList(entry);
    if (list !== undefined) this.#lists.set(list.id, list);
  }

  /** Rule 13. */
  #makesRoom(entry: Entry): boolean {
    const list = verifyKeyList(entry);
    if (!list?.isStolen) return false;
    const reader = { ...this.#read(), isCurrent: () => true };
    const { voided = [] } = findNextStep([...this.#lists.values(), list], reader) ?? {};
    const freed = voided.reduce((sum, { id }) => sum + (this.#map.get(id)?.content.length ?? 0), 0);
    return freed >= entry.content.length;
  }

  #delete(lists: readonly StoredKeyList[]): void {
    if (lists.length === 0) return;
    for (const { id } of lists) {
      this.#voided.add(id);
      this.#lists.delete(id);
    }
    this.#map.prune();
    this.#voided.clear();
    // A list may have been refused for lack of room.
    this.#map.reconsider();
  }

  #read(): ListReader {
    const { self, cluster, trust, clock, replication } = this.#options;
    const positions = [trust.takenFile.find(cluster()), this.#taken].flatMap((each) => each ?? []);
    return {
      member: self(),
      cluster: cluster(),
      signers: trust.trustedSigners,
      taken: positions.sort(compareLists).at(-1),
      wallMs: clock.wallMs(),
      isCurrent: ({ id, atMs }) =>
        this.#hasAllLists || replication.synced ||
        (atMs >= this.#startedAtMs && replication.isCurrent(this.#map.get(id)!)),
    };
  }

  async #afterSync(): Promise<boolean> {
    const before = this.#taken;
    this.#hasAllLists = true;
    await within(this.#takeInTurn(), FILE_WAIT_MS, this.#options.timers);
    return this.#taken !== before;
  }

  #takeInTurn(): Promise<void> {
    this.#lastReview = this.#lastReview.then(() => this.#takeAll());
    return this.#lastReview;
  }

  async #takeAll(): Promise<void> {
    if (this.#lists.size === 0) return;
    const { trust, log, onKeysChange } = this.#options;
    const before = digestSigners(trust.trustedSigners ?? []);
    try {
      while (!this.#timers.closed && this.#choose() !== undefined) await this.#takeNext();
      this.#failure = undefined;
    } catch (error) {
      const failure = errorText(error);
      if (failure !== this.#failure) log.write("error", "key_list_failed", failure);
      this.#failure = failure;
    }
    if (this.#timers.closed) return;
    this.#delete(listUndeleted([...this.#lists.values()], this.#read()));
    if (digestSigners(trust.trustedSigners ?? []) !== before) onKeysChange();
    this.#onReview();
    this.#cancelRetry();
    const pending = listPending([...this.#lists.values()], this.#read());
    if (pending.length === 0 && this.#failure === undefined) return;
    this.#cancelRetry = this.#timers.after(RETRY_MS, () => this.review());
  }

  #choose(): ListStep | undefined {
    return findNextStep([...this.#lists.values()], this.#read());
  }

  async #takeNext(): Promise<void> {
    const { trust, log } = this.#options;
    // Root may have removed the signer from the file without a reload.
    await trust.readKeysFile();
    const step = this.#choose();
    if (step === undefined || this.#timers.closed) return;
    const { id, signedBy, cluster } = step.list;
    await trust.writeKeysFile(step.signers, { signedBy, origin: this.#map.get(id)!.writer });
    this.#delete(step.voided);
    this.#taken = step.taken;
    const error = await this.#records.put(TAKEN_KEY, encodeMessage(POSITION, this.#taken));
    if (error !== undefined && !this.#timers.closed) {
      log.write("error", "store_failed", error.message);
    }
    await trust.takenFile.write({ ...step.taken, cluster });
  }
}

/** The cause and the remedy. Nobody has verified the list, so no remedy says to trust its keys. */
function describeObstacle(obstacle: ListObstacle, list: StoredKeyList): [string, string] {
  const again = 'run "gcheck keys trust FILE -sign KEYFILE" with the team\'s file';
  switch (obstacle) {
    case "other_cluster":
      return ["it is for another cluster", again];
    case "future":
      return ["it was signed in the future", "correct the clock of the member or of the signer"];
    case "untrusted_signer":
      return [
        `its signer, ${fingerprint(list.signedBy)}, is not trusted`,
        `${again} and a key that is trusted there, or copy that file over the member's trusted ` +
        "keys and reload the daemon",
      ];
  }
}
