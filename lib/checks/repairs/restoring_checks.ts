/**
 * Makes the checks with which a rollback restores the files that only newer versions of a schedule have managed,
 * and subscribes the same services to them.
 * @module
 */
import { CHECK_NAME_MAX_BYTES } from "../../base/limits.ts";
import { trimDirectorySuffix } from "../../base/paths.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { isObject } from "../../base/data_formats/json_values.ts";
import {
  findChangeGroups,
  listPatterns,
  namesCheck,
  type Verb,
  VERBS,
} from "../../model/change_groups.ts";
import type { Check } from "../../model/check.ts";
import { findNamedPath, hasSecretFile } from "../file_fields.ts";
import { namesSecret } from "../secrets/named.ts";
import { type ManagedPath, NO_COMMAND } from "./repair.ts";
import { findUnit, hasRestartAction } from "./restarts.ts";
import { findManagedPath, findRepair } from "./traits.ts";

/** The versions of a schedule between which a rollback moves. */
export interface RestoredVersions {
  readonly schedule: string;
  /** The last version number that `old` had. */
  readonly version: number;
  readonly old: readonly Check[];
  /** The checks of each later version, the newest first. */
  readonly newer: readonly (readonly Check[])[];
}

/** A service of a newer version that must load a restored file. */
interface Subscription {
  readonly service: Check;
  readonly verb: Verb;
  /** The name of the restoring check. */
  readonly name: string;
}

/** The checks to run with `old`. One that has the name of an old check replaces it. */
export function makeRestoringChecks(versions: RestoredVersions): Check[] {
  const { old, newer } = versions;
  const names = new Set(old.map(({ name }) => name));
  const oldByPath = groupByPath(old);
  const restoring = new Map<string, Check>();
  const subscriptions: Subscription[] = [];
  const waiting: Check[] = [];
  for (const checks of newer) {
    for (const [path, writers] of groupByPath(checks)) {
      const managers = oldByPath.get(path) ?? [];
      if (restoring.has(path) || !needsRestore(writers, managers)) continue;
      const name = claimName(writers[0]!.name, names);
      if (isLinkOverFile(writers, managers)) {
        waiting.push(...managers.map((it) => ({ ...it, after: [...it.after ?? [], name] })));
      }
      const own = writers.flatMap((writer) => listSubscribers(checks, writer));
      subscriptions.push(...own.map((each) => ({ ...each, name })));
      const check = toRestoring(writers, name, versions);
      restoring.set(path, own.length > 0 ? { ...check, isFollowed: true } : check);
    }
  }
  const byUnit = Map.groupBy(subscriptions, ({ service }) => findUnit(service));
  const services = Array.from(byUnit.values(), (same) => subscribe(same, old, names));
  return [...restoring.values(), ...waiting, ...services];
}

/** The newer checks that edit other lines of a file than the old version does. No rollback restores those lines. */
export function listLastingEdits(old: readonly Check[], newer: readonly Check[]): Check[] {
  const oldByPath = groupByPath(old);
  return [...groupByPath(newer)].flatMap(([path, writers]) => {
    const extents = oldByPath.get(path)?.map(findExtent) ?? [];
    if (!extents.includes("lines") || extents.includes("file")) return [];
    const known = new Set(oldByPath.get(path)!.flatMap(listEditedPlaces));
    const editsOthers = (check: Check) => listEditedPlaces(check).some((it) => !known.has(it));
    return writers.filter(setsContent).find(editsOthers) ?? [];
  });
}

/** Items with the same `replaces` or `marker` edit the same place, whatever they write there. */
function listEditedPlaces(check: Check): string[] {
  const { fields } = check;
  const settings = findManaged(check)?.settings;
  if (settings !== undefined) return [...settings.keys()];
  return [fields.lines ?? fields].flat().map((item) => {
    if (!isObject(item)) return JSON.stringify(item);
    const { replaces, marker, section } = item;
    const isAnchored = replaces !== undefined || marker !== undefined;
    return JSON.stringify(isAnchored ? [replaces, marker, section] : item);
  });
}

/** The checks that manage a path, by that path as it is written, without a trailing slash. */
function groupByPath(checks: readonly Check[]): Map<string, Check[]> {
  return Map.groupBy(
    checks.filter(findExtent),
    (check) => trimDirectorySuffix(findNamedPath(check)!),
  );
}

