/**
 * Decides the next step of a deployment from the reports of its members. The client uses it after each stage,
 * and the members use it once the client is gone.
 *
 * A member reports only failures that its baseline does not excuse, and that a second run has confirmed.
 * This module decides which of them count:
 * - A schedule that still waits for its new version may fail until its own turn. While one does, or while a
 *   new secret has reached only some of its schedules, the system is between two states, and the other
 *   schedules may fail too. If a failure then lasts, the rollback goes back to the step at which it began.
 * - A rollback cannot end what an irreversible step has broken. If a later step targets a failing member, that
 *   step comes next, and the failure counts only if it lasts on a member that has got it.
 * - The deployment waits for a changed member that is absent. If the member is then lost, that is a failure,
 *   unless it has an excuse.
 * - While a stage is being changed, the earlier stages are judged only by checks that cannot see other hosts.
 * - On unchanged members, a check counts if it fails on at least half of those that were asked, and is not
 *   flaky.
 * - `-fail-when` tolerates only checks that did not pass in the baseline.
 * - A schedule outside the file counts only with `judgesAll`.
 * @module
 */
import { type Deployment, findStepIndex } from "./record.ts";
import { findProgress, type MemberAnswer, type NewFailure } from "./report.ts";
import { describeAbsence } from "./absences.ts";

/** A failure on a member. Without `check`, it concerns the whole member. */
export interface DeployFailure extends Partial<NewFailure> {
  readonly node: string;
  readonly reason: string;
}

/** A member's answer, and its place in the deployment. */
export interface Participant extends MemberAnswer {
  /** `stage`: it is being changed. `changed`: an earlier stage has changed it. */
  readonly part: "stage" | "changed" | "observer";
  /** Set if the caller has stopped waiting for the member: the reason. */
  readonly lost?: string | undefined;
  /** The index of the last step that has changed it, if that is not the step in progress. */
  readonly lastStep?: number | undefined;
}

/** The failures that were excused so far, because the system is between two states. */
export interface Transition {
  /** By schedule: the step since which it has been failing. */
  readonly since: ReadonlyMap<string, number>;
  /** The step after which all must pass again; -1 if nothing is excused. */
  readonly until: number;
  /** The schedules that an irreversible step has broken. */
  readonly broken?: ReadonlySet<string> | undefined;
  /**
   * If no further member awaits that step: the checks that it has broken on the members of the step `until`. If one
   * of them recovers, the fix works. The others may reach unfixed members through a load balancer.
   */
  readonly symptoms?: readonly string[] | undefined;
}

/** No failure is excused. */
export const NO_TRANSITION: Transition = { since: new Map(), until: -1 };

/** What is known at one moment of a deployment. */
export interface Situation {
  readonly members: readonly Participant[];
  /** The index of the step in progress, or of the last one that has changed a member. */
  readonly step: number;
  /**
   * - `stage`: further stages of this step follow.
   * - `step`, `deployment`: this is the last stage of the step, or the end of all steps.
   * - `abandoned`: the client is gone, so nothing follows, and no failure can wait for a later step.
   * - `rollback`: the members have rolled back, and only their checks are judged.
   */
  readonly ends: "stage" | "step" | "deployment" | "abandoned" | "rollback";
  /** Present while the members of the stage are being changed. */
  readonly awaited?: {
    /** The entry that they must have run. `runsBefore` excludes their earlier runs. */
    readonly entry: string;
    readonly runsBefore?: ReadonlyMap<string, number> | undefined;
    /** The checks of its schedule that cannot see other hosts. */
    readonly localChecks?: ReadonlySet<string>;
  };
  /** The inspection that all members must have ended. Without it and `awaited`, they must only be present. */
  readonly round?: number | undefined;
  /** By schedule with `-fail-when`: the number of members on which a new check must fail. */
  readonly thresholds: ReadonlyMap<string, number>;
  /** By step: the members that get a new version from it. */
  readonly targets?: readonly (readonly string[])[];
  /** Whether a failure is older than a stage that was adopted without a baseline. */
  readonly isInherited?: (node: string, failure: NewFailure) => boolean;
  readonly transition: Transition;
}

/** What a member is still doing. */
export interface MemberWait {
  readonly node: string;
  readonly activity: string;
}

