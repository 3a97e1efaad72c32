/**
 * An Alertmanager for simulated daemons: an alert is its set of labels, and fires until a post ends it
 * or `resolve_timeout` passes without one.
 * @module
 */
import type { DaemonWorld } from "./daemons.ts";
import type { WebRequest } from "./web_server.ts";

/** The URL of the receiver. */
export const ALERTMANAGER = "http://receiver.test/alertmanager";
/** The default of `resolve_timeout`. */
const RESOLVE_TIMEOUT_MS = 5 * 60_000;

/** An alert as it is posted. */
export interface PostedAlert {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly endsAt?: string;
}

/** The beginning or the end of an alert. */
export interface AlertChange {
  readonly atMs: number;
  readonly alert: PostedAlert;
  readonly fires: boolean;
  /** Absent if the alert has expired. */
  readonly sender?: string | undefined;
}

/** Answers the requests to `ALERTMANAGER` in a world. */
export class Alertmanager {
  readonly #world: DaemonWorld;
  readonly #changes: AlertChange[] = [];
  readonly #firing = new Map<string, { readonly alert: PostedAlert; readonly endMs: number }>();

  constructor(world: DaemonWorld) {
    this.#world = world;
    const { respond } = world.web;
    const { pathname } = new URL(ALERTMANAGER);
    world.web.respond = (request) =>
      request.path.startsWith(pathname) ? this.#serve(request) : respond(request);
  }

  /** All changes so far, in the order of their times. */
  get changes(): readonly AlertChange[] {
    this.#expire();
    return this.#changes;
  }

  #serve(
    { body, from: sender, atMs }: WebRequest,
  ): { status: number; headers: string[]; body?: string } {
    this.#expire();
    const offsetMs = this.#world.operator.host.clock.wallMs() - atMs;
    const headers = [`date: ${new Date(atMs + offsetMs).toUTCString()}`];
    if (body === "") {
      const listed = Array.from(this.#firing.values(), ({ alert, endMs }) => (
        { ...alert, endsAt: new Date(endMs + offsetMs).toISOString(), status: { state: "active" } }
      ));
      return { status: 200, headers, body: JSON.stringify(listed) };
    }
    for (const alert of JSON.parse(body) as PostedAlert[]) {
      const key = JSON.stringify(Object.entries(alert.labels).filter(([, it]) => it).sort());
      const endMs = alert.endsAt ? Date.parse(alert.endsAt) - offsetMs : atMs + RESOLVE_TIMEOUT_MS;
      const fires = endMs > atMs;
      if (fires !== this.#firing.has(key)) this.#changes.push({ atMs, alert, fires, sender });
      if (fires) this.#firing.set(key, { alert, endMs });
      else this.#firing.delete(key);
    }
    return { status: 200, headers };
  }

  #expire(): void {
    const expired = [...this.#firing].filter(([, { endMs }]) => endMs <= this.#world.nowMs);
    for (const [key, { alert, endMs }] of expired.sort((a, b) => a[1].endMs - b[1].endMs)) {
      this.#firing.delete(key);
      this.#changes.push({ atMs: endMs, alert, fires: false });
    }
  }
}
