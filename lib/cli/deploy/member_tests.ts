/**
 * Which changed checks each member would test as a canary.
 * @module
 */
import { findWaiting } from "../../model/change_groups.ts";
import type { Check } from "../../model/check.ts";
import { isTargeted } from "../../model/views/member_selection.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import type { Draft, Plan } from "../commands/schedules/schedule_plan.ts";
import type { PlanStep } from "./steps.ts";
import type { ResultsByCheck } from "./ask_members.ts";
import { hasNewDefinition } from "./planned_versions.ts";

/** The names of some checks, by member. */
export type ChecksByMember = ReadonlyMap<string, ReadonlySet<string>>;

/** What `listTests` reads of a schedule's preview. */
interface DryRunFacts {
  readonly plan: Plan;
  readonly draft: Draft | undefined;
  readonly hasStages: boolean;
  readonly steps: readonly PlanStep[];
  readonly results: ReadonlyMap<string, ResultsByCheck>;
  readonly targetedBefore: ReadonlySet<string>;
}

/**
 * The changed checks that each of the `targeted` members would run. Without a result of the dry run, its tags decide.
 * A member that has not answered is not known to meet any other `only_if`.
 */
export function listTests(
  { plan, draft, hasStages, steps, results, targetedBefore }: DryRunFacts,
  targeted: readonly MemberInfo[],
): ChecksByMember {
  if (!hasNewDefinition(plan) || !hasStages) return new Map();
  // A new secret changes a check too.
  const introduced = steps.filter((it) => it.introduced && targetedBefore.has(it.node));
  const named = new Set([...plan.change.differences ?? [], ...introduced].map((it) => it.check));
  const changed = draft!.checks.filter(({ name }) => !plan.versions.present || named.has(name));
  return new Map(targeted.map((member) => {
    const own = results.get(member.name);
    const isBarred = ({ skip, onlyIf }: Check) =>
      skip || (onlyIf?.type === "target" ? !isTargeted(member, onlyIf.target) : onlyIf && !own);
    const barred = draft!.checks.filter(isBarred).map(({ name }) => name);
    const waiting = findWaiting(draft!.checks, barred, { inGroups: false });
    const running = changed.map(({ name }) => name).filter((name) => {
      const outcome = own?.get(name)?.outcome;
      if (outcome === undefined) return !barred.includes(name) && !waiting.has(name);
      return outcome.status !== "skipped" || !outcome.planned;
    });
    return [member.name, new Set(running)];
  }));
}
