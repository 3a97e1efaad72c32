/**
 * Decides the next step of a deployment from the reports of its members. The client uses it after each stage,
 * and the members use it once the client is gone.
 *
 * A member reports only failures that its baseline does not excuse, and that a second run has confirmed.
 * This module decides which of them count:
 * - A schedule that still waits for its new version may fail until its own turn. While one does, or while a
 *   new secret has reached only some of its schedules, the system is between two states, and the other
 *   schedules may fail too. If a failure then lasts, the rollback goes back to the step at which it began.
 * - On unchanged members, a check counts if it fails on at least half of those that were asked, and is not
 *   flaky.
 * - `-fail-when` tolerates only checks that did not pass in the baseline.
 * - A schedule outside the file counts only with `judgesAll`.
 * @module
 */
import { CAUSE_MAX_BYTES, type Deployment, findStepIndex } from "./record.ts";
import { findProgress, type MemberAnswer, type NewFailure } from "./report.ts";
import { truncateUtf8 } from "../base/utf8.ts";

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
}

/** The failures that were excused so far, because the system is between two states. */
export interface Transition {
  /** By schedule: the step since which it has been failing. */
  readonly since: ReadonlyMap<string, number>;
  /** The step after which all must pass again; -1 if nothing is excused. */
  readonly until: number;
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
   */
  readonly ends: "stage" | "step" | "deployment" | "abandoned";
  /** The entry that the members of the stage must have run. `runsBefore` excludes their earlier runs. */
  readonly awaited?: { readonly entry: string; readonly runsBefore?: ReadonlyMap<string, number> };
  /** The inspection that all members must have ended. If absent, no inspection is judged. */
  readonly round?: number | undefined;
  /** By schedule with `-fail-when`: the number of members on which a new check must fail. */
  readonly thresholds: ReadonlyMap<string, number>;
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
    /** New failures in schedules outside the file. */
    readonly outside: readonly DeployFailure[];
    /** New failures on unchanged members that may have another cause. */
    readonly doubtful: readonly DeployFailure[];
    readonly transition: Transition;
  };

type Failure = NewFailure & { readonly node: string; readonly member: Participant };

/** Decides the next step. */
export function next(deployment: Deployment, situation: Situation): DeployDecision {
  const { members, step, ends, round } = situation;
  const schedule = deployment.steps[step]?.schedule;
  const states = new Map(members.map((each) => [each, readState(each, schedule, situation)]));
  const select = (wanted: State["type"]) => members.filter((it) => states.get(it)!.type === wanted);
  const found = members.filter((it) => !["untried", "outdated"].includes(states.get(it)!.type))
    .flatMap((member) => listFailures(member, round));
  const transition = findTransition(deployment, situation, found);
  const open = found.filter((each) => !isExcused(each, deployment, { ...situation, transition }));
  const { certain, doubtful } = weigh(open, deployment, situation);
  const isInFile = (each: Failure) =>
    findStepIndex(deployment, each.schedule) >= 0 || deployment.siblings?.includes(each.schedule);
  const counting = certain.filter((each) => deployment.judgesAll || isInFile(each));
  const lost = select("lost").map(({ node, lost }) => ({ node, schedule, reason: lost! }));
  const waits = Array.from(states).flatMap(([{ node }, { activity }]) =>
    activity === undefined ? [] : { node, activity }
  );
  // The failure of another schedule may still be excused by the report of a member that has not answered.
  const isFinal = waits.length === 0 || counting.some((each) => each.schedule === schedule);
  if (lost.length > 0 || counting.length > 0 && isFinal) {
    const from = Math.min(
      step,
      transition.since.get(schedule ?? "") ?? step,
      ...counting.map((each) => transition.since.get(each.schedule) ?? step),
      ...counting.filter(isStaged).map((each) => findStepIndex(deployment, each.schedule)),
    );
    return { type: "abort", failures: [...lost, ...counting.map(withoutMember)], from };
  }
  if (waits.length > 0) return { type: "wait", waits };
  return {
    type: ends === "deployment" ? "commit" : "advance",
    untried: select("untried").map(({ node }) => node),
    outside: certain.map(withoutMember),
    doubtful: doubtful.map(withoutMember),
    transition,
  };
}

/** Names the first failure for the record of a deployment, which every token may read. */
export function describeCause([first]: readonly DeployFailure[]): string {
  const { node, schedule, check, summary } = first!;
  const head = check === undefined
    ? `${node} did not pass`
    : `${schedule}/${check} failed on ${node}`;
  return truncateUtf8(summary ? `${head}: ${summary}` : head, CAUSE_MAX_BYTES).text;
}

/** The index of the last step that shares a new secret with a step; -1 if that has none. */
export function findLastSharer({ steps }: Deployment, step: number): number {
  const shared = steps[step]?.secrets ?? [];
  return steps.findLastIndex(({ secrets }) => secrets.some((name) => shared.includes(name)));
}

interface State {
  /** `outdated`: its report is not about the awaited run yet. */
  readonly type: "done" | "busy" | "outdated" | "untried" | "lost";
  /** Present if the deployment waits for the member. */
  readonly activity?: string;
}

function readState(
  member: Participant,
  schedule: string | undefined,
  { awaited, round }: Situation,
): State {
  const { node, part, report, lost } = member;
  // If a member goes down while it is being changed, the change may be the cause.
  if (lost !== undefined) return { type: part === "stage" ? "lost" : "done" };
  if (report === undefined) {
    return { type: "outdated", activity: member.isUp ? "it does not answer" : "it is down" };
  }
  if (part === "stage" && awaited !== undefined) {
    const progress = findProgress(member, schedule);
    if (progress?.entry !== awaited.entry) {
      return { type: "outdated", activity: "it has not received the version" };
    }
    const { phase, repairs, runs, activity = "it runs the checks" } = progress;
    if (phase === "absent" || phase === "blocked" && repairs === 0) return { type: "untried" };
    if (runs === awaited.runsBefore?.get(node)) return { type: "outdated", activity };
    if (phase === "running" || phase === "waiting") return { type: "busy", activity };
  }
  const isInspected = round === undefined || report.round === round;
  return isInspected ? { type: "done" } : { type: "busy", activity: "it runs the checks" };
}

function listFailures(member: Participant, round: number | undefined): Failure[] {
  const { node, report } = member;
  const all = [
    ...report?.schedules.flatMap(({ failures }) => failures) ?? [],
    ...round !== undefined && report?.round === round ? report.regressions : [],
  ];
  return Array.from(Map.groupBy(all, nameCheck).values(), ([it]) => ({ ...it!, node, member }));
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
  };
}

function isExcused(
  failure: Failure,
  deployment: Deployment,
  { step, ends, transition: { until } }: Situation,
): boolean {
  if (ends === "abandoned") return false;
  const index = findStepIndex(deployment, failure.schedule);
  // The member still runs the old version, or one that an interrupted deployment has left.
  if (deployment.steps[index]?.isChanged && (index > step || !isStaged(failure))) return true;
  if (index === step || ends === "deployment") return false;
  return step < until || step === until && ends === "stage";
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
    const asked = members.filter(({ node, part }) => part === "observer" && named.includes(node));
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
