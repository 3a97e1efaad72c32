/**
 * The web UI's connection to its daemon: the stream of events, the daemon's clock, and whether what the web
 * UI has read is still current.
 * @module
 */
import type { Topic } from "../../api/types.ts";
import { ApiError, apiUrl, request, type Write } from "./request.ts";

/**
 * The daemon sends a heartbeat every 2 s. After this long without an event, the connection counts as lost.
 */
const SILENCE_MS = 5_000;
/** The time until the next attempt to connect. */
const RETRY_MS = 1_000;

/** `waiting`: the tab is hidden, or its event stream is not open yet. */
export type ConnectionState = "waiting" | "live" | "lost";

/** Called with the topics that have changed. The list is empty if only the connection state has changed. */
export type Listener = (topics: readonly Topic[]) => void;

/** Receives the daemon's events while the tab is visible, and reconnects if the connection is lost. */
export class Connection {
  readonly #listeners = new Set<Listener>();
  readonly #onUnauthorized: () => void;
  #source: EventSource | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #clockOffsetMs: number;
  /** Whether events are arriving. */
  state: ConnectionState = "waiting";
  /** The number of streams that have closed. Data from an earlier epoch may be out of date. */
  epoch = 0;
  /** When the last event arrived, by the daemon's clock. */
  heardAtMs: number;

  /** `now` is the daemon's time in ISO 8601; `onUnauthorized` is called when the session has ended. */
  constructor(now: string, onUnauthorized: () => void) {
    this.heardAtMs = Date.parse(now);
    this.#clockOffsetMs = this.heardAtMs - Date.now();
    this.#onUnauthorized = onUnauthorized;
  }

  /** The time by the daemon's clock, in Unix milliseconds. */
  now(): number {
    return Date.now() + this.#clockOffsetMs;
  }

  /** Connects; returns the function that disconnects. */
  start(): () => void {
    // A browser allows six connections to a host across all tabs, so hidden tabs close theirs.
    const follow = () => document.hidden ? this.#close("waiting") : this.#open();
    document.addEventListener("visibilitychange", follow);
    follow();
    return () => {
      document.removeEventListener("visibilitychange", follow);
      this.#close("waiting");
    };
  }

  /** Adds a listener; returns the function that removes it. */
  subscribe(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** As `request`, and notices the end of the session. */
  async request<T>(path: string, write?: Write): Promise<T> {
    try {
      return await request<T>(path, write);
    } catch (error) {
      if (error instanceof ApiError && error.status === 401) this.#onUnauthorized();
      throw error;
    }
  }

  #open(): void {
    this.#source?.close();
    const source = new EventSource(apiUrl("events"));
    this.#source = source;
    source.addEventListener("changed", ({ data }) => this.#heard(JSON.parse(data).topics));
    source.addEventListener("heartbeat", ({ data }) => {
      this.#clockOffsetMs = Date.parse(JSON.parse(data).now) - Date.now();
      this.#heard([]);
    });
    source.addEventListener("end", () => this.#lose());
    source.addEventListener("error", () => this.#lose());
    this.#after(SILENCE_MS, () => this.#lose());
  }

  #heard(topics: readonly Topic[]): void {
    this.heardAtMs = this.now();
    this.#after(SILENCE_MS, () => this.#lose());
    if (this.state === "live" && topics.length === 0) return;
    this.state = "live";
    for (const listener of this.#listeners) listener(topics);
  }

  #lose(): void {
    this.#close("lost");
    // An event stream hides its HTTP status: this request shows whether the session has ended.
    this.request("session").catch(() => {});
    this.#after(RETRY_MS, () => this.#open());
  }

  #close(state: ConnectionState): void {
    this.#source?.close();
    clearTimeout(this.#timer);
    this.state = state;
    this.epoch++;
    for (const listener of this.#listeners) listener([]);
  }

  #after(delayMs: number, act: () => void): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(act, delayMs);
  }
}
