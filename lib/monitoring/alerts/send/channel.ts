/**
 * The interface between the notifier and a channel, which serves one receiver.
 * @module
 */
import type { ReplicatedMap } from "../../../gossip/replication/replicated_map.ts";
import type { Isolation } from "../observe/isolation.ts";
import type { ClusterName } from "../text/notification.ts";
import type { Observation } from "../observe/observation.ts";
import type { HealthHost } from "./receiver_health.ts";
import type { Endpoint, Receiver } from "../receiver_settings.ts";
import type { ReceiverClient } from "../receivers/deliver.ts";
import type { LogHost } from "../log/shared_log.ts";
import type { Turns } from "./turns.ts";

/** What a channel needs of its node. */
export interface ChannelHost extends LogHost, Pick<HealthHost, "onChange"> {
  readonly self: string;
  readonly cluster: ClusterName;
  /** The ledgers of older senders, by the names of receivers. */
  readonly ledgers: Pick<ReplicatedMap, "get" | "write">;
  readonly turns: Pick<Turns, "take" | "leave">;
  /** Whether another receiver of this node has the same URL, and so may post the same alerts. */
  readonly sharesServer: (receiver: Receiver & Endpoint) => boolean;
  readonly client: ReceiverClient;
  readonly isolation: Pick<Isolation, "confirm" | "reaches">;
}

/** The input of one round. */
export interface ChannelRound {
  /** What the receiver gets of the status; absent if the node has none, or needs none. */
  readonly observation: Observation | undefined;
  /** The rank of this node among the senders, from 0; undefined if it is no sender. */
  readonly rank: number | undefined;
  /** How long a change must last before it is sent. */
  readonly waitMs: number;
  /** As `hasMajority` of `StartPhase`. If not, this node ends only the alerts that it has sent since its start. */
  readonly isCurrent: boolean;
  /** Whether this node or another sender lacks CPU time. */
  readonly isSlow: boolean;
}
