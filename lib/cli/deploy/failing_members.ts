/**
 * The members that fail before a schedule changes, and their place in its stages.
 *
 * A member is _broken_ if it is out of service, or fails a check that the change can fix. One broken member comes
 * first, and the others follow without a watch once it has recovered. A broken member cannot show what a change
 * breaks, so the first healthy one is a canary too.
 * @module
 */
import {
  nameCheck,
  type OpenFailure,
  spansStep,
} from "../../operations/deployments/open_failure.ts";
import { findStepIndex, mayFix } from "../../operations/deployments/record.ts";
import { findProgress, type OldFailure } from "../../operations/deployments/report.ts";
import { findWaiting } from "../../model/change_groups.ts";
import { isAtMostWarning } from "../../model/check.ts";
import type { MemberStatus } from "../../model/views/fleet_model.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import { rendezvous } from "../../base/rendezvous.ts";
import { findOldFailures } from "./canary.ts";
import type { StageCandidate } from "./choose_stage.ts";
import type { DeploymentJudge, PassedStage } from "./judge.ts";
import { describeLaterStep } from "./later_step.ts";
import { OBSERVERS_MAX } from "./new_record.ts";
import type { SchedulePreview } from "./preview.ts";
import { type DeploymentSession, untilAnswered } from "./session.ts";
import { isChange, runsAction } from "./steps.ts";

/** Why a member is broken, if it is. */
type Condition = "drained" | "damaged" | "out of service" | "failing" | "healthy";

/** What the order of one step depends on. */
export interface StepFacts {
  readonly session: DeploymentSession;
  readonly judge: DeploymentJudge;
  readonly index: number;
  readonly preview: SchedulePreview;
  /** As `listHitMembers` returns them. */
  readonly hit: readonly string[];
  /** As `listVictims` returns them. */
  readonly victims: readonly string[];
  /** The members that an earlier version has fixed. Their baselines are from before it. */
  readonly keepers: readonly string[];
  /** Those of `hit` that may still have the damage: they have its version, or its rollback has not recovered. */
  readonly harmed: readonly string[];
  /** The members that keep a version with the new secret, in any schedule. The others may be locked out, so they come first. */
  readonly rotated: readonly string[];
}

/** The members of one step. Checks are named `SCHEDULE/CHECK`, since any schedule may show a failure. */
export class FailingMembers {
  #facts: StepFacts;
  readonly #statuses: ReadonlyMap<string, MemberStatus>;
  /** The members on which the step plans a repair. */
  #changing: ReadonlySet<string> = new Set();
  /** The checks of the schedule that the step repairs, and those that wait for them. */
  #affected: ReadonlySet<string> = new Set();
  readonly #isIrreversible: boolean;
  /** The checks that the step has fixed on some member. */
  readonly #fixed = new Set<string>();
  /** The failures that were open when the step began. */
  readonly #openBefore: ReadonlySet<string>;
  #hasBegun = false;

  /** Reads the status, which has the drains, and the failures of members without a baseline. */
  static async read(facts: StepFacts): Promise<FailingMembers> {
    const { context } = facts.session;
    if (facts.preview.targeted.length < 2) return new FailingMembers(facts, []);
    const status = await untilAnswered(context, () => apiOf(context).status());
    return new FailingMembers(facts, status.members);
  }

  constructor(facts: StepFacts, statuses: readonly MemberStatus[]) {
    this.#facts = facts;
    this.#statuses = new Map(statuses.map((member) => [member.name, member]));
    this.#isIrreversible = describeLaterStep(facts.index, facts.preview).isIrreversible;
    this.#openBefore = new Set(facts.session.deployment.open?.map(nameCheck));
    this.replan(facts.preview);
  }

  /** To be called when the plan of the step has gained members. */
  replan(preview: SchedulePreview): void {
    const changes = preview.steps.filter(isChange);
    const repaired = changes.map(({ check }) => check);
    const waiting = findWaiting(preview.draft!.checks, repaired).keys();
    this.#facts = { ...this.#facts, preview };
    this.#changing = new Set(changes.map(({ node }) => node));
    this.#affected = new Set([...repaired, ...waiting]);
  }

  /** Whether a member has recovered with the step. */
  get hasFixed(): boolean {
    return this.#fixed.size > 0;
  }

