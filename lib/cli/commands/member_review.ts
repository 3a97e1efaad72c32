/**
 * Warnings that need the list of members: checks that no member would run, and targets that seem to be
 * mistyped.
 * @module
 */
import { listSome } from "../../base/lists.ts";
import { quote } from "../../base/quote.ts";
import type { Check } from "../../model/check.ts";
import { isPattern } from "../../model/node_patterns.ts";
import type { Target } from "../../model/target.ts";
import { isTargeted } from "../../model/views/member_selection.ts";
import {
  findKnownNearMiss,
  findMisreadFact,
  findMistake,
  findRefusal,
  reviewTarget,
} from "../../model/views/target_review.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import { askToContinue, refuseOrWarnOfTarget } from "../safety_checks.ts";
import type { CommandContext } from "./context.ts";
import { apiOf } from "./daemon_replies.ts";
import { type TypeLookup, usesRecentFeature, warnOfOlderMembers } from "./older_members.ts";

const NAMED_CHECKS_MAX = 5;

/** Whether `reviewForMembers` can find anything. Most batches then need no list of members. */
export function needsReview(
  checks: readonly Check[],
  checkType: TypeLookup,
): boolean {
  return usesRecentFeature(checks, checkType) ||
    checks.some((check) => check.onlyIf?.type === "target");
}

/** The warnings about checks that are sent to a target. `reviewOnMembers` has the known mistakes. */
export function reviewForMembers(
  checks: readonly Check[],
  target: Target,
  all: readonly MemberInfo[],
  checkType: TypeLookup,
): string[] {
  const members = all.filter((member) => member.runsGossipcheck && isTargeted(member, target));
  if (members.length === 0) return [];
  return [
    ...warnOfLeftOut(checks, members, all),
    ...warnOfOlderMembers(checks, members, checkType),
  ];
}

/** Whether `reviewTargetFlags` can find anything. A single pattern that matches nobody is refused anyway. */
export function mayBeMistyped({ where, nodes = [] }: Target): boolean {
  return where !== undefined || (nodes.length > 1 && nodes.some(isPattern));
}

/** Refuses a `-target` with a known mistake, and warns of one or of `-nodes` that may be mistyped. */
export async function reviewTargetFlags(context: CommandContext): Promise<void> {
  const { target } = context.settings;
  // The command itself refuses an unknown name, and a target that selects no member.
  const nodes = target.nodes?.filter(isPattern);
  const review = reviewTarget(target, await apiOf(context).members(), { ...target, nodes });
  refuseOrWarnOfTarget(context, review.isEmpty ? { ...review, warnings: [] } : review);
  if (review.isDoubtful && !review.isEmpty) await askToContinue(context);
}

/** One warning for each `only_if` that no member meets, or that misreads a fact. */
function warnOfLeftOut(
  checks: readonly Check[],
  members: readonly MemberInfo[],
  all: readonly MemberInfo[],
): string[] {
  const byCondition = Map.groupBy(
    checks,
    ({ onlyIf, skip }) => onlyIf?.type === "target" && !skip ? onlyIf.target.where : undefined,
  );
  return [...byCondition].flatMap(([where, same]) => {
    const target = { where };
    if (where === undefined || findKnownNearMiss(where, all)) return [];
    if (members.some((member) => isTargeted(member, target))) {
      const misread = findRefusal(where, all) ? undefined : findMisreadFact(where, all);
      return misread === undefined ? [] : `only_if ${quote(where)}: ${misread}`;
    }
    const names = listSome(same.map(({ name }) => quote(name)), NAMED_CHECKS_MAX);
    const subject = same.length === 1 ? `check ${names} is` : `checks ${names} are`;
    const condition = `only_if ${quote(where)}`;
    const mistake = findMistake(where, all);
    const why = mistake === undefined ? `none meets ${condition}` : `${condition}: ${mistake}`;
    return `${subject} left out on every member: ${why}`;
  });
}
