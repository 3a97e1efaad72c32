/**
 * The alerts that an Alertmanager has not accepted, because it was down or has refused them. They are
 * stored, and their ends wait until Alertmanager has had the time to pass them on. So a problem that
 * begins and ends during an outage still notifies somebody, also if the sender restarts.
 * @module
 */
import { readRecord } from "../../runtime/records.ts";
import type { ChannelHost } from "./channel.ts";
import type { LabelSets } from "./label_changes.ts";
import { decodeFiring, labelKey, type LabelSet } from "../receivers/alertmanager.ts";

/** Maximum stored alerts. The further ones wait in memory only. */
const STORED_MAX = 1_000;
/** How long a late alert fires at least: twice the default of Alertmanager's `group_wait`. */
const LATE_ALERT_MS = 60_000;

/** The unposted alerts of one receiver. */
export class UnpostedAlerts {
  readonly #key: string;
  readonly #host: Pick<ChannelHost, "stored" | "clock">;
  readonly #sets: LabelSets;
  /** By the key of each alert that was posted late: from when it may end. */
  readonly #endsMs = new Map<string, number>();

  /** Reads the stored alerts. Raises `StoreError`. */
  constructor(receiver: string, host: Pick<ChannelHost, "stored" | "clock">) {
    const key = this.#key = `${receiver}/unposted`;
    this.#host = host;
    const sets = decodeFiring(new TextDecoder().decode(readRecord(host.stored, key)));
    this.#sets = new Map(sets.map((set) => [labelKey(set), set]));
  }

  /** The alerts by their keys. */
  get sets(): ReadonlyMap<string, LabelSet> {
    return this.#sets;
  }

  /** Whether the end of an alert may be posted. */
  mayEnd(key: string): boolean {
    const nowMs = this.#host.clock.nowMs();
    if (this.#sets.has(key) || nowMs < (this.#endsMs.get(key) ?? 0)) return false;
    this.#endsMs.delete(key);
    return true;
  }

  /** Alertmanager has not accepted these alerts. */
  add(sets: readonly (readonly [string, LabelSet])[]): void {
    const { size } = this.#sets;
    for (const [key, set] of sets) this.#sets.set(key, set);
    if (this.#sets.size > size) this.#store();
  }

  /** Alertmanager has accepted these alerts. */
  posted(keys: readonly string[]): void {
    const endMs = this.#host.clock.nowMs() + LATE_ALERT_MS;
    for (const key of keys) if (this.#sets.has(key)) this.#endsMs.set(key, endMs);
    this.drop(keys);
  }

  /** These alerts need not be posted any more. */
  drop(keys: readonly string[]): void {
    if (keys.filter((key) => this.#sets.delete(key)).length > 0) this.#store();
  }

  #store(): void {
    const sets = this.#sets.values().take(STORED_MAX).toArray();
    const bytes = sets.length > 0 ? new TextEncoder().encode(JSON.stringify(sets)) : undefined;
    void this.#host.stored.put(this.#key, bytes);
  }
}
