/**
 * The one review of `deploy`, `plan`, `apply` and `schedule add`: warns of guesses, and collects all known mistakes.
 *
 * Only what changes can be a mistake. The same fault in a version that is stored, and stays, gets a warning.
 * @module
 */
import { withSource } from "../../../base/flag_errors.ts";
import { withNearest } from "../../../base/near_word.ts";
import { quote } from "../../../base/quote.ts";
import { checkType } from "../../../checks/registry.ts";
import { healthSchedules } from "../../../model/guard.ts";
import { sameOf } from "../../../model/same.ts";
import type { Target } from "../../../model/target.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import {
  findKnownTypo,
  findMeantWord,
  findMistypedName,
  reviewTarget,
} from "../../../model/views/target_review.ts";
import { targetText } from "../../../model/views/text/batch_status.ts";
import { plural } from "../../../model/views/text/counts.ts";
import type { Warning } from "../../../base/errors.ts";
import { warn, warnOfGuesses } from "../../safety_checks.ts";
import type { CommandContext } from "../context.ts";
import { checkScheduleGuard } from "../guard.ts";
import { reviewOnMembers, reviewServiceFiles } from "../member_mistakes.ts";
import { reviewForMembers } from "../member_review.ts";
import { reviewFolders } from "../upload.ts";
import type { FleetFile } from "./fleet_reader.ts";
import type { Wanted } from "./schedule_reader.ts";
import {
  listOmissions,
  listPresent,
  reviewLostOverrides,
  reviewSharedPaths,
} from "./known_mistakes.ts";
import type { ClusterFacts, Draft, Plan, Stored } from "./schedule_plan.ts";

/** What a review has found. */
export interface Review {
  /** All known mistakes. They need `-force`. */
  readonly mistakes: readonly string[];
  /** Whether one of them makes the input invalid, so that not even a dry run may be sent. */
  readonly isInvalid: boolean;
  /** Whether a new target may select too many members, although it may also be meant. */
  readonly isDoubtful: boolean;
}

/** A change of schedules. */
export interface ReviewedChange {
  readonly file: Pick<FleetFile, "origin" | "wanted" | "omitted" | "rollback">;
  /** One for each schedule of the file. */
  readonly plans: readonly Plan[];
  /** The other schedules that stay, and those that are removed. */
  readonly staying: readonly Stored[];
  readonly removed?: readonly Stored[];
  readonly cluster: ClusterFacts;
}

/** Reviews a change. Raises `UsageError` for a drain that cannot work, which `-force` does not accept. */
export async function reviewChange(
  context: CommandContext,
  { file, plans, staying, removed = [], cluster }: ReviewedChange,
): Promise<Review> {
  const { members } = cluster;
  const drafts = file.wanted.map(({ draft }) => draft);
  const kept = cluster.schedules.filter(({ name }) => !removed.some((it) => it.name === name));
  const changed = new Set(
    [...plans.filter(({ change }) => change.differences?.length), ...removed].map((it) => it.name),
  );
  const inFiles: Warning[] = [];
  const inTargets: string[] = [];
  const others: string[] = [];
  let [isInvalid, isDoubtful] = [false, false];
  for (const wanted of file.wanted) {
    const { draft, place } = wanted;
    const plan = plans.find(({ name }) => name === draft.name)!;
    const { present } = plan.versions;
    const health = draft.guard ? healthSchedules(draft.guard.schedule) : [];
    if ([draft.name, ...health].some((name) => changed.has(name))) {
      const isKept = !!file.origin?.isRole && present?.guard?.schedule === draft.guard?.schedule;
      withSource(place, () => checkScheduleGuard(draft, [...drafts, ...kept], members, { isKept }));
    }
    inFiles.push(...await reviewFiles(context, wanted, plan));
    if (!changed.has(draft.name)) {
      // Such a mistake may be why nothing changes, as with a new image under the same tag.
      for (const { message } of await reviewServiceFiles(draft.checks)) {
        warn(context, `schedule ${draft.name}: ${message}`);
      }
      continue;
    }
    const target = reviewNewTarget(context, draft, present?.target, members);
    isInvalid ||= target.isInvalid;
    isDoubtful ||= target.isDoubtful;
    inTargets.push(...target.mistakes);
    if (!draft.uncompared) others.push(...await reviewChecks(context, draft, plan, members));
  }
  others.push(
    ...listOmissions(file, plans, cluster),
    ...reviewLostOverrides(context, file, { plans, unlisted: [...staying, ...removed], cluster }),
    ...reviewSharedPaths(context, {
      stored: [...plans, ...staying, ...removed],
      after: [
        ...plans.map(({ name, next }) => ({ name, ...next.present! })),
        ...listPresent(staying),
      ],
      members,
    }),
  );
  // A rollback restores the checks as they were.
  if (file.rollback !== undefined) others.splice(0).forEach((each) => warn(context, each));
  // Several schedules may name one file.
  const invalid = new Set(inFiles.filter((it) => it.isCertain).map(({ message }) => message));
  const stored = new Set(inFiles.map(({ message }) => message)).difference(invalid);
  for (const each of stored) warn(context, each);
  const mistakes = [...invalid, ...inTargets, ...others];
  return { mistakes, isInvalid: isInvalid || invalid.size > 0, isDoubtful };
}

