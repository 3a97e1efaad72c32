/**
 * Queues progress changes of one batch for one client that follows it, and puts them into replies.
 * @module
 */
import type { ReplyOf } from "./protocol.ts";
import type { NodeProgress } from "../../model/views/read_model.ts";

/** A reply is full at this number of members, or of bytes of reports. */
const REPLY_FULL = { members: 1_000, bytes: 256 * 1024 };

/** Yields the progress of members in few replies. Reads `members` only as far as the next reply needs. */
export function* progressReplies(
  members: Iterable<NodeProgress>,
): Generator<ReplyOf<"progress">, void, undefined> {
  let part: NodeProgress[] = [];
  let bytes = 0;
  for (const member of members) {
    part.push(member);
    if (member.state === "done") bytes += member.report.length;
    if (part.length < REPLY_FULL.members && bytes < REPLY_FULL.bytes) continue;
    yield { type: "progress", members: part };
    [part, bytes] = [[], 0];
  }
  if (part.length > 0) yield { type: "progress", members: part };
}

/**
 * Queues the names of nodes whose progress has changed, each at most once. A slow client gets the
 * latest progress of each node, and takes memory for one name per node.
 */
export class ProgressFeed {
  readonly #changed = new Set<string>();
  #settled = false;
  #wake: (() => void) | undefined;

  /** Adds a node whose progress has changed. */
  changed(node: string): void {
    // Late reports change progress after `settled`; they are followed by another `settled`.
    this.#changed.add(node);
    this.#wake?.();
  }

  /** Marks the batch as settled: all members have reported or are unreached. */
  settled(): void {
    this.#settled = true;
    this.#wake?.();
  }

  /**
   * Yields the names of all nodes that have changed since the last yield, until the batch is settled
   * and the queue is empty, or `signal` aborts.
   */
  async *changes(signal: AbortSignal): AsyncGenerator<string[], void, undefined> {
    const wake = () => this.#wake?.();
    signal.addEventListener("abort", wake);
    try {
      while (!signal.aborted) {
        if (this.#changed.size > 0) {
          const nodes = [...this.#changed];
          this.#changed.clear();
          yield nodes;
          continue;
        }
        if (this.#settled) return;
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
        this.#wake = undefined;
      }
    } finally {
      signal.removeEventListener("abort", wake);
    }
  }
}
