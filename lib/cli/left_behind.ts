/**
 * What stays on the hosts when no check keeps it any more: nothing undoes the repair of a dropped check.
 * @module
 */
import { keepsAbsent, listSubjects } from "../checks/repairs/traits.ts";
import type { Check } from "../model/check.ts";
import { withoutMemberValues } from "../model/member_values.ts";

/** Without `-v`, a warning names this many. */
const NAMED_MAX = 10;

/** The warning about what the repairs of `before` make, and no check of `after` keeps; undefined if nothing. */
export function describeLeftBehind(
  schedule: string,
  { before, after, verbose = false }: {
    readonly before: readonly Check[];
    readonly after: readonly Check[];
    readonly verbose?: boolean | undefined;
  },
): string | undefined {
  const kept = new Set(after.flatMap(listSubjects));
  const left = new Map(
    // A check that keeps something absent has made nothing.
    before.filter((check) => !keepsAbsent(check)).flatMap((check) =>
      listSubjects(check).filter((subject) => !kept.has(subject))
        .map((subject) =>
          [subject, `${withoutMemberValues(subject)} (check ${check.name})`] as const
        )
    ),
  );
  if (left.size === 0) return undefined;
  const named = [...left.values()].slice(0, verbose ? undefined : NAMED_MAX);
  const more = left.size > named.length ? ` and ${left.size - named.length} more (-v)` : "";
  return `schedule ${schedule} no longer keeps ${named.join(", ")}${more}; what its repairs ` +
    "have made stays on the members: remove it by a check, or by hand";
}
