/**
 * One node's copy of a replicated map: the newest version of each key. A removal is a version too.
 * @module
 */
import { createHash } from "node:crypto";
import { equals } from "@std/bytes";
import { BoundedMap } from "../../base/bounded_map.ts";
import { UsageError } from "../../base/errors.ts";
import { REASON_MAX_BYTES } from "../../base/limits.ts";
import { decodeMessage, encodeMessage } from "../../base/msgpack_codec.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Log } from "../../base/platform/runtime.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import {
  encodeContent,
  ENTRY,
  type Entry,
  entryOf,
  following,
  isConcurrent,
  isNewer,
  nextContent,
  type Version,
} from "./entry.ts";
import type { Receipt } from "./methods.ts";

/** Maximum keys of a map, unless it has one for each member. */
export const KEYS_MAX = 3_000;
/** Maximum size of all entries of a map. */
const MAP_MAX_BYTES = 32 * 1024 * 1024;
/** Maximum keys of a map whose distrusted versions are remembered, and the largest value that is. */
const DISTRUSTED_MAX = 256;
const DISTRUSTED_VALUE_MAX_BYTES = 16 * 1024;

/** A version that a node has refused for its signature. A large value is replaced by an empty one. */
export interface DistrustedEntry
  extends Version, Pick<Entry, "collection" | "value" | "signature" | "writer"> {
  /** When it claims to have been written, in Unix milliseconds; 0 if it does not say. */
  readonly atMs: number;
}

/** The rules of one map. They should give the same answers on all nodes. */
export interface MapRules {
  /** The name of the collection; part of the protocol between nodes, and of the state. */
  readonly name: string;
  /** Maximum keys, removed ones included: `KEYS_MAX` at most, or `MEMBER_RECORDS_MAX` for names of members. */
  readonly maxKeys: number;
  /**
   * Whether operators write the entries: clients may read and write them, and a node with trusted
   * keys accepts only signed ones. Default: only the daemons write them.
   */
  readonly byOperators?: boolean;
  /** Why this node neither keeps nor forwards an entry, such as an invalid value. */
  refusal(entry: Entry): string | undefined;
  /** Why an entry may not be written here, such as a limit; entries from peers are not asked. */
  writeRefusal?(entry: Entry): string | undefined;
  /** Whether an entry is stored although the map is full, because it will make at least as much obsolete. */
  makesRoom?(entry: Entry): boolean;
  /** Whether an entry is no longer needed and is deleted everywhere. Default: all are kept. */
  isObsolete?(entry: Entry): boolean;
  /** Whether this node has a use for a key now. It deletes the others, and fetches them when it has. */
  needs?(key: string): boolean;
  /**
   * If the owner of the map merges concurrent versions itself: the value that holds for a key, which
   * clients read. It logs lost edits itself, and a client may raise `removals` to overrule all versions
   * that it does not know.
   */
  merged?(key: string): Uint8Array | undefined;
  /**
   * Called when this node has fetched this map and it is current, before it fetches the next map. If it resolves
   * with true, the node may now accept what it has refused, and begins the exchange again.
   */
  afterSync?(): Promise<boolean>;
}

/**
 * Called with a new version, with whether it was written on this node, and with the version that it
 * replaces if that is concurrent and has another value.
 */
export type ChangeListener = (entry: Entry, isLocal: boolean, lost?: Entry) => void;

/** Judges an operator's entry by the one that it replaces. */
export interface EntryGuard {
  /** Why a trusted entry may not replace `held`. */
  refusal(entry: Entry, held: Entry | undefined): string | undefined;
  /** Called when this node begins to hold an entry. */
  noteHeld(entry: Entry, replaced: Entry | undefined): void;
  /** Whether a held entry may have to yield to an older one that this node has not seen. */
  isProvisional(held: Entry): boolean;
}

/** What a map needs of its node. */
export interface MapHost {
  /** The name of this node. */
  readonly self: string;
  readonly records: Records;
  readonly log: Log;
  /** Why this node does not trust an operator's entry. */
  distrust(entry: Entry): string | undefined;
  guard?(): EntryGuard | undefined;
  /** Sends an entry that was written here to the other members. */
  spread(entry: Entry): void;
}

