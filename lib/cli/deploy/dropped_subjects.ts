/**
 * What a plan says of the files and other things that a schedule no longer manages.
 * @module
 */
import { sortNames } from "../../model/views/name_list.ts";
import type { MemberInfo } from "../../model/views/read_model.ts";
import type { LeftBehindRecord } from "../../model/views/records/plan_records.ts";
import { listDropped } from "../commands/schedules/schedule_plan.ts";
import { purges } from "../left_behind.ts";
import type { SchedulePreview } from "./preview.ts";
import { fillPath, withoutPurge } from "../../checks/rewrites.ts";
import { listSubjects, restoresOriginal } from "../../checks/repairs/traits.ts";
import { withoutMemberValues } from "../../model/member_values.ts";
import { isChange } from "./steps.ts";
import { isPurging } from "../../checks/repairs/traits.ts";

/** What stays on the members, with their names, tags and facts filled in. */
export function listUnmanaged(
  preview: SchedulePreview,
  members: readonly MemberInfo[],
): LeftBehindRecord[] {
  const { plan, targetedBefore } = preview;
  return listDropped(plan).flatMap((left) => withoutRestored(left, preview)).flatMap((left) => {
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

/** An unmanaged file that the `purge` of another schedule will remove. */
export interface PurgedFile extends LeftBehindRecord {
  /** The name of the purging check, if it has an action. */
  readonly actingCheck?: string;
  /** The checks on which the file's check depends. Such a file can be the mark by which the action cleans up. */
  readonly marked: readonly string[];
}

/** What other schedules will purge. The dry runs cannot show that yet. */
export function listPurgedByOthers({ plan }: SchedulePreview): PurgedFile[] {
  const purging = plan.otherChecks?.filter(isPurging) ?? [];
  if (purging.length === 0) return [];
  const staying = new Set(listDropped(plan).map(({ subject }) => subject));
  const otherChecks = plan.otherChecks!.map(withoutPurge);
  const purged = listDropped({ ...plan, otherChecks }).filter((it) => !staying.has(it.subject));
  return purged.map((file) => {
    const acting = purging.find((it) => it.action !== undefined && purges(it, file.subject));
    if (!acting) return { ...file, marked: [] };
    const own = plan.versions.present?.checks.find(({ name }) => name === file.check);
    return { ...file, actingCheck: acting.name, marked: own?.dependsOn ?? [] };
  });
}

/** Leaves out the members on which a rollback restores the file. */
function withoutRestored(
  left: LeftBehindRecord,
  { draft, steps, targetedBefore }: SchedulePreview,
): LeftBehindRecord[] {
  const restoring = draft?.restoration?.checks.find((check) =>
    restoresOriginal(check) && withoutMemberValues(listSubjects(check)[0]!) === left.subject
  );
  const own = restoring ? steps.filter((it) => isChange(it) && it.check === restoring.name) : [];
  if (own.length === 0) return [left];
  const nodes = new Set(left.nodes ?? targetedBefore).difference(new Set(own.map((it) => it.node)));
  return nodes.size === 0 ? [] : [{ ...left, nodes: sortNames(nodes) }];
}

function fillSubject(path: string, { name, tags, facts = {} }: MemberInfo): string {
  return fillPath(path, {
    node: new Map([["name", name]]),
    tags: new Map(Object.entries(tags)),
    facts: new Map(Object.entries(facts)),
  });
}
