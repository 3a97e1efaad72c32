/**
 * Removes the members that the cluster has forgotten after `-forget-after` while this node was down. A node
 * counts only the time in which it runs, so it would list such members for longer, and wait for them. It
 * therefore asks a few peers about the members that it knows only from its disk or from its join.
 * @module
 */
import { NAME_MAX_BYTES } from "../../base/limits.ts";
import { count, list, row, text } from "../../base/msgpack_codec.ts";
import type { Membership } from "../swim/membership.ts";
import type { Method, PeerCalls } from "../transport/peer_calls.ts";
import type { Runtime } from "../../base/platform/runtime.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";

/** The interval between rounds, as long as there are such members. */
const INTERVAL_MS = 60_000;
/** The number of peers that each round asks. */
const ASKED = 3;
/** Maximum names in one call. */
const NAMES_MAX = 3_000;
const NAMES = list(text({ max: NAME_MAX_BYTES }), NAMES_MAX);

/** What a member knows of some names. */
export interface MemberLookup {
  /** The names that the member does not list. */
  readonly unlisted: readonly string[];
  /** The names that the member lists, and has known alive since its start. */
  readonly seenAlive: readonly string[];
  /** How long the member has run with its state, over all restarts. */
  readonly runningMs: number;
  /** How long the member lists a failed member. */
  readonly keptMs: number;
}

/** Asks a member what it knows of some names. */
export const LOOK_UP_MEMBERS: Method<readonly string[], MemberLookup> = {
  name: "members.recollect",
  hasPriority: true,
  request: NAMES,
  response: row({ unlisted: NAMES, seenAlive: NAMES, runningMs: count(), keptMs: count() }),
};

export interface MissedForgettingOptions extends Runtime {
  readonly membership: Pick<Membership, "member" | "members" | "forget">;
  /** The names of the alive members other than this node. */
  readonly alive: () => readonly string[];
  /** Whether this node knew a member before its start. */
  readonly wasKnown: (name: string) => boolean;
  /** How long this node has run with its state, over all restarts. */
  readonly runningMs: () => number;
  /** How long this node lists a failed member. */
  readonly keptMs: number;
  readonly calls: PeerCalls;
}

/** Forgets on one node what the others have forgotten. */
export class MissedForgetting {
  readonly #options: MissedForgettingOptions;
  readonly #timers: TimerSet;
  readonly #startMs: number;

  constructor(options: MissedForgettingOptions) {
    const { calls, membership, runningMs, keptMs } = options;
    this.#options = options;
    this.#timers = new TimerSet(options.timers);
    this.#startMs = options.clock.nowMs();
    calls.serve(LOOK_UP_MEMBERS, (names) => ({
      unlisted: names.filter((name) => membership.member(name) === undefined),
      seenAlive: names.filter((name) => membership.member(name)?.incarnation),
      runningMs: Math.floor(runningMs()),
      keptMs: Math.min(Math.floor(keptMs), Number.MAX_SAFE_INTEGER),
    }));
  }

  /** Asks now, and repeats until no such member is left. Call this when the node has joined. */
  async start(): Promise<void> {
    const { membership, keptMs } = this.#options;
    const names = membership.members().filter(({ incarnation }) => incarnation === 0)
      .map(({ name }) => name);
    if (names.length === 0 || keptMs === Infinity) return;
    for (let start = 0; start < names.length && !this.#timers.closed; start += NAMES_MAX) {
      await this.#forgetUnlisted(names.slice(start, start + NAMES_MAX));
    }
    this.#timers.after(INTERVAL_MS, () => void this.start());
  }

  /** Stops asking. */
  close(): void {
    this.#timers.close();
  }

  async #forgetUnlisted(names: readonly string[]): Promise<void> {
    const { membership } = this.#options;
    const answers = await Promise.all(this.#choosePeers().map((peer) => this.#ask(peer, names)));
    if (this.#timers.closed) return;
    const seenAlive = new Set(answers.flatMap((answer) => answer?.seenAlive ?? []));
    for (const name of answers.flatMap((answer) => answer?.unlisted ?? [])) {
      if (!seenAlive.has(name) && membership.member(name)?.incarnation === 0) {
        membership.forget(name);
      }
    }
  }

  #choosePeers(): string[] {
    const { alive, random } = this.#options;
    const peers = [...alive()];
    return Array.from({ length: ASKED })
      .flatMap(() => peers.splice(Math.floor(random.next() * peers.length), 1));
  }

  /** The answer of a member, without the names that it may never have heard of. */
  async #ask(peer: string, names: readonly string[]): Promise<MemberLookup | undefined> {
    const { calls, membership, keptMs, wasKnown, clock } = this.#options;
    const asked = await calls.call(peer, LOOK_UP_MEMBERS, names);
    if (!asked.ok) return undefined;
    const answer = asked.response;
    // A member that joined while this node was down has learned of the failed members.
    // Not every release passes on those that have left.
    const joinedMeanwhile = !wasKnown(peer) && answer.runningMs > clock.nowMs() - this.#startMs;
    const hadFailed = (name: string) => wasKnown(name) && membership.member(name)?.state === "dead";
    const unlisted = answer.unlisted.filter((name) =>
      answer.runningMs > keptMs || (joinedMeanwhile && hadFailed(name))
    );
    return { ...answer, unlisted: answer.keptMs < keptMs ? [] : unlisted };
  }
}
