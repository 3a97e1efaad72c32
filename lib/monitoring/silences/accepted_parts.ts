/**
 * Limits a new acceptance to the parts that fail, such as one of several disks. `model/views/fleet/accepted.ts`
 * applies it.
 * @module
 */
import { matchesPattern } from "../../model/node_patterns.ts";
import { type FleetStatus, UNNAMED_PART } from "../../model/views/fleet_model.ts";
import { allChecks, type ScheduleInfo } from "../../model/views/schedule_model.ts";
import {
  type AcceptedPartsRecord,
  covers,
  type ListedScope,
} from "../../model/views/silence_model.ts";
import { fitsInEntry, schedulesIn } from "./scope.ts";

/**
 * The scope with the parts that fail in it now, also those that are accepted already. A check stays wholly
 * covered if none of its parts fails, or if they are too many to list.
 */
export function scopeOfAccept(scope: ListedScope, status: FleetStatus): ListedScope {
  const found = listFailingParts(scope, status);
  const byCheck = [...Map.groupBy(found, (it) => `${it.schedule}/${it.check}`).values()]
    .filter((same) => !same.some(({ names }) => names.includes(UNNAMED_PART)));
  if (byCheck.length === 0) return scope;
  const unite = (same: typeof found): AcceptedPartsRecord => {
    const { schedule, check } = same[0]!;
    return { schedule, check, names: [...new Set(same.flatMap(({ names }) => names))] };
  };
  const byMember = byCheck.flatMap((same) => {
    const groups = [...Map.groupBy(same, ({ names }) => JSON.stringify(names)).values()];
    if (groups.length === 1) return unite(same);
    return groups.map((group) => ({ ...unite(group), nodes: group.map(({ node }) => node) }));
  });
  return [byMember, byCheck.map(unite)].map((parts) => ({ ...scope, parts })).find(fitsInEntry) ??
    scope;
}

/** The checks with parts, as `SCHEDULE/CHECK`, of which no part fails in the scope. */
export function listPassingChecks(scope: ListedScope, status: FleetStatus): string[] {
  return listWhollyAccepted({ ...scope, parts: listFailingParts(scope, status) }, status.schedules);
}

function listFailingParts(scope: ListedScope, { members }: FleetStatus) {
  return members.flatMap(({ name: node, runs }) =>
    runs.flatMap(({ schedule, checks }) =>
      checks.flatMap(({ result: { check }, failingParts = [] }) =>
        failingParts.length > 0 && covers(scope, { node, schedule, check })
          ? { node, schedule, check, names: failingParts.toSorted() }
          : []
      )
    )
  );
}

/** The checks with parts, as `SCHEDULE/CHECK`, of which an acceptance also covers the parts that fail later. */
export function listWhollyAccepted(
  scope: ListedScope,
  schedules: readonly ScheduleInfo[],
): string[] {
  const { check: pattern = "*", parts = [] } = scope;
  return schedulesIn(scope, schedules).flatMap((info) =>
    allChecks(info).filter(({ name, hasParts }) =>
      hasParts && matchesPattern(pattern, name) &&
      !parts.some(({ schedule, check }) => schedule === info.name && check === name)
    ).map(({ name }) => `${info.name}/${name}`)
  );
}
