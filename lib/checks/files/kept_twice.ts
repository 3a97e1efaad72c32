/**
 * Finds the files that two checks keep: each repair would undo the other one.
 * @module
 */
import { join } from "@std/path";
import type { Check } from "../../model/check.ts";
import { writesFile } from "../file_repair.ts";

/** Two checks that write one path. */
export interface Conflict<T> {
  readonly path: string;
  readonly first: T;
  readonly second: T;
}

/**
 * Each check that writes the path of an earlier one. Two checks with different `only_if` are taken to be
 * for different members, and so are those for which `shareMembers` says so.
 */
export function keptTwice<T extends { readonly check: Check }>(
  checks: readonly T[],
  shareMembers: (first: T, second: T) => boolean = () => true,
): Conflict<T>[] {
  const writers = checks.filter(({ check }) => writesFile(check) && !check.skip);
  const byPath = Map.groupBy(writers, ({ check }) => join(String(check.fields.path)));
  return [...byPath].flatMap(([path, same]) =>
    same.flatMap((second, index) => {
      const first = same.slice(0, index)
        .find((each) => !areAlternatives(each.check, second.check) && shareMembers(each, second));
      return first === undefined ? [] : { path, first, second };
    })
  );
}

function areAlternatives({ onlyIf: one }: Check, { onlyIf: other }: Check): boolean {
  return one !== undefined && other !== undefined && JSON.stringify(one) !== JSON.stringify(other);
}
