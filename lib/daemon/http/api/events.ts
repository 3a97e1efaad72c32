/**
 * Server-sent events. An event only names what has changed, and the client then fetches it. Events are
 * encoded when the client is ready to read, so a stalled client costs a set of topics instead of a queue.
 * @module
 */
import { errorText } from "../../../base/errors.ts";
import { TimerSet } from "../../../base/platform/timer_set.ts";
import { isoTime } from "../../../model/views/text/times.ts";
import type { HttpContext, Visitor } from "../context.ts";
import { HttpError } from "../errors.ts";
import { EVENT_STREAMS_MAX } from "../limits.ts";
import type { Changes } from "./changes.ts";
import { type Events, type Topic, TOPICS } from "./types.ts";

/** The time between two heartbeats. */
const HEARTBEAT_MS = 2_000;
/** Tells a browser how soon to connect again. */
const RETRY_LINE = "retry: 1000\n";

export interface EventStreamsOptions {
  readonly context: Pick<HttpContext, "clock" | "timers" | "log">;
  /** Called when the first stream opens; its result is closed with the last one. */
  readonly watch: () => Pick<Changes, "poll" | "close">;
}

/** The events that are pending for one client. */
interface Reader {
  readonly visitor: Visitor;
  readonly topics: Set<Topic>;
  isHeartbeatDue: boolean;
  end?: Events["end"]["reason"];
  /** Called when there is something to send. */
  wake: () => void;
}

/** The open event streams. Nothing is polled while there are none. */
export class EventStreams {
  readonly #options: EventStreamsOptions;
  readonly #readers = new Set<Reader>();
  #stopWatching = () => {};
  #isStopped = false;

  constructor(options: EventStreamsOptions) {
    this.#options = options;
  }

  /** A new stream. Raises `HttpError`. */
  open(visitor: Visitor): ReadableStream<Uint8Array> {
    if (this.#isStopped) throw new HttpError("busy", "this daemon is stopping; try another one");
    if (this.#readers.size >= EVENT_STREAMS_MAX) {
      const remedy = "close a tab of the web UI, or use another member";
      throw new HttpError("busy", `${EVENT_STREAMS_MAX} event streams are open: ${remedy}`);
    }
    const reader: Reader = { visitor, topics: new Set(TOPICS), isHeartbeatDue: true, wake() {} };
    let isNew = true;
    return new ReadableStream(
      {
        pull: async (controller) => {
          // Register only at the first read, because the response to HEAD is never read or cancelled.
          if (isNew) this.#add(reader);
          if (!reader.end && !reader.isHeartbeatDue && reader.topics.size === 0) {
            await new Promise<void>((resolve) => {
              reader.wake = resolve;
            });
          }
          controller.enqueue(
            new TextEncoder().encode((isNew ? RETRY_LINE : "") + this.#take(reader)),
          );
          isNew = false;
          if (reader.end) controller.close();
        },
        cancel: () => this.#remove(reader),
      },
      { highWaterMark: 0 },
    );
  }

  /** Ends all streams, and refuses new ones. */
  stop(): void {
    this.#isStopped = true;
    for (const reader of this.#readers) this.#end(reader, "stopping");
  }

  #take(reader: Reader): string {
    const { topics, isHeartbeatDue, end } = reader;
    if (end) return event("end", { reason: end });
    const now = isoTime(this.#options.context.clock.wallMs());
    const text = (topics.size > 0 ? event("changed", { topics: [...topics] }) : "") +
      (isHeartbeatDue ? event("heartbeat", { now }) : "");
    topics.clear();
    reader.isHeartbeatDue = false;
    return text;
  }

  #add(reader: Reader): void {
    if (this.#isStopped) return this.#end(reader, "stopping");
    if (this.#readers.add(reader).size > 1) return;
    const timers = new TimerSet(this.#options.context.timers);
    const changes = this.#options.watch();
    this.#stopWatching = () => {
      timers.close();
      changes.close();
    };
    this.#beatLater(timers);
    void this.#poll(changes, timers);
  }

  #remove(reader: Reader): void {
    if (this.#readers.delete(reader) && this.#readers.size === 0) this.#stopWatching();
  }

  #end(reader: Reader, reason: Events["end"]["reason"]): void {
    reader.end = reason;
    this.#remove(reader);
    reader.wake();
  }

  /**
   * Applies a change to each reader's pending events, and ends the streams whose token is no longer valid.
   */
  #tell(change: (reader: Reader) => void): void {
    for (const reader of this.#readers) {
      if (!reader.visitor.isValid()) this.#end(reader, "unauthorized");
      change(reader);
      reader.wake();
    }
  }

  #beatLater(timers: TimerSet): void {
    timers.after(HEARTBEAT_MS, () => {
      this.#tell((reader) => {
        reader.isHeartbeatDue = true;
      });
      this.#beatLater(timers);
    });
  }

  async #poll(changes: Pick<Changes, "poll">, timers: TimerSet): Promise<void> {
    // After a failure, announce all topics. Each client then fetches them, and finds out that its data is
    // stale.
    const { topics, delayMs } = await changes.poll().catch((error) => {
      this.#options.context.log.write("error", "http_failed", errorText(error));
      return { topics: TOPICS, delayMs: HEARTBEAT_MS };
    });
    if (topics.length > 0) this.#tell((reader) => topics.forEach((t) => reader.topics.add(t)));
    timers.after(delayMs, () => void this.#poll(changes, timers));
  }
}

function event<Name extends keyof Events>(name: Name, data: Events[Name]): string {
  return `event: ${name}\ndata: ${JSON.stringify(data)}\n\n`;
}
