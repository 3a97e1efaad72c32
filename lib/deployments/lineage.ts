/**
 * Finds deployments by their ids, and the versions that a schedule has had.
 * @module
 */
import { UsageError } from "../base/errors.ts";
import { quote } from "../base/quote.ts";
import { type Deployment, findStepIndex, isDeployed, shortenId } from "./record.ts";

/** The deployment with a whole or a short id. Raises `UsageError`. */
export function findById(all: readonly Deployment[], typed: string): Deployment {
  const found = all.find(({ id }) =>
    [id.toLowerCase(), shortenId(id)].includes(typed.toLowerCase())
  );
  if (found !== undefined) return found;
  throw new UsageError(`there is no deployment ${quote(typed)}: "gcheck deployments" lists them`);
}

/**
 * The key of the version before `current`. A rollback takes the later versions off the line, so a second one
 * goes further back, and never to the version that the first has left. `all` has the newest first.
 */
export function findEarlierKey(
  all: readonly Deployment[],
  schedule: string,
  current: string,
): string | undefined {
  const line: string[] = [];
  const advance = (key: string | undefined, { mayReturn }: { readonly mayReturn: boolean }) => {
    if (key === undefined || key === line.at(-1)) return;
    if (mayReturn && line.includes(key)) line.length = line.lastIndexOf(key) + 1;
    else line.push(key);
  };
  for (const deployment of all.toReversed().filter((each) => isDeployed(each, schedule))) {
    const { oldKey, newKey } = deployment.steps[findStepIndex(deployment, schedule)]!;
    if (oldKey === undefined) line.length = 0;
    // It differs from the last one after `apply`, or after `schedule rollback`.
    advance(oldKey, { mayReturn: true });
    advance(newKey, { mayReturn: deployment.isRollback === true });
  }
  advance(current, { mayReturn: true });
  return line.at(-2);
}
