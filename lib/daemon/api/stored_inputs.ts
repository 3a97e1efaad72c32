/**
 * Input of commands that is too large for a batch. The client stores it at the origin in parts, the
 * batch names its SHA-256, and each member that runs the command fetches it.
 * @module
 */
import { concat } from "@std/bytes";
import { BoundedMap } from "../../base/bounded_map.ts";
import type { StoredInput } from "../../checks/check_type.ts";
import { HostError } from "../../base/errors.ts";
import { INPUT_KEEP_MS, INPUT_MAX_BYTES, INPUT_PART_BYTES } from "../../base/limits.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { optional, row } from "../../base/msgpack_codec.ts";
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

/**
 * Keeps inputs in memory until `INPUT_KEEP_MS` after each part's last use, and fetches inputs from other
 * origins.
 */
export class StoredInputs {
  readonly #calls: PeerCalls;
  readonly #timers: Timers;
  readonly #parts = new BoundedMap<string, { part: Uint8Array; cancel: () => void }>({
    max: PARTS_MAX,
  });

  constructor(calls: PeerCalls, timers: Timers) {
    this.#calls = calls;
    this.#timers = timers;
    calls.serve(FETCH_INPUT, (id) => {
      const part = this.#parts.get(keyOf(id))?.part;
      if (part !== undefined) this.put(id, part);
      return part;
    });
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