  /** Whether a member was broken before its change. */
  isBroken(node: string): boolean {
    return this.#readCondition(node) !== "healthy";
  }

  /** Whether a member is still broken after an earlier step that could have fixed it. */
  isUnfixed(node: string): boolean {
    const { judge, index, session: { deployment } } = this.#facts;
    if (judge.unfixed.some((failure) => failure.node === node)) return true;
    return !judge.helped.has(node) && this.#listOld(node).some(({ schedule, isOfService }) => {
      const step = findStepIndex(deployment, schedule);
      return isOfService && step < index && !!deployment.steps[step]?.isChanged;
    });
  }

  /** Whether a member has nothing to lose by the step. A rollback may end its damage, but not that of a migration. */
  isPastHarm(node: string): boolean {
    const { index, preview, hit } = this.#facts;
    // An earlier try has made its change, and the later steps must begin there again.
    if (hit.includes(node) && !describeLaterStep(index, preview).repaired.has(node)) return true;
    return this.#isDamaged(node) && (this.#isHit(node) || !this.#isIrreversible);
  }

  /** Whether an earlier step has broken a member, which this step is to mend, and can be rolled back on. */
  #awaitsFix(node: string): boolean {
    const { index } = this.#facts;
    return !this.#isIrreversible && this.#changing.has(node) &&
      this.#listOpen(node).some(({ since, until, nodes }) =>
        since < index && until === index && nodes.includes(node)
      );
  }

  /** Whether an earlier step, or an earlier try, has broken a member. */
  #isDamaged(node: string): boolean {
    const isOfTry = (failure: OpenFailure) =>
      this.#isHit(node) &&
      (this.#openBefore.has(nameCheck(failure)) || failure.nodes.includes(node));
    return this.#listOpen(node).some((it) => it.since < this.#facts.index || isOfTry(it));
  }

  /** Whether a try that has failed, or that this deployment repeats, may have harmed a member. */
  #isHit(node: string): boolean {
    return this.#facts.harmed.includes(node);
  }

  /** A version that has failed on a member begins there again, also if it has damaged others on its way. */
  #leadsRetry(node: string): boolean {
    const { victims, preview: { targeted } } = this.#facts;
    return victims.includes(node) && targeted.some((each) => this.#isDamaged(each));
  }

  /** Whether a member fails in a way that the step has fixed elsewhere. */
  hasProvenFix(node: string): boolean {
    const failures = [...this.#listOld(node), ...this.#listOpen(node)];
    return failures.some((failure) => this.#fixed.has(nameCheck(failure)));
  }

  /** Whether a member had a failure before the deployment that the step has fixed elsewhere. */
  hasOldFailureFixed(node: string): boolean {
    return this.#facts.judge.hasFirstBaseline(node) &&
      this.#listOld(node).some((failure) => this.#fixed.has(nameCheck(failure)));
  }

  /** Whether a member comes before the healthy ones. One that still serves waits if the change was no fix. */
  #isUrgent(node: string): boolean {
    if (this.hasProvenFix(node) || this.#leadsRetry(node)) return true;
    const condition = this.#readCondition(node);
    if (condition !== "failing") return condition !== "healthy";
    // The fix may be a later step, which needs this one first.
    const { fixed } = this.#facts.judge;
    if (this.#listOld(node).some((failure) => fixed.has(nameCheck(failure)))) return true;
    return !this.#hasBegun ||
      !!this.#facts.session.deployment.isRollback;
  }

  /** What `chooseStage` needs to know of these members, in an order that differs between schedules. */
  describe(nodes: readonly string[]): Omit<StageCandidate, "untested">[] {
    const { preview, preview: { plan, draft }, judge, hit, victims, rotated } = this.#facts;
    const changes = Map.groupBy(preview.steps.filter(isChange), ({ node }) => node);
    const oldFailures = findOldFailures(preview);
    return rendezvous(plan.name, nodes).map((node) => {
      const own = changes.get(node) ?? [];
      const old = this.#listOld(node);
      return {
        node,
        awaitsFix: this.#awaitsFix(node),
        urgency: this.#isUrgent(node) ? this.#rankUrgency(node) : undefined,
        isVictim: victims.includes(node),
        hitAt: hit.includes(node) && own.length > 0 ? hit.indexOf(node) : undefined,
        isLate: !judge.hasFirstBaseline(node),
        hasNewSecret: rotated.includes(node),
        isStaged: !!plan.versions.stage?.nodes.includes(node),
        effect: own.some(({ kind }) => kind === "change") ? "change" : own[0] ? "drift" : "none",
        restarts: own.some((it) => it.restarts.length > 0 || runsAction(it, draft!.checks)),
        failsSchedule: !!oldFailures.get(node)?.size,
        failures: judge.baselines.get(node)?.oldFailureCount ?? old.length,
        fixable: old.filter((it) => this.#canFix(it)).length,
      };
    });
  }

  /** Notes which checks an inspection has found fixed. */
  noteRecoveries({ members, open }: PassedStage): void {
    const { index, preview: { plan: { name } } } = this.#facts;
    const fixed = members.flatMap((member) => findProgress(member, name)?.fixed ?? []);
    const ended = open.filter((it) => it.isFixProven && it.until === index).map(nameCheck);
    for (const check of [...fixed, ...ended]) this.#fixed.add(check);
    this.#hasBegun = true;
  }

  #readCondition(node: string): Condition {
    const { name, guard } = this.#facts.preview.draft!;
    const { drain } = this.#statuses.get(node) ?? {};
    const failures = this.#listOld(node);
    if (drain?.schedule === name) return "drained";
    if (this.#isDamaged(node)) return "damaged";
    // The failures of a member that has missed the baseline may be those of an earlier step.
    if (!this.#changing.has(node) || !this.#facts.judge.hasFirstBaseline(node)) return "healthy";
    const health = guard?.schedule.split(",") ?? [];
    if (failures.some(({ schedule }) => health.includes(schedule))) return "out of service";
    return failures.some((failure) => this.#canFix(failure)) ? "failing" : "healthy";
  }

  /** A full disk is no reason to come first, and neither is a service that the file sets up before this one. */
  #canFix(failure: OldFailure): boolean {
    const { session: { deployment }, index } = this.#facts;
    if (!mayFix(deployment, index, failure.schedule)) return false;
    return failure.isOfService || this.#isAffected(failure) || this.#fixed.has(nameCheck(failure));
  }

  #isAffected({ schedule, check }: OldFailure): boolean {
    return schedule === this.#facts.preview.plan.name && this.#affected.has(check);
  }

  /** A drained member may hold the lease that the others need. One that only sees others fail comes last. */
  #rankUrgency(node: string): number {
    const condition = this.#readCondition(node);
    if (condition === "drained") return 0;
    const isAffected = this.#listOld(node).some((failure) => this.#isAffected(failure));
    // A member that an earlier step could not fix may not show whether this one works.
    if (this.isUnfixed(node)) return isAffected && condition === "out of service" ? 3 : 5;
    if (this.#leadsRetry(node) || (condition === "damaged" && this.#isHit(node))) return 1;
    if (isAffected) return 2;
    if (condition === "out of service") return 3;
    return condition === "damaged" ? 4 : 5;
  }

  #listOld(node: string): readonly OldFailure[] {
    if (this.#facts.keepers.includes(node)) return [];
    const reported = this.#facts.judge.baselines.get(node)?.oldFailures;
    const { runs = [] } = this.#statuses.get(node) ?? {};
    return reported ??
      runs.flatMap(({ schedule, checks }) =>
        checks.filter(({ result }) => !isAtMostWarning(result.outcome))
          .map(({ result }) => ({ schedule, check: result.check, isOfService: true }))
      );
  }

  /** The open failures that a member has, or may cause. */
  #listOpen(node: string): OpenFailure[] {
    const { session: { deployment: { open = [], observers } }, index } = this.#facts;
    return open.filter((failure) => {
      const { nodes: sample = [] } = observers.find((it) => it.schedule === failure.schedule) ?? {};
      const failing = sample.filter((it) => failure.nodes.includes(it) && this.#changing.has(it));
      // If a whole sample of the step's members fails, the others presumably do.
      const isHit = failure.nodes.includes(node) || failing.length === OBSERVERS_MAX;
      return spansStep(failure, index) && (isHit || (failure.isIrreversible && this.#isHit(node)));
    });
  }
}
