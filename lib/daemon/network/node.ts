/**
 * One node of the cluster: connects membership and dissemination to their sockets.
 *
 * Invariants:
 * - Nothing is sent before `run` or after `close`.
 * - Invalid input from a socket is dropped and counted, and closes at most its own connection.
 * - Connections, buffered bytes and decompression are limited, and idle connections cannot lock other nodes
 *   out (`stream_server.ts`).
 * - Each outgoing message on TCP has its own connection and deadline, so a slow peer delays no other.
 * - A change of keys is written to the keyring file before it takes effect (`key_changes.ts`).
 * @module
 */
import type { Peer } from "../../gossip/batches/types.ts";
import type { Batch } from "../../model/batch.ts";
import { formatAddress, isLoopback, isUnspecified, sameAddress } from "../../base/address.ts";
import type { HttpEndpoint } from "../../base/http_endpoint.ts";
import { shareFiles } from "../../base/platform/file_shares.ts";
import { errorText, IdentityError, StreamError, UsageError } from "../../base/errors.ts";
import type { Facts } from "../../model/facts.ts";
import type { Dissemination } from "../../gossip/batches/dissemination.ts";
import { newSession, type Session } from "../../gossip/transport/header.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { DEFAULT_GOSSIP_SETTINGS } from "../../gossip/batches/settings.ts";
import type { GossipEvent, Refusal, RestoredState } from "../../gossip/batches/types.ts";
import type { PeerEntry } from "../../base/peers.ts";
import type { Address, ByteStream } from "../../base/platform/runtime.ts";
import { LAN_SETTINGS, type SwimSettings } from "../../gossip/swim/config.ts";
import { Membership } from "../../gossip/swim/membership.ts";
import { decodeMeta, encodeMeta, type Presence } from "../../gossip/swim/meta.ts";
import { isSerfMessage } from "../../gossip/swim/serf.ts";
import type { Member, StreamSender, SwimEvent } from "../../gossip/swim/types.ts";
import type { Envelope } from "../../gossip/wire/envelope.ts";
import type { StreamMessage } from "../../gossip/wire/messages.ts";
import type { BatchStore } from "../journal/batch_store.ts";
import type { KnownMembers } from "../journal/known_members.ts";
import type { FormerName } from "../journal/node_identity.ts";
import { FormerNames } from "./former_names.ts";
import { AddressWatch } from "./address_watch.ts";
import { advertisesInterface } from "./advertised_address.ts";
import type { NodeSockets } from "./bind.ts";
import { type Drop, Drops } from "./drops.ts";
import { DisseminationHost } from "./dissemination_host.ts";
import { KeyChanges } from "./key_changes.ts";
import { clusterKeyring } from "./keyring_source.ts";
import { logMemberEvent } from "./member_log.ts";
import { PeerFinder } from "./peer_finder.ts";
import { MembershipPeers } from "./membership_peers.ts";
import type { NodeRuntime, NodeSettings } from "./settings.ts";
import { StreamServer } from "./stream_server.ts";
import { SwimHost } from "./swim_host.ts";
import { NODE_PROTOCOL, VERSION } from "../../base/version.ts";
import { BulkStreams } from "../../gossip/streams/bulk_streams.ts";
import { Lag } from "../../base/platform/lag.ts";

const BULK_CONNECT_MS = 5_000;

/** What a node keeps over a restart, opened. */
export interface NodeStores {
  /** The journal. */
  readonly batches: BatchStore;
  /** Returns, once, what the journal kept over a restart; absent if nothing is kept. */
  readonly takeRestored?: () => RestoredState | undefined;
  /** Names that this node had before it was renamed. Default: none. */
  readonly formerNames?: readonly FormerName[];
  /** Remembers where other nodes are; absent if nothing is kept. */
  readonly known?: Pick<KnownMembers, "addresses" | "former" | "lastAlive" | "notice">;
}

