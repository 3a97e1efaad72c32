/**
 * Orders the checks of accounts, so that fixed ids are taken first. Otherwise `useradd` could give an account
 * without an id the one that another check names, and that check could never be repaired.
 * @module
 */
import type { AccountIds } from "../repairs/repair.ts";
import { findRepair } from "../repairs/traits.ts";
import { findChangeGroups, findWaiting } from "../../model/change_groups.ts";
import type { Check } from "../../model/check.ts";
import { listAwaited } from "../../model/dependencies.ts";

/** Adds to the `after` of the checks that may take a free id. It never forms a cycle. */
export function withIdOrder(checks: readonly Check[]): readonly Check[] {
  const accounts = new Map<string, AccountIds>();
  for (const check of checks) {
    const ids = findRepair(check)?.accountIds?.(check.fields);
    if (ids !== undefined && check.fields.absent !== true) accounts.set(check.name, ids);
  }
  return orderPool(orderPool(checks, accounts, "uid"), accounts, "gid");
}

function orderPool(
  checks: readonly Check[],
  accounts: ReadonlyMap<string, AccountIds>,
  pool: "uid" | "gid",
): readonly Check[] {
  const select = (use: "fixed" | "free") =>
    [...accounts.keys()].filter((name) => accounts.get(name)![pool] === use);
  const fixed = select("fixed");
  const free = new Set(select("free"));
  if (fixed.length === 0 || free.size === 0) return checks;
  const needed = listPredecessors(checks, fixed);
  const waiting = findWaiting(checks, free);
  const independent = fixed.filter((name) => !waiting.has(name));
  return checks.map((check) => {
    if (!free.has(check.name)) return check;
    // The order of the role wins, and so does a group's need for its members.
    const earlier = (needed.has(check.name) ? independent : fixed)
      .filter((name) => !accounts.get(name)!.members?.includes(String(check.fields.name)));
    return { ...check, after: [...check.after ?? [], ...earlier] };
  });
}

/** The given checks, and all for which they wait. A member of a service's group waits for the whole group. */
function listPredecessors(checks: readonly Check[], names: readonly string[]): Set<string> {
  const awaited = new Map(checks.map((check) => [check.name, listAwaited(check)]));
  const groups = findChangeGroups(checks);
  const reached = new Set(names);
  // The loop also visits the names that it adds.
  for (const name of reached) {
    const partners = groups.find(({ members }) => members.has(name))?.members ?? [];
    for (const other of [...awaited.get(name) ?? [], ...partners]) reached.add(other);
  }
  return reached;
}
