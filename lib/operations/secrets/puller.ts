/**
 * Pulls missing values from other members, for example after this member was down, has joined, or got a new
 * tag. No node knows which members have a value, so each round asks a few at random.
 * @module
 */
import { sample } from "../../gossip/batches/sample.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { matchesTarget, type TargetedMember } from "../../model/target.ts";
import { withJitter } from "../../base/platform/backoff.ts";
import type { Random, Timers } from "../../base/platform/runtime.ts";
import { readSecretDefinition, type SaltedValue } from "./entry.ts";
import type { SecretCalls } from "./methods.ts";

/**
 * The delay before the first round, during which the origin usually sends the value. It doubles with each
 * round.
 */
const FIRST_PAUSE_MS = 500;
const PAUSE_MAX_MS = 15_000;
const CALL_TIMEOUT_MS = 2_000;
/** How many members a round asks inside the target. */
const ASKED_INSIDE = 4;
/** How many it asks outside the target. A former target keeps a value for a day. */
const ASKED_OUTSIDE = 2;

/** A value that a member lacks. */
export interface LackingValue {
  readonly entry: Entry;
  readonly slot: "current" | "staged";
}

export interface PullerOptions {
  /** The values that this node wants now. */
  readonly lacking: () => readonly LackingValue[];
  /** Stores a value. Resolves with false if the value does not match the entry. */
  readonly accept: (entry: Entry, salted: SaltedValue, from: string) => Promise<boolean>;
  readonly members: {
    readonly alive: () => readonly string[];
    readonly member: (name: string) => TargetedMember & { readonly version?: string } | undefined;
  };
  readonly calls: PeerCalls;
  readonly methods: SecretCalls;
  readonly timers: Timers;
  readonly random: Random;
}

/** Pulls in rounds until nothing is lacking. */
export class SecretPuller {
  readonly #options: PullerOptions;
  /** The hashes of the entries that were lacking at the last `start`. */
  #known: readonly string[] = [];
  #pauseMs = FIRST_PAUSE_MS;
  #cancel = () => {};
  #round: Promise<void> | undefined;

  constructor(options: PullerOptions) {
    this.#options = options;
  }

  /** Restarts the rounds with the shortest delay if another value has become missing. */
  start(): void {
    const before = this.#known;
    this.#known = this.#options.lacking().map(({ entry }) => entry.hash);
    if (this.#known.every((hash) => before.includes(hash))) return;
    this.#pauseMs = FIRST_PAUSE_MS;
    this.#pause();
  }

  /** Starts a round, unless one is under way. Resolves at its end. */
  pullNow(): Promise<void> {
    const { lacking } = this.#options;
    this.#round ??= Promise.all(lacking().map((each) => this.#pull(each))).then(() => {
      this.#round = undefined;
      if (lacking().length > 0) this.#pause();
    });
    return this.#round;
  }

  #pause(): void {
    const { timers, random } = this.#options;
    this.#cancel();
    this.#cancel = timers.after(withJitter(this.#pauseMs, random), () => {
      this.#pauseMs = Math.min(2 * this.#pauseMs, PAUSE_MAX_MS);
      void this.pullNow();
    });
  }

  async #pull({ entry, slot }: LackingValue): Promise<void> {
    const { members, calls, methods, random, accept } = this.#options;
    const { target } = readSecretDefinition(entry)!;
    const { inside = [], outside = [] } = Object.groupBy(
      members.alive().flatMap((name) => members.member(name) ?? [])
        .filter((member) => calls.supports(member.name)),
      (member) => matchesTarget(target, member) ? "inside" : "outside",
    );
    const asked = [
      ...sample(inside, ASKED_INSIDE, random),
      ...sample(outside, ASKED_OUTSIDE, random),
    ];
    for (const { name } of asked) {
      const pulled = await calls.call(
        name,
        slot === "staged" ? methods.pullStaged : methods.pull,
        entry,
        CALL_TIMEOUT_MS,
      );
      if (pulled.ok && pulled.response && await accept(entry, pulled.response, name)) return;
    }
  }
}
