/**
 * The members that a roll-out has drained: a replicated map by member. It is no silence, since a daemon
 * cannot sign one, and since a drain does not end by time.
 * @module
 */
import { REASON_MAX_BYTES } from "../base/limits.ts";
import {
  boolean,
  decodeMessage,
  encodeMessage,
  optional,
  row,
  text,
} from "../base/msgpack_codec.ts";
import { truncateUtf8 } from "../base/utf8.ts";
import type { ReplicatedMap } from "../cluster/replication/replicated_map.ts";
import type { Replication } from "../cluster/replication/replication.ts";
import type { Drain } from "../status/fleet_model.ts";
import { openMap } from "../cluster/replication/open_map.ts";

/** A drain as its member stores it. */
export interface StoredDrain extends Drain {
  /** Set until the time of `-drain` is over: the change has not started. */
  readonly isWaiting?: boolean;
}

const DRAIN = row<StoredDrain>({
  isChanging: boolean,
  failure: optional(text({ max: REASON_MAX_BYTES })),
  isWaiting: optional(boolean),
});

/** Decodes the value of an entry. Raises `WireError`. */
export function decodeDrain(value: Uint8Array): StoredDrain {
  return decodeMessage(value, { codec: DRAIN, what: "a drain" });
}

/** The drains that one node holds: only those of the members that it lists. Each keeps its own. */
export class Drains {
  readonly #map: ReplicatedMap;

  /** Opens the map. Raises `StoreError` and `WireError`. */
  constructor(replication: Pick<Replication, "map">, isMember: (name: string) => boolean) {
    this.#map = openMap(replication, "drains", decodeDrain, { needs: isMember });
  }

  /** The drain of a member; undefined if it is not drained. */
  of(name: string): StoredDrain | undefined {
    const value = this.#map.get(name)?.value;
    return value && decodeDrain(value);
  }

  /** Replaces or ends the drain of a member. Rejects with `StoreError` and `UsageError`. */
  async set(name: string, drain: StoredDrain | undefined): Promise<void> {
    const failure = drain?.failure && truncateUtf8(drain.failure, REASON_MAX_BYTES).text;
    const value = drain && encodeMessage(DRAIN, { ...drain, ...(failure && { failure }) });
    await this.#map.write(name, value);
  }

  /** Calls back with the name of a member whose drain has changed. */
  onChange(listener: (name: string) => void): void {
    this.#map.onChange(({ key }) => listener(key));
  }
}
