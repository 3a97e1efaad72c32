/**
 * In each round a command for all members and a roll-out, which the faults interrupt.
 * @module
 */
import type { Feature } from "../feature.ts";
import { overlaps } from "../judge/evidence.ts";
import type { Lab } from "../lab.ts";
import type { Member } from "../member.ts";
import { loggedAction } from "./action_log.ts";
import { signed } from "./trust.ts";

/** A batch that some members owe. */
interface Sent {
  readonly name: string;
  readonly atMs: number;
  readonly nodes: readonly string[];
  readonly isRollOut: boolean;
}

/** A member must run a command unless it has an outage, and a roll-out unless any member has one. */
export function batches(lab: Lab): Feature {
  let sent: Sent[] = [];
  const send = async (origin: Member, round: number) => {
    const [atMs, nodes] = [Date.now(), lab.running.map(({ name }) => name)];
    sent = [false, true].map((isRollOut) => {
      return { name: `${isRollOut ? "roll-out" : "command"}-${round}`, atMs, nodes, isRollOut };
    });
    for (const { name, isRollOut } of sent) {
      const stages = isRollOut ? ["-batch-size", "1,2", "-max-failures", "100%"] : [];
      const run = ["run", "-no-wait", ...stages, loggedAction(lab, "batch", name)];
      // The status is 3 while a member is down.
      await origin.gcheck(signed(lab, ...run), [0, 3]);
    }
  };
  const owing = ({ name, atMs, nodes, isRollOut }: Sent) => {
    const { actions, outages } = lab.evidence;
    const exempt = outages.filter((each) => overlaps(each, atMs, Infinity)).map(({ node }) => node);
    return nodes.filter((node) => isRollOut ? exempt.length === 0 : !exempt.includes(node))
      .filter((node) => !actions.some((each) => each.node === node && each.name === name));
  };
  return {
    start: () => send(lab.members[0]!, 0),
    disturb: (round, random) => send(random.pick(lab.running), round),
    lacks: () =>
      sent.flatMap((batch) => owing(batch).map((node) => `${node} has not run ${batch.name}`)),
  };
}
