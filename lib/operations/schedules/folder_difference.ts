/**
 * Compares the folders in two versions of a schedule, by their lists of files.
 * @module
 */
import { checkType } from "../../checks/registry.ts";
import { type ListEntry, readArtifactName } from "../../model/artifact.ts";
import type { Check } from "../../model/check.ts";
import { withoutMemberValues } from "../../model/member_values.ts";

/** A folder of `directory_equals` whose artifact differs. */
export interface ChangedFolder {
  readonly check: string;
  /** The line above its changes. */
  readonly head: string;
  /** The roots of the old and the new artifact. */
  readonly from: string | undefined;
  readonly to: string | undefined;
  /** Whether either version has `secret: true`. */
  readonly isSecret: boolean;
}

/** The folders that `after` adds or changes. */
export function listChangedFolders(
  before: readonly Check[],
  after: readonly Check[],
): ChangedFolder[] {
  return after.filter(({ type }) => checkType(type)?.source === "folder").flatMap((check) => {
    const old = before.find(({ name, type }) => name === check.name && type === check.type);
    const [from, to] = [old, check].map((each) => readArtifactName(each?.fields.content)?.list);
    const head = `folder ${withoutMemberValues(String(check.fields.path))} of check ${check.name}:`;
    const isSecret = [old, check].some((each) => each?.fields.secret);
    return from === to ? [] : { check: check.name, head, from, to, isSecret };
  });
}

/** A line for each path that differs, such as `~ index.html (content)`, in the order of the paths. */
export function compareLists(before: readonly ListEntry[], after: readonly ListEntry[]): string[] {
  const [from, to] = [before, after].map((list) => new Map(list.map((one) => [one.path, one])));
  return [...new Set([...from!.keys(), ...to!.keys()])].sort().flatMap((path) => {
    const old = from!.get(path);
    const entry = to!.get(path);
    const name = (path || ".") + ((entry ?? old)!.type === "directory" ? "/" : "");
    if (!old || !entry) return path === "" ? [] : `${old ? "-" : "+"} ${name}`;
    const changes = listChanges(old, entry);
    return changes.length === 0 ? [] : `~ ${name} (${changes.join(", ")})`;
  });
}

function listChanges(old: ListEntry, entry: ListEntry): string[] {
  if (old.type !== entry.type) return [`${old.type} to ${entry.type}`];
  const modeOf = (each: ListEntry) => "mode" in each && each.mode.toString(8);
  return [
    "digests" in old && "digests" in entry && old.digests.join() !== entry.digests.join() &&
    "content",
    "target" in old && "target" in entry && old.target !== entry.target && `to ${entry.target}`,
    modeOf(old) !== modeOf(entry) && `mode ${modeOf(old)} to ${modeOf(entry)}`,
  ].filter((change) => change !== false);
}
