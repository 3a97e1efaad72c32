/**
 * Joins the calls of several `package` checks into one transaction, and reads what that has changed.
 * @module
 */
import { listSome } from "../../base/lists.ts";
import type { Operation, ProgramOperation } from "../repairs/repair.ts";

/** The maximum number of dependencies in the description of a repair. Its output lists all of them. */
const NAMED_DEPENDENCIES_MAX = 4;

/** A line of `PACKAGE_SCRIPT` about one package: `a 1 (new)`, `a 1 -> 2` or `a 1 (removed)`. */
const CHANGE = /^[\w.+:-]+ \S+ (?:-> \S+|\(new\)|\(removed\))$/gm;

/** Whether a call removes packages. */
export function isRemoval({ command }: ProgramOperation): boolean {
  return command[0] !== "install";
}

/**
 * The distinct sets of options of the installations among these calls. Installations can share a transaction
 * only if their options are equal.
 */
export function listOptions(calls: readonly ProgramOperation[]): string[] {
  const installations = calls.filter((call) => !isRemoval(call));
  return [...new Set(installations.map(({ command }) => command.join(" ")))];
}

/** One call that does the work of several: `install a b --and remove c`. */
export function joinCalls(calls: readonly ProgramOperation[]): ProgramOperation {
  const parts = [...Map.groupBy(calls, ({ command }) => command.join(" ")).values()].map((same) => [
    ...same[0]!.command,
    ...new Set(same.flatMap(({ operands = [] }) => operands)),
  ]);
  const command = parts.flatMap((part, index) => index === 0 ? part : ["--and", ...part]);
  return { ...calls[0]!, command, operands: [] };
}

/** The lines of an output that name a changed package. */
export function listChanges(output: string): string[] {
  return output.match(CHANGE) ?? [];
}

/** Selects the changes that concern the operands of these calls. */
export function findNamed(
  changes: readonly string[],
  calls: readonly ProgramOperation[],
): string[] {
  const bare = (text: string) => text.split(/[ =:]/)[0]!;
  const changed = new Set(changes.map(bare));
  // With rpm, an operand may end with an architecture.
  const names = calls.flatMap(({ operands = [] }) => operands.map(bare))
    .map((name) => changed.has(name) ? name : name.replace(/\.\w+$/, ""));
  return changes.filter((change) => names.includes(bare(change)));
}

/**
 * Adds the changed dependencies to an operation's description, upgrades first: `install app 1 with libc 1 ->
 * 2, lib 1`. In a shared transaction, they cannot be attributed to one check.
 */
export function withDependencies<T extends Operation>(
  operation: T,
  dependencies: readonly string[],
  isShared: boolean,
): T {
  if (dependencies.length === 0) return operation;
  const isNew = (change: string) => Number(change.endsWith(" (new)"));
  const named = dependencies.toSorted((a, b) => isNew(a) - isNew(b)).slice(
    0,
    NAMED_DEPENDENCIES_MAX,
  )
    .map((change) => change.replace(" (new)", ""));
  const list = listSome(named, named.length, { total: dependencies.length });
  const rest = `${isShared ? " in one transaction" : ""} with ${list}`;
  return { ...operation, words: `${operation.words}${rest}`, done: `${operation.done}${rest}` };
}

/**
 * Puts the versions that the resolver chose into an operation's description. dnf and zypper choose by
 * repository priority, so these may not be the newest.
 */
export function withVersions<T extends Operation>(operation: T, changes: readonly string[]): T {
  const added = changes.filter((change) => change.endsWith(" (new)"));
  const versions = new Map(added.map((change) => change.split(" ", 2) as [string, string]));
  const words = operation.words?.replace(/(\S+) (\d[^\s,]*)/g, (whole, name, version) => {
    const taken = versions.get(name);
    // With rpm, the version in a change has no epoch.
    return taken === undefined || version.endsWith(taken) ? whole : `${name} ${taken}`;
  });
  return { ...operation, words };
}