/** Reads and writes a replicated map. Get one from `Replication.map`. */
export class ReplicatedMap {
  readonly #rules: MapRules;
  readonly #host: MapHost;
  readonly #entries = new Map<string, Entry>();
  /** Why entries were refused, by hash, so that they are not fetched in every round. */
  readonly #refused: BoundedMap<string, string>;
  /** Why the senders of entries were not trusted, by hash. Another sender may still bring such an entry. */
  readonly #turnedAway = new BoundedMap<string, string>({ max: KEYS_MAX });
  /** By key: the last version of a peer that was refused for its signature. */
  readonly #distrusted = new BoundedMap<string, DistrustedEntry>({ max: DISTRUSTED_MAX });
  readonly #distrustListeners: (() => void)[] = [];
  /** The keys whose present versions the disk has refused. */
  readonly #unstored = new Set<string>();
  #trusted = new WeakMap<Entry, boolean>();
  readonly #listeners: ChangeListener[] = [];
  /** Changes wait for each other, so that the disk gets the versions of a key in their order. */
  #lastChange: Promise<unknown> = Promise.resolve();
  #digest: string | undefined;
  /** The size of the contents of all entries. */
  #bytes = 0;

  /** Reads the stored entries. Raises `StoreError` and `WireError`. */
  constructor(rules: MapRules, host: MapHost) {
    this.#rules = rules;
    this.#host = host;
    this.#refused = new BoundedMap({ max: Math.max(KEYS_MAX, rules.maxKeys) });
    for (const [key, bytes] of host.records.list()) {
      this.#set(key, decodeMessage(bytes, { codec: ENTRY, what: "a stored entry" }));
    }
  }

  /** The number of keys, removed ones included. */
  get size(): number {
    return this.#entries.size;
  }

  /** The newest version of a key, which may be a removal. */
  get(key: string): Entry | undefined {
    return this.#entries.get(key);
  }

