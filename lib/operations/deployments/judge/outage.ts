/**
 * Recognizes an outage of some of the members, during which a request through a load balancer fails by chance.
 * @module
 */
import { nameCheck } from "../open_failure.ts";
import type { Deployment } from "../record.ts";
import type { MemberAnswer } from "../report.ts";

/** Whether a service fails in the baselines of some members, and works on one of its observers. */
export function hasPartialOutage(
  { observers }: Pick<Deployment, "observers">,
  members: readonly MemberAnswer[],
): boolean {
  const failures = members.flatMap(({ report }) => report?.oldFailures ?? []);
  const failing = new Map(
    members.map(({ node, report }) => [node, report?.oldFailures?.map(nameCheck)]),
  );
  return failures.filter(({ isOfService }) => isOfService).some((failure) => {
    const { nodes = [] } = observers.find((it) => it.schedule === failure.schedule) ?? {};
    return nodes.some((node) => failing.get(node)?.includes(nameCheck(failure)) === false);
  });
}
