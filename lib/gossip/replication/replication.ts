/**
 * Replicated maps: small collections that every node holds, such as schedules and silences.
 *
 * A new entry travels down a tree of the alive members in the order of their names. Anti-entropy
 * delivers the rest: a node compares digests with a peer when it starts, and with a random peer in
 * each round if it holds any entry. A cluster without entries sends nothing after its start.
 *
 * Invariants:
 * - Versions are ordered by their removals, their counters and their hashes, and never by clocks. All
 *   nodes therefore choose the same version.
 * - A removal is a version too, and wins against a concurrent edit.
 * - After a start, the maps may be out of date until `catch_up.ts` finds them current.
 * @module
 */
import { BoundedMap } from "../../base/bounded_map.ts";
import { MEMBER_RECORDS_MAX } from "../../base/cluster_size.ts";
import { withJitter } from "../../base/platform/backoff.ts";
import { askThroughDelegates, serveAsDelegate } from "../transport/delegated_calls.ts";
import type { PeerCalls } from "../transport/peer_calls.ts";
import type { OpenRecords } from "../../base/platform/records.ts";
import type { Log, Random, Timers } from "../../base/platform/runtime.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";
import { type Absence, CatchUp } from "./catch_up.ts";
import { findBucket, listDifferences, LISTED_VERSIONS_MAX, sumBuckets } from "./differences.ts";
import { type Entry, isNewer, type Version } from "./entry.ts";
import {
  COMPARE,
  DIFFERENCES,
  FETCH,
  PUSH,
  PUSH_RECEIPT,
  type Receipt,
  VERSIONS,
} from "./methods.ts";
import { type EntryGuard, KEYS_MAX, type MapRules, ReplicatedMap } from "./replicated_map.ts";
import { within } from "../../base/platform/on_abort.ts";

/** The entries of a map are stored in the collection of records with this prefix and the map's name. */
export const REPLICA_PREFIX = "replica.";
/** Time between two rounds of anti-entropy. Lower fills a gap sooner, and costs two packets a round. */
export const SYNC_ROUND_MS = 10_000;
/** The first pause before that, doubled until this node has caught up. */
const FIRST_ROUND_MS = 500;
/** The longest pause until then. */
const CATCH_UP_ROUND_MS = 2_000;
/** Children of a node in the tree. */
const FAN_OUT = 4;
/** Members of one subtree that are tried as its root, and peers that `sync` tries. */
const ATTEMPTS = 3;
/** A member that lacks an entry is asked again after each of these pauses: the push may be under way. */
const PUSH_PAUSES_MS = [10, 20, 40, 80, 160, 320];
/** How long the lower levels of the tree may still push an entry after this node's own pushes. */
const SUBTREE_PUSH_MS = PUSH_PAUSES_MS.reduce((sum, pauseMs) => sum + pauseMs);
/** From this size on, sending an entry twice costs more than waiting for its push. */
const LARGE_ENTRY_BYTES = 16 * 1024;
/** How long the read of a client waits for one peer. */
const REFRESH_PAUSE_MS = 500;
/** From this many keys on, two nodes compare sums and do not list all versions. */
const LARGE_MAP_KEYS = 256;

/** How the copy of a peer compares with that of this node. */
interface Comparison {
  /** The peer's versions that may differ. */
  readonly theirs: readonly Version[];
  /** Whether `theirs` has the peer's version of a key, if the peer holds one. */
  readonly covers: (key: string) => boolean;
}

export interface ReplicationOptions {
  /** The name of this node. */
  readonly self: string;
  /** The names of the alive members other than this node. */
  readonly alive: () => readonly string[];
  /** The names of the maps, in the order in which they are exchanged. Others come before these. */
  readonly order?: readonly string[];
  /** Why this node does not trust an operator's entry. Default: it trusts all. */
  readonly distrust?: (entry: Entry) => string | undefined;
  /** Called after a new version of an operator's entry. */
  readonly onOperatorEntry?: () => void;
  /** What this node knew of the members when it went down. Default: it knew none. */
  readonly absence?: Absence;
  readonly calls: PeerCalls;
  readonly records: OpenRecords;
  readonly timers: Timers;
  readonly random: Pick<Random, "next">;
  readonly log: Log;
}

/** The replicated maps of one node. Open all maps in the turn of the event loop that creates it. */
export class Replication {
  readonly #options: ReplicationOptions;
  readonly #timers: TimerSet;
  readonly #maps = new Map<string, ReplicatedMap>();
  readonly #catchUp: CatchUp;
  /** The hashes of the large entries that this node has sent down the tree, until they should have arrived. */
  readonly #pushing = new Set<string>();
  /** The hashes of the entries that were written since this node's start, until it has caught up. */
  readonly #fresh = new BoundedMap<string, true>({ max: KEYS_MAX });
  #hasFetched = false;
  #guard: EntryGuard | undefined;

