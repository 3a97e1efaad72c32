/**
 * `-follow`: members send the lines of a running command to the origin, which passes them to the
 * client that sent the batch. Both limit the rate, and count the lines that they leave out.
 * @module
 */
import type { BatchId } from "../../model/id.ts";
import { BATCH_ID_TEXT } from "../../model/id_codec.ts";
import type { OutputFollower } from "../../checks/check_type.ts";
import type { OutputStream } from "../../base/platform/host.ts";
import type { Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { count, oneOf, row } from "../../base/msgpack_codec.ts";
import type { Clock, Timers } from "../../base/platform/runtime.ts";
import { LINE_MAX_LENGTH, LINES_MAX } from "./message_parts.ts";
import type { ReplyOf } from "./protocol.ts";
import { REPLIES } from "./requests.ts";

/** Minimum time between two messages of a member, except its last one. */
const INTERVAL_MS = 250;
/** Size of the lines of one message, in characters. */
const MESSAGE_MAX_SIZE = 16 * 1024;
/** Size of the lines that a client gets in a second from all members. */
const CLIENT_SIZE_PER_SECOND = 256 * 1024;
/** The size that is added for each line, so that empty lines count toward the limit too. */
const LINE_SIZE = MESSAGE_MAX_SIZE / LINES_MAX;
/** The result of a command waits for its last lines, so this is short. */
const CALL_TIMEOUT_MS = 2_000;

/** The reply with lines of one member. */
export type LinesReply = ReplyOf<"lines">;

/** Lines on their way to the origin; `sequence` counts the messages of a member from 0. */
export type LinesMessage = Omit<LinesReply, "type" | "node"> & {
  readonly batchId: BatchId;
  readonly sequence: number;
};

/** Sends lines. `busy`: the origin has dropped them. `unfollowed`: it needs no more. */
export const SEND_LINES: Method<LinesMessage, "shown" | "busy" | "unfollowed"> = {
  name: "output.lines",
  request: row<LinesMessage>({
    batchId: BATCH_ID_TEXT,
    sequence: count(),
    skipped: REPLIES.lines.skipped,
    lines: REPLIES.lines.lines,
    complete: REPLIES.lines.complete,
  }),
  response: oneOf(["shown", "busy", "unfollowed"]),
};

/** The lines that wait for one client. */
export interface LinesSubscription extends Disposable {
  /** Removes and returns them. */
  take(): readonly LinesReply[];
}

interface Follower {
  readonly wake: (node: string) => void;
  readonly sequences: Map<string, number>;
  readonly queue: LinesReply[];
  /** Size of the lines since `sinceMs`. */
  size: number;
  sinceMs: number;
}

/** The origin's side: the clients that follow their batches. */
export class Followers {
  readonly #followers = new Map<BatchId, Follower>();
  readonly #clock: Clock;

  constructor(calls: PeerCalls, clock: Clock) {
    this.#clock = clock;
    calls.serve(SEND_LINES, (message, from) => this.#receive(message, from));
  }

  /** Collects the lines of a batch until disposal; calls `wake` when a member has sent some. */
  subscribe(batchId: BatchId, wake: (node: string) => void): LinesSubscription {
    const follower: Follower = { wake, sequences: new Map(), queue: [], size: 0, sinceMs: 0 };
    this.#followers.set(batchId, follower);
    return {
      take: () => follower.queue.splice(0),
      [Symbol.dispose]: () => void this.#followers.delete(batchId),
    };
  }

  #receive({ batchId, sequence, ...lines }: LinesMessage, node: string) {
    const follower = this.#followers.get(batchId);
    if (follower === undefined) return "unfollowed" as const;
    if (sequence <= (follower.sequences.get(node) ?? -1)) return "shown" as const;
    const nowMs = this.#clock.nowMs();
    // Renew the allowance only if the client has read everything. This bounds its queue.
    if (nowMs - follower.sinceMs >= 1_000 && follower.queue.length === 0) {
      follower.sinceMs = nowMs;
      follower.size = 0;
    }
    if (follower.size >= CLIENT_SIZE_PER_SECOND) return "busy" as const;
    follower.size += lines.lines.reduce((sum, line) => sum + sizeOf(line), LINE_SIZE);
    follower.sequences.set(node, sequence);
    follower.queue.push({ type: "lines", node, ...lines });
    follower.wake(node);
    return "shown" as const;
  }
}

/** A member's side: splits the output of one command into lines and sends them. */
export class LineSender implements OutputFollower {
  readonly #to: { readonly origin: string; readonly batchId: BatchId };
  readonly #calls: PeerCalls;
  readonly #timers: Timers;
  readonly #streams = { stdout: newStream(), stderr: newStream() };
  #lines: string[] = [];
  #size = 0;
  /** Lines that were left out before `#lines`, and after them. */
  #skipped = { before: 0, after: 0 };
  #isComplete = true;
  #isFollowed = true;
  #sequence = 0;
  /** Settles when the next message may be sent; undefined if it may be sent now. */
  #sending: Promise<void> | undefined;
  #hasEnded = false;
  #endPause = () => {};

  constructor(
    to: { readonly origin: string; readonly batchId: BatchId },
    calls: PeerCalls,
    timers: Timers,
  ) {
    this.#to = to;
    this.#calls = calls;
    this.#timers = timers;
  }

  /** Adds output; its whole lines are sent soon. */
  write(chunk: Uint8Array, name: OutputStream): void {
    if (!this.#isFollowed) return;
    const stream = this.#streams[name];
    const lines = (stream.rest + stream.decoder.decode(chunk, { stream: true })).split("\n");
    stream.rest = lines.pop() ?? "";
    if (stream.rest.length > LINE_MAX_LENGTH) {
      lines.push(stream.rest);
      stream.rest = "";
    }
    for (const line of lines) this.#add(line);
    if (lines.length > 0) this.#sending ??= this.#sendAll();
  }

  /** Sends the last lines. Never rejects. */
  async end(): Promise<void> {
    this.#hasEnded = true;
    this.#endPause();
    await this.#sending;
    for (const { rest, decoder } of Object.values(this.#streams)) {
      const last = rest + decoder.decode();
      if (last !== "") this.#add(last);
    }
    if (this.#isFollowed) await this.#send(this.#isComplete);
  }

  #add(line: string): void {
    if (this.#skipped.after > 0) return void this.#skipped.after++;
    for (let start = 0; start === 0 || start < line.length; start += LINE_MAX_LENGTH) {
      const part = line.slice(start, start + LINE_MAX_LENGTH).toWellFormed();
      this.#size += sizeOf(part);
      if (this.#size > MESSAGE_MAX_SIZE) {
        this.#skipped.after++;
        this.#isComplete = false;
        return;
      }
      this.#lines.push(part);
    }
  }

  async #sendAll(): Promise<void> {
    do {
      await this.#send(false);
      if (this.#hasEnded) break;
      const pause = Promise.withResolvers<void>();
      const cancel = this.#timers.after(INTERVAL_MS, pause.resolve);
      this.#endPause = pause.resolve;
      await pause.promise;
      cancel();
    } while (this.#lines.length > 0 && this.#isFollowed && !this.#hasEnded);
    this.#sending = undefined;
  }

  async #send(complete: boolean): Promise<void> {
    const { origin, batchId } = this.#to;
    const lines = this.#lines;
    const { before: skipped, after } = this.#skipped;
    this.#lines = [];
    this.#size = 0;
    this.#skipped = { before: after, after: 0 };
    const message = { batchId, sequence: this.#sequence++, skipped, lines, complete };
    const result = await this.#calls.call(origin, SEND_LINES, message, CALL_TIMEOUT_MS);
    const answer = result.ok ? result.response : result.failure;
    if (answer === "shown") return;
    this.#isComplete = false;
    this.#skipped.before += skipped + lines.length;
    if (answer === "unfollowed" || answer === "unsupported") this.#isFollowed = false;
  }
}

function newStream(): { readonly decoder: TextDecoder; rest: string } {
  return { decoder: new TextDecoder(), rest: "" };
}

function sizeOf(line: string): number {
  return line.length + LINE_SIZE;
}
