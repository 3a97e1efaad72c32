/**
 * Finds the paths that `purge` and `delete` must keep: those in their own check file, and those in the schedules.
 * @module
 */
import { join } from "@std/path";
import { literalPath } from "../base/paths.ts";
import type { Check } from "../model/check.ts";
import { fillChecks, type NodeValues } from "./variables/node.ts";
import type { NamedPath, PurgeScope } from "./probe_context.ts";
import { findManagedPath, managesPartOf, restoresOriginal } from "./repairs/traits.ts";
import { HostError } from "../base/errors.ts";
import { UnsyncedError } from "../model/start_phase.ts";
import type { PathHistory } from "./path_history.ts";

/** A schedule, in the version that applies to this member. */
export interface KnownSchedule {
  readonly name: string;
  readonly checks: readonly Check[];
  /** Whether it targets this member now. */
  readonly isTargeted: boolean;
  /** Whether this member cannot read its checks. */
  readonly isUnreadable?: boolean | undefined;
}

/** What `purge` needs of a daemon. */
export interface PurgeAccess {
  /** All schedules of the cluster; undefined until this node has caught up with its peers. */
  listSchedules(): readonly KnownSchedule[] | undefined;
  values(): NodeValues;
  /** The folder for removed files; undefined without a state directory. */
  readonly archive: string | undefined;
}

/**
 * Finds the paths that a check with `purge` must keep. `checks` are all the checks in its file.
 *
 * A schedule counts even if it does not target this member, so that a lost tag does not delete files. The
 * exception is a schedule that purges the same directory, such as the same role for another environment.
 */
export function findPurgeScope(
  { fields: { path }, previews }: Check,
  checks: readonly Check[],
  { listSchedules, values, archive }: PurgeAccess,
): PurgeScope {
  const known = values();
  const listPaths = (all: readonly Check[]) => all.flatMap((check) => listNamedPaths(check, known));
  const purgesHere = (check: Check) =>
    "purge" in check.fields && fillPaths(check, known).fields.path === path;
  const others = listSchedules()?.filter(({ name, checks, isTargeted }) =>
    name !== previews && (isTargeted || !checks.some(purgesHere))
  );
  return {
    own: listPaths(checks),
    others: others?.flatMap(({ checks }) => listPaths(checks)),
    unreadable: others?.find(({ isUnreadable }) => isUnreadable)?.name,
    archive,
  };
}

/**
 * Lists the checks that manage a path on this member. `own` replaces the stored schedule of its name. Raises
 * `HostError` if that cannot be known.
 */
export function listPathManagers(
  path: string,
  own: Pick<KnownSchedule, "name" | "checks">,
  { listSchedules, values }: PurgeAccess,
): ReturnType<PathHistory["listManagers"]> {
  const others = listOtherSchedules(own.name, listSchedules);
  const known = values();
  return [own, ...others].flatMap(({ name: schedule, checks }) =>
    checks.filter(({ skip }) => !skip).map((check) => fillPaths(check, known))
      .filter((check) => managesPartOf(check, path))
      .map((check) => ({ schedule, extent: findManagedPath(check)!.extent }))
  );
}

/**
 * Lists the paths that the schedules on this member manage, other than `own`. Raises
 * `HostError` if they cannot be known.
 */
export function listScheduledPaths(
  own: string | undefined,
  { listSchedules, values }: PurgeAccess,
): string[] {
  const known = values();
  return listOtherSchedules(own, listSchedules).flatMap(({ checks }) => checks)
    .filter((check) => !check.skip && !restoresOriginal(check))
    .flatMap((check) => findManagedPath(fillPaths(check, known)) ?? [])
    .flatMap(({ path, extent }) => extent === "absence" ? [] : join(path, "."));
}

function listOtherSchedules(
  own: string | undefined,
  listSchedules: PurgeAccess["listSchedules"],
): KnownSchedule[] {
  const others = listSchedules()?.filter(({ name, isTargeted }) => isTargeted && name !== own);
  if (others === undefined) throw new UnsyncedError();
  const unreadable = others.find(({ isUnreadable }) => isUnreadable);
  if (unreadable) throw new HostError(`this member cannot read schedule ${unreadable.name}`);
  return others;
}

/** Fills in the variables of `path` and `linked_to`. A variable without a value keeps its braces. */
function fillPaths(given: Check, values: NodeValues): Check {
  const { name, type, fields: { content: _, stdin: _s, ...fields }, templates = [] } =
    given.source?.check ?? given;
  const check = { name, type, fields, actionTimeoutMs: 0 };
  return ["path", "linked_to"].filter((field) => templates.includes(field)).reduce(
    (before: Check, field) =>
      fillChecks([{ ...before, templates: [field] }], values, { validates: false })[0]!,
    check,
  );
}

function listNamedPaths(given: Check, values: NodeValues): NamedPath[] {
  if (restoresOriginal(given)) return [];
  const check = fillPaths(given, values);
  const { path, linked_to: target, home, absent } = check.fields;
  const managed = findManagedPath(check);
  const texts = [path, target].filter((text) => typeof text === "string").map(literalPath);
  return [...new Set([...texts, ...managed ? [managed.path] : []])].map((text) => {
    const known = text.replace(/\{\{.*\}\}/s, "*");
    return {
      path: home === undefined ? known : `*${known}`,
      isPattern: known !== text || home !== undefined,
      isFolder: managed?.extent === "folder",
      isAbsent: absent === true,
    };
  });
}
