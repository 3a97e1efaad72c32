/**
 * What metrics, service discovery and health read of a daemon.
 * @module
 */
import type { DropReason } from "../../../base/errors.ts";
import type { EventBus } from "../../../base/event_bus.ts";
import type { GossipEvent, PeerView } from "../../../gossip/batches/types.ts";
import type { Commit } from "../../journal/timed_store.ts";
import type { Report } from "../../../model/report.ts";
import type { Clock } from "../../../base/platform/runtime.ts";
import type { FleetView } from "../../../model/views/fleet_model.ts";
import type { ScheduleEvent, ScheduleView } from "../../../model/views/schedule_model.ts";
import type { ReceiverState } from "../../../model/views/receiver_model.ts";
import type { SilenceInfo } from "../../../model/views/silence_model.ts";

/** The events of a daemon that are counted. */
export type CountedEvent =
  | GossipEvent
  | ScheduleEvent
  | { readonly type: "batch_done"; readonly report: Report; readonly durationMs: number };

/** One daemon, for reading. Nothing here asks another member or waits for the disk. */
export interface MetricSource {
  readonly peers: PeerView;
  readonly schedules: ScheduleView;
  readonly fleet: Pick<FleetView, "own">;
  readonly events: Pick<EventBus<CountedEvent>, "on">;
  readonly clock: Clock;
  /** Whether a schedule exists and targets this node. */
  readonly appliesHere: (schedule: string) => boolean;
  /** The receivers of this node. */
  readonly receivers: () => readonly ReceiverState[];
  /** The silences that have not ended. */
  readonly silences: () => readonly SilenceInfo[];
  /** Whether this node is in maintenance, so that load balancers should not use it. */
  readonly isDrained: () => boolean;
  /** The number of batches that wait for their order, and the longest of their waits. */
  readonly batchQueue: () => { readonly waiting: number; readonly oldestWaitMs: number };
  /** The length of each queue of the transport. */
  readonly queues: () => Readonly<Record<string, number>>;
  /** Dropped input since the start, by reason. */
  readonly drops: () => ReadonlyMap<DropReason, number>;
  /** Adds a function that is called after each commit of the journal. */
  readonly watchCommits: (watcher: (commit: Commit) => void) => void;
  /** Whether this node has trusted keys. */
  readonly requiresSignatures: () => boolean;
  /** False while the node has peers to join and has never reached one. */
  readonly hasJoined: () => boolean;
  /** True as soon as the shutdown has begun. */
  readonly isStopping: () => boolean;
}

/** Whether the daemon is in its cluster and accepts work. */
export function isReady(source: Pick<MetricSource, "hasJoined" | "isStopping">): boolean {
  return source.hasJoined() && !source.isStopping();
}
