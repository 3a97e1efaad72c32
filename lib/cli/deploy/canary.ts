/**
 * Which changed checks no member can test, and which of a member's failures are not caused by the change.
 * @module
 */
import { quote } from "../../base/quote.ts";
import { findWaiting } from "../../model/change_groups.ts";
import { listNames } from "./member_names.ts";
import type { ChecksByMember } from "./member_tests.ts";
import type { SchedulePreview } from "./preview.ts";

/** Names the first changed check that only `absent` members would run, and none of the `testers`. A rollback has none. */
export function describeUntested(
  { plan: { name, context }, draft, tests }: SchedulePreview,
  { testers, absent }: Readonly<Record<"testers" | "absent", readonly string[]>>,
): string | undefined {
  if (draft?.restores !== undefined || absent.length === 0) return undefined;
  const collect = (nodes: readonly string[]) =>
    new Set(nodes.flatMap((it) => [...tests.get(it) ?? []]));
  const [check] = collect(absent).difference(collect(testers));
  if (check === undefined) return undefined;
  const names = listNames(absent.filter((node) => tests.get(node)?.has(check)), context);
  return `no member can test the changed check ${
    quote(check)
  } of schedule ${name} while ${names} cannot be changed`;
}

/** The unchanged checks that would fail even without the change, according to the dry run. */
export function findOldFailures(
  { plan: { versions: { stage }, change }, draft, steps, results }: SchedulePreview,
): ChecksByMember {
  const introduced = [...change.differences ?? [], ...steps.filter((step) => step.introduced)];
  const changed = new Set(introduced.map(({ check }) => check));
  const byMember = Map.groupBy(steps, ({ node }) => node);
  const found = new Map<string, Set<string>>();
  for (const node of results.keys()) {
    if (stage?.nodes.includes(node)) continue;
    const failing = (byMember.get(node) ?? [])
      .filter(({ kind, introduced }) => !introduced && ["failing", "impossible"].includes(kind))
      .map(({ check }) => check);
    const waiting = findWaiting(draft!.checks, failing, { inGroups: false }).keys();
    const unchanged = waiting.filter((check) => !changed.has(check));
    found.set(node, new Set([...failing, ...unchanged]));
  }
  // The members of an interrupted stage have no result of the old version, so use the others' failures.
  const anywhere = new Set(found.values().flatMap((checks) => checks));
  for (const node of stage?.nodes ?? []) found.set(node, anywhere);
  return found;
}
