/**
 * Keeps `apply` and `schedule add` from writing a schedule that a running deploy is testing. From the same checkout,
 * they would give its untested version to all members at once.
 * @module
 */
import { quoteWord } from "../../../base/quote.ts";
import { type Deployment, shortenId } from "../../../operations/deployments/record.ts";
import type { ContextWith } from "../context.ts";
import { apiOf, Forbidden } from "../daemon_replies.ts";
import type { Plan } from "./schedule_plan.ts";

/** The deployments that have a client, and are neither committed nor aborted. A dry run writes nothing, and does not ask. */
export async function readRunning(context: ContextWith<"dryRun">): Promise<Deployment[]> {
  if (context.settings.dryRun) return [];
  const replies = await apiOf(context).replies({ type: "open_deployments", all: false })
    .catch((error) => {
      // Such a token may not write either, and gets that refusal.
      if (error instanceof Forbidden) return [];
      throw error;
    });
  return replies.flatMap((it) =>
    it.type === "deployment" && it.view.isLive ? it.view.deployment : []
  )
    .filter(({ state }) => state === "running");
}

/** A known mistake for each plan that would write a schedule which one of these deployments changes. */
export function listTested(
  { settings: { command, argument = "" } }: ContextWith<"dryRun">,
  running: readonly Deployment[],
  plans: readonly Plan[],
): string[] {
  const findTester = ({ name }: Plan) =>
    running.find(({ steps }) => steps.some((it) => it.schedule === name && it.isChanged));
  const written = plans.filter(({ change }) => change.change !== "unchanged");
  const others = written.filter((it) => it.next.present && !findTester(it)).map((it) => it.name);
  const advice = command !== "apply" || others.length === 0
    ? "wait for it, or give -batch-size 1, which waits and then deploys"
    : `send the other schedules with "gcheck deploy ${quoteWord(argument)} -only ${others.join()}"`;
  return written.flatMap((plan) => {
    const { id, author: { user = "another operator" } = {} } = findTester(plan) ?? {};
    if (id === undefined) return [];
    return `deployment ${shortenId(id)} by ${user} is testing schedule ${plan.name}, and this ` +
      `would change all its members at once: unless it is an emergency, ${advice}`;
  });
}