  /** The version on which a client bases the next one, and whether that may overrule. */
  base(key: string): { readonly entry?: Entry; readonly mayOverrule?: boolean } {
    const held = this.get(key);
    const value = this.#rules.merged?.(key);
    const none = { collection: this.#rules.name, key, removals: 0, counter: 0, writer: key };
    const isHeld = value === undefined || (held?.value !== undefined && equals(held.value, value));
    const entry = isHeld ? held : entryOf(encodeContent({ ...held ?? none, value }));
    return { ...(entry && { entry }), ...(this.#rules.merged && { mayOverrule: true }) };
  }

  /** The newest version of each key, removals included. */
  entries(): Entry[] {
    return [...this.#entries.values()];
  }

  /** Whether clients may read and write this map. */
  get byOperators(): boolean {
    return this.#rules.byOperators ?? false;
  }

  /** What this node has made of a version. */
  receipt(version: Version): Receipt {
    const held = this.get(version.key);
    if (held?.hash === version.hash) return { state: "held" };
    if (!isNewer(version, held)) return { state: "replaced" };
    const reason = this.#refused.get(version.hash) ?? this.#turnedAway.get(version.hash);
    if (reason === undefined) return { state: "missing" };
    return { state: "refused", reason: truncateUtf8(reason, REASON_MAX_BYTES).text };
  }

  /** Calls back with each new version, from here or from a peer. */
  onChange(listener: ChangeListener): void {
    this.#listeners.push(listener);
  }

  /** Writes the next version of a key, unsigned; `undefined` removes the key. Rejects as `put`. */
  write(key: string, value: Uint8Array | undefined): Promise<Entry> {
    return this.#inTurn(() => this.#put(this.#next(key, value)));
  }

  /**
   * Writes as `write`, but the version takes effect on all nodes before it is durable here: for what
   * must be known even if the disk is full. It then still rejects, and the disk is tried again later.
   */
  announce(key: string, value: Uint8Array | undefined): Promise<Entry> {
    return this.#inTurn(async () => {
      const entry = this.#accept(this.#next(key, value));
      this.#apply(entry, true);
      this.#host.spread(entry);
      const error = await this.#store(entry);
      if (error === undefined) return entry;
      this.#unstored.add(key);
      throw error;
    });
  }

  /**
   * Writes an entry that a client of this node has made, and sends it to all members once it is
   * durable. Rejects with `UsageError` if it is refused or not the next version, and with `StoreError`.
   */
  put(entry: Entry): Promise<Entry> {
    return this.#inTurn(() => this.#put(entry));
  }

  /**
   * Takes an entry from a peer if it is newer. Resolves with whether this node holds it now.
   *
   * @param distrust why that peer is not trusted
   */
  merge(entry: Entry, distrust?: string): Promise<boolean> {
    return this.#inTurn(async () => {
      if (!this.lacks(entry)) return this.get(entry.key)?.hash === entry.hash;
      if (distrust !== undefined) return this.#turnAway(entry, distrust);
      if (!isNewer(entry, this.get(entry.key)) && !this.#yieldsTo(entry)) return false;
      const obsolete = this.#rules.isObsolete?.(entry) ?? false;
      const refusal = obsolete ? undefined : this.#refusal(entry);
      if (obsolete && this.#entries.has(entry.key) && this.#refusal(entry) === undefined) {
        // The older version must not outlive the one that replaced it.
        this.#apply(entry, false);
        this.prune();
        return false;
      }
      if (obsolete || refusal !== undefined) {
        this.#refused.set(entry.hash, refusal ?? "it has expired");
        if (refusal !== undefined) this.#logRefusal(entry, refusal);
        const isDistrusted = this.byOperators && (!this.trusts(entry) || this.#guardRefusal(entry));
        if (!obsolete && isDistrusted) this.#noteDistrust(entry);
        return false;
      }
      // A removal must take effect even if the disk is full.
      const error = await this.#store(entry);
      if (error !== undefined) {
        this.#host.log.write("error", "store_failed", error.message);
        this.#unstored.add(entry.key);
      }
      this.#apply(entry, false, this.#lostAgainst(entry));
      return true;
    });
  }

  /** As in `MapRules`. */
  async afterSync(): Promise<boolean> {
    return await this.#rules.afterSync?.() ?? false;
  }

  /** Whether a version that a peer holds is worth fetching. */
  lacks(version: Version): boolean {
    const held = this.get(version.key);
    const mayYield = held && held.hash !== version.hash && this.#guard?.isProvisional(held);
    return (isNewer(version, held) || !!mayYield) &&
      this.#refused.get(version.hash) === undefined && this.#rules.needs?.(version.key) !== false;
  }

  /** Whether this node still trusts an operator's entry that it holds: its keys may have changed. */
  trusts(entry: Entry): boolean {
    const trusted = this.#trusted.get(entry) ?? this.#host.distrust(entry) === undefined;
    this.#trusted.set(entry, trusted);
    return trusted;
  }

  /** The versions that this node has refused for their signatures, and that are newer than its own. */
  listDistrusted(): DistrustedEntry[] {
    return [...this.#distrusted.values()].filter((each) => isNewer(each, this.get(each.key)));
  }

  /** Calls back when `listDistrusted` has gained a version. */
  onDistrust(listener: () => void): void {
    this.#distrustListeners.push(listener);
  }

  /** As `reconsider`, after the trusted keys have changed. */
  reconsiderTrust(): void {
    this.#distrusted.clear();
    this.reconsider();
  }

  /** Judges refused entries again when peers offer them: call it after the rules have changed. */
  reconsider(): void {
    this.#trusted = new WeakMap();
    this.#refused.clear();
  }

  /** Equal on two nodes if they hold the same versions; empty if there are no entries. */
  get digest(): string {
    if (this.#entries.size === 0) return "";
    this.#digest ??= createHash("sha256")
      .update(this.entries().map(({ hash }) => hash).sort().join("")).digest("hex").slice(0, 24);
    return this.#digest;
  }

  /** Deletes the entries that are obsolete or not needed, and stores those that the disk has refused. */
  prune(): void {
    this.#storeAgain();
    for (const entry of this.#entries.values()) {
      if (!this.#rules.isObsolete?.(entry) && this.#rules.needs?.(entry.key) !== false) continue;
      this.#set(entry.key, undefined);
      void this.#host.records.put(entry.key, undefined, { lazy: true });
    }
  }

  #storeAgain(): void {
    if (this.#unstored.size === 0) return;
    void this.#inTurn(async () => {
      for (const key of this.#unstored) {
        const entry = this.get(key);
        if (entry !== undefined && await this.#store(entry) !== undefined) return;
        this.#unstored.delete(key);
      }
    });
  }

  #next(key: string, value: Uint8Array | undefined): Entry {
    const change = { collection: this.#rules.name, key, writer: this.#host.self };
    const content = nextContent(this.get(key), { ...change, ...(value && { value }) });
    return entryOf(encodeContent(content));
  }

  #inTurn<T>(change: () => Promise<T>): Promise<T> {
    const result = this.#lastChange.then(change);
    this.#lastChange = result.catch(() => {});
    return result;
  }

  /** A new entry of this node with its ancestors. Raises `UsageError` if it is refused. */
  #accept(written: Entry): Entry {
    const entry = following(this.get(written.key), written);
    const { counter, removals } = nextContent(this.get(entry.key), entry);
    const overrules = this.#rules.merged !== undefined && entry.removals === removals + 1;
    const refusal = entry.counter === counter && (entry.removals === removals || overrules)
      ? this.#refusal(entry) ?? this.#rules.writeRefusal?.(entry)
      : `${JSON.stringify(entry.key)} was changed meanwhile; try again`;
    if (refusal === undefined) return entry;
    const isUnsigned = entry.signature.length === 0 && refusal === this.#host.distrust(entry);
    throw new UsageError(refusal, { kind: isUnsigned ? "unsigned" : undefined });
  }

  async #put(written: Entry): Promise<Entry> {
    const entry = this.#accept(written);
    const error = await this.#store(entry);
    if (error !== undefined) throw error;
    this.#apply(entry, true);
    this.#host.spread(entry);
    return entry;
  }

  #refusal(entry: Entry): string | undefined {
    const { name } = this.#rules;
    if (entry.collection !== name) return `the entry belongs to ${entry.collection}, not ${name}`;
    const excess = this.#findExcess(entry);
    if (excess !== undefined && !this.#rules.makesRoom?.(entry)) return excess;
    return (this.byOperators
      ? this.#host.distrust(entry) ?? this.#guardRefusal(entry)
      : undefined) ??
      this.#rules.refusal(entry);
  }

  get #guard(): EntryGuard | undefined {
    return this.byOperators ? this.#host.guard?.() : undefined;
  }

