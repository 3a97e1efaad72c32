/**
 * The windows of time in which the model expects a sender to act.
 * @module
 */
import type { Story } from "./story.ts";
import type { Span } from "./timeline.ts";
import type { Message, TimedFact, Trace } from "./trace.ts";

/** A sender sees a change in its next round of 2 s, and ends its wait in another one. */
export const ROUNDS_MS = 5_000;
/** The third sender waits 40 s longer than the first. */
const TAKEOVER_MS = 40_000;
/** A crashed collector delays a round until it is known to have failed. */
const DETECTION_MS = 15_000;
/** An isolated sender probes the lost members for so long before each notification about one of them. */
const PROBE_MS = 2_000;

/** What widens or narrows the windows. */
interface WindowOptions {
  readonly subject: string;
  readonly allowsTakeover: boolean;
  /** The messages of one receiver: a sender that has started has taken over at its first one. */
  readonly received?: readonly Message[];
}

/** The result of `countLost` from a time on. */
interface Isolation {
  readonly fromMs: number;
  readonly lost: number;
}

function listIsolations(facts: Trace["facts"]): Isolation[] {
  const types = ["started", "stopped", "failed", "left", "forgotten"];
  const states = new Map<string, string>();
  const count = (state: string) => [...states.values()].filter((it) => it === state).length;
  return facts.flatMap((fact) => {
    if (!("node" in fact) || !types.includes(fact.type)) return [];
    states.set(fact.node, fact.type);
    return { fromMs: fact.atMs, lost: count("started") === 1 ? count("failed") : 0 };
  });
}

/** The windows of one story. */
export class Windows {
  /** The setting `notify-wait`. */
  readonly waitMs: number;
  readonly #facts: Trace["facts"];
  /** The schedule of the subject, if it has one. */
  readonly #schedule: string | undefined;
  /** The times in which a sender takes over, or waits for a collector that has crashed. */
  readonly #delays: readonly Span[];
  readonly #isolations: readonly Isolation[];

  constructor(
    { senders, waitMs, leftAfterMs }: Story,
    { facts }: Trace,
    { subject, allowsTakeover, received = [] }: WindowOptions,
  ) {
    this.waitMs = waitMs;
    this.#facts = facts;
    this.#schedule = subject.split(/[ /]/)[1];
    this.#isolations = listIsolations(facts);
    this.#delays = (allowsTakeover ? facts : []).flatMap((fact) => {
      if (fact.type !== "stopped" && fact.type !== "started" || fact.atMs < 5_000) return [];
      // A sender that starts counts `alert-left-after` from when it learns of the shutdown.
      const countsAnew = subject === "member_left" && fact.type === "started";
      const senderMs = countsAnew ? DETECTION_MS + leftAfterMs : TAKEOVER_MS;
      const forMs = senders.includes(fact.node) ? senderMs : DETECTION_MS;
      const first = received.find((it) => it.sender === fact.node && it.atMs > fact.atMs);
      const sendsMs = fact.type === "started" && first?.atMs || Infinity;
      const untilMs = Math.max(fact.atMs + forMs, this.#findDetection(fact));
      return { fromMs: fact.atMs, untilMs: Math.min(untilMs, sendsMs) };
    });
  }

  /** When a crash was detected, which takes longer if another member has crashed too; 0 for other facts. */
  #findDetection({ type, node, atMs }: TimedFact & { readonly node: string }): number {
    if (type !== "stopped") return 0;
    const next = this.#facts.find((it) =>
      (it.type === "failed" || it.type === "started") && it.node === node && it.atMs > atMs
    );
    return next?.type === "failed" ? next.atMs : 0;
  }

  /** When all senders can see a change. A new `match` is only published in the next round of its sender. */
  findPublication(atMs: number): number {
    const isReload = this.#facts.some((it) => it.type === "reloaded" && it.atMs === atMs);
    return isReload ? atMs + ROUNDS_MS / 2 : atMs;
  }

  /** By when a message must have come that is due `waitMs` after a time. */
  deadline(fromMs: number, waitMs: number): number {
    let dueMs = fromMs + waitMs + ROUNDS_MS;
    for (const span of this.#delays) {
      if (span.fromMs < dueMs && span.untilMs > fromMs) {
        dueMs = Math.max(dueMs, span.untilMs + waitMs + ROUNDS_MS);
      }
    }
    return dueMs + PROBE_MS * this.countLost(dueMs);
  }

  /** How many members have failed just before a time, if only one is running then; otherwise 0. */
  countLost(atMs: number): number {
    return this.#isolations.findLast(({ fromMs }) => fromMs < atMs)?.lost ?? 0;
  }

  /** When the runs began that are under way at a time, or end then. Slow checks, a drain and a repair all take time. */
  findRunStart(atMs: number): number {
    const starts = this.#facts.flatMap((it) => {
      if (it.type !== "run" || it.atMs < atMs) return [];
      // A repair that waits in another schedule explains no earlier start.
      return it.schedule === this.#schedule ? it.pendingSinceMs ?? it.startMs : it.startMs;
    });
    return Math.min(atMs, ...starts);
  }

  /** The earliest time that the status of a sender at a time may be from. */
  seenFrom(atMs: number): number {
    const delay = this.#delays.find((it) => it.fromMs < atMs && it.untilMs > atMs - ROUNDS_MS);
    const seenMs = (delay?.fromMs ?? atMs) - ROUNDS_MS;
    const unpublished = this.#facts.find((it) =>
      it.type === "reloaded" && it.atMs <= seenMs && seenMs < this.findPublication(it.atMs)
    );
    return unpublished === undefined ? seenMs : unpublished.atMs - 1;
  }
}
