/**
 * The state of all receivers. Summaries include only receivers with a problem, so the senders are asked
 * directly.
 * @module
 */
import { list, record } from "../../base/msgpack_codec.ts";
import { askEach } from "../../gossip/transport/parallel_calls.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import type { ReceiverSendersRecord, ReceiverState } from "../../model/views/receiver_model.ts";
import { RECEIVER } from "./codec.ts";

/** Reads the receivers of a member. */
export const RECEIVER_STATES: Method<Record<never, never>, readonly ReceiverState[]> = {
  name: "fleet.receivers",
  request: record({}),
  response: list(RECEIVER),
};

/** What this node knows of receivers. */
export interface ReceiverSource {
  /** The receivers of this node. */
  receivers(): ReceiverState[];
  /** By receiver of the cluster: its senders that are up. */
  listSenders(): ReadonlyMap<string, readonly string[]>;
}

/** Answers other members, and returns the function that asks the senders of all receivers. */
export function serveReceiverStates(
  calls: PeerCalls,
  source: ReceiverSource,
): () => Promise<ReceiverSendersRecord[]> {
  calls.serve(RECEIVER_STATES, () => source.receivers());
  return async () => {
    const all = source.listSenders();
    const answers = new Map<string, readonly ReceiverState[]>();
    await askEach([...new Set([...all.values()].flat())], async (sender) => {
      const answer = await calls.call(sender, RECEIVER_STATES, {});
      if (answer.ok) answers.set(sender, answer.response);
    });
    return Array.from(all, ([name, senders]) => {
      const states = senders.flatMap((sender) => answers.get(sender) ?? []);
      return { name, senders, states: states.filter((state) => state.name === name) };
    });
  };
}
