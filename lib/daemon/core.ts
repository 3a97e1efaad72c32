/**
 * The core of a daemon, on which its other parts are built: the node in its cluster, the replicated
 * maps, and the events.
 * @module
 */
import { EventBus } from "../base/event_bus.ts";
import type { Refusal } from "../gossip/batches/types.ts";
import { Replication } from "../gossip/replication/replication.ts";
import type { PeerCalls } from "../gossip/transport/peer_calls.ts";
import type { LocalState } from "./journal/node_state.ts";
import { ClusterIdentity } from "../gossip/identity/cluster_identity.ts";
import { isActive } from "../gossip/swim/members.ts";
import { ExpiredMembers } from "../gossip/identity/expired.ts";
import { RenamedMembers } from "../gossip/identity/renamed.ts";
import { ForgottenMembers } from "../gossip/identity/forgotten.ts";
import { MissedForgetting } from "../gossip/identity/missed_forgetting.ts";
import { CLUSTER_RECORDS, OwnClaim } from "../gossip/identity/own_claim.ts";
import { OwnTags } from "../gossip/identity/own_tags.ts";
import type { Batch } from "../model/batch.ts";
import { readBody } from "../model/body.ts";
import type { Bound } from "./network/bind.ts";
import { clusterEnvelope } from "./network/keyring_source.ts";
import { Node } from "./network/node.ts";
import type { Lag } from "../base/platform/lag.ts";
import type { OpenRecords } from "../base/platform/records.ts";
import type { Runtime, StreamListener } from "../base/platform/runtime.ts";
import type { Trust } from "../operations/security/trust.ts";
import { membersBefore } from "./absence.ts";
import { CatchUpPhase } from "./catch_up_phase.ts";
import type { StartPhase } from "../model/start_phase.ts";
import { AwaitedMembers } from "./awaited_members.ts";
import type { ClientAccess } from "./client_access.ts";
import { checkReloadedKeys, readKeysAndLabel, writeClusterFile } from "./cluster.ts";
import type { DaemonEvents } from "./events.ts";
import type { FactWatch } from "./fact_watch.ts";
import type { HttpService } from "./http.ts";
import { MAP_ORDER } from "./map_order.ts";
import { type MemberView, memberView } from "./member_view.ts";
import type { DaemonOptions, DaemonRuntime } from "./settings.ts";
import { abbreviateKeys } from "../operations/security/key_survey.ts";
import { COUNTERSIGNATURE_RULES } from "../operations/security/countersignatures.ts";

/** What `Daemon.start` opens before the node runs. `Daemon.stop` closes it. */
export interface Resources {
  readonly settings: DaemonOptions;
  readonly runtime: DaemonRuntime;
  readonly bound: Bound;
  /** Unique in the cluster. */
  readonly name: string;
  readonly state: LocalState;
  /** Token, signatures, policy and audit log. */
  readonly trust: Trust;
  /** The token of a group and the port with TLS. */
  readonly access: ClientAccess;
  readonly facts: FactWatch;
  /** The open address of `-http`. */
  readonly http: HttpService | undefined;
  /** The open address of `-agent-check`. */
  readonly agent?: StreamListener | undefined;
  /** Whether the state of another cluster was set aside at this start. */
  readonly wasMoved: boolean;
}

/** The options that most modules take. */
export interface Common extends Runtime {
  readonly members: MemberView;
  readonly calls: PeerCalls;
  readonly lag: Lag;
  readonly records: OpenRecords;
  readonly replication: Replication;
  readonly startPhase: StartPhase;
}

/** The node of a daemon, and what all parts share. It sends nothing before the node runs. */
export class Core {
  readonly #missed: MissedForgetting;
  readonly #envelope: ReturnType<typeof clusterEnvelope>;
  readonly #claim: OwnClaim;
  #isStopping = false;

  readonly resources: Resources;
  readonly events: DaemonEvents = new EventBus();
  readonly cluster: ClusterIdentity;
  readonly tags: OwnTags;
  readonly node: Node;
  readonly common: Common;
  readonly forgotten: ForgottenMembers;
  readonly renamed: RenamedMembers;
  readonly expired: ExpiredMembers;
  /** The setting `-allow-member-lists`, which a reload may change. */
  allowsMemberLists: boolean;
  /** How long this node lists a member that is down. */
  readonly forgetAfterMs: number;