function findExtent(check: Check): ManagedPath["extent"] | undefined {
  return findManaged(check)?.extent;
}

function findManaged(check: Check): ManagedPath | undefined {
  if (check.skip || findNamedPath(check) === undefined) return undefined;
  // The real path may begin with a variable.
  return findManagedPath({ ...check, fields: { ...check.fields, path: "/" } });
}

function setsContent(check: Check): boolean {
  return findExtent(check) !== "attributes";
}

function needsRestore(writers: readonly Check[], old: readonly Check[]): boolean {
  if (writers.some((each) => findExtent(each) === "folder")) return false;
  if (old.length === 0 || isLinkOverFile(writers, old)) return true;
  return writers.some(setsContent) && !old.some(setsContent);
}

/** Whether a newer check may have replaced a file by a link that the old checks do not expect. */
function isLinkOverFile(writers: readonly Check[], old: readonly Check[]): boolean {
  return writers.some((each) => findManaged(each)?.link?.replacesFile) &&
    !old.some((each) => findManaged(each)?.link || findExtent(each) === "absence");
}

/** Of the newer actions, only a restart or a reload runs again, as after an abort. */
function toRestoring(
  writers: readonly Check[],
  name: string,
  { schedule, version }: RestoredVersions,
): Check {
  const restarting = writers.find(hasRestartAction);
  const { fields, actionTimeoutMs, recheckMs, templates = [] } = restarting ?? writers[0]!;
  const filled = templates.filter((it) => it === "path" || (it === "action" && restarting));
  const path = trimDirectorySuffix(String(fields.path));
  const secret = writers.some(hasSecretFile) || namesSecret(writers);
  return {
    name,
    type: "file_original",
    fields: { path, schedule, version: String(version), secret, repair: true },
    action: restarting?.action ?? NO_COMMAND,
    actionTimeoutMs,
    ...recheckMs !== undefined && { recheckMs },
    ...restarting?.actionUser && { actionUser: restarting.actionUser },
    ...filled.length > 0 && { templates: filled },
  };
}

function listSubscribers(checks: readonly Check[], { name }: Check): Omit<Subscription, "name">[] {
  const services = findChangeGroups(checks).flatMap((group) => [...group.services]);
  return services.flatMap(([service, verbs]) => {
    const verb = verbs.get(name);
    return verb ? { service: checks.find((each) => each.name === service)!, verb } : [];
  });
}

/**
 * The check of one service, subscribed to its restored files. If possible it keeps the fields that one of the
 * versions has, which a member's allowlist may require.
 */
function subscribe(
  same: readonly Subscription[],
  old: readonly Check[],
  names: Set<string>,
): Check {
  const newer = same[0]!.service;
  const base = old.find((it) => !it.skip && findRepair(it) && findUnit(it) === findUnit(newer)) ??
    toTemporary(newer, names);
  const fields = { ...base.fields };
  for (const verb of VERBS) {
    const covers = (check: Check, name: string) =>
      listPatterns(check, verb).some((pattern) => namesCheck(pattern, name, names));
    const missing = same.filter((it) => it.verb === verb && !covers(base, it.name));
    if (missing.length === 0) continue;
    const fitsNewer = missing.every(({ name }) => covers(newer, name)) &&
      old.every(({ name }) => covers(base, name) === covers(newer, name));
    fields[`${verb}_after`] = fitsNewer
      ? newer.fields[`${verb}_after`]!
      : [...listPatterns(base, verb), ...missing.map(({ name }) => name)];
  }
  return { ...base, fields };
}

/** A service that the old version does not manage. If it is down anyway, that must not fail the rollback. */
function toTemporary(service: Check, names: Set<string>): Check {
  const name = claimName(service.name, names);
  return { ...service, name, dependsOn: [], after: undefined, severity: "warning" };
}

/** Adds a name to `names`, with a number if it is taken. */
function claimName(wanted: string, names: Set<string>): string {
  let name = wanted;
  for (let number = 2; names.has(name); number++) {
    const suffix = ` ${number}`;
    name = truncateUtf8(wanted, CHECK_NAME_MAX_BYTES - suffix.length).text + suffix;
  }
  names.add(name);
  return name;
}