  constructor(options: ReplicationOptions) {
    this.#options = options;
    this.#timers = new TimerSet(options.timers);
    const { calls, self } = options;
    this.#catchUp = new CatchUp({
      ...options,
      timers: this.#timers,
      peers: () => this.#peers(),
      fetch: (peer, isCurrent) => this.#syncWith(peer, isCurrent),
    });
    calls.serve(
      COMPARE,
      (digests) =>
        digests.filter(({ name, digest }) => (this.#maps.get(name)?.digest ?? digest) !== digest)
          .map(({ name }) => name),
    );
    const entries = (name: string) => this.#maps.get(name)?.entries() ?? [];
    calls.serve(VERSIONS, (name) => firstListed(entries(name)));
    calls.serve(DIFFERENCES, (request) => listDifferences(entries(request.name), request));
    calls.serve(FETCH, ({ name, key }) => this.#maps.get(name)?.get(key));
    calls.serve(PUSH, async ({ entry, last }, _from, distrust) => {
      // Only a new entry travels down the tree. Anti-entropy sends no `last`.
      if (last !== undefined && !distrust) this.#noteFresh(entry);
      const holds = await this.#maps.get(entry.collection)?.merge(entry, distrust) ?? false;
      if (holds && last !== undefined && last > self) {
        this.#push(entry, this.#peers().filter((name) => name > self && name <= last));
      }
      return holds;
    });
    calls.serve(PUSH_RECEIPT, (version) =>
      this.#maps.get(version.name)?.receipt(version) ??
        { state: "refused", reason: `its version has no ${version.name}` } as const);
    serveAsDelegate(calls, PUSH_RECEIPT, async (member, version) => {
      const receipt = await this.#askReceipt(member, version, PUSH_PAUSES_MS);
      return receipt?.state === "missing" ? undefined : receipt;
    });
    this.#scheduleRound(FIRST_ROUND_MS);
  }

  /** Whether this node holds all that was written while it was down, or has given up (`catch_up.ts`). */
  get synced(): boolean {
    return this.#catchUp.isCurrent;
  }

  /** Present until this node is `synced`, and resolves then. */
  get catchingUp(): Promise<void> | undefined {
    return this.synced ? undefined : this.#catchUp.ended;
  }

  /** As in `CatchUp`. It is meaningful only until this node is `synced`. */
  get hasMajority(): boolean {
    return this.#catchUp.hasMajority;
  }

  /** Whether an entry cannot have been replaced while this node was down: it is newer, or the node is `synced`. */
  isCurrent(entry: Entry): boolean {
    return this.synced || this.#fresh.get(entry.hash) === true;
  }

  /** Whether this node holds any entry of an operator, which may be a removal. */
  get hasOperatorEntries(): boolean {
    return this.#maps.values().some((map) => map.byOperators && map.size > 0);
  }

  /** The entries of all maps that operators write, removals included. */
  listOperatorEntries(): Entry[] {
    return [...this.#maps.values()].flatMap((map) => map.byOperators ? map.entries() : []);
  }

  /** Opens a map with its stored entries. Raises `StoreError` and `WireError`. */
  map(rules: MapRules): ReplicatedMap {
    const { self, records, log, distrust = () => undefined } = this.#options;
    const spread = (entry: Entry) => this.#push(entry, this.#peers());
    const guard = () => this.#guard;
    const host = {
      self,
      log,
      spread,
      distrust,
      guard,
      records: records(REPLICA_PREFIX + rules.name),
    };
    const map = new ReplicatedMap(rules, host);
    if (rules.byOperators) map.onChange(() => this.#options.onOperatorEntry?.());
    map.onChange((entry, isLocal) => isLocal && this.#noteFresh(entry));
    this.#maps.set(rules.name, map);
    return map;
  }

  /** Sets the one guard of all maps that operators write. */
  setGuard(guard: EntryGuard): void {
    this.#guard = guard;
  }

  /** The open map of a collection. */
  find(name: string): ReplicatedMap | undefined {
    return this.#maps.get(name);
  }

  /** Judges refused entries again when peers offer them: call it after the trusted keys changed. */
  reconsider(): void {
    for (const map of this.#maps.values()) map.reconsiderTrust();
  }

  /** Asks a member for its receipt of an entry, which it is sent if it lacks it; `undefined` if it does not answer. */
  async confirm(member: string, entry: Entry): Promise<Receipt | undefined> {
    const version = { ...entry, name: entry.collection };
    const pausesMs = this.#pushing.has(entry.hash) ? PUSH_PAUSES_MS : [];
    const receipt = await this.#askReceipt(member, version, pausesMs);
    if (receipt?.state !== "missing") return receipt;
    // A new entry goes to the member as to a leaf of the tree.
    const leaf = this.#fresh.get(entry.hash) && { last: member };
    await this.#options.calls.call(member, PUSH, { entry, ...leaf });
    return await this.#askReceipt(member, version, []);
  }

  /** Takes a member's entry of one key, if that member answers and its entry is newer. */
  async pull(member: string, { name, key }: { name: string; key: string }): Promise<void> {
    const fetched = await this.#options.calls.call(member, FETCH, { name, key });
    if (fetched.ok && fetched.response) {
      await this.#maps.get(name)?.merge(fetched.response, fetched.distrust);
    }
  }

  /** The receipts that delegates get of many members. Call `confirm` for the others. */
  async receipts(
    members: readonly string[],
    entry: Entry,
    signal: AbortSignal,
  ): Promise<Map<string, Receipt>> {
    const receipts = new Map<string, Receipt>();
    await askThroughDelegates(members, {
      calls: this.#options.calls,
      method: PUSH_RECEIPT,
      request: () => ({ ...entry, name: entry.collection }),
      onResponse: (member, receipt) => receipts.set(member, receipt),
      signal,
    });
    return receipts;
  }

  /** Exchanges entries with a random peer now. Resolves with false if there is none that answers. */
  async sync(attempts: number = ATTEMPTS): Promise<boolean> {
    const peers = this.#peers();
    for (let left = attempts; left > 0 && peers.length > 0; left--) {
      const [peer] = peers.splice(Math.floor(this.#options.random.next() * peers.length), 1);
      if (await this.#catchUp.fetch(peer!)) {
        this.#hasFetched = true;
        return this.#hasFetched;
      }
    }
    return false;
  }

  /**
   * As `sync`, before a client reads an entry. A peer that has just crashed must not use up the client's
   * time, so a further one is asked after each `REFRESH_PAUSE_MS`. A node that is current does not wait
   * for the last of them.
   */
  async refresh(): Promise<void> {
    const peers = this.#peers();
    const fetched = Promise.withResolvers<void>();
    const asked: Promise<void>[] = [];
    let isFetched = false;
    while (!isFetched && asked.length < ATTEMPTS && peers.length > 0) {
      const [peer] = peers.splice(Math.floor(this.#options.random.next() * peers.length), 1);
      const asking = this.#catchUp.fetch(peer!).then((hasAnswered) => {
        if (!hasAnswered) return;
        isFetched = true;
        this.#hasFetched = true;
        fetched.resolve();
      });
      asked.push(asking);
      await within(Promise.race([asking, fetched.promise]), REFRESH_PAUSE_MS, this.#options.timers);
    }
    if (isFetched) return;
    const ended = Promise.race([Promise.all(asked), fetched.promise]);
    await (this.synced ? within(ended, REFRESH_PAUSE_MS, this.#options.timers) : ended);
  }

  /** Ends anti-entropy. */
  close(): void {
    this.#timers.close();
  }

  /** Asks again after each pause while the member lacks the version; `undefined` if it does not answer. */
  async #askReceipt(
    member: string,
    version: Version & { readonly name: string },
    [pauseMs, ...laterMs]: readonly number[],
  ): Promise<Receipt | undefined> {
    const { calls, timers } = this.#options;
    const asked = await calls.call(member, PUSH_RECEIPT, version);
    if (!asked.ok) return undefined;
    if (asked.response.state !== "missing" || pauseMs === undefined) return asked.response;
    await new Promise<void>((resolve) => timers.after(pauseMs, resolve));
    return await this.#askReceipt(member, version, laterMs);
  }

  #noteFresh({ collection, hash }: Entry): void {
    if (this.synced) this.#fresh.clear();
    else if (this.#maps.get(collection)?.byOperators) this.#fresh.set(hash, true);
  }

  #peers(): string[] {
    const { alive, calls } = this.#options;
    return this.#timers.closed ? [] : alive().filter((name) => calls.supports(name));
  }

  #scheduleRound(delayMs: number): void {
    this.#timers.after(withJitter(delayMs, this.#options.random), async () => {
      const maps = [...this.#maps.values()];
      for (const map of maps) map.prune();
      const wanted = this.synced && this.#hasFetched
        ? maps.some(({ size }) => size > 0)
        : maps.length > 0;
      if (wanted) await this.sync(1);
      this.#scheduleRound(this.synced ? SYNC_ROUND_MS : Math.min(2 * delayMs, CATCH_UP_ROUND_MS));
    });
  }

  async #syncWith(peer: string, isCurrent: boolean): Promise<boolean> {
    const digests = Array.from(this.#maps, ([name, { digest }]) => ({ name, digest }));
    const compared = await this.#options.calls.call(peer, COMPARE, digests);
    if (!compared.ok) return false;
    const { order = [] } = this.#options;
    const maps = [...this.#maps].sort(([a], [b]) => order.indexOf(a) - order.indexOf(b));
    for (const [name, map] of maps) {
      if (!compared.response.includes(name)) continue;
      if (!await this.#syncMap(peer, name, map)) return false;
      if (isCurrent && await map.afterSync()) return await this.#syncWith(peer, isCurrent);
    }
    return true;
  }

  /** Fetches the newer entries of a peer, then sends it those that it lacks. */
  async #syncMap(peer: string, name: string, map: ReplicatedMap): Promise<boolean> {
    const { calls } = this.#options;
    const comparison = await this.#compare(peer, name, map);
    if (comparison === undefined) return false;
    for (const version of comparison.theirs) {
      if (!map.lacks(version)) continue;
      const fetched = await calls.call(peer, FETCH, { name, key: version.key });
      if (!fetched.ok) return false;
      if (fetched.response !== undefined) await map.merge(fetched.response, fetched.distrust);
      if (fetched.distrust !== undefined) break;
    }
    const theirs = new Map(comparison.theirs.map((version) => [version.key, version]));
    for (const entry of map.entries()) {
      if (!comparison.covers(entry.key) || !isNewer(entry, theirs.get(entry.key))) continue;
      const pushed = await calls.call(peer, PUSH, { entry });
      if (!pushed.ok) break;
    }
    return true;
  }

  /** Resolves with `undefined` if the peer does not answer. */
  async #compare(peer: string, name: string, map: ReplicatedMap): Promise<Comparison | undefined> {
    const { calls } = this.#options;
    if (map.size < LARGE_MAP_KEYS) {
      const listed = await calls.call(peer, VERSIONS, name);
      if (!listed.ok) return undefined;
      const theirs = listed.response;
      if (theirs.length < LISTED_VERSIONS_MAX) return { theirs, covers: () => true };
    }
    const sums = sumBuckets(map.entries());
    const theirs: Version[] = [];
    const differing = new Set<number>();
    while (theirs.length <= MEMBER_RECORDS_MAX) {
      const request = { name, sums, after: theirs.at(-1)?.key };
      const page = await calls.call(peer, DIFFERENCES, request);
      if (!page.ok) break;
      const { versions, buckets, more } = page.response;
      theirs.push(...versions);
      for (const bucket of buckets) differing.add(bucket);
      if (more && versions.length > 0) continue;
      const covers = (key: string) => differing.has(findBucket(key, sums.length));
      return { theirs, covers };
    }
    return undefined;
  }

  /** Divides members into subtrees, and sends an entry to the first member of each. */
  #push(entry: Entry, members: string[]): void {
    members.sort();
    const size = Math.ceil(members.length / FAN_OUT);
    const pushes: Promise<void>[] = [];
    for (let start = 0; start < members.length; start += size) {
      pushes.push(this.#pushToSubtree(entry, members.slice(start, start + size)));
    }
    if (entry.content.length < LARGE_ENTRY_BYTES) return;
    this.#pushing.add(entry.hash);
    void Promise.all(pushes).then(() =>
      this.#timers.after(SUBTREE_PUSH_MS, () => this.#pushing.delete(entry.hash))
    );
  }

  /** If the first member does not answer, or refuses the entry, the next one takes its place. */
  async #pushToSubtree(entry: Entry, members: readonly string[]): Promise<void> {
    const last = members.at(-1)!;
    for (const member of members.slice(0, ATTEMPTS)) {
      const pushed = await this.#options.calls.call(member, PUSH, { entry, last });
      if (pushed.ok && pushed.response) return;
    }
  }
}

/** The versions that fit in one response; values matter more than removals. */
function firstListed(entries: Entry[]): Entry[] {
  if (entries.length <= LISTED_VERSIONS_MAX) return entries;
  return entries.sort((a, b) => Number(!a.value) - Number(!b.value)).slice(0, LISTED_VERSIONS_MAX);
}