/** The next step of a deployment. */
export type DeployDecision =
  | { readonly type: "wait"; readonly waits: readonly MemberWait[] }
  /** `from`: the index of the first step to roll back. */
  | { readonly type: "abort"; readonly failures: readonly DeployFailure[]; readonly from: number }
  | {
    readonly type: "advance" | "commit";
    /** The members of the stage that could not try the version, and have changed nothing. */
    readonly untried: readonly string[];
    /** The changed members that have an excuse, and are no longer waited for. */
    readonly unjudged: readonly DeployFailure[];
    /** The failures for which the step must reach no further member until `transition.until` has had its turn. */
    readonly deferred: readonly DeployFailure[];
    readonly warnings: readonly DeployFailure[];
    /** New failures in schedules outside the file. */
    readonly outside: readonly DeployFailure[];
    /** New failures on unchanged members that may have another cause. */
    readonly doubtful: readonly DeployFailure[];
    readonly transition: Transition;
  };

type Failure = NewFailure & { readonly node: string; readonly member: Participant };

/** Decides the next step. */
export function next(deployment: Deployment, situation: Situation): DeployDecision {
  const { members, step, ends } = situation;
  const schedule = deployment.steps[step]?.schedule;
  const states = new Map(members.map((each) => [each, readState(each, schedule, situation)]));
  const select = (...types: State["type"][]) =>
    members.filter((each) => types.includes(states.get(each)!.type));
  const reporting = select("done", "busy", "lost");
  const found = reporting.flatMap((member) => listFailures(member, schedule, situation));
  const { transition, deferred } = deferToLaterStep(deployment, found, {
    ...situation,
    transition: findTransition(deployment, situation, found),
  });
  const isOpen = (each: Failure) => !isExcused(each, deployment, { ...situation, transition });
  const { certain, doubtful } = weigh(found.filter(isOpen), deployment, situation);
  const counting = certain.filter((each) => canCount(each, deployment));
  const describe = ({ node, lost }: Participant) => ({ node, schedule, reason: lost! });
  const lost = select("lost").map((member) => (
    { ...describe(member), ...!member.report && { summary: describeAbsence(member) } }
  ));
  const waits = Array.from(states).flatMap(([{ node }, { activity }]) =>
    activity === undefined ? [] : { node, activity }
  );
  const isFinal = counting.some((each) => each.schedule === schedule) ||
    !members.some((each) => states.get(each)!.activity && mayExcuse(each, deployment, situation));
  if (lost.length > 0 || counting.length > 0 && isFinal) {
    const from = Math.min(
      step,
      transition.since.get(schedule ?? "") ?? step,
      ...select("lost").map(({ lastStep = step }) => lastStep),
      ...counting.map((each) => transition.since.get(each.schedule) ?? step),
      ...counting.filter(isStaged).map((each) => findStepIndex(deployment, each.schedule)),
    );
    return { type: "abort", failures: [...lost, ...counting.map(withoutMember)], from };
  }
  if (waits.length > 0) return { type: "wait", waits };
  return {
    type: ends === "deployment" ? "commit" : "advance",
    untried: select("untried").map(({ node }) => node),
    unjudged: select("unjudged").map(describe),
    deferred: deferred.map(withoutMember),
    warnings: reporting.flatMap((each) => listWarnings(each, situation)).filter(isOpen).map(
      withoutMember,
    ),
    outside: certain.map(withoutMember),
    doubtful: doubtful.map(withoutMember),
    transition,
  };
}

/** The index of the last step that shares a new secret with a step; -1 if that has none. */
export function findLastSharer({ steps }: Deployment, step: number): number {
  const shared = steps[step]?.secrets ?? [];
  return steps.findLastIndex(({ secrets }) => secrets.some((name) => shared.includes(name)));
}

interface State {
  /** `outdated`: it has no report that could be judged, such as one about the awaited run. */
  readonly type: "done" | "busy" | "outdated" | "untried" | "unjudged" | "lost";
  /** Present if the deployment waits for the member. */
  readonly activity?: string;
}

