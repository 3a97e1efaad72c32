/**
 * The daemon: assembles a node from its parts, and starts, stops and reloads it.
 *
 * Invariants:
 * - Each part receives only parts that were built before it. It reaches later parts through events or
 *   listeners.
 * - All I/O goes through the injected runtime, so the simulator can run this code unchanged.
 * - If the start fails, nothing is left open.
 * - A rejected reconfiguration changes nothing.
 * - A stop never kills detached actions. The next session waits for them.
 * @module
 */
import type { Tokens } from "../operations/security/tokens/tokens.ts";
import { formatAddress } from "../base/address.ts";
import { LEAVE_TIMEOUT_MS, REPORT_GRACE_MS, STATE_GRACE_MS } from "../base/limits.ts";
import { formatPeer } from "../base/peers.ts";
import { CHECK_TYPES } from "../checks/registry.ts";
import type { Replication } from "../gossip/replication/replication.ts";
import type { PeerCalls } from "../gossip/transport/peer_calls.ts";
import type { Deployments } from "../operations/deployments/deployments.ts";
import type { Fleet } from "../monitoring/collectors/fleet.ts";
import type { ClusterIdentity } from "../gossip/identity/cluster_identity.ts";
import { defaultName } from "./config/daemon_settings.ts";
import { bindAll, bindListener } from "./network/bind.ts";
import { judgedView } from "../monitoring/collectors/judged_view.ts";
import { AckReviews } from "../monitoring/silences/ack_reviews.ts";
import type { Drains } from "../operations/drains/drains.ts";
import { Notifier } from "../monitoring/alerts/notifier.ts";
import { SenderHolds } from "../monitoring/silences/holds.ts";
import type { Silences } from "../monitoring/silences/silences.ts";
import type { Runner } from "../checks/runner/runner.ts";
import { within } from "../base/platform/on_abort.ts";
import type { Schedules } from "../operations/schedules/schedules.ts";
import { nodePolicy } from "../operations/security/node_policy.ts";
import { Trust } from "../operations/security/trust.ts";
import { Batches } from "./batches.ts";
import { ClientAccess } from "./client_access.ts";
import { openClusterState } from "./cluster.ts";
import { findLimitExcess } from "./api/limited_entries.ts";
import { Core, type Resources } from "./core.ts";
import type { DaemonEvents } from "./events.ts";
import { FactWatch } from "./fact_watch.ts";
import { type DaemonGraphs, startGraphs } from "./graphs.ts";
import { GuardedRuns } from "./batches/guarded_runs.ts";
import { serveAgentCheck } from "../operations/drains/agent_check.ts";
import { serveHealth } from "../operations/drains/member_health.ts";
import { ServiceGuard } from "../operations/drains/service_guard.ts";
import { guardStages } from "../operations/drains/stage_guard.ts";
import { createRunner } from "./running.ts";
import { Serving } from "./serving.ts";
import type { DaemonOptions } from "./settings.ts";
import { Stores } from "./stores.ts";
import { startWatching } from "./watching.ts";
import type { Artifacts } from "../operations/artifacts/artifacts.ts";
import { Notices } from "./notices.ts";
import { ClusterReceivers, listSharedNames } from "./receivers.ts";

/** What a daemon needs before it has opened anything. */
type StartOptions = Pick<Resources, "settings" | "runtime">;

/** A running node, from `start` to `stop`. */
export class Daemon {
  readonly #core: Core;
  readonly #stores: Stores;
  readonly #notices: Notices;
  readonly #receivers: ClusterReceivers;
  readonly #runner: Runner;
  readonly #artifacts: Artifacts | undefined;
  readonly #deployments: Deployments;
  readonly #graphs: DaemonGraphs;
  readonly #ackReviews: AckReviews;
  readonly #batches: Batches;
  readonly #guarded: GuardedRuns;
  readonly #serving: Serving;

  /** Unique in the cluster. */
  readonly name: string;
  /** What happens on this node; any module may subscribe. */
  readonly events: DaemonEvents;
  readonly cluster: ClusterIdentity;
  readonly calls: PeerCalls;
  readonly replication: Replication;
  readonly silences: Silences;
  readonly drains: Drains;
  readonly notifier: Notifier;
  readonly tokens: Tokens;
  readonly schedules: Schedules;
  readonly fleet: Fleet;
  /** Resolves when the node has stopped; rejects on an internal error. */
  readonly finished: Promise<void>;

