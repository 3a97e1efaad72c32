/**
 * Lets only one guarded change at a time take this member out of service, and only while another member is
 * serving.
 *
 * A member first marks itself as changing, and then asks the others. So if two members begin together, at
 * least one of them sees the other, whichever roll-outs or schedules they belong to. If both are still
 * asking, the member with the lower name continues, and the other steps back. A member that has stepped back
 * marks itself as changing again only after it has found a serving member, so that it does not disturb the
 * first.
 * @module
 */
import { GossipcheckError } from "../../base/errors.ts";
import { sample } from "../../gossip/batches/sample.ts";
import type { Peer, PeerView } from "../../gossip/batches/types.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { matchesTarget, type Target } from "../../model/target.ts";
import { backoffMs } from "../../base/platform/backoff.ts";
import { LinkedAbort, pause, within } from "../../base/platform/on_abort.ts";
import type { Runtime } from "../../base/platform/runtime.ts";
import type { Drains } from "./drains.ts";
import { askHealth, CHANGE_WAIT_MS, type HealthAnswer, isServing } from "./member_health.ts";
import type { StoredDrain } from "./states.ts";

/** Maximum number of members that are asked at once, apart from those that seem to be down. */
const PARALLEL = 16;
/** How often a member looks whether those that have not answered yet are still alive. */
const STATE_POLL_MS = 1_000;
/** How often a member asks again while it expects another member to step back. */
const CONTEST_ROUNDS = 10;
/** The delay before it asks again. */
const CONTEST_PAUSE_MS = 250;

/** The schedule that serves as the health check of a member. */
export interface HealthSource {
  readonly schedule: string;
  /** The target of the schedule; undefined if this node does not have the schedule. */
  readonly target: Target | undefined;
  /** If `schedule` names several schedules: each of them that applies to this node. */
  readonly parts?: readonly HealthSource[];
  /**
   * Runs the schedule on this node. Resolves with the problem, if there is one. With `isUrgent`, a check that has
   * failed its last run gets no retries.
   */
  check(options?: { readonly isUrgent: boolean }): Promise<string | undefined>;
}

/** Why a member must not go out of service. */
export interface GuardRefusal {
  readonly reason: string;
  /** Whether the refusal may end when the change of another member ends. */
  readonly isTemporary: boolean;
  /** Whether a member with a higher name is asking too, and so is about to step back. */
  readonly isContested?: boolean;
  /** Whether another member is in maintenance, and so is out of service by an operator's choice. */
  readonly awaitsMaintenance?: boolean;
}

/** The right to take this member out of service. One roll-out or schedule holds it at a time. */
export interface ServiceLock {
  /** Describes the roll-out or the schedule that holds the lock, such as `schedule web`. */
  readonly holder: string | undefined;
  readonly drain: StoredDrain | undefined;
  /**
   * Tries to take the lock, and returns whether `holder` has it. Pass `isChanging` if the change is already
   * running, as after a restart.
   */
  lock(holder: string, options?: { readonly isChanging?: boolean }): boolean;
  unlock(holder: string): void;
  /** Resolves with a refusal if the other members of `target` cannot do without this member. */
  findRefusal(target: Target, health: HealthSource): Promise<GuardRefusal | undefined>;
  /** Like `findRefusal`. If there is no refusal, this member counts as changing until `unlock`. */
  takeOut(target: Target, health: HealthSource): Promise<GuardRefusal | undefined>;
  /** Replaces or ends the drain. Resolves with the reason if it could not be stored. */
  setDrain(drain: StoredDrain | undefined): Promise<string | undefined>;
}

export interface ServiceGuardOptions extends Runtime {
  readonly peers: PeerView;
  readonly calls: PeerCalls;
  readonly drains: Pick<Drains, "of" | "set">;
  /** Whether the health endpoints of this node answer 503. */
  readonly isDrained: () => boolean;
  readonly isInMaintenance: (member: string) => boolean;
}

/** The guard of one member. */
export class ServiceGuard implements ServiceLock {
  readonly #options: ServiceGuardOptions;
  #holder: string | undefined;
  #released = new AbortController();
  #isChanging = false;
  #isAsking = false;

  constructor(options: ServiceGuardOptions) {
    this.#options = options;
  }

  /** Whether this member is out of service for a change, is about to be, or has just returned. */
  get isChanging(): boolean {
    return this.#isChanging;
  }

  /** Whether this member counts as changing only because it is asking the others. */
  get isAsking(): boolean {
    return this.#isAsking;
  }

  get holder(): string | undefined {
    return this.#holder;
  }

  get drain(): StoredDrain | undefined {
    const { drains, peers } = this.#options;
    return drains.of(peers.self.name);
  }

  async setDrain(drain: StoredDrain | undefined): Promise<string | undefined> {
    const { drains, peers } = this.#options;
    try {
      await drains.set(peers.self.name, drain);
      return undefined;
    } catch (error) {
      if (!(error instanceof GossipcheckError)) throw error;
      return error.message;
    }
  }

