/**
 * Asks the members what schedules would do to them.
 *
 * Each schedule has a dry run of its own, and all run at once. If a repair then seems impossible on a
 * member that an earlier schedule would change, a second dry run chains those schedules on that member.
 * @module
 */
import { type Check, isSettled, markAsPreview } from "../../model/check.ts";
import { findCode } from "../../model/outcome_code.ts";
import type { Target } from "../../model/target.ts";
import { isTargeted } from "../../model/views/member_selection.ts";
import { compareNames, sortNames } from "../../model/views/name_list.ts";
import { isUp, type MemberInfo } from "../../model/views/read_model.ts";
import type { PlannedScheduleRecord } from "../../model/views/records/plan_records.ts";
import { lacksMajority, type ScheduleInfo } from "../../model/views/schedule_model.ts";
import type { SilenceInfo } from "../../model/views/silence_model.ts";
import type { Signer } from "../signed_submission.ts";
import type { CommandContext } from "../commands/context.ts";
import type { FleetStep } from "../commands/schedules/fleet_comparison.ts";
import type { Draft, Plan } from "../commands/schedules/schedule_plan.ts";
import { type SecretChange, selectMembers } from "../commands/secrets/secret_plan.ts";
import { dryRunOn, dryRunStoredOn, type ResultsByCheck } from "./ask_members.ts";
import { adaptChecks, type AdaptedChecks, chainedName, chainSchedules } from "./dry_run_checks.ts";
import {
  isChange,
  isSilenced,
  listJobSteps,
  listSteps,
  listUnplannedRepairs,
  type MemberDryRun,
  type PlanStep,
} from "./steps.ts";
import { digestChecks } from "../../operations/schedules/release_marks.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import type { AdoptedFile } from "./moved_files.ts";
import { joinRestoration } from "../../operations/schedules/restoration.ts";
import { restoresOriginal } from "../../checks/repairs/traits.ts";
import { type ChecksByMember, listTests } from "./member_tests.ts";
import { hasNewDefinition } from "./planned_versions.ts";

/** The change of a schedule's definition. */
export interface ScheduleEdit extends Pick<FleetStep, "recordOrigin"> {
  readonly plan: Plan;
  /** Absent if the schedule is removed. */
  readonly draft: Draft | undefined;
  /** Whether the members get it in stages, after a dry run. Otherwise it is only stored. */
  readonly hasStages: boolean;
  /** Checks that the new version also has until the later schedules are deployed (`moved_files.ts`). */
  readonly placeholders: readonly Check[];
  /** The files that its dry run must not purge. */
  readonly adopted: readonly AdoptedFile[];
}

/** What that change would do to the members. */
export interface SchedulePreview
  extends
    ScheduleEdit,
    Pick<PlannedScheduleRecord, "targeted" | "unreached" | "silenced" | "state"> {
  readonly steps: readonly PlanStep[];
  /** Whether `-max-failures` has halted the repairs. Without `state`, the stages of the new version pass that halt. */
  readonly isHalted: boolean;
  /** The members that the old version targets. */
  readonly targetedBefore: ReadonlySet<string>;
  /** The results of the dry run, by member. */
  readonly results: ReadonlyMap<string, ResultsByCheck>;
  /** As `listTests`. */
  readonly tests: ChecksByMember;
  /** The error of each member that cannot write its audit log. Such a member counts as unreached. */
  readonly auditErrors: ReadonlyMap<string, string>;
}

/** What a preview needs to know. */
export interface PreviewFacts {
  readonly members: readonly MemberInfo[];
  readonly schedules: readonly ScheduleInfo[];
  readonly silences: readonly SilenceInfo[];
  /** The changes of secrets that the members do not use yet. */
  readonly secrets: readonly SecretChange[];
  readonly signer: Signer | undefined;
  /** With `view`, the members are not asked. */
  readonly access: "admin" | "check" | "view";
}

