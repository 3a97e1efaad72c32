/**
 * Asks the observers what they see while a stage or a rollback is in progress. The answers are only printed.
 * @module
 */
import type { MemberAnswer } from "../../operations/deployments/report.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import type { DeploymentSession } from "./session.ts";

/** Two runs confirm a failure, so it is named within twice this time, plus that of the runs. */
const LOOKOUT_MS = 4_000;

/** Calls `note` with the answers of the observers that are not `changing`, until it is disposed. */
export function startLookout(
  { context, deployment: { id, observers } }: DeploymentSession,
  changing: readonly string[],
  note: (answers: readonly MemberAnswer[]) => void,
): Disposable {
  const nodes = [...new Set(observers.flatMap((it) => it.nodes)).difference(new Set(changing))];
  const query = { id, isChanged: false, lookout: Math.floor(context.clock.wallMs()) };
  let isOver = false;
  let cancel = () => {};
  const ask = async () => {
    // `session.ask` would race with the writes of the record. The main poll reports a daemon that does not answer.
    const replies = await apiOf(context).replies({ type: "deployment_reports", nodes, query })
      .catch(() => []);
    if (isOver) return;
    note(replies.flatMap((it) => it.type === "deployment_report" ? [it.answer] : []));
    cancel = context.timers.after(LOOKOUT_MS, ask);
  };
  if (nodes.length > 0) cancel = context.timers.after(LOOKOUT_MS, ask);
  return {
    [Symbol.dispose]() {
      isOver = true;
      cancel();
    },
  };
}