export interface NodeOptions {
  /** Unique in the cluster. */
  readonly name: string;
  /** Where others reach this node. */
  readonly address: Address;
  /** Where it listens. Closed by `close`. */
  readonly sockets: NodeSockets;
  readonly settings: NodeSettings;
  /** Timings of the membership. Default: `LAN_SETTINGS`. */
  readonly swimSettings?: SwimSettings;
  readonly runtime: NodeRuntime;
  /** Seals and opens what goes over the network; see `clusterEnvelope`. */
  readonly envelope: Envelope;
  readonly state: NodeStores;
  /** What is known of this host, to be published. Default: nothing. */
  readonly facts?: Facts;
  /** Where this node serves HTTP, to be published. */
  readonly http?: HttpEndpoint | undefined;
  /** Whether this node has trusted keys, to be published. Default: nothing is published. */
  readonly requiresSignatures?: boolean;
  /** As in `Presence`. */
  readonly keysDigest?: string | undefined;
  /** Keeps the state of this node in its cluster. Default: nothing is published or excluded. */
  readonly cluster?: {
    /** The claim to publish. */
    readonly publishedClaim: string;
    /** Whether a member may be of another cluster. */
    excludes(member: Peer | undefined): boolean;
  };
  /** Called after the keys of this node have changed. */
  readonly onKeysChange?: () => void;
  /** Why a batch is refused; `undefined` accepts it. */
  readonly admit: (batch: Batch) => Refusal | undefined;
  /** As in `DisseminationHostOptions`. */
  readonly strangerRefusal?: string | undefined;
  /** Handles the events of dissemination. */
  readonly onGossipEvent: (event: GossipEvent) => void;
  /** Called after a member has changed in any way, or was removed: then with its last state. */
  readonly onMemberChange?: (name: string, removed?: Member) => void;
}

/** Membership and dissemination of one node, from `run` to `close`. */
export class Node {
  readonly #options: NodeOptions;
  readonly #swimHost: SwimHost;
  readonly #disseminationHost: DisseminationHost;
  readonly #streams: StreamServer;
  readonly #finder: PeerFinder;
  readonly #addressWatch: AddressWatch | undefined;
  readonly #left = Promise.withResolvers<void>();
  readonly #failed = Promise.withResolvers<never>();
  readonly #formerNames: FormerNames;
  #presence: Presence;
  #tags: ReadonlyMap<string, string>;
  #hasRefuted = false;
  #onHeard: (() => void) | undefined;
  #joinFailure: string | undefined;

  /** The members of the cluster. */
  readonly membership: Membership;
  /** The members as dissemination sees them. */
  readonly peers: MembershipPeers;
  /** Issues, follows and cancels batches. */
  readonly dissemination: Dissemination;
  /** Request and response between this node and other members. */
  readonly calls: PeerCalls;
  /** Lasting streams for large data. */
  readonly bulk: BulkStreams;
  /** Measures the lag of this process. */
  readonly lag: Lag;
  /** Counts input that was dropped. */
  readonly drops: Drops;
  /** Changes the keys of this node. */
  readonly keys: KeyChanges;

