/**
 * What a plan says of the files and other things that a schedule no longer manages.
 * @module
 */
import { sortNames } from "../../../status/name_list.ts";
import type { MemberInfo } from "../../../status/read_model.ts";
import type { LeftBehindRecord } from "../../../status/records/plan_records.ts";
import { listDropped } from "../schedules/schedule_plan.ts";
import type { SchedulePreview } from "./preview.ts";
import { fillPath, withoutPurge } from "../../../checks/rewrites.ts";

/** What stays on the members, with their names, tags and facts filled in. */
export function listUnmanaged(
  { plan, targetedBefore }: SchedulePreview,
  members: readonly MemberInfo[],
): LeftBehindRecord[] {
  return listDropped(plan).flatMap((left) => {
    if (!left.subject.includes("{{")) return [left];
    const nodes = new Set(left.nodes ?? targetedBefore);
    const bySubject = Map.groupBy(
      members.filter(({ name }) => nodes.has(name)),
      (member) => fillSubject(left.subject, member),
    );
    if (bySubject.size <= 1) {
      return [{ ...left, subject: [...bySubject.keys()][0] ?? left.subject }];
    }
    return Array.from(bySubject, ([subject, same]) => (
      { ...left, subject, nodes: sortNames(same.map(({ name }) => name)) }
    ));
  });
}

/**
 * The unmanaged files that the `purge` of another schedule will remove. The dry runs cannot show that yet.
 */
export function listPurgedByOthers({ plan }: SchedulePreview): LeftBehindRecord[] {
  const staying = new Set(listDropped(plan).map(({ subject }) => subject));
  const otherChecks = plan.otherChecks?.map(withoutPurge);
  return listDropped({ ...plan, otherChecks }).filter(({ subject }) => !staying.has(subject));
}

function fillSubject(path: string, { name, tags, facts = {} }: MemberInfo): string {
  return fillPath(path, {
    node: new Map([["name", name]]),
    tags: new Map(Object.entries(tags)),
    facts: new Map(Object.entries(facts)),
  });
}
