/**
 * Finds deployments by their ids, and the versions that a schedule has had.
 * @module
 */
import { UsageError } from "../../base/errors.ts";
import { quote } from "../../base/quote.ts";
import { type Deployment, type DeploymentStep, isDeployed, shortenId } from "./record.ts";

/** The deployment with a whole or a short id. Raises `UsageError`. */
export function findById(all: readonly Deployment[], typed: string): Deployment {
  const found = all.find(({ id }) =>
    [id.toLowerCase(), shortenId(id)].includes(typed.toLowerCase())
  );
  if (found !== undefined) return found;
  throw new UsageError(`there is no deployment ${quote(typed)}: "gcheck deployments" lists them`);
}

/** One of the versions through which a schedule has come to its current one. */
export interface Ancestor {
  readonly key: string;
  /** The deployment that has brought it. Absent after `apply`, and if the record is gone. */
  readonly deployment?: Deployment | undefined;
  /** If a rollback has restored it with a later target: the key that it had with its own target. */
  readonly originalKey?: string | undefined;
}

/**
 * The versions of a schedule, from the oldest to `current`. A rollback takes the later versions off this line,
 * so a second one goes further back, and never to the version that the first has left. `all` has the newest first.
 */
export function listAncestors(
  all: readonly Deployment[],
  schedule: string,
  current: string,
): Ancestor[] {
  let line: Ancestor[] = [];
  for (const deployment of all.toReversed()) {
    const step = findStep(deployment, schedule);
    if (step === undefined) continue;
    const { oldKey, newKey: key, restoredKey: originalKey } = step;
    if (!isDeployed(deployment, schedule)) {
      // It has stored the version that it found, which may be one of `apply`.
      if (oldKey !== undefined && findAncestorIndex(line, oldKey) < 0) line.push({ key: oldKey });
      continue;
    }
    // It differs from the last version after `apply`, or after `schedule rollback`.
    line = oldKey === undefined ? [] : returnTo(line, { key: oldKey });
    if (key === undefined || key === oldKey) continue;
    if (deployment.isRollback) line = returnTo(line, { key, deployment, originalKey });
    else line.push({ key, deployment });
  }
  return returnTo(line, { key: current });
}

/** The last place of a version in a line; -1 if it is not there. */
export function findAncestorIndex(line: readonly Ancestor[], key: string): number {
  return line.findLastIndex((each) => each.key === key || each.originalKey === key);
}

/** The step of a schedule in a deployment, if it has one. */
export function findStep({ steps }: Deployment, schedule: string): DeploymentStep | undefined {
  return steps.find((step) => step.schedule === schedule);
}

/** Cuts a line after a version, or adds that version if it is new. */
function returnTo(line: readonly Ancestor[], version: Ancestor): Ancestor[] {
  const index = findAncestorIndex(line, version.originalKey ?? version.key);
  if (index < 0) return [...line, version];
  const found = line[index]!;
  const firstKey = found.originalKey ?? found.key;
  const originalKey = firstKey === version.key ? undefined : firstKey;
  return [...line.slice(0, index), { ...found, key: version.key, originalKey }];
}
