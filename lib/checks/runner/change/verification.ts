/**
 * Decides whether a change has broken something. Before the change and after it, the checks that depend on
 * it run, and other members open a connection to this one.
 * @module
 */
import { RECHECK_DEFAULT_MS } from "../../../base/limits.ts";
import { quote } from "../../../base/quote.ts";
import { type ChangeGroup, findWaiting } from "../../../model/change_groups.ts";
import { type Check, isAtMostWarning, isSettled, type Outcome } from "../../../model/check.ts";
import { embedReason } from "../../../model/private_span.ts";
import { pause } from "../../../base/platform/on_abort.ts";
import { isChangingCommand } from "../../effects.ts";
import { probeOnly } from "../deciding.ts";
import { BASELINE, type Haste } from "../known_failures.ts";
import type { Task } from "../task.ts";
import { isServerError, ServerErrors } from "./server_errors.ts";

/** The delay between two attempts. */
const RETRY_MS = 1_000;
/** Minimum time for which other members try to connect. A busy member must not make a good change fail. */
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
  /** The name of the failed check. Absent for a lockout. */
  readonly check?: string | undefined;
  /** The names of all required checks that fail. */
  readonly failing: readonly string[];
  /** Set if the regression is that other members can no longer connect. */
  readonly isLockout?: boolean;
  /** Whether `check` has got the status 500. */
  readonly isServerError?: boolean;
}

/** What shortens the retries of the checks. */
interface Urgency {
  readonly haste?: Haste;
  readonly errors?: ServerErrors | undefined;
}

/** The verification of one change. */
export class Verification {
  readonly #group: ChangeGroup;
  readonly #run: RunChecks;
  readonly #task: Task;
  readonly #byName: ReadonlyMap<string, Check>;
  /** The checks of the services, followed by the checks that depend on the group and are not ignored. */
  readonly #names: readonly string[];
  /** For how long a failing check is retried, because a restarted service may be slow to respond. */
  readonly #recheckMs: number;
  /** The latest outcome of each check in `#names`, and of the checks that they depend on. */
  readonly #outcomes = new Map<string, Promise<Outcome | undefined>>();
  #passedBefore: readonly string[] | undefined;
  #expected: readonly string[] = [];
  #peers: readonly string[] = [];
  #digest = "";

  /** `task` is any member of the group. */
  constructor(group: ChangeGroup, run: RunChecks, task: Task) {
    this.#group = group;
    this.#run = run;
    this.#task = task;
    this.#byName = new Map(run.checks.map((check) => [check.name, check]));
    const dependents = findWaiting(run.checks, group.members, { inGroups: false });
    const ignored = [...dependents.keys()].filter((name) => task.run.limits?.isIgnored(name));
    const skipped = findWaiting(run.checks, ignored, { inGroups: false });
    for (const name of [...ignored, ...skipped.keys()]) dependents.delete(name);
    this.#names = [...group.services.keys(), ...dependents.keys()];
    this.#recheckMs = Math.max(
      ...group.services.keys().map((name) => this.#byName.get(name)!.recheckMs ?? 0),
    );
  }