function readState(member: Participant, schedule: string | undefined, situation: Situation): State {
  const { awaited, round, ends } = situation;
  const { part, report, lost, excuse } = member;
  if (part === "stage" && awaited !== undefined) return readChange(member, schedule, awaited);
  if (part === "observer" || ends === "rollback") {
    // Like any silenced member, an observer in maintenance can still show what a change has broken.
    const isOut = excuse !== undefined && (excuse !== "maintenance" || part !== "observer");
    if (isOut) return { type: "outdated" };
    if (lost !== undefined) return { type: "done" };
  } else if (excuse !== undefined || report === undefined) {
    const state = readAbsence(member);
    // The inspection after the stage waits for it.
    return awaited ? { type: state.type } : state;
  } else if (lost !== undefined) return { type: "lost" };
  if (report === undefined) return readAbsence(member);
  if (round === undefined || report.round === round) return { type: "done" };
  const { schedules = [] } = report.unfinished ?? {};
  const slowest = schedules.length === 1 ? ` of ${schedules[0]}` : "";
  return { type: "busy", activity: `it runs the checks${slowest}` };
}

/** The state of a member that is being changed. The result of its own repairs counts despite any excuse. */
function readChange(
  member: Participant,
  schedule: string | undefined,
  { entry, runsBefore }: NonNullable<Situation["awaited"]>,
): State {
  const { node, report, lost, excuse } = member;
  const progress = findProgress(member, schedule);
  if (report === undefined) return readAbsence(member);
  if (lost !== undefined) {
    return excuse && progress?.repairs === 0 ? { type: "untried" } : readAbsence(member);
  }
  if (progress?.entry !== entry) {
    return { type: "outdated", activity: "it has not received the version" };
  }
  const { phase, repairs, runs, activity = "it runs the checks" } = progress;
  if (phase === "absent" || phase === "blocked" && repairs === 0) return { type: "untried" };
  if (runs === runsBefore?.get(node)) return { type: "outdated", activity };
  return phase === "running" || phase === "waiting" ? { type: "busy", activity } : { type: "done" };
}

function readAbsence(member: Participant): State {
  if (member.lost === undefined) return { type: "outdated", activity: describeAbsence(member) };
  return { type: member.excuse === undefined ? "lost" : "unjudged" };
}

/** Whether a member that is waited for may still explain the failure of another schedule than the step's. */
function mayExcuse(
  { report, excuse, isUp, part }: Participant,
  { steps }: Deployment,
  { step, round, ends }: Situation,
): boolean {
  // The others may fail because it is out of service, or is being changed.
  if (excuse !== undefined && part !== "observer" || round === undefined) return true;
  if (!isUp || ends !== "stage" && ends !== "step") return false;
  const running = report?.unfinished?.round === round ? report.unfinished.schedules : undefined;
  return steps.slice(step + 1)
    .some(({ schedule, isChanged }) => isChanged && (running?.includes(schedule) ?? true));
}

function listFailures(
  member: Participant,
  schedule: string | undefined,
  { round, awaited, isInherited }: Situation,
): Failure[] {
  const { node, part, report } = member;
  if (report === undefined || round === undefined && awaited === undefined) return [];
  let all = report.schedules.flatMap(({ failures }) => failures);
  if (awaited === undefined) {
    if ((report.round ?? report.unfinished?.round) === round) all.push(...report.regressions);
  } else if (part !== "stage") {
    const local = report.regressions.filter(({ check }) => awaited.localChecks?.has(check));
    all = [...all, ...local].filter((each) => each.schedule === schedule);
  }
  const own = all.filter((each) => !isInherited?.(node, each));
  return Array.from(Map.groupBy(own, nameCheck).values(), ([it]) => ({ ...it!, node, member }));
}

function listWarnings(member: Participant, { round, isInherited }: Situation): Failure[] {
  const { node, report } = member;
  if (round === undefined || report?.round !== round) return [];
  const own = report.warnings?.filter((each) => !isInherited?.(node, each)) ?? [];
  return own.map((each) => ({ ...each, node, member }));
}

function canCount({ schedule }: Failure, deployment: Deployment): boolean {
  const { judgesAll, siblings = [] } = deployment;
  return judgesAll || findStepIndex(deployment, schedule) >= 0 || siblings.includes(schedule);
}

