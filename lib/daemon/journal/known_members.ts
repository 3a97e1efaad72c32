/**
 * Saves the known members, like Serf's snapshot, so that a node can rejoin its cluster after a restart
 * without `-peers`. Saved members that the node does not find again count as failed.
 * @module
 */
import { sameAddress } from "../../base/address.ts";
import { KNOWN_MEMBERS_KEEP_MS, KNOWN_MEMBERS_MAX } from "../../base/limits.ts";
import type { Address, Log, Store, Timers } from "../../base/platform/runtime.ts";
import type { FormerMember, Member, SwimEvent } from "../../gossip/swim/types.ts";
import { bytesOf, numberOf, textOf } from "./columns.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";
import type { RunningTime } from "./running_time.ts";

/** Changes within this time are written together: when a large cluster starts there are many. */
const WRITE_DELAY_MS = 200;

export interface KnownMembersOptions {
  /** Opened with `JOURNAL_SCHEMA`. Closed by the caller. */
  readonly store: Store;
  /** Measures how long ago a member failed or was removed, whatever the wall clock does. */
  readonly runningTime: Pick<RunningTime, "nowMs" | "save">;
  /** Delays writes. */
  readonly timers: Timers;
  /** For write errors. */
  readonly log: Log;
  /** Name of this node, which is not saved. */
  readonly self: string;
  /** A failed member is kept for at least this time, which may be `Infinity`. Default 0. */
  readonly failedKeptMs?: number | undefined;
}

interface Known {
  readonly address: Address;
  /** Its metadata, with its tags. */
  readonly meta: Uint8Array;
  /**
   * When it failed or left, in running time. For a member that was alive at a restart, the time of that
   * restart.
   */
  readonly failedMs: number | undefined;
  /** Whether it has left the cluster. */
  readonly left: boolean;
  /** When it was removed from the member list, by the running time; undefined for a member. */
  readonly removedMs: number | undefined;
}

/**
 * The addresses and metadata of members in every state, also failed and left ones and members that do not run
 * gossipcheck, and of removed members for `KNOWN_MEMBERS_KEEP_MS`.
 */
export class KnownMembers {
  readonly #options: KnownMembersOptions;
  readonly #timers: TimerSet;
  readonly #known = new Map<string, Known>();
  /** The names of the removed members, which are evicted for new ones. */
  readonly #removed = new Set<string>();
  readonly #changed = new Set<string>();
  #waiting = false;

