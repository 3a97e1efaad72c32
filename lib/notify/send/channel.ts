/**
 * What the notifier expects of the part that serves one receiver, and what it gives that part.
 * @module
 */
import type { ReplicatedMap } from "../../cluster/replication/replicated_map.ts";
import type { ReceiverState } from "../../status/receiver_model.ts";
import type { Isolation } from "../observe/isolation.ts";
import type { ClusterName } from "../text/notification.ts";
import type { Observation } from "../observe/observation.ts";
import type { HealthHost, ReceiverHealth } from "./receiver_health.ts";
import type { Receiver } from "../receiver_settings.ts";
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
  readonly client: ReceiverClient;
  readonly isolation: Pick<Isolation, "confirm">;
}

/** The input of one round. */
export interface ChannelRound {
  /** What the receiver gets of the status; absent if the node has none, or needs none. */
  readonly observation: Observation | undefined;
  /** The rank of this node among the senders, from 0; undefined if it is no sender. */
  readonly rank: number | undefined;
  /** How long a change must last before it is sent. */
  readonly waitMs: number;
  /** Whether this node has caught up with the others since its start. If not, it ends no alert. */
  readonly isCurrent: boolean;
}

/** The part of one node in notifying one receiver. */
export interface Channel {
  readonly receiver: Receiver;
  readonly health: ReceiverHealth;
  /** For the status. */
  readonly state: ReceiverState;
  /** Whether it needs the status also if the node is no sender. */
  readonly needsStatus: boolean;
  /** Takes new settings of its receiver. Returns false if they need another kind of channel. */
  configure(receiver: Receiver): boolean;
  /** To be called when the receiver has accepted a test. */
  tested(): void;
  /** Starts to send what is due. */
  round(input: ChannelRound): void;
}
