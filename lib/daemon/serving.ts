/**
 * The part of a daemon that serves clients: the request handler, and the two transports to it.
 * @module
 */
import type { Tokens } from "../operations/security/tokens/tokens.ts";
import { Followers } from "./api/followed_lines.ts";
import { ControlRecordingHandler } from "./api/batch_controls.ts";
import type { RequestHandler } from "./api/request_handler.ts";
import { ClientServer } from "./api/server.ts";
import { Steering } from "./api/steering.ts";
import type { Deployments } from "../operations/deployments/deployments.ts";
import type { Fleet } from "../monitoring/collectors/fleet.ts";
import type { GraphsReader } from "../monitoring/collectors/graphs/gather.ts";
import { type HostFiguresReader, serveHostFigures } from "../monitoring/collectors/host_figures.ts";
import { judgedView } from "../monitoring/collectors/judged_view.ts";
import { serveReceiverStates } from "../monitoring/collectors/receiver_states.ts";
import { connectsBack } from "../gossip/identity/connect_back.ts";
import type { Notifier } from "../monitoring/alerts/notifier.ts";
import type { Silences } from "../monitoring/silences/silences.ts";
import type { Schedules } from "../operations/schedules/schedules.ts";
import type { Batches } from "./batches.ts";
import type { Core } from "./core.ts";
import { findUnreachable } from "./unreachable_node.ts";
import { startFetching } from "./fetching.ts";
import type { ArtifactService } from "./api/artifact_requests.ts";
import { serveReplacedFiles } from "../monitoring/collectors/replaced_files.ts";
import type { ReplacedFiles } from "../checks/runner/replaced_files.ts";
import type { SecretService } from "./api/secret_requests.ts";
import { serveKeySurvey } from "../operations/security/key_survey.ts";
import type { Notices } from "./notices.ts";
import type { ClusterReceivers } from "./receivers.ts";

/** The events that open requests wait for. */
const REQUEST_EVENTS = ["batch_accepted", "batch_not_stored", "progress", "batch_settled"] as const;

/** The parts of a daemon that clients read and change. */
export interface Served {
  readonly batches: Batches;
  readonly schedules: Schedules;
  readonly fleet: Fleet;
  readonly silences: Silences;
  readonly notifier: Notifier;
  readonly receivers: Pick<ClusterReceivers, "test" | "gatherNotices">;
  readonly tokens: Tokens;
  readonly artifacts: ArtifactService;
  readonly replaced: Pick<ReplacedFiles, "list">;
  readonly secrets: SecretService;
  readonly deployments: Deployments;
  readonly readGraphs: GraphsReader;
  readonly notices: Pick<Notices, "gather">;
}

/** Answers `gcheck` and HTTP. */
export class Serving {
  readonly #core: Core;
  readonly #served: Served;
  readonly #readHostFigures: HostFiguresReader;
  readonly #readReceivers: ReturnType<typeof serveReceiverStates>;

  readonly requests: RequestHandler;
  /** Both ends of `gcheck fetch`. */
  readonly files: ReturnType<typeof startFetching>;
  /** Undefined if the daemon has no port for `gcheck`. */
  readonly clients: ClientServer | undefined;