  /** Raises `UsageError` if the tags exceed `META_MAX_BYTES`, `StoreError` and `WireError`. */
  constructor(resources: Resources) {
    const { name, settings, runtime, bound, state, trust, facts } = resources;
    const { clock, timers, random, log } = runtime;
    const { known, records } = state;
    const { events } = this;
    this.resources = resources;
    this.allowsMemberLists = settings.allowsMemberLists ?? false;
    this.forgetAfterMs = settings.forgetAfterMs ?? Infinity;

    const envelope = clusterEnvelope(settings, runtime);
    this.#envelope = envelope;
    const claim = new OwnClaim({
      configuredId: settings.clusterId,
      keysAndLabel: readKeysAndLabel(envelope),
      hasState: state.wasInUse ?? false,
      hasPeers: settings.peers.length > 0,
      records: records(CLUSTER_RECORDS),
      random,
      log,
    });

    this.#claim = claim;

    const awaited = new AwaitedMembers(known?.former() ?? [], clock);
    this.tags = new OwnTags(settings.tags, records("tags"), log);
    const node = this.tags.withTags(settings.tags, (tags) =>
      new Node({
        name,
        address: bound.address,
        sockets: bound.sockets,
        settings: { ...settings, tags },
        runtime,
        envelope,
        cluster: claim,
        onKeysChange: () => events.publish({ type: "keys_changed" }),
        state,
        facts: facts.facts,
        http: resources.http?.endpoint(),
        requiresSignatures: trust.requiresSignatures,
        keysDigest: abbreviateKeys(trust.trustedSigners),
        admit: (batch) => this.#admit(batch),
        strangerRefusal: trust.strangerRefusal,
        onMemberChange: (name, removed) => {
          if (removed && !isActive(removed.state)) this.expired.add(removed);
          awaited.notice(name);
          events.publish({ type: "member_changed", name });
        },
        onGossipEvent: (event) =>
          events.publish(
            event.type === "batch_accepted"
              ? { ...event, body: readBody(event.batch.body) }
              : event,
          ),
      }));
    this.node = node;
    this.tags.configure(settings.tags);

    const { membership, peers, calls, lag } = node;
    const members = memberView(node, claim, facts, awaited);
    const common = { clock, timers, random, log, members, calls, lag, records };
    const before = membersBefore({
      known,
      peers,
      holdsEntries: (name) => calls.supports(name),
      excludes: (name) => claim.excludes(peers.peer(name)),
      onCurrent: () => events.publish({ type: "caught_up" }),
    });
    const startMs = clock.nowMs();
    this.#missed = new MissedForgetting({
      ...common,
      membership,
      alive: members.alive,
      wasKnown: before.wasKnown,
      runningMs: () => known?.runningMs ?? clock.nowMs() - startMs,
      keptMs: this.forgetAfterMs,
    });
    events.on("caught_up", () => void this.#missed.start());
    const replication = new Replication({
      ...common,
      order: MAP_ORDER,
      self: name,
      alive: members.alive,
      absence: before,
      onOperatorEntry: () => events.publish({ type: "operator_entry" }),
      distrust: (entry) => trust.judgeEntry(entry).refusal?.reason,
    });
    const countersigned = replication.map(COUNTERSIGNATURE_RULES);
    for (const entry of countersigned.entries()) trust.countersignatures.add(entry);
    countersigned.onChange((entry) => {
      trust.countersignatures.add(entry);
      const fields = { key: entry.key, origin: entry.writer, user: entry.author?.user };
      log.write("info", "entries_signed", "a key has countersigned stored entries", fields);
      events.publish({ type: "trust_changed" });
    });
    const startPhase = new CatchUpPhase({ replication, members, timers });
    this.common = { ...common, replication, startPhase };
    const forgotten = new ForgottenMembers({
      ...this.common,
      membership,
      onForget: (entry, { user }) => trust.memberForgotten(entry, user),
    });
    this.forgotten = forgotten;
    const { formerNames } = state;
    const renamed = new RenamedMembers({ ...this.common, membership, formerNames });
    this.renamed = renamed;
    const expired = new ExpiredMembers({
      ...common,
      isAccountedFor: (name, address) =>
        membership.member(name) !== undefined || forgotten.isForgotten(name) ||
        renamed.isFormer(name, address),
    });
    this.expired = expired;
    // The membership has not restored the members whose time had run out.
    for (const member of known?.former() ?? []) expired.add(member);
    // After `gcheck leave`, any cluster may follow.
    const copyClaim = () =>
      writeClusterFile(forgotten.hasRetired(name) ? undefined : claim.stored, resources);
    copyClaim();
    forgotten.onLeavingChange(copyClaim);
    const cluster = new ClusterIdentity({
      name: settings.clusterName,
      own: claim,
      node,
      replication,
      onChange: copyClaim,
      timers,
      log,
    });
    this.cluster = cluster;
    events.on("member_changed", ({ name }) => cluster.memberChanged(name));
    events.on("member_changed", ({ name }) => forgotten.memberChanged(name));
    events.on("member_changed", ({ name }) => renamed.memberChanged(name));
    events.on("member_changed", ({ name }) => expired.review(name));
    events.on("caught_up", () => renamed.review());
    events.on("keys_changed", () => {
      claim.change(readKeysAndLabel(envelope));
      copyClaim();
    });
    events.on("operator_entry", () => cluster.entryAdded());
  }

  /** Whether `close` was called. */
  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** Whether this node sends and accepts only traffic that is encrypted with a cluster key. */
  get isEncrypted(): boolean {
    return !readKeysAndLabel(this.#envelope).keys.includes("");
  }

  /** Raises `UsageError` if the keyring file now has the keys of what may be another cluster. */
  checkKeyring(): void {
    checkReloadedKeys(this.#claim.stored, this.resources);
  }

  /** Publishes the tags in effect, to the other members and as an event. */
  publishTags(): void {
    this.node.updateTags(this.tags.tags);
    this.events.publish({ type: "tags_changed" });
  }

  /** Ends replication, and accepts no more batches. The node stays in the cluster. */
  close(): void {
    this.#isStopping = true;
    this.forgotten.close();
    this.renamed.close();
    this.cluster.close();
    this.common.replication.close();
    this.#missed.close();
  }

  #admit(batch: Batch): Refusal | undefined {
    // Send no refusal: the origin sees this node leave, and the node runs the batch when it is back.
    if (this.#isStopping) return { reason: "this node is stopping" };
    const refusal = this.resources.trust.admit(batch);
    if (refusal?.toOrigin !== undefined) {
      this.events.publish({ type: "batch_excluded", batchId: batch.id });
    }
    return refusal;
  }
}