  #guardRefusal(entry: Entry): string | undefined {
    return this.#guard?.refusal(entry, this.get(entry.key));
  }

  /** Whether the provisional version of a key could not have replaced this older one. */
  #yieldsTo(older: Entry): boolean {
    const yields = this.#guard?.refusal(this.get(older.key)!, older) !== undefined;
    if (!yields) this.#refused.set(older.hash, "a newer version replaces it");
    return yields;
  }

  #findExcess(entry: Entry): string | undefined {
    const { name, maxKeys } = this.#rules;
    if (!this.#entries.has(entry.key) && this.#entries.size >= maxKeys) {
      return `there are ${maxKeys} ${name} already, removed ones included; reuse a name`;
    }
    const bytes = this.#bytesWith(entry.key, entry);
    if (entry.value === undefined || bytes <= MAP_MAX_BYTES) return undefined;
    return `all ${name} would be ${bytes} bytes long; maximum ${MAP_MAX_BYTES}`;
  }

  #lostAgainst(winner: Entry): Entry | undefined {
    const held = this.get(winner.key);
    if (held === undefined || !this.byOperators || !isConcurrent(winner, held)) return undefined;
    const { collection, key, writer, value, counter: version } = held;
    if (value && winner.value ? equals(value, winner.value) : value === winner.value) {
      return undefined;
    }
    if (this.#rules.merged === undefined) {
      const fields = { collection, key, version, writer, winner: winner.writer };
      this.#host.log.write("warn", "edit_lost", "an edit lost against a concurrent one", fields);
    }
    return held;
  }

  #turnAway(entry: Entry, reason: string): false {
    if (this.byOperators && !this.#turnedAway.has(entry.hash)) this.#logRefusal(entry, reason);
    this.#turnedAway.set(entry.hash, reason);
    return false;
  }

  #noteDistrust(entry: Entry): void {
    const { collection, key, removals, counter, hash, signature, value, writer, author } = entry;
    const kept = value?.slice(0, value.length > DISTRUSTED_VALUE_MAX_BYTES ? 0 : value.length);
    const version = { key, removals, counter, hash, writer, atMs: author?.atMs ?? 0 };
    this.#distrusted.set(key, { ...version, collection, signature, ...(kept && { value: kept }) });
    for (const listener of this.#distrustListeners) listener();
  }

  #logRefusal({ collection, key, writer }: Entry, refusal: string): void {
    const message = `refused a replicated entry: ${refusal}`;
    this.#host.log.write("warn", "entry_refused", message, { collection, key, writer });
  }

  #store(entry: Entry): ReturnType<Records["put"]> {
    return this.#host.records.put(entry.key, encodeMessage(ENTRY, entry));
  }

  #bytesWith(key: string, entry: Entry | undefined): number {
    return this.#bytes - (this.get(key)?.content.length ?? 0) + (entry?.content.length ?? 0);
  }

  #set(key: string, entry: Entry | undefined): void {
    this.#bytes = this.#bytesWith(key, entry);
    if (entry === undefined) this.#entries.delete(key);
    else this.#entries.set(key, entry);
    this.#digest = undefined;
  }

  #apply(entry: Entry, isLocal: boolean, lost?: Entry): void {
    this.#guard?.noteHeld(entry, this.get(entry.key));
    this.#set(entry.key, entry);
    // An entry that was refused for a limit may fit after a removal.
    if (entry.value === undefined) this.reconsider();
    for (const listener of this.#listeners) listener(entry, isLocal, lost);
  }
}
