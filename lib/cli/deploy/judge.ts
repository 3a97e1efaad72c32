/**
 * Collects the reports that `next` needs: during a stage, after it, and while a question waits for its answer.
 * @module
 */
import { next, RECOVERY_MS } from "../../operations/deployments/next.ts";
import type {
  DeployDecision,
  DeployFailure,
  FixedMembers,
  LaterStep,
  Participant,
  Situation,
  UnjudgedMember,
} from "../../operations/deployments/judge/situation.ts";
import {
  type DeploymentReport,
  type DeploymentView,
  findProgress,
  type NewFailure,
} from "../../operations/deployments/report.ts";
import type { Definition } from "../../operations/schedules/definition.ts";
import { Interrupted } from "../commands/interrupted.ts";
import { pollUntil } from "../poll.ts";
import { assignPart, awaitEach, pollMembers, type PollOrder } from "./member_poll.ts";
import { type DeploymentSession, EndedElsewhere, Overtaken } from "./session.ts";
import { checkType } from "../../checks/registry.ts";
import { describeAbsence } from "../../operations/deployments/absences.ts";
import { INSPECTION_INTERVAL_MS } from "../../operations/deployments/member/rounds.ts";
import { pause, within } from "../../base/platform/on_abort.ts";
import type { ChecksByMember } from "./member_tests.ts";
import { DeployNotices } from "./notices.ts";
import { findSecretSpan } from "../../operations/deployments/judge/failure_spans.ts";
import { hasPartialOutage } from "../../operations/deployments/judge/outage.ts";
import { type OpenFailure, spansStep } from "../../operations/deployments/open_failure.ts";
import { isStopped, mayBreakAbsent } from "../../operations/deployments/record.ts";
import { startLookout } from "./lookout.ts";
import { OpenFailureLog } from "./open_failure_log.ts";
import { type KeptVersions, withoutKept } from "./kept_reports.ts";

/** An inspection starts again at most this often, so that it ends even if members keep coming and going. */
const RETURNS_MAX = 5;
/** The pause between the inspections of that time. */
export const RETRY_MS = 1_000;
/** A search for locked-out members prolongs their outage, so it asks no more after this time. */
const LOCK_OUT_WAIT_MS = 500;

/** The deployment has failed, and must be rolled back from the step `from` on. */
export class DeploymentFailed extends Error {
  readonly failures: readonly DeployFailure[];
  readonly from: number;
  readonly fixed?: FixedMembers | undefined;

  constructor({ failures, from, fixed }: Pick<DeploymentFailed, "failures" | "from" | "fixed">) {
    super("the deployment has failed");
    this.failures = failures;
    this.from = from;
    this.fixed = fixed;
  }
}

/** No check has failed, but the members that could verify the change are lost. */
export class DeploymentUnverified extends DeploymentFailed {}

/** A stage to judge. */
export interface JudgedStage extends Pick<Situation, "step" | "ends" | "pending" | "watched"> {
  readonly nodes: readonly string[];
  readonly definition?: Definition;
  readonly planned?: PollOrder["planned"];
  readonly resumed?: PollOrder["resumed"];
}

/** A decision to go on. `absentMs` is the time for which it has waited for absent members. */
export type PassedStage = Extract<DeployDecision, { readonly untried: unknown }> & {
  readonly members: Participant[];
  readonly absentMs: number;
};

/** Why a member cannot be changed now. */
export interface Obstacle {
  readonly reason: string;
  /** Whether the member is only absent. */
  readonly mayReturn: boolean;
}

/** One poll for a decision. */
interface Inquiry extends Omit<PollOrder, "definition">, Pick<Situation, "awaited"> {
  /** Ends the poll without a decision. */
  isOver?(members: readonly Participant[]): boolean;
  /** Whether a failure that may recover ends the poll without a decision too. */
  isPatient?(): boolean;
}

/** The judge of one deployment. Its methods reject with `DeploymentFailed`, `Overtaken` and `EndedElsewhere`. */
export class DeploymentJudge {
  readonly #session: DeploymentSession;
  readonly #notices: DeployNotices;
  readonly #listSteps: () => readonly LaterStep[];
  #round: number;
  /** Whether the last inspection has covered only the schedule of its stage. */
  #isPartial = false;
  /** The stage, the round and the end of the last inspection. */
  #last: { readonly stage: JudgedStage; readonly round: number; readonly atMs: number } | undefined;