/** Previews the changes, each as if the earlier ones had been made. Raises as `follow` does. */
export async function previewSchedules(
  context: CommandContext,
  edits: readonly ScheduleEdit[],
  facts: PreviewFacts,
): Promise<SchedulePreview[]> {
  const answered = await Promise.all(edits.map((edit) => dryRunSchedule(context, edit, facts)));
  const auditErrors = answered.map(findAuditErrors);
  const runs = answered.map((own, index) =>
    own.filter(({ node }) => !auditErrors[index]!.has(node))
  );
  const byMember = Map.groupBy(runs.flat(), ({ node }) => node);
  const steps = new Map<MemberDryRun, PlanStep[]>();
  const findSteps = (own: readonly MemberDryRun[], chained?: ResultsByCheck) => {
    let [followsUnplanned, followsChange] = [false, false];
    for (const run of own) {
      const results = chained ? mergeResults(run, chained) : run.results;
      steps.set(run, listSteps({ ...run, results, followsUnplanned, followsChange }));
      followsChange ||= steps.get(run)!.some(isChange);
      followsUnplanned ||= listUnplannedRepairs(run.checks, run.adapted).length > 0;
    }
  };
  for (const own of byMember.values()) findSteps(own);
  const isRollback = edits.some(({ draft }) => draft?.restores !== undefined);
  const chains = Array.from(byMember.values(), (own) => selectChain(own, steps));
  for (const [node, chained] of await dryRunChains(context, chains, { ...facts, isRollback })) {
    findSteps(byMember.get(node)!, chained);
  }
  await markHeld(context, steps);
  return edits.map((edit, index) =>
    summarize(edit, facts, {
      steps: withoutTemporary(runs[index]!.flatMap((run) => steps.get(run)!), edit),
      results: new Map(runs[index]!.map(({ node, results }) => [node, results])),
      auditErrors: auditErrors[index]!,
    })
  );
}

/** Marks the drift that an upgrade has found. A dry run cannot tell it from other drift, but the status can. */
async function markHeld(
  context: CommandContext,
  steps: Map<MemberDryRun, PlanStep[]>,
): Promise<void> {
  const isDrift = ({ kind }: PlanStep) => kind === "drift";
  const drifted = [...steps].filter(([, own]) => own.some(isDrift));
  if (drifted.length === 0) return;
  const { members } = await apiOf(context).status();
  const runs = new Map(members.map(({ name, runs }) => [name, runs]));
  for (const [run, own] of drifted) {
    const { checks = [] } = runs.get(run.node)?.find((it) => it.schedule === run.schedule) ?? {};
    const isHeld = (step: PlanStep) =>
      checks.some(({ result: { check, outcome } }) =>
        check === step.check && findCode(outcome, "awaits_resend")
      );
    steps.set(run, own.map((it) => isDrift(it) && isHeld(it) ? { ...it, held: true } : it));
  }
}

/** A preview in which `nodes` have the results of a `later` one. */
export function withLateMembers(
  preview: SchedulePreview,
  later: SchedulePreview,
  nodes: readonly string[],
): SchedulePreview {
  const late = new Set(nodes);
  const merge = <T>(read: (from: SchedulePreview) => Iterable<T>, name: (item: T) => string) => [
    ...[...read(preview)].filter((item) => !late.has(name(item))),
    ...[...read(later)].filter((item) => late.has(name(item))),
  ];
  const mergeNames = (key: "targeted" | "unreached" | "silenced") =>
    sortNames(merge((from) => from[key], (node) => node));
  return {
    ...preview,
    targeted: mergeNames("targeted"),
    unreached: mergeNames("unreached"),
    silenced: mergeNames("silenced"),
    steps: merge((from) => from.steps, ({ node }) => node),
    results: new Map(merge((from) => from.results, ([node]) => node)),
    tests: new Map(merge((from) => from.tests, ([node]) => node)),
  };
}