  /** Reads the saved members, which count as removed until they join again. Raises `StoreError`. */
  constructor(options: KnownMembersOptions) {
    this.#options = options;
    this.#timers = new TimerSet(options.timers);
    const nowMs = options.runningTime.nowMs();
    for (const row of options.store.query("SELECT * FROM known_member ORDER BY rowid")) {
      const name = textOf(row.name);
      const wasMember = row.removed_ms === null;
      const left = row.has_left === 1;
      const failedMs = row.failed_ms === null ? undefined : numberOf(row.failed_ms);
      this.#known.set(name, {
        address: { host: textOf(row.host), port: numberOf(row.port) },
        meta: bytesOf(row.meta),
        failedMs: failedMs ?? (wasMember ? nowMs : undefined),
        left,
        removedMs: wasMember ? nowMs : numberOf(row.removed_ms),
      });
      this.#removed.add(name);
      if (wasMember) this.#changed.add(name);
    }
    this.#deleteOld();
  }

  /** All saved addresses. */
  addresses(): Address[] {
    return Array.from(this.#known.values(), ({ address }) => address);
  }

  /**
   * The addresses of the members that were alive when this node was last in the cluster. Most other members
   * may have left for good. Call it before any of them joins.
   */
  lastAlive(): Address[] {
    return this.lastAliveNames().map((name) => this.#known.get(name)!.address);
  }

  /** The names of those members. */
  lastAliveNames(): string[] {
    // For a member that was alive at the restart, both times were set to the time of that restart.
    const found = [...this.#known].filter(([, { left, failedMs, removedMs }]) =>
      !left && failedMs !== undefined && failedMs === removedMs
    );
    return found.map(([name]) => name);
  }

  /** Records that the members of `lastAliveNames` that have not rejoined no longer count as last alive. */
  caughtUp(): void {
    for (const name of this.lastAliveNames()) this.#update(name, { removedMs: this.runningMs });
  }

  /** How long this node has run with its state, over all restarts. */
  get runningMs(): number {
    return this.#options.runningTime.nowMs();
  }

  /** The members before the restart, in any state. To be called before any of them joins. */
  former(): FormerMember[] {
    const nowMs = this.runningMs;
    return [...this.#known].flatMap(([name, { address, meta, failedMs, left }]) => {
      if (failedMs === undefined) return [];
      return [{
        name,
        address,
        meta,
        goneMs: Math.max(0, nowMs - failedMs),
        ...(left && { left }),
      }];
    });
  }

  /** Handles an event of the membership. To be called with every event. */
  notice(event: SwimEvent): void {
    switch (event.type) {
      case "member_forgotten":
        return this.#update(event.name, { removedMs: this.runningMs, failedMs: undefined });
      case "member_failed":
        return this.#update(event.member.name, { failedMs: this.runningMs });
      case "member_left":
        return this.#update(event.member.name, { left: true, failedMs: this.runningMs });
      case "member_joined":
        return this.#joined(event.member);
      case "member_updated": {
        const { name, state, meta } = event.member;
        const isDown = state === "dead" || state === "left";
        return isDown ? this.#update(name, { meta }) : this.#joined(event.member);
      }
    }
  }

  /** Hands the changes to the store. Later changes are not written. */
  close(): void {
    this.#timers.close();
    void this.#write();
  }

  #joined({ name, address, meta }: Member): void {
    if (name === this.#options.self) return;
    const before = this.#known.get(name);
    if (before === undefined && !this.#makeRoom()) return;
    const isKnown = before !== undefined && before.removedMs === undefined && !before.left &&
      before.failedMs === undefined && sameAddress(before.address, address) &&
      before.meta === meta;
    if (isKnown) return;
    this.#change(name, { address, meta, failedMs: undefined, left: false, removedMs: undefined });
  }

  #update(name: string, changes: Partial<Known>): void {
    const before = this.#known.get(name);
    if (before !== undefined) this.#change(name, { ...before, ...changes });
  }

  /** Evicts a removed member if the maximum is reached. Returns false if all are members. */
  #makeRoom(): boolean {
    if (this.#known.size < KNOWN_MEMBERS_MAX) return true;
    const [name] = this.#removed;
    if (name !== undefined) this.#delete(name);
    return name !== undefined;
  }

  #deleteOld(): void {
    const sinceMs = this.runningMs - KNOWN_MEMBERS_KEEP_MS;
    const failedSinceMs = this.runningMs - (this.#options.failedKeptMs ?? 0);
    for (const [name, { removedMs, failedMs }] of this.#known) {
      // A member that was failed at a restart counts as removed, but is still listed.
      if (failedMs !== undefined && failedMs > failedSinceMs) continue;
      if (removedMs !== undefined && removedMs < sinceMs) this.#delete(name);
    }
  }

  #delete(name: string): void {
    this.#known.delete(name);
    this.#removed.delete(name);
    this.#changed.add(name);
  }

  #change(name: string, known: Known): void {
    this.#known.set(name, known);
    if (known.removedMs === undefined) this.#removed.delete(name);
    else this.#removed.add(name);
    this.#changed.add(name);
    if (this.#waiting) return;
    this.#waiting = true;
    this.#timers.after(WRITE_DELAY_MS, () => {
      this.#waiting = false;
      this.#deleteOld();
      void this.#write();
    });
  }

  /** Writes the changes; if that fails, they are written with the next change. */
  async #write(): Promise<void> {
    const { store, log, runningTime } = this.#options;
    const changed = [...this.#changed];
    this.#changed.clear();
    const write = () => {
      changed.forEach((name) => this.#writeOne(name));
      runningTime.save();
    };
    const [error] = await store.commit([write], { lazy: true });
    if (error === undefined) return;
    for (const name of changed) this.#changed.add(name);
    log.write("error", "store_failed", error.message);
  }

  #writeOne(name: string): void {
    const { store } = this.#options;
    const known = this.#known.get(name);
    if (known === undefined) return store.run("DELETE FROM known_member WHERE name = ?", name);
    const { address: { host, port }, meta, failedMs, left, removedMs } = known;
    store.run(
      "INSERT OR REPLACE INTO known_member VALUES (?, ?, ?, ?, ?, ?, ?)",
      name,
      host,
      port,
      meta,
      failedMs ?? null,
      Number(left),
      removedMs ?? null,
    );
  }
}