  /** The members that the deployment has changed so far, each with the index of its last step. */
  readonly changed: Map<string, number> = new Map();
  /** By schedule with an adopted stage that has no baseline: the old failures of its members. */
  readonly inherited: Map<string, ChecksByMember> = new Map();
  /** By member that is to be changed: its report after its last `prepare`. */
  readonly baselines: Map<string, DeploymentReport> = new Map();
  /** By member: its report with the first baseline. Observers have one too. */
  readonly #starts = new Map<string, DeploymentReport | undefined>();
  /** The members that have missed the first baseline. Theirs may exempt what earlier stages have broken. */
  readonly #late = new Set<string>();
  /** As `StepMembers.behind`, for all steps. */
  behind: ReadonlySet<string> = new Set();
  readonly openFailures: OpenFailureLog;
  /** As in `Situation`. */
  readonly broken: Set<string> = new Set();
  /** The old failures that any step has ended on some member, as `SCHEDULE/CHECK`. */
  readonly fixed: Set<string> = new Set();
  /** As in `ScheduleProgress`, from all members, as `SCHEDULE/CHECK`. */
  readonly cleanUps: Set<string> = new Set();
  /** The members on which any step has ended an old failure. */
  readonly helped: Set<string> = new Set();
  /** As in the last decision to go on. */
  unfixed: readonly DeployFailure[] = [];
  /** By schedule: the hash that its entry must keep. */
  readonly entries: Map<string, string> = new Map();
  /** As in `Situation`. */
  readonly thresholds: Map<string, number> = new Map();
  /** By schedule whose members keep the version of an unfinished deployment. */
  readonly kept: Map<string, KeptVersions> = new Map();

  /** `listSteps` returns the steps that have work left. */
  constructor(session: DeploymentSession, listSteps: () => readonly LaterStep[] = () => []) {
    this.#notices = new DeployNotices(session.context);
    this.openFailures = new OpenFailureLog(session);
    this.#listSteps = listSteps;
    this.#session = session;
    this.#round = Math.floor(session.context.clock.wallMs());
  }

  /** Whether a failure or a warning may have been put off, and must be judged before the commit. */
  get needsLastInspection(): boolean {
    return this.#open.length > 0 || this.#isPartial;
  }

  /** Whether the baseline of a member is from before the first change. */
  hasFirstBaseline(node: string): boolean {
    return this.baselines.has(node) && !this.#late.has(node);
  }

  /** Whether a check already failed in the first baseline of its member, even if it has passed since. */
  hasFailedAtStart({ node, schedule, check }: Omit<DeployFailure, "reason">): boolean {
    const { oldFailures = [] } = this.#starts.get(node) ?? {};
    return oldFailures.some((old) => old.schedule === schedule && old.check === check);
  }