  lock(holder: string, { isChanging = false } = {}): boolean {
    this.#holder ??= holder;
    if (this.#holder !== holder) return false;
    this.#isChanging ||= isChanging;
    return true;
  }

  unlock(holder: string): void {
    if (this.#holder !== holder) return;
    this.#holder = undefined;
    this.#isChanging = false;
    const released = this.#released;
    this.#released = new AbortController();
    released.abort();
  }

  /** Waits up to `CHANGE_WAIT_MS` for the lock. Resolves with whether `holder` has it. */
  async waitForLock(holder: string, signal: AbortSignal): Promise<boolean> {
    const { clock, timers } = this.#options;
    const untilMs = clock.nowMs() + CHANGE_WAIT_MS;
    while (!this.lock(holder)) {
      if (signal.aborted || clock.nowMs() >= untilMs) return false;
      using woken = new LinkedAbort([this.#released.signal, signal]);
      await pause(untilMs - clock.nowMs(), timers, woken.signal);
    }
    return true;
  }

  async takeOut(target: Target, health: HealthSource): Promise<GuardRefusal | undefined> {
    if (this.#isChanging) return undefined;
    this.#isChanging = true;
    this.#isAsking = true;
    let refusal = await this.findRefusal(target, health);
    for (let round = 0; refusal?.isContested && round < CONTEST_ROUNDS; round++) {
      await new Promise<void>((resolve) => this.#options.timers.after(CONTEST_PAUSE_MS, resolve));
      refusal = await this.findRefusal(target, health);
    }
    this.#isAsking = false;
    this.#isChanging = refusal === undefined;
    return refusal;
  }

  /** Repeats `takeOut` while other members are changing. Resolves with the reason if it does not succeed. */
  async waitToTakeOut(
    target: Target,
    health: HealthSource,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const { clock, random, timers } = this.#options;
    const untilMs = clock.nowMs() + CHANGE_WAIT_MS;
    for (let attempt = 0;; attempt++) {
      const standing = attempt === 0 ? undefined : await this.findRefusal(target, health);
      const refusal = standing ?? await this.takeOut(target, health);
      if (!refusal?.isTemporary || clock.nowMs() >= untilMs) return refusal?.reason;
      const delayMs = backoffMs({ attempt, firstMs: 1_000, maxMs: 10_000, random });
      if (!signal.aborted) await pause(delayMs, timers, signal);
      if (signal.aborted) return refusal.reason;
    }
  }

  async findRefusal(target: Target, health: HealthSource): Promise<GuardRefusal | undefined> {
    // Each service needs a serving member of its own.
    for (const part of health.parts ?? [health]) {
      const refusal = await this.#findPartRefusal(target, part, health.parts && part.target);
      if (refusal !== undefined) return refusal;
    }
    return undefined;
  }

  /** `within` narrows the members of `target` that count. */
  async #findPartRefusal(
    target: Target,
    health: HealthSource,
    within: Target = {},
  ): Promise<GuardRefusal | undefined> {
    const { isDrained, isInMaintenance, peers, random } = this.#options;
    const others = (of: Target | undefined) =>
      [...peers.peers()].filter((peer) => of && peer.runsGossipcheck && matchesTarget(of, peer));
    // If this member is the only target, it may be meant to go down. It must still wait while another member
    // of the health check's target is being changed.
    const targeted = others(target).filter((peer) => matchesTarget(within, peer));
    const members = targeted.length > 0 ? targeted : others(health.target);
    if (members.length === 0 || isDrained()) return undefined;
    const shuffled = sample(members, members.length, random);
    const answers = await this.#askUntilServing(shuffled, health.schedule);
    if (answers === undefined) return undefined;
    const changing = shuffled.find(({ name }) => answers.get(name)!.isChanging);
    const isContested = shuffled.some(({ name }) =>
      answers.get(name)!.isAsking && name > peers.self.name
    );
    if (changing === undefined && targeted.length === 0) return undefined;
    // If this member is unhealthy too, taking it out of service loses nothing.
    if (await health.check({ isUrgent: true }) !== undefined) return undefined;
    const reason = `no other member of the target is healthy by schedule ${health.schedule}`;
    if (changing !== undefined) {
      return {
        reason: `${reason} while ${changing.name} is being changed`,
        isTemporary: true,
        isContested,
      };
    }
    const absent = members.find(({ name }) => isInMaintenance(name));
    if (absent === undefined) return { reason, isTemporary: false };
    return {
      reason: `${reason} while ${absent.name} is in maintenance`,
      isTemporary: false,
      awaitsMaintenance: true,
    };
  }

  /**
   * Asks a few members at a time. Resolves with undefined as soon as one serves, and otherwise with all
   * answers, by name. A member that seems to be down does not delay the questions to the others. Its answer
   * still counts, because it may only be cut off for a moment.
   */
  async #askUntilServing(
    members: readonly Peer[],
    schedule: string,
  ): Promise<ReadonlyMap<string, HealthAnswer> | undefined> {
    const { peers, timers } = this.#options;
    const answers = new Map<string, HealthAnswer>();
    const decided = Promise.withResolvers<void>();
    let isServed = false;
    const ask = async (member: Peer): Promise<void> => {
      const answer = await askHealth(member, schedule, this.#options);
      answers.set(member.name, answer);
      isServed ||= isServing(answer);
      if (isServed || answers.size === members.length) decided.resolve();
    };
    const isAwaited = ({ name }: Peer) => !answers.has(name) && peers.peer(name)?.state === "alive";
    const queue = [...members];
    // The first answer usually decides.
    for (let size = 1; queue.length > 0 && !isServed; size = Math.min(PARALLEL, 2 * size)) {
      const asked = queue.splice(0, size);
      const ended = Promise.race([Promise.all(asked.map(ask)), decided.promise]);
      do await within(ended, STATE_POLL_MS, timers); while (!isServed && asked.some(isAwaited));
    }
    await decided.promise;
    return isServed ? undefined : answers;
  }
}