  constructor(core: Core, served: Served) {
    const { node, events, common, resources: { settings, runtime, bound, state, trust } } = core;
    const { access, http } = core.resources;
    const { clock, timers, random, log, calls, replication } = common;
    const { batches: { order, inputs, runs }, schedules, fleet, silences, tokens } = served;
    const { peers, dissemination } = node;
    this.#core = core;
    this.#served = served;
    this.files = startFetching(core);
    this.#readReceivers = serveReceiverStates(calls, served.notifier);
    this.#readHostFigures = serveHostFigures({
      peers,
      calls,
      host: runtime.host,
      runs: () => fleet.own().runs,
      schedules: () => schedules.list(),
    });
    this.requests = new ControlRecordingHandler({
      files: this.files,
      artifacts: served.artifacts,
      replacedFiles: serveReplacedFiles({
        peers,
        calls,
        listOwn: (before) => served.replaced.list(before),
        trustsMembers: () => trust.handsOnSecrets,
      }),
      secrets: served.secrets,
      deployments: served.deployments,
      alerts: {
        silences,
        test: (name, isShared) => served.receivers.test(name, isShared),
        findUnmatched: (info) => served.notifier.findUnmatched(info),
        listWarnings: () => served.notifier.listWarnings(),
      },
      tokens,
      onControl: (control) => fleet.recordControl(control),
      audit: (change) => trust.changeRequested(change),
      fleet: served.deployments.markRollbacks(judgedView(fleet, schedules, silences)),
      listExpired: (target) => core.expired.list(target),
      gatherNotices: async (target) =>
        (await Promise.all([served.notices.gather(target), served.receivers.gatherNotices(target)]))
          .flat(),
      surveyKeys: serveKeySurvey({
        calls,
        peers,
        listOwn: () => trust.trustedSigners,
        cluster: () => core.cluster.id,
      }),
      listForgotten: () => core.forgotten.names,
      schedules,
      members: node.membership,
      connectsBack: (member) => connectsBack(calls, member),
      findObstacle: async (request, signal) => {
        const obstacle = await findUnreachable(core, request, signal);
        if (obstacle === undefined) await order.newest.fetchBefore(request);
        return obstacle;
      },
      peers,
      batches: dissemination,
      precedence: () => order.predecessors.next(),
      isQueueFull: () => order.queue.isFull,
      steering: new Steering({
        self: () => peers.self.name,
        batches: dissemination,
        calls,
        random,
      }),
      entries: { replication, peers, calls },
      store: state.batches,
      followers: new Followers(calls, clock),
      inputs,
      links: (caller) => http?.link(caller),
      progressInMemory: (id) => runs.progressInMemory(id),
      remote: { calls, timers, clock },
      keys: node.keys,
      signerOf: (batch) => trust.signerOf(batch),
      unjoinedPeers: () => node.unjoinedPeers(),
      joinFailure: () => node.joinFailure,
    });
    for (const type of REQUEST_EVENTS) events.on(type, (event) => this.requests.notice(event));
    this.clients = bound.clients && new ClientServer({
      listener: access.beside(bound.clients),
      group: access.group,
      service: this.requests,
      tokens,
      log,
      timers,
      random,
      // A connection with TLS takes three open files.
      openFilesMax: (runtime.openFilesMax ?? Infinity) / (settings.clientCertFile ? 3 : 1),
      drop: (input) => node.drops.add(input),
      token: trust.token?.token,
      tokenFile: trust.token?.file,
      strangerRefusal: trust.clientRefusal,
    });
  }

  /** Begins to answer on the address of `-http`, if there is one. */
  serveHttp(health: Record<"isStopping" | "isDrained", () => boolean>): void {
    const { node, events, common: { clock, members }, resources: { http, state } } = this.#core;
    const { schedules, fleet, silences, notifier, tokens } = this.#served;
    http?.serve({
      requests: this.requests,
      cluster: this.#core.cluster,
      readReceivers: this.#readReceivers,
      readHostFigures: this.#readHostFigures,
      readGraphs: this.#served.readGraphs,
      tokens,
      sessions: this.#core.common.records("http.sessions"),
      events,
      metrics: {
        peers: node.peers,
        schedules,
        fleet,
        events,
        clock,
        appliesHere: (schedule) => schedules.applies(schedule, members.asTarget()),
        receivers: () => notifier.receivers(),
        silences: () => silences.list(),
        batchQueue: () => this.#served.batches.order.queue.status(),
        queues: () => node.countQueued(),
        drops: () => node.drops.counts(),
        watchCommits: (watcher) => state.watchCommits?.(watcher),
        requiresSignatures: () => this.#core.resources.trust.requiresSignatures,
        hasJoined: () => node.unjoinedPeers().length === 0,
        ...health,
      },
    });
  }
}