/** The mistakes in files and folders. One is certain if its check changes or, if it names none, any check does. */
async function reviewFiles(
  context: CommandContext,
  { draft: { checks }, mistakes = [] }: Wanted,
  { change: { differences = [] } }: Plan,
): Promise<Warning[]> {
  const changed = new Set(differences.flatMap(({ check }) => check ?? []));
  const isNew = (check: string | undefined) =>
    checks.some(({ name }) => name === check) ? changed.has(check!) : changed.size > 0;
  const found = [...mistakes, ...await reviewFolders(context, checks)];
  return found.map(({ message, check }) => ({ message, isCertain: isNew(check) }));
}

/** Reviews the parts of a target that are new. The others were accepted before, and their members may still join. */
function reviewNewTarget(
  context: CommandContext,
  { name, target }: Draft,
  before: Target | undefined,
  members: readonly MemberInfo[],
): Review {
  const changed = {
    where: target.where === before?.where ? undefined : target.where,
    nodes: target.nodes?.filter((each) => !before?.nodes?.includes(each)),
  };
  const head = `schedule ${name}: `;
  const { refusal, isDoubtful } = reviewTarget(target, members, changed);
  if (refusal !== undefined) return { mistakes: [head + refusal], isInvalid: true, isDoubtful };
  const { warnings, isEmpty, typo } = reviewTarget(target, members);
  for (const each of warnings) warn(context, head + each);
  if (isEmpty && !typo) warn(context, `${head}the target selects none of the present members`);
  const mistakes: string[] = [];
  const served = members.filter((each) =>
    before && each.runsGossipcheck && !(each.state === "left" && each.ephemeral) &&
    isTargeted(each, before)
  );
  // These members lose the schedule only because `-nodes` lacks their names.
  const dropped = served.filter((each) =>
    !isTargeted(each, target) && isTargeted(each, { where: target.where })
  );
  const known = findKnownTypo(target, members, changed);
  const mistyped = findMistypedName(changed.nodes ?? [], members, dropped.map((it) => it.name));
  if (known !== undefined) {
    const shown = JSON.stringify(targetText(target));
    mistakes.push(`the target ${shown} of schedule ${name} seems to be mistyped: ${known}`);
  } else if (served.length > 0 && isEmpty) {
    const count = plural(served.length, "member");
    mistakes.push(`the new target would take schedule ${name} from ${count} to none`);
  } else if (mistyped !== undefined) {
    const { typed, nearest } = mistyped;
    mistakes.push(
      `the name ${quote(typed)} seems to be mistyped, and ${nearest} would lose schedule ${name}`,
    );
  }
  return { mistakes, isInvalid: false, isDoubtful: isDoubtful && !isEmpty };
}

/** The mistakes that the members' tags and facts show in the checks, unless the stored version has them too. */
async function reviewChecks(
  context: CommandContext,
  draft: Draft,
  { current, versions: { present } }: Plan,
  members: readonly MemberInfo[],
): Promise<string[]> {
  const head = `schedule ${draft.name}: `;
  for (const each of reviewForMembers(draft.checks, draft.target, members, checkType)) {
    warn(context, head + each);
  }
  const review = async (version: Pick<Draft, "checks" | "target">) => [
    ...await reviewOnMembers(version.checks, members, version.target),
    ...reviewSameTags(version, members),
  ];
  const found = await review(draft);
  const stored = present && found.some(({ isCertain }) => isCertain) ? await review(present) : [];
  // A token from which values are hidden cannot tell what is stored.
  const isNew = (message: string) =>
    !current.hidden && !stored.some((it) => it.isCertain && it.message === message);
  return warnOfGuesses(
    context,
    found.map(({ message, isCertain }) => (
      { message: head + message, isCertain: isCertain && isNew(message) }
    )),
  );
}

/** Finds each `same` whose tag no targeted member has. Members may get a tag later, so only a near miss is certain. */
function reviewSameTags(
  { checks, target }: Pick<Draft, "checks" | "target">,
  members: readonly MemberInfo[],
): Warning[] {
  const listTags = (some: readonly MemberInfo[]) => some.flatMap(({ tags }) => Object.keys(tags));
  const targeted = members.filter((member) => isTargeted(member, target));
  return checks.flatMap((check) => {
    const tag = sameOf(check)?.tag;
    if (tag === undefined || targeted.length === 0 || listTags(targeted).includes(tag)) return [];
    const isUsed = listTags(members).includes(tag);
    const meant = isUsed ? undefined : findMeantWord(tag, listTags(targeted));
    const message = `check ${quote(check.name)} has same: ${tag}, but no targeted member has ` +
      "that tag, so all are compared with each other";
    return { message: withNearest(message, meant), isCertain: meant !== undefined };
  });
}