  /** Sends nothing before `run`. Raises `UsageError` on tags that do not fit. */
  constructor(options: NodeOptions) {
    const { runtime, settings, envelope } = options;
    const { clock, random, timers, log, network } = runtime;
    this.lag = new Lag(runtime);
    this.#options = options;
    this.#tags = settings.tags;
    this.drops = new Drops({ log, timers });
    this.#swimHost = this.#makeSwimHost();
    const session = newSession(random);
    const { facts = new Map(), http, cluster } = options;
    const { forgetAfterMs = Infinity } = settings;
    this.#presence = {
      session,
      protocol: NODE_PROTOCOL,
      facts,
      version: VERSION,
      requiresSignatures: options.requiresSignatures,
      keysDigest: options.keysDigest,
      ...(http && { http }),
      ...(cluster && { cluster: cluster.publishedClaim }),
      ...(settings.ephemeral && { ephemeral: true }),
    };
    this.membership = new Membership({
      name: options.name,
      address: options.address,
      meta: encodeMeta(settings.tags, this.#presence),
      settings: {
        ...options.swimSettings ?? LAN_SETTINGS,
        ...(forgetAfterMs && { failedKeptMs: forgetAfterMs, leftKeptMs: forgetAfterMs }),
      },
      envelope,
      effects: this.#swimHost,
      clock,
      random,
      notice: (to, maxBytes) => this.#disseminationHost.notice(to, maxBytes),
    });
    this.#formerNames = new FormerNames({
      names: options.state.formerNames ?? [],
      membership: this.membership,
      clock,
      timers,
    });
    this.membership.restore(options.state.known?.former() ?? []);
    this.peers = new MembershipPeers(this.membership, clock);
    this.#disseminationHost = this.#makeDisseminationHost(session);
    this.dissemination = this.#disseminationHost.dissemination;
    this.calls = this.#disseminationHost.calls;
    this.bulk = new BulkStreams({
      calls: this.calls,
      timers,
      random,
      connect: (to, message) => this.#connect(to, message),
      onError: (error) => log.write("error", "stream_failed", errorText(error)),
    });
    this.keys = new KeyChanges({
      keyring: envelope.options.keyring,
      file: settings.keyringFile,
      acceptPlaintext: envelope.options.acceptPlaintext ?? false,
      writeFile: runtime.replaceSecretFile,
      onChange: options.onKeysChange,
      log,
    });
    this.keys.remember(this.dissemination.batches());
    this.#streams = new StreamServer({
      openFilesMax: runtime.openFilesMax,
      listener: options.sockets.streams,
      lag: this.lag,
      envelope,
      timers,
      drops: this.drops,
      onMessage: (from, message, distrust) => this.#onStreamMessage(from, message, distrust),
      judgeSender: (stream, payload) => this.#disseminationHost.judgeSender(stream, payload),
      adopt: (stream, payload) => this.bulk.adopt(stream, payload),
    });
    this.#finder = new PeerFinder({
      listPeers: runtime.listPeers,
      network,
      timers,
      random,
      log,
      isSelf: (address) =>
        sameAddress(address, this.membership.self().address) ||
        reachesSocket(address, options.sockets.datagrams.local),
      join: (addresses) => this.membership.join(addresses),
      forget: (addresses) => this.membership.forgetAddresses(addresses),
      seeks: (addresses) => this.membership.seeks(addresses),
      awaits: (addresses) => this.membership.awaits(addresses),
    });
    this.#addressWatch = this.#watchAddress();
  }

  /** The lengths of the queues between this node and other members. */
  countQueued(): Record<string, number> {
    const { transport, calls: { pending: { made, served } } } = this.#disseminationHost;
    return { messages: transport.pending, outgoing_calls: made, incoming_calls: served };
  }

  /**
   * Starts, looks for the configured peers in the background, and serves until `close`. Rejects with
   * `IdentityError` if this node's name is that of a live member elsewhere.
   */
  async run(): Promise<void> {
    this.lag.start();
    this.membership.start();
    this.dissemination.start();
    this.#warnOfUnpublishedHttp();
    this.#rejoin();
    this.#finder.find(...this.#options.settings.peers);
    const serving = Promise.all([this.#receivePackets(), this.#streams.run()]);
    await Promise.race([serving, this.#failed.promise]);
  }

  /**
   * The configured peers that this node has not reached, if it has never had another member. They may be in a
   * cluster that it has not joined.
   */
  unjoinedPeers(): PeerEntry[] {
    const [, other] = this.membership.members();
    return other === undefined ? this.#finder.unreached() : [];
  }

  /** Why the last attempt to join has failed, as long as no other member is alive. */
  get joinFailure(): string | undefined {
    const isJoined = this.peers.peers().some(({ state }) => state === "alive");
    return isJoined ? undefined : this.#joinFailure;
  }

  /** Whether this node has refuted an outdated claim about itself, for example about an earlier session. */
  get hasRefuted(): boolean {
    return this.#hasRefuted;
  }

  /** Calls back after each packet of another member, and each reply over TCP. A node has one such listener. */
  onHeard(listener: () => void): void {
    this.#onHeard = listener;
  }

  /** Which of the configured peers this node has reached; `all` if there are none. */
  reachedPeers(): "all" | "some" | "none" {
    return this.#finder.reached();
  }

  /**
   * Applies new peers, and reads the keyring file again. Rejects with `UsageError`; nothing has
   * changed then.
   */
  async reconfigure({ peers }: Pick<NodeSettings, "peers">): Promise<void> {
    const { settings, runtime } = this.#options;
    await this.keys.reload(() => clusterKeyring(settings, runtime));
    this.#finder.find(...peers);
  }

  /**
   * Raises `UsageError` if the tags do not fit into the metadata. With `keepsFacts`, it also raises if they
   * would displace the facts.
   */
  checkTags(tags: ReadonlyMap<string, string>, { keepsFacts = false } = {}): void {
    const { presence } = decodeMeta(encodeMeta(tags, this.#presence));
    if (!keepsFacts || presence?.facts || !this.peers.self.facts) return;
    throw new UsageError("the facts would not fit beside these tags; shorten or remove some");
  }

  /** Publishes tags that `checkTags` has accepted. */
  updateTags(tags: ReadonlyMap<string, string>): void {
    if (JSON.stringify([...tags]) === JSON.stringify([...this.#tags])) return;
    this.#tags = tags;
    this.#publish({});
  }

  /** Publishes new facts of this host. */
  updateFacts(facts: Facts): void {
    this.#publish({ facts });
  }

  /** Publishes whether this node requires signatures, of which keys, and whether it has notices. */
  updateSetup(setup: Pick<Presence, "requiresSignatures" | "hasNotices" | "keysDigest">): void {
    const { requiresSignatures, hasNotices = false, keysDigest } = this.#presence;
    const isSame = setup.requiresSignatures === requiresSignatures &&
      setup.hasNotices === hasNotices && setup.keysDigest === keysDigest;
    if (!isSame) this.#publish(setup);
  }

  /** Publishes another claim to a cluster. */
  updateCluster(cluster: string): void {
    this.#publish({ cluster });
  }

  /** Leaves the cluster; resolves when the others were told, or after `timeoutMs`. */
  async leave(timeoutMs: number): Promise<void> {
    this.#finder.close();
    this.membership.leave(timeoutMs);
    await this.#left.promise;
  }

  /** Ends everything at once, without a message to the others. */
  close(): void {
    this.#finder.close();
    this.#addressWatch?.close();
    this.#swimHost.close();
    this.#formerNames.close();
    this.#disseminationHost.close();
    this.#streams.close();
    this.bulk.close();
    this.#options.sockets.datagrams.close();
    this.drops.close();
  }

  /** Opens a connection to a member, and sends a user message. Rejects with `StreamError`. */
  async #connect(name: string, payload: Uint8Array): Promise<ByteStream> {
    const { runtime: { network }, envelope } = this.#options;
    const address = this.peers.peer(name)?.address;
    if (address === undefined) throw new StreamError(`${name} is not a member`);
    const stream = await network.connect(address, { timeoutMs: BULK_CONNECT_MS });
    try {
      await stream.write(envelope.sealStream({ type: "user", payload }, { compress: false }));
      return stream;
    } catch (error) {
      stream.close();
      throw error;
    }
  }

  #publish(changes: Partial<Presence>): void {
    this.#presence = { ...this.#presence, ...changes };
    this.membership.updateMeta(encodeMeta(this.#tags, this.#presence));
    this.#warnOfUnpublishedHttp();
  }

  #warnOfUnpublishedHttp(): void {
    if (this.#presence.http === undefined || this.peers.self.http !== undefined) return;
    const message = "the address of -http does not fit beside -tags in what this node publishes, " +
      "so that /sd does not list it: shorten some tags";
    this.#options.runtime.log.write("warn", "http_not_published", message);
  }

  /** Contacts members known before the restart; configured peers are looked for as well. */
  #rejoin(): void {
    const { known } = this.#options.state;
    const addresses = known?.addresses() ?? [];
    if (addresses.length === 0) return;
    this.#options.runtime.log.write(
      "info",
      "rejoining",
      "looking for the cluster through members known before the restart",
      { known: addresses.length },
    );
    this.membership.rejoin(addresses, known?.lastAlive());
  }

  /** Only an address that the operator has not fixed may change. */
  #watchAddress(): AddressWatch | undefined {
    const { runtime: { network, timers, log }, settings, sockets } = this.#options;
    const bound = sockets.datagrams.local;
    if (!advertisesInterface(settings, bound)) return undefined;
    if (isLoopback(this.#options.address.host)) {
      const what =
        "this host has no address but loopback: no other node can reach this one until it has one";
      log.write("warn", "no_network", what);
    }
    return new AddressWatch({
      network,
      timers,
      bound,
      advertised: () => this.membership.self().address,
      changed: (address) => {
        log.write("warn", "address_changed", "this host has another address: publishing it", {
          from: formatAddress(this.membership.self().address),
          to: formatAddress(address),
        });
        this.membership.updateAddress(address);
      },
    });
  }

  #makeSwimHost(): SwimHost {
    const { sockets, envelope, runtime: { network, timers } } = this.#options;
    return new SwimHost({
      socket: sockets.datagrams,
      network,
      timers: this.lag.watch(timers),
      // It extends the local health awareness of Lifeguard, and is off with it.
      ...this.#options.swimSettings?.awarenessMaxMultiplier !== 1 && { lag: this.lag },
      envelope,
      machine: {
        fire: (timer) => this.membership.fire(timer),
        receiveReply: (exchange, message) => {
          this.membership.receiveReply(exchange, message);
          this.#onHeard?.();
        },
        exchangeFailed: (exchange, reason) => this.membership.exchangeFailed(exchange, reason),
      },
      onEvent: (event) => this.#onMemberEvent(event),
    });
  }

  #makeDisseminationHost(session: Session): DisseminationHost {
    const { runtime: { network, timers, clock, random }, envelope, settings, state } = this
      .#options;
    return new DisseminationHost({
      lag: this.lag,
      network,
      timers,
      clock,
      random,
      envelope,
      session,
      peers: this.peers,
      members: this.membership,
      drops: { add: (drop) => this.#onLinkDrop(drop) },
      settings: {
        ...DEFAULT_GOSSIP_SETTINGS,
        maxSends: shareFiles(this.#options.runtime.openFilesMax).sends,
        gossipGroup: settings.gossipGroup,
        advertiseIntervalMs: settings.advertiseIntervalMs,
      },
      excludes: (name) => this.#options.cluster?.excludes(this.peers.peer(name)) ?? false,
      store: state.batches,
      restored: state.takeRestored?.(),
      admit: this.#options.admit,
      strangerRefusal: this.#options.strangerRefusal,
      onEvent: this.#options.onGossipEvent,
      onSession: (next) => this.#publish({ session: next }),
    });
  }

  /** A member that has missed this node's new session could not call it until the next push/pull. */
  #onLinkDrop(drop: Drop): void {
    this.drops.add(drop);
    if (drop.reason === "wrong_session") this.membership.introduceTo(drop.from);
  }

  async #receivePackets(): Promise<void> {
    const { datagrams } = this.#options.sockets;
    while (true) {
      const datagram = await datagrams.receive();
      if (datagram === undefined) break;
      const isFromMember = this.membership.receivePacket(datagram.from, datagram.bytes);
      if (isFromMember) this.#onHeard?.();
    }
  }

  #onStreamMessage(
    from: StreamSender,
    message: StreamMessage,
    distrust?: string,
  ): Uint8Array | undefined {
    return message.type === "user"
      ? this.#disseminationHost.receiveStream(from, message.payload, distrust)
      : this.membership.receiveStream(from, message);
  }

  #onUserPacket({ from, payload }: SwimEvent & { type: "user_message" }): void {
    if (!isSerfMessage(payload)) this.#disseminationHost.transport.receivePacket(from, payload);
  }

  #onMemberEvent(event: SwimEvent): void {
    if (event.type === "user_message") return this.#onUserPacket(event);
    // If this node itself is unreachable, it receives no UDP acks, so a degraded member is not worth logging.
    if (event.type !== "member_degraded" || this.membership.ownReachability !== "unreachable") {
      logMemberEvent(event, { log: this.#options.runtime.log, self: this.#options.name });
    }
    this.#options.state.known?.notice(event);
    this.#formerNames.notice(event);
    if (event.type === "member_failed" || event.type === "member_left") {
      if (this.membership.size === 1) this.#finder.allMembersLost();
    }
    switch (event.type) {
      case "member_joined":
      case "member_updated":
      case "member_suspected":
      case "member_trusted":
      case "member_failed":
      case "member_left":
      case "member_degraded":
        this.#options.onMemberChange?.(event.member.name);
        return this.dissemination.memberChanged(event.member.name);
      case "member_forgotten":
        this.#options.onMemberChange?.(event.name, event.last);
        return this.dissemination.memberChanged(event.name);
      case "dropped":
        return this.drops.add({ ...event, from: formatAddress(event.from) });
      case "left":
        return this.#left.resolve();
      case "name_taken":
        return this.#failed.reject(nameTaken(event));
      case "own_reachability":
        return this.#publish({ unreachable: event.isUnreachable });
      case "refuted":
        this.#hasRefuted = true;
        return;
      case "join_failed":
        this.#joinFailure = `${event.reason} (peer ${formatAddress(event.address)})`;
        return;
      case "join_succeeded":
        this.#joinFailure = undefined;
        return;
      case "name_conflict":
        return;
      default:
        return event satisfies never;
    }
  }
}

/** Whether an address is that of a socket. A socket on all interfaces is also reached through loopback. */
function reachesSocket(address: Address, bound: Address): boolean {
  if (!isUnspecified(bound.host)) return sameAddress(address, bound);
  return isLoopback(address.host) && address.port === bound.port;
}

function nameTaken({ name, address }: SwimEvent & { type: "name_taken" }): IdentityError {
  return new IdentityError(
    `the name ${JSON.stringify(name)} is in use by the live member at ${formatAddress(address)}; ` +
      "give this node another -name, or stop the other one",
  );
}
