/**
 * Input of commands that is too large for a batch, or private. The client stores it at the origin in parts,
 * the batch names its SHA-256, and each member that runs the command fetches it.
 * @module
 */
import { concat } from "@std/bytes";
import { BoundedMap } from "../../base/bounded_map.ts";
import type { StoredInput } from "../../checks/check_type.ts";
import { findStoredInput } from "../../checks/probes/command_input.ts";
import type { Check } from "../../model/check.ts";
import { HostError } from "../../base/errors.ts";
import {
  INPUT_IN_BATCH_MAX_BYTES,
  INPUT_KEEP_MS,
  INPUT_MAX_BYTES,
  INPUT_PART_BYTES,
} from "../../base/limits.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { optional, row } from "../../base/msgpack_codec.ts";
import type { BatchId } from "../../model/id.ts";
import { readRecord, type Records } from "../../base/platform/records.ts";
import type { Timers } from "../../base/platform/runtime.ts";
import type { Request } from "./protocol.ts";
import { REQUESTS } from "./requests.ts";

/** Names one part of an input. */
export type InputPartId = Pick<Request<"put_input">, "sha256" | "index">;

/** Maximum parts that an origin stores: enough for 16 inputs of maximum size. */
const PARTS_MAX = 16 * INPUT_MAX_BYTES / INPUT_PART_BYTES;
/** All members fetch at once, so a part may wait long at the origin. */
const FETCH_TIMEOUT_MS = 30_000;
const FETCH_ATTEMPTS = 5;

const PUT_INPUT = REQUESTS.put_input.fields;

/** Fetches a part. The response is empty if the origin does not have it. */
export const FETCH_INPUT: Method<InputPartId, Uint8Array | undefined> = {
  name: "input.fetch",
  request: row<InputPartId>({ sha256: PUT_INPUT.sha256, index: PUT_INPUT.index }),
  response: optional(PUT_INPUT.part),
};

export interface StoredInputsOptions {
  readonly calls: PeerCalls;
  readonly timers: Timers;
  readonly records: Records;
  /** Whether this node still remembers a batch whole. */
  readonly hasBatch: (batchId: BatchId) => boolean;
}

/**
 * Keeps inputs in memory until `INPUT_KEEP_MS` after each part's last use, and fetches inputs from other
 * origins. An input that would fit in its batch is also stored for as long as that batch.
 */
export class StoredInputs {
  readonly #calls: PeerCalls;
  readonly #timers: Timers;
  readonly #records: Records;
  readonly #hasBatch: (batchId: BatchId) => boolean;
  /** The keys of `#records`: a batch id, a space, and the key of a part. */
  readonly #stored = new Set<string>();
  readonly #parts = new BoundedMap<string, { part: Uint8Array; cancel: () => void }>({
    max: PARTS_MAX,
  });

  /** Raises `StoreError`. */
  constructor({ calls, timers, records, hasBatch }: StoredInputsOptions) {
    this.#calls = calls;
    this.#timers = timers;
    this.#records = records;
    this.#hasBatch = hasBatch;
    for (const [key] of records.list()) this.#stored.add(key);
    this.prune();
    calls.serve(FETCH_INPUT, (id) => {
      const part = this.#parts.get(keyOf(id))?.part;
      if (part !== undefined) this.put(id, part);
      return part ?? this.#readStored(id);
    });
  }

  /** Stores the inputs of a batch of this node, so that a member that is down can get them after a restart. */
  keep(batchId: BatchId, checks: readonly Check[]): void {
    for (const { fields } of checks) {
      const input = findStoredInput(fields.stdin);
      if (input !== undefined) this.#store(batchId, input);
    }
  }

  #store(batchId: BatchId, { sha256, size }: StoredInput): void {
    if (size > INPUT_IN_BATCH_MAX_BYTES) return;
    for (let index = 0; index * INPUT_PART_BYTES < size; index++) {
      const key = keyOf({ sha256, index });
      const part = this.#parts.get(key)?.part;
      if (part === undefined) return;
      this.#stored.add(`${batchId} ${key}`);
      void this.#records.put(`${batchId} ${key}`, part);
    }
    this.prune();
  }

  /** Deletes the stored inputs whose batches have expired or were evicted. */
  prune(): void {
    for (const key of this.#stored) {
      if (this.#hasBatch(key.split(" ")[0] as BatchId)) continue;
      this.#stored.delete(key);
      void this.#records.put(key, undefined, { lazy: true });
    }
  }

  #readStored(id: InputPartId): Uint8Array | undefined {
    const key = this.#stored.values().find((each) => each.endsWith(` ${keyOf(id)}`));
    return key === undefined ? undefined : readRecord(this.#records, key);
  }

  /** Stores a part; evicts the least recently used one if there are too many. */
  put(id: InputPartId, part: Uint8Array): void {
    const key = keyOf(id);
    this.#parts.get(key)?.cancel();
    const cancel = this.#timers.after(INPUT_KEEP_MS, () => this.#parts.delete(key));
    this.#parts.setAndEvict(key, { part, cancel })?.[1].cancel();
  }

  /** Fetches an input; the caller must verify its digest. Rejects with `HostError`. */
  async fetch(
    origin: string,
    { sha256, size }: StoredInput,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const parts: Uint8Array[] = [];
    for (let index = 0; index * INPUT_PART_BYTES < size; index++) {
      parts.push(await this.#fetchPart(origin, { sha256, index }, signal));
    }
    return concat(parts);
  }

  async #fetchPart(origin: string, id: InputPartId, signal: AbortSignal): Promise<Uint8Array> {
    for (let attempt = 0; attempt < FETCH_ATTEMPTS && !signal.aborted; attempt++) {
      const result = await this.#calls.call(origin, FETCH_INPUT, id, FETCH_TIMEOUT_MS);
      if (!result.ok) continue;
      if (result.response !== undefined) return result.response;
      throw new HostError(`not started: ${origin} no longer has the input; send it again`);
    }
    throw new HostError(`not started: ${origin}, which has the input, did not answer`);
  }
}

function keyOf({ sha256, index }: InputPartId): string {
  return `${sha256}/${index}`;
}
