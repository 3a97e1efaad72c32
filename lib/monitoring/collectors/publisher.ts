/**
 * Sends the summary of this node to its collectors: on a change, to each new collector, and as a periodic
 * refresh.
 *
 * A network path may lose large packets but pass small ones. A collector would then keep the last small
 * summary, which usually shows no failure. So if a large summary does not arrive, smaller forms of it are
 * sent. They are not sent if another collector has the large summary, because a reader would prefer the
 * smaller form if that is the later one.
 * @module
 */
import { backoffMs } from "../../base/platform/backoff.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import type { Clock, Random, Timers } from "../../base/platform/runtime.ts";
import type { SummaryStamp } from "../../model/views/fleet_model.ts";
import type { Detour } from "./detour.ts";
import type { FleetPeer, FleetPeers } from "./members.ts";
import { type Publication, PUBLISH } from "./methods.ts";

/** The shortest time between two refreshes. */
const REFRESH_MIN_MS = 120_000;
/** The refresh interval grows by this for each member, so that the traffic of a collector stays constant. */
const REFRESH_PER_MEMBER_MS = 1_200;
/** A summary stays current for this many refresh intervals. */
const VALID_REFRESHES = 2.5;
/** The members spread their first summaries to a new collector over this time per member. */
const SPREAD_PER_MEMBER_MS = 1;

/** The longest time between two attempts to reach a collector. */
const RETRY_MAX_MS = 10_000;

/** A slow collector gets this many attempts before other routes and smaller forms are tried. */
const SLOW_ATTEMPTS = 3;

/** A summary of up to this size fits a packet on any path, so a smaller form would not help. */
const SMALL_BYTES = 400;

/**
 * The forms of a summary, largest first. `brief` has the outcomes without details. `empty` has nothing and
 * expires at once: it only invalidates the previous summary.
 */
const FORMS = ["full", "brief", "empty"] as const;

/** One form of a summary. */
export type SummaryForm = typeof FORMS[number];

export interface PublisherOptions {
  readonly peers: Pick<FleetPeers, "self">;
  readonly session: string;
  /** The encoded summary as it is now. */
  readonly summary: (form: SummaryForm) => Uint8Array;
  /** The number of members. */
  readonly size: () => number;
  readonly calls: PeerCalls;
  readonly detour: Pick<Detour, "send">;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
}

/** The route to one session of a collector. At most one call is in flight. */
interface Route {
  readonly name: string;
  readonly session: string | undefined;
  isSending: boolean;
  /** Whether the summary has changed during the call. */
  isBehind: boolean;
  /** Whether the collector is another member, and has the current summary in full. */
  isCurrent: boolean;
  failures: number;
  cancel: () => void;
}

/** Keeps the collectors up to date. It sends nothing until it is given collectors. */
export class Publisher {
  readonly #options: PublisherOptions;
  #routes: readonly Route[] = [];
  /** Rises with each change and refresh, but not with a retry: see `#sequence`. */
  #edition = { number: 0, atMs: -Infinity };

  constructor(options: PublisherOptions) {
    this.#options = options;
  }

  /** The stamp of the present summary. */
  get stamp(): SummaryStamp {
    return { session: this.#options.session, sequence: this.#sequence("full") };
  }

  /** Sets the collectors. One that is new or has restarted gets the summary. */
  setCollectors(collectors: readonly FleetPeer[]): void {
    const { random, size } = this.#options;
    const routes = collectors.map(({ name, session }) => {
      const known = this.#routes.find((route) => route.name === name && route.session === session);
      if (known !== undefined) return known;
      const state = { isSending: false, isBehind: false, isCurrent: false, failures: 0 };
      const route = { name, session, ...state, cancel() {} };
      this.#plan(route, random.next() * size() * SPREAD_PER_MEMBER_MS);
      return route;
    });
    for (const route of this.#routes) if (!routes.includes(route)) route.cancel();
    this.#routes = routes;
  }

  /** Sends the summary now, except to a collector that waits for a retry. */
  changed(): void {
    this.#nextEdition();
    for (const route of this.#routes) {
      route.isCurrent = false;
      if (route.isSending) route.isBehind = true;
      else if (route.failures === 0) this.#plan(route, 0);
    }
  }

  #plan(route: Route, delayMs: number): void {
    route.cancel();
    route.cancel = this.#options.timers.after(delayMs, () => void this.#send(route));
  }

  async #send(route: Route): Promise<void> {
    const { clock, peers, random, size } = this.#options;
    const refreshMs = Math.max(REFRESH_MIN_MS, size() * REFRESH_PER_MEMBER_MS);
    if (route.failures === 0 || clock.nowMs() - this.#edition.atMs >= refreshMs) {
      this.#nextEdition();
    }
    route.isSending = true;
    route.isBehind = false;
    const ok = await this.#deliver(route, Math.ceil(refreshMs * VALID_REFRESHES)) === "full";
    route.isSending = false;
    route.isCurrent = ok && !route.isBehind && route.name !== peers.self.name;
    if (!this.#routes.includes(route)) return;
    if (!ok) {
      const attempt = route.failures++;
      return this.#plan(route, backoffMs({ attempt, firstMs: 500, maxMs: RETRY_MAX_MS, random }));
    }
    route.failures = 0;
    // The jitter desynchronizes members that have all sent after the same change.
    this.#plan(route, route.isBehind ? 0 : refreshMs * (1 - random.next() / 4));
  }

  /** Resolves with the form that has arrived, directly or through another member. */
  async #deliver(route: Route, validMs: number): Promise<SummaryForm | undefined> {
    const { calls, detour, session, summary } = this.#options;
    for (const form of FORMS) {
      const publication: Publication = {
        session,
        sequence: this.#sequence(form),
        validMs: form === "empty" ? 0 : validMs,
        summary: summary(form),
      };
      if ((await calls.call(route.name, PUBLISH, publication)).ok) return form;
      if (!this.#routes.includes(route)) break;
      // The summary probably waits at the collector, and copies through other members would only add work.
      if (route.failures < SLOW_ATTEMPTS && calls.isSlow(route.name)) break;
      if (await detour.send(route.name, publication)) return form;
      if (publication.summary.length <= SMALL_BYTES) break;
      if (this.#routes.some((other) => other !== route && other.isCurrent)) break;
    }
    return undefined;
  }

  #nextEdition(): void {
    this.#edition = { number: this.#edition.number + 1, atMs: this.#options.clock.nowMs() };
  }

  /** A reader prefers the highest sequence: a newer edition, and then the larger form of one edition. */
  #sequence(form: SummaryForm): number {
    return (this.#edition.number + 1) * FORMS.length - FORMS.indexOf(form);
  }
}
