/**
 * What decides whether a change has broken something: the checks that depend on it, and the members that
 * can open a connection to this one. They are asked before the change and after it.
 * @module
 */
import { quote } from "../../base/quote.ts";
import { type ChangeGroup, findWaiting } from "../../model/change_groups.ts";
import { type Check, isAtMostWarning, isSettled, type Outcome } from "../../model/check.ts";
import { pause } from "../../runtime/on_abort.ts";
import { isChangingCommand, lookOnly } from "../deciding.ts";
import type { RunnerParts, Task } from "../task.ts";

/** The pause between two tries. */
const RETRY_MS = 1_000;
/** The least time for which the members are asked: busy ones must not make a good change look bad. */
const REACH_MS = 30_000;
/** At most this many members are asked for a connection. */
const PEERS_MAX = 5;

/** The checks of a run, as a change sees them. */
export interface RunChecks {
  /** As `withChangeOrder` returns them. */
  readonly checks: readonly Check[];
  readonly taskOf: (name: string) => Promise<Task>;
}

/** Something that worked before a change, and does not after it. */
export interface Regression {
  readonly reason: string;
  /** The name of the check, if it is one. */
  readonly check?: string;
  /** Set if it is the connection from other members. */
  readonly isLockout?: boolean;
}

/** The witnesses of one change. */
export class Witnesses {
  readonly #group: ChangeGroup;
  readonly #run: RunChecks;
  readonly #pipeline: RunnerParts;
  readonly #stopping: AbortSignal;
  readonly #byName: ReadonlyMap<string, Check>;
  /** The services, and then all that depends on the group. */
  readonly #names: readonly string[];
  /** The newest look at each check, also at those that the witnesses depend on. */
  readonly #outcomes = new Map<string, Promise<Outcome | undefined>>();
  #passedBefore: readonly string[] = [];
  #expected: readonly string[] = [];
  #peers: readonly string[] = [];

  constructor(group: ChangeGroup, run: RunChecks, { pipeline, stopping }: Task) {
    this.#group = group;
    this.#run = run;
    this.#pipeline = pipeline;
    this.#stopping = stopping;
    this.#byName = new Map(run.checks.map((check) => [check.name, check]));
    const dependents = findWaiting(run.checks, group.members, { inGroups: false });
    this.#names = [...group.services.keys(), ...dependents.keys()];
  }

  /** To be called just before the change. `expected` have to pass after it, whatever they find now. */
  async askBefore(expected: readonly string[]): Promise<void> {
    const candidates = this.#pipeline.peers?.listAlive().slice(0, PEERS_MAX) ?? [];
    const [failing, peers] = await Promise.all([this.#listFailing(), this.#connect(candidates)]);
    this.#passedBefore = this.#names.filter((name) => !failing.has(name));
    this.#peers = peers;
    this.#expected = expected;
  }

  /** To be called after the change. The services that it has `started` have to pass too. */
  askAfter(periodMs: number, started: readonly string[]): Promise<Regression | undefined> {
    return this.#ask(periodMs, [...started, ...this.#passedBefore, ...this.#expected]);
  }

  /** To be called after the undo. */
  askAfterUndo(periodMs: number): Promise<Regression | undefined> {
    return this.#ask(periodMs, this.#passedBefore);
  }

  /** Tries all that fail for `periodMs`, since a service may be slow to answer. */
  async #ask(periodMs: number, required: readonly string[]): Promise<Regression | undefined> {
    const { clock, timers } = this.#pipeline;
    const startMs = clock.nowMs();
    let [stale, isReached] = [this.#names, this.#peers.length === 0];
    for (;;) {
      for (const name of stale) this.#outcomes.delete(name);
      const [failing, peers] = await Promise.all([
        this.#listFailing(),
        this.#connect(isReached ? [] : this.#peers),
      ]);
      isReached ||= peers.length > 0;
      stale = [...failing.keys()];
      if (failing.size === 0 && isReached) return undefined;
      const broken = required.filter((name) => failing.has(name));
      const limitMs = isReached || broken.length > 0 ? periodMs : Math.max(periodMs, REACH_MS);
      if (clock.nowMs() - startMs < limitMs && !this.#stopping.aborted) {
        await pause(RETRY_MS, timers, this.#stopping);
        continue;
      }
      // One that has not run only waits for another.
      const name = broken.find((name) => failing.get(name) !== undefined) ?? broken[0];
      if (name !== undefined) {
        const reason = `${quote(name)} failed: ${failing.get(name) ?? "it could not run"}`;
        return { reason, check: name };
      }
      const reason = "no other member could open a connection to this one";
      return isReached ? undefined : { reason, isLockout: true };
    }
  }

  /** The reasons of the witnesses that are worse than a warning. */
  async #listFailing(): Promise<Map<string, string | undefined>> {
    const outcomes = await Promise.all(this.#names.map((name) => this.#look(name)));
    return new Map(this.#names.flatMap((name, index) => {
      const outcome = outcomes[index];
      const isMinor = this.#byName.get(name)!.severity === "warning";
      return isMinor || outcome && isAtMostWarning(outcome)
        ? []
        : [[name, outcome?.reason] as const];
    }));
  }

  /** Resolves with `undefined` if the check must not run, because of one that it depends on. */
  #look(name: string): Promise<Outcome | undefined> {
    const look = async (check: Check | undefined): Promise<Outcome | undefined> => {
      if (check === undefined) return undefined;
      if (check.skip || isChangingCommand(check)) return { status: "pass" };
      for (const on of check.dependsOn?.filter((on) => !this.#group.members.has(on)) ?? []) {
        const outcome = await this.#look(on);
        if (outcome === undefined || !isSettled(outcome)) return undefined;
        if (outcome.status === "skipped") return outcome;
      }
      return await lookOnly(await this.#run.taskOf(name));
    };
    const outcome = this.#outcomes.get(name) ?? look(this.#byName.get(name));
    this.#outcomes.set(name, outcome);
    return outcome;
  }

  async #connect(members: readonly string[]): Promise<string[]> {
    const answers = await Promise.all(
      members.map((each) => this.#pipeline.peers!.connectsBack(each)),
    );
    return members.filter((_, index) => answers[index]);
  }
}