  /**
   * Opens the sockets and the state, and starts the node. Rejects with `AddressError`,
   * `UsageError`, `StoreError` and `HostError`; nothing is then left open.
   */
  static async start(options: StartOptions): Promise<Daemon> {
    const { settings, runtime } = options;
    using cleanup = new DisposableStack();
    const facts = new FactWatch(runtime);
    cleanup.defer(() => facts.close());

    const bound = await bindAll(runtime.network, settings);
    cleanup.defer(() => bound.sockets.datagrams.close());
    cleanup.defer(() => bound.sockets.streams.close());
    cleanup.defer(() => bound.clients?.close());
    const name = settings.name ?? defaultName(runtime.hostname, bound.address.port);

    const { state, wasMoved } = openClusterState({ ...options, name, bound });
    cleanup.defer(() => void state.close());

    const trust = new Trust({
      findLimitExcess,
      name,
      bound: bound.sockets.datagrams.local,
      clients: bound.clients?.local,
      settings,
      checkTypes: CHECK_TYPES,
      runtime,
    });
    cleanup.defer(() => trust.close());
    const access = await ClientAccess.open({ ...options, name, hasToken: !!trust.token });
    cleanup.defer(() => access.close());

    let http: Resources["http"];
    if (settings.http) {
      // A daemon without `-http` never loads the HTTP server.
      const { HttpService } = await import("./http.ts");
      http = await HttpService.open({
        ...options,
        bind: settings.http,
        name,
        address: bound.address,
      });
    }
    cleanup.defer(() => void http?.close());
    const agent = settings.agentCheck && await bindListener(runtime.network, {
      bind: settings.agentCheck,
      flag: "-agent-check",
      listen: (local) => runtime.network.listenStreams(local),
    });
    cleanup.defer(() => agent?.close());

    await facts.known;
    const daemon = new Daemon({
      ...options,
      bound,
      name,
      state,
      trust,
      access,
      facts,
      http,
      agent,
      wasMoved,
    });
    // The start has succeeded, so cancel the cleanup. From now on, `stop` closes the resources.
    cleanup.move();
    return daemon;
  }