async function dryRunSchedule(
  context: CommandContext,
  { plan, draft, hasStages, placeholders, adopted }: ScheduleEdit,
  { members, silences, secrets, signer, access, schedules }: PreviewFacts,
): Promise<MemberDryRun[]> {
  if (draft === undefined || !hasStages || access === "view" || draft.uncompared) return [];
  const { name: schedule, target } = draft;
  const restoration = plan.next.present === plan.versions.present ? undefined : draft.restoration;
  const isAdmin = access === "admin";
  const changed = new Set(plan.change.differences?.map(({ check }) => check));
  for (const { name } of restoration?.checks ?? []) changed.add(name);
  const before = plan.versions.present?.target;
  const isRollback = draft.restores !== undefined;
  const isKnown = isAdmin && !isRollback && mayBeStored(plan, schedules);
  // An unfinished deployment may have written its staged value already.
  const rotated = secrets.filter(({ isSame, secret }) => isSame === false && !secret.stagedVersion)
    .map(({ secret }) => secret.name);
  const listAdopted = (member: MemberInfo) =>
    adopted.filter((it) => isTargeted(member, it.target)).map((it) => it.placeholder);
  const groups = Map.groupBy(
    selectMembers(members, target).filter(isUp),
    (member) =>
      [
        ...listNewSecrets(secrets, member.name),
        ...listAdopted(member).map((it) => it.name),
      ].join(),
  );
  const runs = await Promise.all(Array.from(groups.values(), async (group) => {
    const added = [...placeholders, ...listAdopted(group[0]!)];
    const checks = restoration ? joinRestoration(draft) : draft.checks;
    const adapted = adaptChecks(markAsPreview([...checks, ...added], schedule), {
      secrets: listNewSecrets(secrets, group[0]!.name),
      isAdmin,
    });
    const nodes = group.map(({ name }) => name);
    const order = { checks: adapted.checks, nodes, showsFiles: isAdmin, isRollback, signer };
    const isStored = isKnown && added.length === 0 && adapted.withNewSecret.size === 0;
    const answers = isStored
      ? await dryRunStoredOn(context, order, { schedule, digest: digestChecks(checks) })
      : await dryRunOn(context, order);
    return group.filter(({ name }) => answers.has(name)).map((member): MemberDryRun => {
      const hasRun = before !== undefined && isTargeted(member, before);
      return {
        ...{ node: member.name, schedule, checks, adapted, silences, isAdmin, rotated },
        results: answers.get(member.name)!,
        followsUnplanned: false,
        isNew: (check) => !hasRun || changed.has(check),
      };
    });
  }));
  return runs.flat().sort((a, b) => compareNames(a.node, b.node));
}

/** A service that a rollback checks only to reload it need not pass, so it has no step of its own. */
function withoutTemporary(steps: PlanStep[], { draft }: ScheduleEdit): PlanStep[] {
  const temporary = draft?.restoration?.checks.filter((check) =>
    !restoresOriginal(check) && !draft.checks.some(({ name }) => name === check.name)
  );
  return steps.filter(({ check }) => !temporary?.some(({ name }) => name === check));
}

function findAuditErrors(runs: readonly MemberDryRun[]): Map<string, string> {
  const errors = new Map<string, string>();
  for (const { node, results } of runs) {
    for (const { outcome } of results.values()) {
      const code = outcome.status === "error" && findCode(outcome, "unaudited");
      if (code) errors.set(node, code.text);
    }
  }
  return errors;
}

/** Whether the members probably have the wanted checks: they are unchanged, or were deployed since. */
function mayBeStored({ name, change }: Plan, schedules: readonly ScheduleInfo[]): boolean {
  const info = schedules.find((each) => each.name === name);
  return info !== undefined && info.version.counter >= change.version;
}

/** The secrets of which a member would get a value that it does not have. */
function listNewSecrets(secrets: readonly SecretChange[], node: string): string[] {
  return secrets.filter(({ change, targeted = [], secret, isSame }) => {
    const state = secret.members.find((member) => member.node === node)?.state;
    if (!targeted.includes(node) || state === "own_file") return false;
    if (change === "resent" || (change === "changed" && isSame)) return state !== "held";
    return change === "added" || change === "changed";
  }).map(({ secret }) => secret.name);
}

/**
 * A member's schedules to chain: from the first with a change to the last with an impossible step. Empty
 * if no change comes before such a step.
 */
function selectChain(
  own: readonly MemberDryRun[],
  steps: ReadonlyMap<MemberDryRun, readonly PlanStep[]>,
): MemberDryRun[] {
  const isImpossible = ({ kind }: PlanStep) => kind === "impossible";
  const first = own.findIndex((run) => steps.get(run)!.some(isChange));
  const last = own.findLastIndex((run) => steps.get(run)!.some(isImpossible));
  if (first === -1 || last <= first) return [];
  return own.slice(first, last + 1)
    .filter((run) => steps.get(run)!.some((step) => isChange(step) || isImpossible(step)));
}

