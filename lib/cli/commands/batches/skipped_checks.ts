/**
 * Warns about checks that were skipped on every member, because such a run passes without checking them.
 * @module
 */
import { listSome } from "../../../base/lists.ts";
import { quote } from "../../../base/quote.ts";
import { findWaiting } from "../../../model/change_groups.ts";
import type { Check } from "../../../model/check.ts";
import type { NodeResults } from "../../../model/views/node_results.ts";

const NAMED_CHECKS_MAX = 5;

/**
 * Returns the warning; undefined if there is none, or if a member has not reported. It ignores checks with
 * `skip`, and checks whose `only_if` is a target, because `reviewForMembers` already warns about those.
 */
export function warnOfSkippedChecks(
  nodes: readonly NodeResults[],
  checks: readonly Check[],
): string | undefined {
  const targeted = nodes.filter(({ state }) => state !== "skipped");
  const reasons = targeted.map((node) =>
    new Map(
      (node.state === "done" ? node.results : []).flatMap(({ check, outcome }) =>
        outcome.status === "skipped" && outcome.planned ? [[check, outcome.reason] as const] : []
      ),
    )
  );
  if (reasons.length === 0 || reasons.some(({ size }) => size === 0)) return undefined;
  const turnedOff = findWaiting(checks, checks.flatMap(({ name, skip }) => skip ? name : []), {
    inGroups: false,
  });
  const names = checks.filter((check) => !onlyCreates(check)).filter(({ name, skip, onlyIf }) =>
    !skip && !turnedOff.has(name) && reasons.every((each) => each.has(name)) &&
    !(onlyIf?.type === "target" && reasons.every((each) => each.get(name)!.startsWith("only_if")))
  ).map(({ name }) => name);
  const [first] = names;
  if (first === undefined) return undefined;
  const why = `on ${targeted[0]!.node}, ${reasons[0]!.get(first)}`;
  if (names.length === 1) return `check ${quote(first)} was skipped on every member; ${why}`;
  const shown = listSome(names.map((name) => quote(name)), NAMED_CHECKS_MAX);
  return `checks ${shown} were skipped on every member; the first: ${why}`;
}

/** Whether a check runs only while its own subject is absent. It is skipped once it has done its work. */
function onlyCreates({ type, fields, onlyIf }: Check): boolean {
  if (onlyIf?.type !== "check" || onlyIf.check.type !== type) return false;
  const { absent, name, path } = onlyIf.check.fields;
  return absent === true && name === fields.name && path === fields.path;
}