/** Extends the transition to the last step that may fix what an irreversible step has broken. */
function deferToLaterStep(
  deployment: Deployment,
  found: readonly Failure[],
  situation: Situation,
): { transition: Transition; deferred: readonly Failure[] } {
  const { members, step, ends, round, transition, targets = [] } = situation;
  const { steps } = deployment;
  const none = { transition, deferred: [] };
  const isIrreversible = members.some((member) =>
    member.part === "stage" && findProgress(member, steps[step]?.schedule)?.isIrreversible
  );
  if (!isIrreversible || round === undefined || ends !== "stage" && ends !== "step") return none;
  const caused = found.filter((failure) => {
    const index = findStepIndex(deployment, failure.schedule);
    const hasTurn = index === step || index > step && steps[index]!.isChanged;
    return !hasTurn && transition.since.get(failure.schedule) === step &&
      canCount(failure, deployment);
  });
  const deferred = weigh(caused, deployment, situation).certain;
  const last = targets.findLastIndex((nodes) => deferred.some(({ node }) => nodes.includes(node)));
  if (last <= step) return none;
  const broken = new Set([...transition.broken ?? [], ...deferred.map(({ schedule }) => schedule)]);
  const until = Math.max(transition.until, last);
  const seen = ends === "step" ? found.filter(({ node }) => targets[last]!.includes(node)) : [];
  const symptoms = seen.filter(({ isFlaky }) => !isFlaky).map(nameCheck);
  return { transition: { ...transition, until, broken, symptoms }, deferred };
}

function findTransition(
  deployment: Deployment,
  { step, round, transition: before }: Situation,
  found: readonly Failure[],
): Transition {
  if (round === undefined) return before;
  const { steps } = deployment;
  const later = [
    findLastSharer(deployment, step),
    ...found.map(({ schedule }) => findStepIndex(deployment, schedule)),
  ].filter((index) => index > step && steps[index]!.isChanged);
  return {
    since: new Map(found.map(({ schedule }) => [schedule, before.since.get(schedule) ?? step])),
    until: Math.max(before.until, ...new Set(later)),
    ...step <= before.until && { broken: before.broken, symptoms: before.symptoms },
  };
}

function isExcused(
  failure: Failure,
  deployment: Deployment,
  { step, ends, transition: { since, until, broken, symptoms = [] } }: Situation,
): boolean {
  if (ends === "abandoned" || ends === "rollback") return false;
  const index = findStepIndex(deployment, failure.schedule);
  // The member still runs the old version, or one that an interrupted deployment has left.
  if (deployment.steps[index]?.isChanged && (index > step || !isStaged(failure))) return true;
  if (index === step || ends === "deployment") return false;
  if (step !== until) return step < until;
  const hasFix = findProgress(failure.member, deployment.steps[step]?.schedule)?.isStaged;
  if (ends !== "stage") return false;
  if (!hasFix) return true;
  // What the fix itself has broken counts at once. With a new secret, no inspection has shown when a failure began.
  const isCausedByFix = since.get(failure.schedule) === step &&
    !deployment.steps[step]!.secrets.length;
  if (isCausedByFix) return false;
  if (!broken?.has(failure.schedule)) return true;
  const failing = failure.member.report!.regressions.map(nameCheck);
  return symptoms.some((check) => !failing.includes(check));
}

function weigh(
  failures: readonly Failure[],
  { observers }: Deployment,
  { members, thresholds }: Situation,
): { certain: Failure[]; doubtful: Failure[] } {
  const [certain, doubtful]: [Failure[], Failure[]] = [[], []];
  for (const same of Map.groupBy(failures, nameCheck).values()) {
    const { schedule } = same[0]!;
    const changed = same.filter(({ member }) => member.part !== "observer");
    const isTolerated = changed.length < (thresholds.get(schedule) ?? 1);
    certain.push(...changed.filter(({ isNew }) => !isNew || !isTolerated));
    const seen = same.filter(({ member }) => member.part === "observer");
    const named = observers.find((each) => each.schedule === schedule)?.nodes ?? [];
    const asked = members.filter(({ node, part, excuse }) =>
      part === "observer" && named.includes(node) && excuse !== "upkeep"
    );
    const steady = seen.filter(({ isFlaky }) => !isFlaky).length;
    (steady > 0 && 2 * steady >= asked.length ? certain : doubtful).push(...seen);
  }
  return { certain, doubtful };
}

function isStaged({ member, schedule }: Failure): boolean {
  return findProgress(member, schedule)?.isStaged === true;
}

function nameCheck({ schedule, check }: NewFailure): string {
  return `${schedule}/${check}`;
}

function withoutMember({ member: _, ...failure }: Failure): DeployFailure {
  return failure;
}
