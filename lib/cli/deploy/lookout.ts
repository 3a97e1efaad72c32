/**
 * Asks the observers what they see while a stage or a rollback is in progress. The answers are only printed.
 * @module
 */
import type { MemberAnswer } from "../../operations/deployments/report.ts";
import { apiOf } from "../commands/daemon_replies.ts";
import type { OpenFailureLog } from "./open_failure_log.ts";
import type { DeploymentSession } from "./session.ts";

/** Two runs confirm a failure, so it is named within twice this time, plus that of the runs. */
const LOOKOUT_MS = 4_000;

/**
 * Tells `log` what the observers see, until it is disposed. A member that is `changing` is asked only while it has
 * a failure, and only for the end of that: its own restart is no outage.
 */
export function startLookout(
  { context, deployment: { id, observers } }: DeploymentSession,
  changing: readonly string[],
  log: Pick<OpenFailureLog, "failing" | "noteSightings">,
): Disposable {
  const nodes = [...new Set(observers.flatMap((it) => it.nodes)).difference(new Set(changing))];
  const lookout = Math.floor(context.clock.wallMs());
  let isOver = false;
  let cancel = () => {};
  const ask = async (nodes: readonly string[], isChanged: boolean): Promise<MemberAnswer[]> => {
    if (nodes.length === 0) return [];
    const query = { id, isChanged, lookout };
    // `session.ask` would race with the writes of the record. The main poll reports a daemon that does not answer.
    const replies = await apiOf(context).replies({ type: "deployment_reports", nodes, query })
      .catch(() => []);
    return replies.flatMap((it) => it.type === "deployment_report" ? [it.answer] : []);
  };
  const look = async () => {
    const failing = [...log.failing.difference(new Set(nodes))];
    const [unchanged, changed] = await Promise.all([ask(nodes, false), ask(failing, true)]);
    if (isOver) return;
    log.noteSightings(unchanged, changed);
    cancel = context.timers.after(LOOKOUT_MS, look);
  };
  cancel = context.timers.after(LOOKOUT_MS, look);
  return {
    [Symbol.dispose]() {
      isOver = true;
      cancel();
    },
  };
}