  /**
   * Records the baseline. Call this just before the change. The `expected` checks must pass after the change
   * even if they fail now. `digest` identifies the change across its attempts.
   */
  async before(expected: readonly string[], digest: string): Promise<void> {
    const { peers: reach, lostPeers } = this.#task.pipeline;
    const candidates = reach?.listAlive().slice(0, PEERS_MAX) ?? [];
    const [failing, peers] = await Promise.all([this.#confirmFailing(), this.#connect(candidates)]);
    this.#passedBefore = this.#names.filter((name) => !failing.has(name));
    // After a lockout, the other members may still count as failed when the change is tried again.
    this.#peers = peers.length > 0 ? peers : lostPeers.get(digest) ?? [];
    this.#digest = digest;
    this.#expected = expected;
  }

  /**
   * Looks for a regression after the change. The services that the change has `started` must pass too. If they have
   * reported that they `areReady`, only a raised `recheck` waits for the end of a lasting status 500.
   */
  async afterChange(
    started: readonly string[],
    { areReady }: { readonly areReady: boolean },
  ): Promise<Regression | undefined> {
    const { clock, lostPeers } = this.#task.pipeline;
    const required = [...started, ...this.#passedBefore!, ...this.#expected];
    const errors = areReady && this.#recheckMs <= RECHECK_DEFAULT_MS
      ? new ServerErrors(clock, required)
      : undefined;
    const regression = await this.#verify(required, this.#peers, errors);
    if (regression === undefined) lostPeers.delete(this.#digest);
    else if (regression.isLockout) lostPeers.set(this.#digest, this.#peers);
    return regression;
  }

  /** Whether the members that could connect before the change keep failing to connect. */
  async isCutOff(): Promise<boolean> {
    if (this.#peers.length === 0 || await this.isReachable()) return false;
    return await this.#verify([], this.#peers) !== undefined;
  }

  /** Looks for a check that passed before the change, and still fails after the rollback. */
  afterRollback(): Promise<Regression | undefined> {
    return this.#verify(this.#passedBefore!, []);
  }

  /**
   * Whether the checks that passed before the change pass now. If `before` was not called, every check must
   * pass whose failure is not accepted.
   */
  async passesNow(): Promise<boolean> {
    const required = this.#passedBefore ??
      this.#names.filter((name) => !this.#task.run.isAccepted?.(name));
    return await this.#verify([...this.#group.services.keys(), ...required], this.#peers) ===
      undefined;
  }

  /** Whether any member that could connect before the change can connect now, at the first attempt. */
  async isReachable(): Promise<boolean> {
    return (await this.#connect(this.#peers)).length > 0;
  }

  hasPassedBefore(check: string): boolean {
    return this.#passedBefore!.includes(check);
  }

  /** Whether a check can be expected to pass with the old files. The check of a new port cannot. */
  canJudgeOldFiles(check: string): boolean {
    return this.hasPassedBefore(check) || this.#group.services.has(check);
  }

  /** Runs the services' checks and their dependents once. Resolves with the names of those that fail. */
  async listFailingNow(): Promise<string[]> {
    this.#outcomes.clear();
    return [...(await this.#listFailing()).keys()];
  }

  async #verify(
    required: readonly string[],
    peers: readonly string[],
    errors?: ServerErrors,
  ): Promise<Regression | undefined> {
    const { pipeline: { clock, timers }, stopping } = this.#task;
    const startMs = clock.nowMs();
    let stale = this.#names;
    let isReached = peers.length === 0;
    for (;;) {
      for (const name of stale) this.#outcomes.delete(name);
      const [reasons, reached] = await Promise.all([
        this.#listFailing({ errors }),
        this.#connect(isReached ? [] : peers),
      ]);
      isReached ||= reached.length > 0;
      stale = [...reasons.keys()];
      if (reasons.size === 0 && isReached) return undefined;
      const failing = required.filter((name) => reasons.has(name));
      const limitMs = Math.max(this.#recheckMs, isReached || failing.length > 0 ? 0 : REACH_MS);
      if (clock.nowMs() - startMs < limitMs && errors?.lasting === undefined && !stopping.aborted) {
        await pause(RETRY_MS, timers, stopping);
        continue;
      }
      // Prefer a check that has run. A check without a reason was only skipped for a dependency.
      const check = errors?.lasting ?? failing.find((name) => reasons.get(name) !== undefined) ??
        failing[0];
      if (check !== undefined) {
        const reason = `${quote(check)} failed: ${reasons.get(check) ?? "it could not run"}`;
        const outcome = await this.#outcomes.get(check);
        return { reason, check, failing, isServerError: isServerError(outcome) };
      }
      const reason = "no other member could open a connection to this one";
      return isReached ? undefined : { reason, failing, isLockout: true };
    }
  }

  /**
   * Like `#listFailing`, without the retries of the checks, but with a second try for a health check that has passed earlier. One transient failure
   * must not take it out of the baseline.
   */
  async #confirmFailing(): Promise<Map<string, string | undefined>> {
    const { run: { limits, isAccepted }, pipeline: { timers }, stopping } = this.#task;
    const failing = await this.#listFailing({ haste: BASELINE });
    const isUnexpected = ([name, reason]: [string, string | undefined]) =>
      reason !== undefined && limits?.hasPassed(name) && !limits.isNew(name) && !isAccepted?.(name);
    const isDown = this.#group.services.keys().every((name) => failing.has(name));
    if (isDown || !failing.entries().some(isUnexpected)) return failing;
    await pause(RETRY_MS, timers, stopping);
    for (const name of failing.keys()) this.#outcomes.delete(name);
    return await this.#listFailing({ haste: BASELINE });
  }

  /** Runs the checks. Resolves with the reasons of those that are worse than a warning, by check name. */
  async #listFailing(urgency: Urgency = {}): Promise<Map<string, string | undefined>> {
    const outcomes = await Promise.all(this.#names.map((name) => this.#probe(name, urgency)));
    return new Map(this.#names.flatMap((name, index) => {
      const outcome = outcomes[index];
      const isMinor = this.#byName.get(name)!.severity === "warning";
      return isMinor || (outcome && isAtMostWarning(outcome))
        ? []
        : [[name, outcome && embedReason(outcome)] as const];
    }));
  }

  /** Runs a check once. Resolves with `undefined` if it must not run because a dependency has failed. */
  #probe(name: string, urgency: Urgency): Promise<Outcome | undefined> {
    const probe = async (check: Check | undefined): Promise<Outcome | undefined> => {
      if (check === undefined) return undefined;
      if (check.skip || isChangingCommand(check)) return { status: "pass" };
      for (const on of check.dependsOn?.filter((on) => !this.#group.members.has(on)) ?? []) {
        const outcome = await this.#probe(on, urgency);
        if (outcome === undefined || !isSettled(outcome)) return undefined;
        if (outcome.status === "skipped") return outcome;
      }
      const note = (outcome: Outcome) => urgency.errors?.note(name, outcome) ?? false;
      const outcome = await probeOnly(await this.#run.taskOf(name), urgency.haste, note);
      note(outcome);
      return outcome;
    };
    const outcome = this.#outcomes.get(name) ?? probe(this.#byName.get(name));
    this.#outcomes.set(name, outcome);
    return outcome;
  }

  async #connect(members: readonly string[]): Promise<string[]> {
    const answers = await Promise.all(
      members.map((each) => this.#task.pipeline.peers!.connectsBack(each)),
    );
    return members.filter((_, index) => answers[index]);
  }
}
