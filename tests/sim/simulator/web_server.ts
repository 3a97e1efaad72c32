/**
 * The HTTP server that simulated daemons send notifications and heartbeats to. Every URL with
 * `http://` leads to it.
 * @module
 */
import { HostError } from "../../../lib/base/errors.ts";
import type { Notification } from "../../../lib/monitoring/alerts/alert.ts";
import type { Timers } from "../../../lib/base/platform/runtime.ts";
import type { ServiceStream } from "../../../lib/base/platform/services.ts";
import type { Schedule } from "./time.ts";

/** The URL of a webhook. */
export const WEBHOOK = "http://receiver.test/hook";
/** The URL of a heartbeat. */
export const HEARTBEAT = "http://receiver.test/beat";
/** The time from a request to its response: a daemon that is killed in it has sent, and cannot know. */
const RESPONSE_MS = 50;

/** One request. */
export interface WebRequest {
  /** The name of the daemon. */
  readonly from: string;
  readonly path: string;
  readonly body: string;
  /** By the time of the world. */
  readonly atMs: number;
}

/** Records the requests that it accepts. */
export class WebServer {
  /** The requests that got a status below 300. */
  readonly requests: WebRequest[] = [];
  /** Those of them to `WEBHOOK`. */
  readonly notifications: (Notification & { readonly atMs: number })[] = [];
  /** Whether a daemon can connect. */
  reachable: (from: string) => boolean = () => true;
  /** A connection of a daemon is made when this resolves, as after a lost SYN. */
  connecting: (from: string) => Promise<void> | undefined = () => undefined;
  /** The response to a request. */
  respond: (request: WebRequest) => { status: number; headers?: string[]; body?: string } = () => ({
    status: 200,
  });
  /** Is called with the sender of each notification that it accepts, before the response. */
  onNotified: (sender: string) => void = () => {};
  readonly #time: Schedule;

  constructor(time: Schedule) {
    this.#time = time;
  }

  /** The names of the daemons that have called `HEARTBEAT`, one for each call. */
  get beats(): string[] {
    return this.requests.filter(({ path }) => HEARTBEAT.endsWith(path)).map(({ from }) => from);
  }

  /** Removes the notifications, and returns their texts. */
  take(): string[] {
    return this.notifications.splice(0).map(({ text }) => text);
  }

  /** For daemons: a connection for one request, which is written at once. */
  connect(from: string, timers: Timers): Promise<ServiceStream> {
    if (!this.reachable(from)) return Promise.reject(new HostError("the receiver is down"));
    const delay = this.connecting(from);
    if (delay) return delay.then(() => this.connect(from, timers));
    const response = Promise.withResolvers<Uint8Array>();
    const chunks = [response.promise];
    return Promise.resolve({
      write: (bytes) => {
        const text = this.#serve(from, new TextDecoder().decode(bytes));
        timers.after(RESPONSE_MS, () => response.resolve(new TextEncoder().encode(text)));
        return Promise.resolve();
      },
      read: () => chunks.pop() ?? Promise.resolve(undefined),
      close() {},
    });
  }

  #serve(from: string, text: string): string {
    const request = {
      from,
      path: text.split(" ", 2)[1]!,
      body: text.slice(text.indexOf("\r\n\r\n") + 4),
      atMs: this.#time.nowMs,
    };
    const { status, headers = [], body = "" } = this.respond(request);
    if (status < 300) {
      this.requests.push(request);
      if (WEBHOOK.endsWith(request.path)) {
        this.notifications.push({ ...JSON.parse(request.body), atMs: request.atMs });
        this.onNotified(from);
      }
    }
    return [`HTTP/1.1 ${status} -`, "connection: close", ...headers, "", body].join("\r\n");
  }
}
