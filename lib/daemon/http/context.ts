/**
 * The parts of the daemon that the routes can use.
 *
 * In a bundle, this module and its imports are a separate script. It therefore shares no classes or variables
 * with the daemon, and `instanceof` does not recognize the daemon's errors.
 * @module
 */
import type { Caller } from "../../operations/security/tokens/caller.ts";
import type { Tokens } from "../../operations/security/tokens/tokens.ts";
import type { RequestHandler } from "../api/request_handler.ts";
import type { PageFiles } from "../../base/platform/page.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Clock, Log, Random, Timers } from "../../base/platform/runtime.ts";
import type { GraphsReader } from "../../monitoring/collectors/graphs/gather.ts";
import type { HostFiguresReader } from "../../monitoring/collectors/host_figures.ts";
import type { ReceiverSendersRecord } from "../../model/views/receiver_model.ts";
import type { Hono } from "../../base/npm/hono.ts";
import type { Unsent } from "./unsent.ts";
import type { MetricSource } from "./metrics/source.ts";

/** How the server is reached. */
export interface HttpSettings {
  readonly port: number;
  readonly tls: boolean;
  /** Where browsers reach it; ends with a slash. */
  readonly url: string;
  /** The host names that the server accepts, in addition to IP addresses and `localhost`. */
  readonly hosts: readonly string[];
  /** Whether `/metrics` and `/sd` need no token. */
  readonly opensMetrics: boolean;
}

/** The parts of a daemon that the routes use. */
export interface HttpContext {
  /** The name of this node. */
  readonly node: string;
  /** `givenName` is the present value of the setting `cluster-name`. */
  readonly cluster?: { readonly givenName: string | undefined };
  readonly settings: HttpSettings;
  readonly requests: Pick<RequestHandler, "handle" | "denial">;
  readonly tokens: Pick<Tokens, "callerOf" | "stamped" | "isCatchingUp" | "lacksSignature">;
  /** Where the sessions are stored. */
  readonly sessions: Records;
  /** Calls back whenever a member or a batch has changed, until the returned function is called. */
  readonly watch: (changed: (topic: "members" | "batches" | "schedules") => void) => () => void;
  readonly metrics: MetricSource;
  readonly readReceivers: () => Promise<ReceiverSendersRecord[]>;
  readonly readHostFigures: HostFiguresReader;
  readonly readGraphs: GraphsReader;
  /** The files of the web UI; absent if the daemon has none. */
  readonly page?: Promise<PageFiles> | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly log: Log;
}

/** The authenticated sender of a request. */
export interface Visitor {
  readonly caller: Caller;
  /** The Unix time at which the session ends; absent if the request used a bearer token. */
  readonly expiresAtMs?: number;
  /** Whether its token, and its session if it has one, are still valid. */
  readonly isValid: () => boolean;
}

/** What a handler finds in `c.env`. */
export interface AppEnvironment {
  readonly Bindings: { readonly unsent: Unsent };
}

/** A set of routes. */
export type App = Hono<AppEnvironment>;
