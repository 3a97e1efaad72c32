/**
 * Pauses and resumes a roll-out through any member. Only the origin controls a roll-out, so other members
 * forward the request to it.
 * @module
 */
import { BoundedMap } from "../../base/bounded_map.ts";
import { UsageError } from "../../base/errors.ts";
import { count, type Decoded, oneOf, optional, record, text } from "../../base/msgpack_codec.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import type { BatchId } from "../../model/id.ts";
import { BATCH_ID_TEXT } from "../../model/id_codec.ts";
import type { Random } from "../../base/platform/runtime.ts";
import type { ReplyTo } from "./protocol.ts";

/** Answers that an origin remembers. A caller repeats its request for a few seconds only. */
const ANSWERS_MAX = 256;

/** What to do with a roll-out. */
export interface Steer {
  readonly batchId: BatchId;
  readonly step: "pause" | "resume";
}

/** The answer of the origin. */
export type SteerAnswer = Decoded<typeof STEER_ANSWER>;
const STEER_ANSWER = record({
  /** Why nothing was done. */
  refusal: optional(text({ max: 1_000 })),
});

/** The nonce identifies a repeated request, which must not resume a roll-out that stopped again. */
export const STEER: Method<Steer & { readonly nonce: number }, SteerAnswer> = {
  name: "rollout.steer",
  request: record<Steer & { nonce: number }>({
    batchId: BATCH_ID_TEXT,
    step: oneOf(["pause", "resume"]),
    nonce: count(),
  }),
  response: STEER_ANSWER,
};

export interface SteeringOptions {
  /** The name of this node. */
  readonly self: () => string;
  readonly batches: Pick<Dissemination, "batch" | "steer">;
  readonly calls: PeerCalls;
  readonly random: Random;
}

/**
 * Pauses and resumes this node's roll-outs on request, and forwards its clients' requests to other origins.
 */
export class Steering {
  readonly #options: SteeringOptions;
  readonly #answers = new BoundedMap<number, SteerAnswer>({ max: ANSWERS_MAX });

  constructor(options: SteeringOptions) {
    this.#options = options;
    options.calls.serve(STEER, ({ nonce, ...request }) => {
      const answer = this.#answers.get(nonce) ?? this.#steerHere(request);
      this.#answers.set(nonce, answer);
      return answer;
    });
  }

  /** Pauses or resumes the roll-out of a batch that this node has seen. */
  async steer(request: Steer): Promise<ReplyTo<"pause">> {
    const { batches, calls, random, self } = this.#options;
    const { batchId, step } = request;
    const origin = batches.batch(batchId)?.origin.name ?? self();
    if (origin === self()) return replyOf(this.#steerHere(request));
    const nonce = Math.floor(random.next() * Number.MAX_SAFE_INTEGER);
    const result = await calls.call(origin, STEER, { ...request, nonce });
    if (result.ok) return replyOf(result.response);
    const message =
      `${origin}, which controls roll-out ${batchId}, does not answer the request to ` +
      `${step} it: check the results of the roll-out, and try again; cancel works without ${origin}`;
    return { type: "error", code: "busy", message };
  }

  #steerHere({ batchId, step }: Steer): SteerAnswer {
    try {
      this.#options.batches.steer(batchId, step);
      return {};
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      return { refusal: error.message };
    }
  }
}

function replyOf({ refusal }: SteerAnswer): ReplyTo<"pause"> {
  if (refusal === undefined) return { type: "done" };
  return { type: "error", code: "bad_request", message: refusal };
}
