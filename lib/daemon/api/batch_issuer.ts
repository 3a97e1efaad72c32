/**
 * Validates the batches of clients, submits them, and waits until they are durable.
 * @module
 */
import { type Batch, decodeBatchContent } from "../../model/batch.ts";
import { decodeBody } from "../../model/body.ts";
import { type BatchId, issueTimeOf } from "../../model/id.ts";
import { changesHost } from "../../checks/effects.ts";
import type { Precedence } from "../../model/precedence.ts";
import type { Target } from "../../model/target.ts";
import type { Order } from "../../model/order.ts";
import type { ReplyOf, Request } from "./protocol.ts";
import {
  BusyError,
  GossipcheckError,
  RefusedError,
  StoreError,
  UsageError,
  WireError,
} from "../../base/errors.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import type { Submission } from "../../gossip/batches/types.ts";
import { KEY_OPERATION_EXPIRES_MS } from "../../base/limits.ts";
import type { KeyChanges } from "../network/key_changes.ts";

export interface BatchIssuerOptions {
  readonly batches: Pick<Dissemination, "submit">;
  /** The precedence of the next batch that changes hosts. */
  readonly precedence: () => Precedence;
  /** Whether too many batches that change hosts are queued on this node. */
  readonly isQueueFull: () => boolean;
  /** Validates key operations. */
  readonly keys: Pick<KeyChanges, "refusal" | "latest">;
}

/** Issues the batches of this node's clients. */
export class BatchIssuer {
  readonly #options: BatchIssuerOptions;
  /** Callbacks for batches that are not durable yet; called on issue, or with why it failed. */
  readonly #issuing = new Map<BatchId, (failure: string | undefined) => void>();
  #stopping = false;

  constructor(options: BatchIssuerOptions) {
    this.#options = options;
  }

  /** Submits a batch, or says why not. */
  submit(request: Request<"check">): Batch | ReplyOf<"error"> {
    if (this.#stopping) {
      return { type: "error", code: "busy", message: "this daemon is stopping; try another one" };
    }
    const { type: _, wait: _wait, follow: _follow, ...submission } = request;
    try {
      return this.#options.batches.submit({ ...submission, ...this.#validate(request) });
    } catch (error) {
      const { message } = error instanceof Error ? error : { message: "" };
      if (error instanceof BusyError) return { type: "error", code: "busy", message };
      const kind = error instanceof GossipcheckError && error.kind && { kind: error.kind };
      if (error instanceof RefusedError) {
        return { type: "error", code: "refused", message, ...kind };
      }
      if (error instanceof UsageError || error instanceof WireError) {
        return { type: "error", code: "bad_request", message, ...kind };
      }
      throw error;
    }
  }

  /** Resolves when the batch is issued. Rejects with `StoreError` if it could not be stored. */
  async untilIssued(batchId: BatchId): Promise<void> {
    const failure = await new Promise<string | undefined>((resolve) => {
      this.#issuing.set(batchId, resolve);
    });
    if (failure !== undefined) throw new StoreError(failure);
  }

  /** To be called when a batch is durable, or with the reason why its client cannot rely on that. */
  issued(batchId: BatchId, failure: string | undefined): void {
    this.#issuing.get(batchId)?.(failure);
    this.#issuing.delete(batchId);
  }

  /** To be called if the journal could not store a batch, as on a full disk. */
  notStored(batchId: BatchId, reason: string): void {
    const remedy = 'another member can send it, and "gcheck run" from there still runs on this one';
    this.issued(batchId, `the batch was not sent: ${reason}; ${remedy}`);
  }

  /** Refuses new batches from now on. */
  stop(): void {
    this.#stopping = true;
  }

  /** Answers the clients whose batches are not recorded yet. To be called after `stop`. */
  close(): void {
    for (const batchId of [...this.#issuing.keys()]) {
      const stops =
        "the daemon is stopping before the batch is stored on disk: it may still send the batch, even " +
        `after a restart; to prevent that, run "gcheck cancel ${batchId}"`;
      this.issued(batchId, stops);
    }
  }

  /**
   * Validates a batch before it is issued, so that nodes never receive a batch that they cannot decode.
   * Returns its position in the order of batches: a precedence, or for a key operation the id that it
   * follows.
   *
   * Raises `WireError` and `BusyError`. Raises `UsageError` for a key operation that is not for all members,
   * or that would not count as the newest.
   */
  #validate(
    { order, limit, rollout }: Request<"check">,
  ): Pick<Submission, "after" | "precedence"> {
    const { body, target, expiresInMs, id } = sentBatch(order);
    const sent = decodeBody(body);
    if (changesHost(sent)) {
      if (!this.#options.isQueueFull()) return { precedence: this.#options.precedence() };
      throw new BusyError(
        "too many batches are queued on this member; send this one again in a moment",
      );
    }
    if (sent.type !== "keys") return {};
    const { keys } = this.#options;
    const refusal = keys.refusal();
    if (refusal !== undefined) throw new UsageError(refusal);
    const isForAll = Object.keys(target).length === 0 && limit === undefined &&
      rollout === undefined;
    if (!isForAll || expiresInMs !== KEY_OPERATION_EXPIRES_MS) {
      throw new UsageError(
        `a key operation must be for all members at once and expire after ${KEY_OPERATION_EXPIRES_MS} ms`,
      );
    }
    const { latest } = keys;
    if (sent.operation.type === "list" || latest === undefined) return {};
    if (id === undefined || id > latest) return { after: latest };
    throw new UsageError(
      "an earlier key operation was signed by a clock that is ahead of yours: synchronize the clocks, " +
        `and sign this one again after ${new Date(issueTimeOf(latest)).toISOString()}`,
    );
  }
}

/** The fields of a batch that the daemon validates. */
function sentBatch(order: Order): {
  readonly body: Uint8Array;
  readonly target: Target;
  readonly expiresInMs: number;
  /** Absent if this node is to issue it. */
  readonly id?: BatchId;
} {
  if (order.type === "unsigned") return order;
  const { id, body, target, issuedAtMs, expiresAtMs } = decodeBatchContent(order.content);
  return { id, body, target, expiresInMs: expiresAtMs === 0 ? 0 : expiresAtMs - issuedAtMs };
}