  /** The last step that a failure or a new secret of `step` waits for; `step` itself if there is none. */
  findAwaitedStep(step: number): number {
    const { until = step } = findSecretSpan(this.#session.deployment, step) ?? {};
    return Math.max(until, ...this.#open.filter((it) => spansStep(it, step)).map((it) => it.until));
  }

  /** Those members of an adopted stage on which it has ended an old failure. */
  listFixed(schedule: string, nodes: readonly string[]): string[] {
    return nodes.filter((node) =>
      findProgress({ report: this.baselines.get(node) }, schedule)?.fixed?.length
    );
  }

  /** The first step that has not passed when `step` begins. A step whose failure is open has not. */
  findTurn(step: number): number {
    return Math.min(step, ...this.#open.filter((it) => spansStep(it, step)).map((it) => it.since));
  }

  /**
   * Has members and the observers take or refresh their baselines. Resolves with those of the members that cannot
   * be changed, each with the reason.
   */
  async prepare(
    nodes: readonly string[],
    { withWarnings = false } = {},
  ): Promise<Map<string, Obstacle>> {
    if (nodes.length === 0) return new Map();
    const isFirst = this.baselines.size === 0;
    const round = ++this.#round;
    const unchanged = [...this.#observers].filter(([node]) => !this.changed.has(node));
    const parts = new Map([...unchanged, ...assignPart(nodes, "changed")]);
    const members = await awaitEach(
      this.#session,
      { parts, query: { round, prepares: true, withWarnings } },
      ({ report }) => report!.round === round ? undefined : "it takes the baseline",
    );
    const prepared = members.filter(({ part }) => part !== "observer");
    for (const { node, report } of prepared) {
      if (!isFirst && !this.baselines.has(node)) this.#late.add(node);
      if (report) this.baselines.set(node, report);
    }
    if (isFirst) await this.#recordStart(members);
    return new Map(
      prepared.flatMap((member): [string, Obstacle][] => {
        const { node, lost, report: { storeError } = {} } = member;
        if (storeError !== undefined) {
          return [[node, { reason: `it cannot write its state: ${storeError}`, mayReturn: false }]];
        }
        if (lost === undefined) return [];
        return [[node, { reason: describeAbsence(member), mayReturn: true }]];
      }),
    );
  }

  /**
   * Waits until the changed members are present, and judges them again if the last inspection is outdated.
   * Resolves with those that are absent for a known reason. To be called before any further member gets a version.
   */
  async awaitChanged(step: number): Promise<readonly UnjudgedMember[]> {
    if (this.changed.size === 0 || this.#session.deployment.state === "committed") return [];
    const parts = assignPart(this.changed.keys(), "changed");
    const passed = await this.#decide({ step, nodes: [], ends: "stage" }, { parts, query: {} });
    const ageMs = this.#session.context.clock.nowMs() - (this.#last?.atMs ?? 0);
    const isOutdated = passed!.absentMs > 0 || ageMs > INSPECTION_INTERVAL_MS;
    if (isOutdated && this.#last) await this.inspect(this.#last.stage);
    return passed!.unjudged;
  }

  /** Has members run their checks. Resolves with their reports, which end at a failure. */
  async survey(nodes: readonly string[]): Promise<Participant[]> {
    const round = ++this.#round;
    return await awaitEach(
      this.#session,
      { parts: assignPart(nodes, "changed"), query: { round } },
      ({ report }) => {
        const isCurrent = (report!.round ?? report!.unfinished?.round) === round;
        if (isCurrent && report!.regressions.length > 0) return undefined;
        // Only the end of a run shows that the member has rolled back its change.
        const { activity = "it runs the checks", phase } =
          report!.schedules.find((it) => it.phase === "running") ?? {};
        return report!.round === round && phase === undefined ? undefined : activity;
      },
    );
  }

  /** Makes a failure roll back the adopted stages too. */
  async forbidReturn(): Promise<void> {
    if (this.#session.deployment.mayReturn) await this.#session.write({ mayReturn: false });
  }

  /** Waits until the members of a stage have run an entry, and watches the `earlier` stages meanwhile. */
  async awaitRepairs(
    stage: JudgedStage,
    awaited: NonNullable<Situation["awaited"]>,
    earlier: Iterable<string>,
  ): Promise<PassedStage> {
    const local = stage.definition?.checks.filter(({ type }) => !checkType(type)?.seesOtherHosts);
    const pending = [...stage.nodes, ...stage.pending ?? []];
    using _lookout = this.startLookout(stage.nodes);
    return (await this.#decide(
      { ...stage, pending },
      {
        parts: new Map([...assignPart(earlier, "changed"), ...assignPart(stage.nodes, "stage")]),
        query: { schedule: this.#session.deployment.steps[stage.step]!.schedule },
        earlierRound: this.#last?.round,
        awaited: { ...awaited, localChecks: new Set(local?.map(({ name }) => name)) },
      },
    ))!;
  }

  /** Names the failures that other members see while these ones are `changing`, until it is disposed. */
  startLookout(changing: readonly string[]): Disposable {
    return startLookout(this.#session, changing, this.openFailures);
  }

  /** Compares the changed members and the observers with their baselines. On a terminal, it asks about warnings. */
  async inspect(stage: JudgedStage, { withWarnings = false } = {}): Promise<PassedStage> {
    const { interactive, settings } = this.#session.context;
    const passed = (await this.#compare(stage, { withWarnings }))!;
    if (stage.ends === "rollback") return passed;
    const news = this.#notices.print(passed);
    if (news.length === 0 || !interactive || settings.isConfirmed) return passed;
    return await this.confirm("Continue? Otherwise the change is rolled back.", stage, news);
  }

  /**
   * Asks the operator, and goes on judging. A failure withdraws the question. If the answer is no, the deployment
   * fails with `failures`.
   */
  async confirm(
    question: string,
    stage: JudgedStage,
    failures: readonly DeployFailure[],
  ): Promise<PassedStage> {
    const { context } = this.#session;
    const asking = new AbortController();
    const answer = context.confirm!(question, asking.signal).finally(() => asking.abort());
    try {
      while (!await within(answer, INSPECTION_INTERVAL_MS, context.timers)) {
        await this.#compare(stage, { answered: asking.signal });
      }
    } catch (error) {
      asking.abort();
      context.printError("\n");
      throw error;
    }
    this.#session.explainedAtMs = context.clock.nowMs();
    if (await answer) return await this.inspect(stage);
    if (context.interrupted.aborted) throw new Interrupted();
    throw new DeploymentFailed({ failures, from: stage.step });
  }

  /** Raises an error unless the deployment is still this client's to continue. */
  requireOwn({ deployment, entries }: DeploymentView): void {
    const isEnded = ["aborted", "continued"].includes(deployment.state) || isStopped(deployment);
    if (isEnded) throw new EndedElsewhere(deployment);
    for (const [index, { schedule, hash, isPaused }] of entries.entries()) {
      if (!this.entries.has(schedule)) continue;
      if (hash !== this.entries.get(schedule)) throw new Overtaken(schedule);
      if (isPaused && index >= deployment.turn) throw new Overtaken(schedule, { isPaused });
    }
  }

  get #open(): readonly OpenFailure[] {
    return this.#session.deployment.open ?? [];
  }

  /** Records what the first baselines have shown. A member that is down has none, so nothing waits for it. */
  async #recordStart(members: readonly Participant[]): Promise<void> {
    const { deployment } = this.#session;
    for (const { node, report } of members) this.#starts.set(node, report);
    const lost = new Set(members.filter((each) => each.lost).map(({ node }) => node));
    const hasOutage = hasPartialOutage(deployment, members);
    if (!hasOutage && lost.isDisjointFrom(this.#observers)) return;
    const observers = deployment.observers.map(({ schedule, nodes }) => (
      { schedule, nodes: nodes.filter((node) => !lost.has(node)) }
    ));
    await this.#session.write({ observers, hasOutage });
  }

  get #observers(): Map<string, Participant["part"]> {
    return assignPart(this.#session.deployment.observers.flatMap(({ nodes }) => nodes), "observer");
  }

  /** Whether a failure is old, although its member has no baseline from the start to show that. */
  #isInherited(node: string, { schedule, check, isOfOwnService }: NewFailure): boolean {
    if (this.inherited.get(schedule)?.get(node)?.has(check)) return true;
    return !!isOfOwnService && this.#late.has(node) && this.#hasFailedEverywhere(schedule, check);
  }

  #hasFailedEverywhere(schedule: string, check: string): boolean {
    const { nodes = [] } =
      this.#session.deployment.observers.find((it) => it.schedule === schedule) ?? {};
    return nodes.length > 0 &&
      nodes.every((node) => this.hasFailedAtStart({ node, schedule, check }));
  }

  /** As `Situation.behind`. */
  #listEndangered({ ends }: Pick<JudgedStage, "ends">): ReadonlySet<string> {
    const isAtRisk = ends !== "rollback" && mayBreakAbsent(this.#session.deployment);
    return isAtRisk ? this.behind : new Set();
  }

  /** Runs one inspection. Resolves with undefined if a question is `answered` first. */
  async #compare(
    stage: JudgedStage,
    { withWarnings, answered }: { withWarnings?: boolean; answered?: AbortSignal },
  ): Promise<PassedStage | undefined> {
    const { deployment, context: { clock } } = this.#session;
    // Until all have the new secret, the other schedules may fail. Confirming that would only prolong it.
    const { until = stage.step } = findSecretSpan(deployment, stage.step) ?? {};
    this.#isPartial = (stage.ends === "stage" || stage.ends === "step") &&
      until > stage.step && deployment.steps[stage.step]!.secrets.length > 0;
    const schedule = this.#isPartial ? deployment.steps[stage.step]!.schedule : undefined;
    const parts = new Map([
      ...this.#isPartial ? [] : this.#observers,
      ...assignPart(this.#listEndangered(stage), "observer"),
      ...assignPart(this.changed.keys(), "changed"),
      ...assignPart(stage.nodes, "stage"),
    ]);
    const startMs = clock.nowMs();
    let failedAtMs: number | undefined;
    const isPatient = () => {
      failedAtMs ??= clock.nowMs();
      return stage.ends !== "rollback" && clock.nowMs() - failedAtMs < RECOVERY_MS;
    };
    for (let returns = 0; !answered?.aborted; returns++) {
      const round = ++this.#round;
      const waitedMs = returns > 0 ? clock.nowMs() - startMs : 0;
      let wasAbsent = false;
      // What the checks have found during an absence is outdated after it, so a return starts a new round.
      const isOver = (members: readonly Participant[]) => {
        const isAbsent = members.some(isAwaitedBack);
        const hasReturned = wasAbsent && !isAbsent && returns < RETURNS_MAX;
        wasAbsent = isAbsent;
        return hasReturned || !!answered?.aborted;
      };
      const query = { schedule, round, withWarnings };
      const passed = await this.#decide(stage, {
        parts,
        query,
        isOver,
        isPatient,
        isQuiet: !!answered,
      });
      if (passed === undefined) continue;
      const { open, unfixed } = passed;
      if (JSON.stringify(open) !== JSON.stringify(this.#open)) await this.#session.write({ open });
      // Between its stages, a partial inspection misses the members that still fail.
      const isConclusive = !this.#isPartial || stage.ends === "step";
      if (isConclusive) this.openFailures.note({ members: passed.members, round, schedule });
      this.openFailures.noteTolerated([...passed.outside, ...passed.unconfirmed]);
      if (this.#isPartial) await this.#findLockOuts(until);
      this.unfixed = unfixed;
      for (const { node, report } of passed.members) {
        for (const { schedule, cleanUps = [] } of report?.schedules ?? []) {
          for (const check of cleanUps) this.cleanUps.add(`${schedule}/${check}`);
        }
        for (const check of report?.schedules.flatMap(({ fixed = [] }) => fixed) ?? []) {
          this.fixed.add(check);
          this.helped.add(node);
        }
      }
      this.#last = { stage, round, atMs: clock.nowMs() };
      return { ...passed, absentMs: waitedMs + passed.absentMs };
    }
    return undefined;
  }

  /** Names the checks that a new secret has broken so far. One run is enough, since no decision depends on it. */
  async #findLockOuts(until: number): Promise<void> {
    const nodes = [...this.#observers.keys()];
    if (nodes.length === 0) return;
    const round = ++this.#round;
    const { answers } = await pollUntil(this.#session.context, {
      read: () => this.#session.ask(nodes, { isChanged: false, round, runsOnce: true }),
      isDone: ({ answers }) => !answers.some(({ report }) => report?.unfinished?.round === round),
      timeoutMs: LOCK_OUT_WAIT_MS,
      intervalMs: LOCK_OUT_WAIT_MS / 10,
    });
    this.openFailures.noteLockOuts(answers, { round, until });
  }

  async #decide(
    { step, ends, definition, planned, resumed, pending = [], watched }: JudgedStage,
    { awaited, isOver, isPatient, ...inquiry }: Inquiry,
  ): Promise<PassedStage | undefined> {
    const { clock, timers, interrupted } = this.#session.context;
    const goesOn = ends === "stage" || ends === "step";
    const behind = this.#listEndangered({ ends });
    const situation: Omit<Situation, "members"> = {
      step,
      ends,
      awaited,
      round: inquiry.query.round,
      thresholds: this.thresholds,
      behind,
      watched,
      later: goesOn ? this.#listSteps().filter(({ index }) => index > step) : [],
      broken: ends === "rollback" ? undefined : this.broken,
      isInherited: (node, failure) => this.#isInherited(node, failure),
    };
    const order = { ...inquiry, definition, planned, resumed, needsChanged: ends !== "rollback" };
    const startMs = clock.nowMs();
    let absentMs = 0;
    const decision = await pollMembers(this.#session, order, (answers, view) => {
      if (ends !== "rollback") this.requireOwn(view);
      if (isOver?.(answers)) return { type: "over" } as const;
      if (answers.some(isAwaitedBack)) absentMs = clock.nowMs() - startMs;
      const members = answers.map((each) => withoutKept(each, { kept: this.kept, ends, ...view }))
        .map((each) =>
          each.part === "changed" ? { ...each, lastStep: this.changed.get(each.node) } : each
        );
      // A member that has returned during this stage is due at the next roll call.
      const returned = members.filter(({ node, part, report }) =>
        behind.has(node) && part !== "stage" && report !== undefined
      );
      const now = {
        ...situation,
        members,
        pending: [...pending, ...returned.map((it) => it.node)],
      };
      return { ...next(view.deployment, now), members, absentMs };
    });
    if (decision.type === "over") return undefined;
    if (decision.type === "unverified") throw new DeploymentUnverified({ ...decision, from: step });
    if (decision.type !== "abort") return decision;
    if (!decision.mayRecover || !isPatient?.()) throw new DeploymentFailed(decision);
    await pause(RETRY_MS, timers, interrupted);
    return undefined;
  }
}

function isAwaitedBack({ part, report, absenceReason, lost }: Participant): boolean {
  return part !== "observer" && lost === undefined && (absenceReason !== undefined || !report);
}