/** Members with the same chain share a batch. */
async function dryRunChains(
  context: CommandContext,
  chains: readonly (readonly MemberDryRun[])[],
  { signer, access, isRollback }: PreviewFacts & { readonly isRollback: boolean },
): Promise<[node: string, ResultsByCheck][]> {
  const ids = new Map<AdaptedChecks, number>();
  const identify = ({ adapted }: MemberDryRun) =>
    ids.get(adapted) ?? ids.set(adapted, ids.size).size - 1;
  const groups = Map.groupBy(
    chains.filter((chain) => chain.length > 0),
    (chain) => chain.map(identify).join(),
  );
  const answers = await Promise.all(Array.from(groups.values(), (same) => {
    const checks = chainSchedules(
      same[0]!.map(({ schedule, adapted }) => ({ name: schedule, checks: adapted.checks })),
    ) ?? [];
    const nodes = same.map(([first]) => first!.node);
    return dryRunOn(context, { checks, nodes, showsFiles: access === "admin", isRollback, signer });
  }));
  return answers.flatMap((each) => [...each]);
}

/**
 * Prefers a check's result from its own dry run, if that could plan it, since it assumes no other changes.
 */
function mergeResults(
  { schedule, results }: MemberDryRun,
  chained: ResultsByCheck,
): ResultsByCheck {
  return new Map(Array.from(results, ([check, own]) => {
    const isPlanned = isSettled(own.outcome) || own.action?.end.type === "would_run";
    return [check, isPlanned ? own : chained.get(chainedName(schedule, check)) ?? own];
  }));
}

function summarize(
  edit: ScheduleEdit,
  { members, schedules, silences, access }: PreviewFacts,
  found: Pick<SchedulePreview, "steps" | "results" | "auditErrors">,
): SchedulePreview {
  const { plan: { name: schedule, versions: { present } }, draft, hasStages } = edit;
  const targeted = listTargeted(members, draft?.target);
  const select = (matches: (member: MemberInfo) => boolean) =>
    access === "view" || draft?.uncompared
      ? []
      : sortNames(targeted.filter(matches).map(({ name }) => name));
  const blocked = new Set(
    found.steps.filter(({ kind, isAccepted }) => kind === "silenced" && !isAccepted).map((it) =>
      it.node
    ),
  );
  const info = draft && schedules.find(({ name }) => name === schedule);
  const passesHalt = hasNewDefinition(edit.plan);
  const state = info && findState(info, { needsRepairs: found.steps.some(isChange), passesHalt });
  const preview = {
    ...edit,
    ...found,
    ...!hasStages && draft?.timing.type === "every" && edit.plan.change.change !== "unchanged" &&
      { steps: listJobSteps(draft.checks, targeted.map(({ name }) => name), access === "admin") },
    targetedBefore: new Set(listTargeted(members, present?.target).map(({ name }) => name)),
    targeted: sortNames(targeted.map(({ name }) => name)),
    unreached: select((member) => hasStages ? !found.results.has(member.name) : !isUp(member)),
    silenced: select(({ name: node }) =>
      found.results.has(node) && (blocked.has(node) || isSilenced(silences, { node, schedule }))
    ),
    isHalted: info?.haltedBy !== undefined,
    ...state && { state },
  };
  return { ...preview, tests: listTests(preview, targeted) };
}

/**
 * The targeted members. A member in the state `left` is included and counts as down, unless it is
 * ephemeral.
 */
export function listTargeted(
  members: readonly MemberInfo[],
  target: Target | undefined,
): MemberInfo[] {
  return members.filter((member) =>
    target && member.runsGossipcheck && !(member.state === "left" && member.ephemeral) &&
    isTargeted(member, target)
  );
}

function findState(
  info: ScheduleInfo,
  { needsRepairs, passesHalt }: Record<"needsRepairs" | "passesHalt", boolean>,
): SchedulePreview["state"] {
  if (info.paused) return "paused";
  if (!needsRepairs) return undefined;
  if (info.haltedBy && !passesHalt) return "halted";
  return lacksMajority(info) ? "blocked" : undefined;
}
