/**
 * Finds the known mistakes that show only when a file is compared with the stored schedules: omissions that would
 * widen or undo a schedule, and schedules that would contradict each other. They are refused without `-force`.
 * @module
 */
import { quoteWord } from "../../../base/quote.ts";
import { isTargeted } from "../../../model/views/member_selection.ts";
import type { MemberInfo } from "../../../model/views/read_model.ts";
import { sharedPathWarnings } from "../../managed_files.ts";
import { warn } from "../../safety_checks.ts";
import type { GivenVariables } from "../../../checks/language/files/load.ts";
import type { ScheduleOrigin } from "../../../model/views/schedule_model.ts";
import type { CommandContext, ContextWith } from "../context.ts";
import type { FleetFile } from "./fleet_reader.ts";
import { hasTarget } from "./kept_settings.ts";
import type { Definition } from "../../../operations/schedules/definition.ts";
import type { VariableOverride } from "../../../operations/schedules/overrides.ts";
import { findRecordedOrigin, isOfFleet, isSameFile } from "./origins.ts";
import { adviseFlags } from "./stored_overrides.ts";
import type { ClusterFacts, Plan, Stored } from "./schedule_plan.ts";

/** Describes each target or `-vars` that a file or its flags have left out, and that would change a schedule. */
export function listOmissions(
  { origin, wanted }: Pick<FleetFile, "origin" | "wanted">,
  plans: readonly Plan[],
  cluster: Pick<ClusterFacts, "schedules" | "members">,
): string[] {
  return wanted.flatMap(({ context, draft: { name, target }, variables }) => {
    const plan = plans.find((each) => each.name === name)!;
    const before = plan.versions.present?.target;
    if (origin === undefined || before === undefined || plan.change.change === "unchanged") {
      return [];
    }
    const last = findRecordedOrigin(cluster, name);
    const found: string[] = [];
    const wasForAll = before.where === undefined && (before.nodes?.includes("*") ?? true);
    if (!origin.isRole && !hasTarget(target) && !wasForAll) {
      const keys = [
        before.where && `target: ${JSON.stringify(before.where)}`,
        before.nodes && `nodes: ${JSON.stringify(before.nodes)}`,
      ].filter(Boolean).join(" and ");
      found.push(
        `schedule ${name} would spread to all members: keep its ${keys}, or write nodes: "*"`,
      );
    }
    const missing = origin.isRole ? listLostVariables(context, last, variables) : [];
    if (missing.length > 0) {
      const flags = missing.map((each) => `-var ${quoteWord(each)}=VALUE`).join(" ");
      found.push(
        `schedule ${name} was last deployed with variables from a file, which is not given now: ` +
          `repeat its -vars, or give ${flags}`,
      );
    }
    const members = cluster.members.filter((each) =>
      each.state !== "left" && isTargeted(each, before)
    );
    const leavesAll = members.length > 0 && !members.some((each) => isTargeted(each, target));
    if (origin.isNamedByFile && origin.path !== last?.path && leavesAll) {
      found.push(
        `${origin.path} would replace schedule ${name}${
          last ? ` from ${last.path}` : ""
        }, and leave all ` +
          `its members: give -name with another name, or -name ${name} to move the schedule`,
      );
    }
    return found;
  });
}

/**
 * Describes each value of `-var` that a new schedule of a fleet file would lose, because it may be an `unlisted` one
 * under another name. Warns if a schedule that the file still lists keeps such a value.
 */
export function reviewLostOverrides(
  context: ContextWith<"variables" | "unsetVariables">,
  { origin, wanted, omitted = [] }: Pick<FleetFile, "origin" | "wanted" | "omitted">,
  { plans, unlisted, cluster }: {
    readonly plans: readonly Plan[];
    readonly unlisted: readonly Stored[];
    readonly cluster: Pick<ClusterFacts, "schedules" | "members">;
  },
): string[] {
  if (origin === undefined || origin.isRole) return [];
  const { variables: given = {}, unsetVariables: unset = [] } = context.settings;
  const kept = [...unlisted, ...plans].flatMap(({ name: schedule, versions: { present } }) => {
    const last = findRecordedOrigin(cluster, schedule);
    if (!isOfFleet(last) || !isSameFile(last, origin)) return [];
    const isListed = omitted.includes(schedule) || plans.some(({ name }) => name === schedule);
    const overrides: readonly VariableOverride[] = present?.overrides ??
      last.overridden?.map((name) => ({ name })) ?? [];
    return overrides.map((override) => ({ ...override, schedule, isListed }));
  }).filter(({ name }) => !Object.hasOwn(given, name) && !unset.includes(name));
  const found: string[] = [];
  for (const { draft, variables } of wanted) {
    if (plans.find(({ name }) => name === draft.name)!.versions.present) continue;
    for (const name of variables?.used ?? []) {
      // It keeps the value of its interrupted first deploy.
      if (draft.overrides?.some((it) => it.name === name)) continue;
      // Another value in the file would have ended the stored one too.
      const own = variables!.findOwnValue(name)?.digest;
      const same = kept.filter((it) =>
        it.schedule !== draft.name && it.name === name && own === (it.fleet ?? own)
      );
      const keeper = same.find(({ isListed }) => !isListed) ?? same[0];
      if (keeper === undefined) continue;
      const message =
        `the new schedule ${draft.name} would get the file's value of vars.${name}, ` +
        `and not the -var that schedule ${keeper.schedule} keeps: ${adviseFlags([name])}`;
      if (keeper.isListed) warn(context, message);
      else found.push(message);
    }
  }
  return found;
}

/** The variables that a role still uses, and had from a source that is omitted. One that is given decides itself. */
function listLostVariables(
  { settings }: ContextWith<"variableFiles" | "inlineVariables" | "unsetVariables">,
  last: ScheduleOrigin | undefined,
  now: GivenVariables | undefined,
): string[] {
  if (settings.variableFiles?.length || settings.inlineVariables?.length) return [];
  const exempt = [...now?.names ?? [], ...last?.overridden ?? [], ...settings.unsetVariables ?? []];
  return (last?.variables ?? []).filter((name) => now?.used.has(name) && !exempt.includes(name));
}

/**
 * Warns of what two schedules both manage, and returns the known mistakes among that which are new. `stored` has all
 * schedules before the change, and `after` those after it.
 */
export function reviewSharedPaths(
  context: CommandContext,
  { stored, after, members }: {
    readonly stored: readonly Stored[];
    readonly after: Parameters<typeof sharedPathWarnings>[0];
    readonly members: readonly MemberInfo[];
  },
): string[] {
  const byName = <T extends { readonly name: string }>(all: readonly T[]) =>
    all.toSorted((a, b) => a.name < b.name ? -1 : 1);
  const listCertain = (all: typeof after) =>
    sharedPathWarnings(byName(all), members).flatMap(({ message, isCertain }) =>
      isCertain ? message : []
    );
  const warnings = sharedPathWarnings(after, members);
  if (warnings.some(({ isCertain }) => isCertain)) {
    const known = new Set(listCertain(listPresent(stored)));
    const added = listCertain(after).filter((each) => !known.has(each));
    // A token from which contents are hidden cannot compare them.
    if (added.length > 0 && !stored.some(({ current }) => current.hidden)) return added;
  }
  for (const { message } of warnings) warn(context, message);
  return [];
}

/** The present versions of stored schedules, with their names. */
export function listPresent(stored: readonly Stored[]): (Definition & { readonly name: string })[] {
  return stored.flatMap(({ name, versions: { present } }) => present ? { name, ...present } : []);
}
