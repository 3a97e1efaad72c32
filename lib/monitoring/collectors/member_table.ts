/**
 * Computes the status of each member from the membership and the summaries. A sender of alerts reads it every
 * two seconds, so a member's status object is reused until one of its inputs has changed.
 * @module
 */
import { tryDecode } from "../../base/msgpack_codec.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { matchesTarget, type Target, type TargetedMember } from "../../model/target.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import type { MemberStatus, OwnState, SummaryStamp } from "../../model/views/fleet_model.ts";
import { compareNames } from "../../model/views/name_list.ts";
import type { ScheduleInfo, ScheduleView } from "../../model/views/schedule_model.ts";
import { SUMMARY } from "./codec.ts";
import type { Held } from "./collector.ts";
import { fleetMembers, type FleetPeer, type FleetPeers } from "./members.ts";
import type { Reading } from "./reader.ts";
import { type Evidence, memberStatus } from "./standing.ts";

export interface MemberTableOptions {
  readonly peers: FleetPeers;
  /** This node as targets see it. */
  readonly self: () => TargetedMember;
  /** The summary of this node. */
  readonly own: () => OwnState;
  /** The stamp of that summary. */
  readonly ownStamp: () => SummaryStamp;
  readonly schedules: Pick<ScheduleView, "applies">;
  readonly calls: Pick<PeerCalls, "supports">;
  readonly clock: Clock;
}

/** The status of another member, and its inputs. */
interface Row {
  readonly held: Held | undefined;
  readonly isExpired: boolean;
  readonly status: MemberStatus;
}

/** Computes the status of the members. */
export class MemberTable {
  readonly #options: MemberTableOptions;
  #sorted: { readonly of?: readonly FleetPeer[]; readonly members: readonly FleetPeer[] } = {
    members: [],
  };
  /** Keyed by the reader's copy of the summaries, so that the rows are dropped with it. */
  #rows = new WeakMap<Reading["summaries"], WeakMap<FleetPeer, Row>>();
  /** What all rows depend on. */
  #context = "";

  constructor(options: MemberTableOptions) {
    this.#options = options;
  }

  /** The members of a target, in the order of their names. */
  members(reading: Reading, schedules: readonly ScheduleInfo[], target: Target): MemberStatus[] {
    const { peers, clock } = this.#options;
    const isCollected = reading.answered.length > 0;
    const rows = this.#rowsOf(reading, schedules);
    const isAll = target.nodes === undefined && target.where === undefined;
    const self = peers.self.name;
    const nowMs = clock.nowMs();
    const members: MemberStatus[] = [];
    for (const peer of this.#sortedMembers()) {
      const isSelf = peer.name === self;
      if (!isAll && !matchesTarget(target, isSelf ? this.#options.self() : peer)) continue;
      if (isSelf) {
        members.push(this.#ownStatus(schedules));
        continue;
      }
      const held = reading.summaries.get(peer.name);
      const isExpired = held !== undefined && held.untilMs <= nowMs;
      let row = rows.get(peer);
      const isKept = row?.held === held && row?.isExpired === isExpired &&
        Boolean(row.status.isLongDown) === Boolean(peer.isLongDown);
      if (row === undefined || !isKept) {
        const heard = held && heardOf(held, peer, isExpired);
        const evidence = { peer, isCollected, ...(heard && { heard }) };
        row = { held, isExpired, status: this.#status(evidence, peer, schedules) };
        rows.set(peer, row);
      }
      members.push(row.status);
    }
    return members;
  }

  #rowsOf(reading: Reading, schedules: readonly ScheduleInfo[]): WeakMap<FleetPeer, Row> {
    const versions = schedules.map(({ name, version, paused }) => [name, version.hash, paused]);
    const context = JSON.stringify([reading.answered.length > 0, versions]);
    if (context !== this.#context) this.#rows = new WeakMap();
    this.#context = context;
    const rows = this.#rows.get(reading.summaries) ?? new WeakMap<FleetPeer, Row>();
    this.#rows.set(reading.summaries, rows);
    return rows;
  }

  #sortedMembers(): readonly FleetPeer[] {
    const { peers } = this.#options;
    const of = peers.peers();
    if (of !== this.#sorted.of) {
      const members = fleetMembers(peers).sort((a, b) => compareNames(a.name, b.name));
      this.#sorted = { of, members };
    }
    return this.#sorted.members;
  }

  #ownStatus(schedules: readonly ScheduleInfo[]): MemberStatus {
    const { peers, clock, own, ownStamp, self } = this.#options;
    const atMs = Math.floor(clock.wallMs());
    const heard = { summary: own(), atMs, stamp: ownStamp(), isOfSession: true, isExpired: false };
    return this.#status({ peer: peers.self, isCollected: true, heard }, self(), schedules);
  }

  #status(
    evidence: Omit<Evidence, "isSupported" | "schedules">,
    member: TargetedMember,
    all: readonly ScheduleInfo[],
  ): MemberStatus {
    const { calls, schedules, clock } = this.#options;
    const status = memberStatus({
      ...evidence,
      isSupported: calls.supports(evidence.peer.name),
      schedules: all.filter(({ name }) => schedules.applies(name, member)),
    });
    const { deadSinceMs } = evidence.peer;
    if (deadSinceMs === undefined) return status;
    const failedAtMs = Math.max(0, Math.floor(clock.wallMs() - (clock.nowMs() - deadSinceMs)));
    return { ...status, failedAtMs };
  }
}

function heardOf(held: Held, { session }: FleetPeer, isExpired: boolean): Evidence["heard"] {
  const summary = tryDecode(SUMMARY, held.summary);
  const isOfSession = held.session === session;
  const stamp = { session: held.session, sequence: held.sequence };
  const { heardAtMs: atMs, isRestored } = held;
  return summary && { summary, atMs, stamp, isOfSession, isExpired, isRestored };
}
