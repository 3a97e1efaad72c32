/**
 * Decides which control (the state that `pause`, `resume` and `run` write) is in effect for each schedule, so
 * that only `resume` ends a pause.
 *
 * A replicated map keeps the version with the highest write counter. That could be a `run` from a node that
 * did not know of a pause. So controls have their own order (`control_rank.ts`), and a second map stores a copy
 * of the control with the highest rank, including its signature. The version of that copy is the rank, so
 * replication keeps the right one. Every node derives the same copy from a control.
 * @module
 */
import {
  encodeContent,
  ENTRY,
  type Entry,
  entryOf,
  isNewer,
} from "../../gossip/replication/entry.ts";
import {
  type ChangeListener,
  KEYS_MAX,
  type MapRules,
  type ReplicatedMap,
} from "../../gossip/replication/replicated_map.ts";
import type { Replication } from "../../gossip/replication/replication.ts";
import { unlessMalformed } from "../../base/errors.ts";
import { decodeMessage, encodeMessage } from "../../base/msgpack_codec.ts";
import { encodeRank, outranks, readRank } from "./control_rank.ts";
import { CONTROLS } from "./definition.ts";

/** The name of the second map, which stores the copies. */
const RANKED = "schedule_ranked_controls";

/** The controls of all schedules on one node. */
export class Controls {
  readonly #written: ReplicatedMap;
  readonly #ranked: ReplicatedMap;
  /** By schedule: the newest control of the highest rank. */
  readonly #best = new Map<string, Entry>();
  #listener: ChangeListener = () => {};

  /** Opens the maps; `rules` are those of `CONTROLS`. Raises `StoreError` and `WireError`. */
  constructor(replication: Pick<Replication, "map">, rules: MapRules) {
    this.#ranked = replication.map({
      name: RANKED,
      maxKeys: KEYS_MAX,
      refusal: (copy) => {
        const control = fromRankedCopy(copy);
        if (control === undefined) return "it is not a copy of a control";
        return this.#written.trusts(control) ? rules.refusal(control) : "its signer is not trusted";
      },
    });
    const merged = (key: string) => this.get(key)?.value;
    this.#written = replication.map({ ...rules, byOperators: true, merged });
    for (const copy of this.#ranked.entries()) this.#adopt(fromRankedCopy(copy));
    for (const control of this.#written.entries()) this.#adopt(control);
    this.#ranked.onChange((copy) => {
      const control = fromRankedCopy(copy)!;
      const best = this.get(control.key);
      if (best !== undefined && !outranks(control, best)) return;
      this.#adopt(control);
      this.#listener(control, false);
    });
    this.#written.onChange((control, isLocal, lost) => {
      this.#adopt(control);
      this.#listener(control, isLocal, lost);
    });
  }

  /** The entry of the control that is in effect. */
  get(name: string): Entry | undefined {
    return this.#best.get(name);
  }

  /** Sets the one listener, which is called with an entry of `CONTROLS`. */
  onChange(listener: ChangeListener): void {
    this.#listener = listener;
  }

  /** Adopts a control unless a known one outranks it. */
  #adopt(control: Entry | undefined): void {
    if (control?.value === undefined || !isReadable(control)) return;
    const best = this.get(control.key);
    if (best !== undefined && outranks(best, control)) return;
    this.#best.set(control.key, control);
    const copy = toRankedCopy(control);
    const held = this.#ranked.get(control.key);
    const isHigher = isNewer({ ...copy, hash: "" }, held);
    if (isHigher && this.#written.trusts(control)) void this.#ranked.merge(copy);
  }
}

/** The controls of the highest rank. One may be in effect although `CONTROLS` has another version. */
export function listRankedControls(replication: Pick<Replication, "find">): Entry[] {
  return replication.find(RANKED)?.entries().flatMap((copy) => fromRankedCopy(copy) ?? []) ?? [];
}

function toRankedCopy(control: Entry): Entry {
  const { key, writer, content, signature } = control;
  const value = encodeMessage(ENTRY, entryOf(content, signature));
  return entryOf(
    encodeContent({ collection: RANKED, key, writer, value, ...encodeRank(readRank(control)) }),
  );
}

/** Extracts the control from a copy; undefined if `toRankedCopy` would not have produced this entry. */
function fromRankedCopy({ value = new Uint8Array(), hash }: Entry): Entry | undefined {
  return unlessMalformed(() => {
    const control = decodeMessage(value, { codec: ENTRY, what: "a control" });
    const isCopy = control.collection === CONTROLS && control.value &&
      toRankedCopy(control).hash === hash;
    return isCopy ? control : undefined;
  });
}

function isReadable(control: Entry): boolean {
  return unlessMalformed(() => readRank(control)) !== undefined;
}