  /**
   * Starts the node, which joins the cluster in the background. Raises `UsageError` if the tags exceed
   * `META_MAX_BYTES`.
   */
  constructor(resources: Resources) {
    const { name, settings, runtime, trust, facts } = resources;
    const core = new Core(resources);
    this.#core = core;
    const { node, events, cluster, common } = core;
    this.name = name;
    this.events = events;
    this.cluster = cluster;
    this.calls = common.calls;
    this.replication = common.replication;

    const stores = new Stores(core);
    this.#stores = stores;
    const { silences, drains, tokens } = stores;
    this.silences = silences;
    this.drains = drains;
    this.tokens = tokens;
    this.#notices = new Notices(core, stores.keyLists);

    const running = createRunner(core, stores);
    const { runner, spreading: artifactDistribution, replaced: replacedFiles } = running;
    this.#runner = runner;
    const artifacts = artifactDistribution?.artifacts;
    this.#artifacts = artifacts;

    // A drained node is out of service, for a change or for maintenance: its health endpoints answer 503.
    const isDrained = () =>
      drains.of(name) !== undefined || silences.matches({ node: name }, "drain");
    // Lets one change at a time drain this node, and only while another member is serving.
    const serviceGuard = new ServiceGuard({
      ...common,
      peers: node.peers,
      drains,
      isDrained,
      isInMaintenance: (member) => silences.isInMaintenance(member),
    });
    const watching = startWatching(core, stores, running, serviceGuard);
    const { schedules, fleet, lastHours, deployments } = watching;
    this.#deployments = deployments;
    this.schedules = schedules;
    this.fleet = fleet;
    this.#graphs = startGraphs(core, {
      catalog: stores.catalog,
      schedules,
      values: running.values,
      listCrashes: () => fleet.listCrashes(),
      lastHours,
    });

    // Ends each `gcheck ack` when its problems are over.
    const ackReviews = new AckReviews({
      ...common,
      silences,
      fleet: judgedView(fleet, schedules, silences),
    });
    this.#ackReviews = ackReviews;
    events.on("holds_changed", () => ackReviews.holdsChanged());
    // The silences and drains that suppress alerts.
    const holds = new SenderHolds({ ...common, silences, drains });
    const notifier = new Notifier({
      ...common,
      cluster,
      host: runtime.host,
      fleet,
      schedules,
      silences: () => holds.list(),
      deploymentEnds: () => deployments.listEnds(),
      listSharedNames: () => listSharedNames(stores.secrets.receivers),
      forgotten: () => [...core.forgotten.names, ...core.renamed.names],
      forgetAfterMs: core.forgetAfterMs,
      bootId: runtime.machine?.bootId,
    });
    this.notifier = notifier;
    const receivers = new ClusterReceivers(core, stores.secrets.receivers, notifier);
    this.#receivers = receivers;

    // Runs the batches that drain this node. If one fails, the drain stays until `gcheck maintenance end`.
    const guarded = new GuardedRuns({
      ...common,
      self: name,
      drains,
      service: serviceGuard,
      runner,
      schedules,
    });
    this.#guarded = guarded;
    events.on("maintenance_removed", () => {
      if (!silences.matches({ node: name }, "drain")) guarded.endFailedDrain();
    });
    const batches = new Batches(core, {
      ...running,
      silences,
      guarded,
      catalog: stores.catalog,
    });
    this.#batches = batches;
    serveHealth({
      ...common,
      schedules,
      isDrained,
      isChanging: () => serviceGuard.isChanging,
      // True while this node is still asking its peers whether it may go out of service.
      isAsking: () => serviceGuard.isAsking,
    });
    // For the roll-outs that this node has issued: verifies the health of the members before each stage.
    guardStages({
      ...common,
      onStageDue: (listener) => events.on("stage_due", listener),
      dissemination: node.dissemination,
      peers: node.peers,
      schedules,
      drains,
      isInMaintenance: (member) => silences.isInMaintenance(member),
      signal: guarded.closing,
    });

    this.#serving = new Serving(core, {
      batches,
      schedules,
      fleet,
      silences,
      notifier,
      receivers,
      tokens,
      artifacts,
      replaced: replacedFiles,
      secrets: stores.secrets,
      deployments,
      readGraphs: this.#graphs.read,
      notices: this.#notices,
    });
    events.on("trust_changed", () => this.#reconsiderTrust());
    facts.onChange((changed) => {
      node.updateFacts(changed);
      stores.keyLists.review();
      stores.secrets.keeper.review();
      stores.secrets.receivers.keeper.review();
      schedules.refresh();
    });

    // All parts exist now. Start to serve, resume the work of the last session, and join the cluster.
    receivers.configure(settings);
    trust.logStart();
    this.#serving.serveHttp({ isStopping: () => core.isStopping, isDrained });
    if (resources.agent) void serveAgentCheck(resources.agent, isDrained, runtime.timers);
    this.#logStart();
    batches.resume(schedules.detachedIds);
    guarded.failAbandonedDrain();
    this.finished = this.#run();
    cluster.start();
  }

  /** Whether it asks a helper process which account has opened a connection. */
  get looksUpAccounts(): boolean {
    const { trust, bound } = this.#core.resources;
    return (trust.strangerRefusal ?? (bound.clients && trust.clientRefusal)) !== undefined;
  }

  /** Whether detached actions of an earlier session still ran at the start. */
  get awaitsDetached(): boolean {
    const resumableBatches = this.#core.resources.state.resumable ?? [];
    return resumableBatches.length > 0 || this.schedules.detachedIds.length > 0;
  }

  /**
   * Stops the node. It accepts no more batches, waits `graceMs` for running actions, and then kills them.
   * Detached actions keep running, and the next session waits for them. The node waits for its reports to be
   * acknowledged before it leaves the cluster, so that the origins do not count it as unreachable.
   */
  async stop({ graceMs }: { graceMs: number }): Promise<void> {
    const { node, resources } = this.#core;
    const { trust, facts, http, agent } = resources;
    const { log } = resources.runtime;
    const { requests, clients, files } = this.#serving;
    const { runs } = this.#batches;
    // First start no further work. The node stays in the cluster, and still answers clients.
    facts.close();
    this.#receivers.close();
    this.notifier.close();
    this.#ackReviews.close();
    this.#stores.close();
    this.#notices.close();
    this.#core.close();
    requests.stop();
    http?.stop();
    this.#guarded.close();
    this.#batches.close();
    this.#runner.close("this node is stopping");
    log.write("info", "daemon_stopping", "waiting for running actions, then leaving the cluster", {
      running: runs.running,
    });
    this.#deployments.close();
    // Then let the running work end, and deliver its results.
    await Promise.all([runs.drain(graceMs), this.schedules.stop(graceMs)]);
    this.fleet.close();
    await runs.reportsSettled(REPORT_GRACE_MS);
    // Last, answer the clients that still wait, leave the cluster, and close the sockets and the state.
    requests.close();
    files.close();
    this.#artifacts?.close();
    await node.leave(LEAVE_TIMEOUT_MS);
    clients?.close();
    agent?.close();
    node.close();
    await http?.close();
    await this.finished;
    trust.close();
    await this.#closeState();
    log.write("info", "daemon_stopped", "stopped");
  }

  /** Reloads the files that an operator may change, and reopens the audit log. Never rejects. */
  async reload(): Promise<void> {
    const { trust, access, http } = this.#core.resources;
    await trust.reload();
    this.events.publish({ type: "trust_changed" });
    await Promise.all([access.reload(), http?.reload()]);
  }

  /** Takes the names of the settings that a reload could not apply, for `gcheck status`. */
  notePending(settings: readonly string[]): void {
    this.#notices.notePending(settings);
  }

  #reconsiderTrust(): void {
    this.replication.reconsider();
    this.tokens.reconsider();
    this.silences.reconsider();
    this.#stores.secrets.keeper.review();
    this.#stores.secrets.receivers.keeper.review();
    this.schedules.refresh();
    this.#notices.review();
  }

  /** Applies the settings that a reload may change. Rejects with `UsageError`; nothing has changed then. */
  async reconfigure(settings: DaemonOptions): Promise<void> {
    const { node, tags, resources } = this.#core;
    const { readRulesFile } = resources.runtime;

    // The steps that can reject the settings come first.
    const policy = nodePolicy(settings, { readRulesFile, knownTypes: CHECK_TYPES });
    this.#validateTags(settings.tags);
    this.#core.checkKeyring();
    const applyKeys = resources.trust.prepareKeys(settings.trustedKeysFile);
    await node.reconfigure(settings);

    this.#core.allowsMemberLists = settings.allowsMemberLists ?? false;
    applyKeys?.();
    tags.configure(settings.tags);
    resources.trust.policy.replace(policy);
    this.cluster.givenName = settings.clusterName;
    this.#receivers.configure(settings);
    this.#core.publishTags();
    if (applyKeys) this.events.publish({ type: "trust_changed" });
  }

  /** Raises `UsageError` if the configured tags, merged with those of `gcheck tags`, are too large. */
  #validateTags(configured: DaemonOptions["tags"]): void {
    const { node, tags } = this.#core;
    tags.withTags(configured, (merged) => node.checkTags(merged));
  }

  /** Waits until the state is on the disk, unless the disk takes too long. */
  async #closeState(): Promise<void> {
    const { runtime: { timers, log }, state } = this.#core.resources;
    const closed = Promise.all([this.#graphs.close(), state.close()]);
    if (await within(closed, STATE_GRACE_MS, timers)) return;
    const seconds = STATE_GRACE_MS / 1_000;
    const what = `the disk has not stored the state of this node after ${seconds} s: stopping`;
    log.write("error", "state_not_written", what);
  }

  async #run(): Promise<void> {
    await Promise.all([this.#core.node.run(), this.#serving.clients?.run()]);
  }

  #logStart(): void {
    const { settings, runtime: { log }, bound, facts } = this.#core.resources;
    const { sockets, clients, address } = bound;
    const bind = formatAddress(sockets.datagrams.local);
    const advertise = formatAddress(address);
    log.write("info", "daemon_started", "gossipcheckd is up", {
      name: this.name,
      bind,
      advertise: advertise === bind ? undefined : advertise,
      clients: clients ? formatAddress(clients.local) : "none",
      peers: settings.peers.length === 0 ? "none" : settings.peers.map(formatPeer).join(","),
    });
    if (facts.facts.size === 0 || this.#core.node.peers.self.facts !== undefined) return;
    const message = "the facts of this host do not fit into its metadata together with -tags, so " +
      "-target cannot select it by facts: shorten some tags";
    log.write("warn", "facts_not_published", message);
  }
}
