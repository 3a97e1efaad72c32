/**
 * Finds files, users and packages that two checks manage in conflicting ways, so that each repair would undo
 * the other.
 * @module
 */
import { join } from "@std/path";
import { isObject } from "../../../base/data_formats/json_values.ts";
import type { Check } from "../../../model/check.ts";
import type { ManagedPath } from "../../repairs/repair.ts";
import { findManagedPath, keepsAbsent, listSubjects } from "../../repairs/traits.ts";

const CONTENTS: readonly ManagedPath["extent"][] = ["file", "folder", "lines"];

/** Two checks that write one path. */
export interface Conflict<T> {
  readonly path: string;
  readonly first: T;
  readonly second: T;
}

/**
 * Finds each check that writes the same path as an earlier check. There is no conflict if:
 * - both manage the same link;
 * - both manage only a part, with no marker in common, and no setting with different values;
 * - they have different `only_if`, and so are assumed to run on different members;
 * - `shareMembers` returns false.
 */
export function managedTwice<T extends { readonly check: Check }>(
  checks: readonly T[],
  shareMembers: (first: T, second: T) => boolean = () => true,
): Conflict<T>[] {
  const writers = listWriters(checks).filter(({ item, managed }) =>
    CONTENTS.includes(managed.extent) || "linked_to" in item.check.fields
  );
  const isSameLink = ({ fields: { linked_to: one } }: Check, { fields }: Check) =>
    one !== undefined && one === fields.linked_to;
  return [...Map.groupBy(writers, ({ managed }) => managed.path)].flatMap(([path, same]) =>
    same.flatMap(({ item: second, managed }, index) => {
      const first = same.slice(0, index).find((each) =>
        (each.managed.extent !== "lines" || managed.extent !== "lines" ||
          disagree(each.managed, managed) ||
          !listMarkers(each.item.check).isDisjointFrom(listMarkers(second.check))) &&
        !isSameLink(each.item.check, second.check) &&
        !areAlternatives(each.item.check, second.check) && shareMembers(each.item, second)
      );
      return first === undefined ? [] : { path, first: first.item, second };
    })
  );
}

/** Whether two checks of one path cannot both pass: they want other contents, or other values at one place. */
export function contradict(one: Check, other: Check): boolean {
  const [a, b] = [findManagedPath(one)!, findManagedPath(other)!];
  const describe = ({ fields: { content, source, template } }: Check) =>
    JSON.stringify([content, source, template]);
  const areWhole = a.extent === "file" && b.extent === "file";
  return disagree(a, b) || (areWhole && describe(one) !== describe(other));
}

/**
 * Finds each subject, such as `user "bob"`, that one check creates (`first`) and another removes (`second`).
 * Removing only some versions of a package is not a conflict.
 */
export function madeAndRemoved<T extends { readonly check: Check }>(
  checks: readonly T[],
  shareMembers: (first: T, second: T) => boolean = () => true,
): { readonly subject: string; readonly first: T; readonly second: T }[] {
  const all = checks.flatMap((item) =>
    listSubjects(item.check).map((subject) => ({ subject, item }))
  );
  const makers = Map.groupBy(
    all.filter(({ item }) => !keepsAbsent(item.check)),
    (each) => each.subject,
  );
  return all.flatMap(({ subject, item: second }) => {
    const { version, versions } = second.check.fields;
    if (!keepsAbsent(second.check) || (version ?? versions) !== undefined) return [];
    const first = makers.get(subject)?.find(({ item }) =>
      !areAlternatives(item.check, second.check) && shareMembers(item, second)
    );
    return first === undefined ? [] : { subject, first: first.item, second };
  });
}

/** Whether a check manages the SSH keys of a user, which also creates that user. */
export function managesKeys({ fields }: Check): boolean {
  return "ssh_keys" in fields;
}

/**
 * Whether a check that creates a subject, and one that removes it, undo each other wherever they run. With an order
 * between them, they may be meant to install the subject anew, unless the first one is only about its keys.
 */
export function alwaysUndo(maker: Check, remover: Check): boolean {
  const describeConditions = ({ onlyIf, dependsOn = [] }: Check, other: Check) =>
    JSON.stringify([onlyIf, dependsOn.filter((name) => name !== other.name)]);
  const isOrdered = [maker, remover].some(({ dependsOn, after }) => dependsOn ?? after);
  return !maker.templates?.includes("absent") && (managesKeys(maker) || !isOrdered) &&
    describeConditions(maker, remover) === describeConditions(remover, maker);
}

function listWriters<T extends { readonly check: Check }>(
  checks: readonly T[],
): { readonly item: T; readonly managed: ManagedPath }[] {
  return checks.flatMap((item) => {
    const managed = item.check.skip ? undefined : findManagedPath(item.check);
    return managed ? { item, managed: { ...managed, path: join(managed.path, ".") } } : [];
  });
}

/** Whether two checks want different values at one place of a data file. */
function disagree({ settings = new Map() }: ManagedPath, other: ManagedPath): boolean {
  return [...settings].some(([place, state]) => (other.settings?.get(place) ?? state) !== state);
}

/** The markers of the blocks that a check manages in a file. */
function listMarkers({ fields: { lines = [] } }: Check): Set<unknown> {
  return new Set([lines].flat().filter(isObject).flatMap(({ marker }) => marker ?? []));
}

function areAlternatives({ onlyIf: one }: Check, { onlyIf: other }: Check): boolean {
  return one !== undefined && other !== undefined && JSON.stringify(one) !== JSON.stringify(other);
}
