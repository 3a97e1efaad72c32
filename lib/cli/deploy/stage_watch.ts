/**
 * The watch over a stage whose members have made their change.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { INSPECTION_INTERVAL_MS } from "../../operations/deployments/member/rounds.ts";
import { pause } from "../../base/platform/on_abort.ts";
import { CANARY_WATCH_MS } from "../definitions/deploy.ts";
import type { DeploymentJudge, JudgedStage, PassedStage } from "./judge.ts";
import { listNames } from "./member_names.ts";
import type { DeploymentSession } from "./session.ts";
import { REPEAT_MS } from "./member_poll.ts";
import { printable } from "../../base/printable.ts";

/** The members of a stage that an inspection has judged. */
export function listJudged({ nodes }: JudgedStage, { unjudged }: PassedStage): string[] {
  return nodes.filter((node) => !unjudged.some((each) => each.node === node));
}

/**
 * Inspects again and again, for the time that `flag` sets. The wait for an absent member does not count as watching. Ends early if no member of the
 * stage is left, or if `isCutShort`. Resolves with the last inspection, if there was one.
 */
export async function watchStage(
  { judge, session }: { readonly judge: DeploymentJudge; readonly session: DeploymentSession },
  stage: JudgedStage,
  { durationMs, flag }: { readonly durationMs: number; readonly flag: string },
  isCutShort?: (passed: PassedStage) => boolean,
): Promise<PassedStage | undefined> {
  if (durationMs <= 0) return undefined;
  const { context, context: { clock, timers, interrupted } } = session;
  const hint = context.terminal ? ` (${flag})` : "";
  session.announce(
    `  watching ${listNames(stage.nodes, context)} for ${formatDuration(durationMs)}${hint}`,
  );
  let endMs = clock.nowMs() + durationMs;
  const leftMs = () => Math.max(0, endMs - clock.nowMs());
  let saidAtMs = clock.nowMs();
  while (true) {
    if (!context.live && clock.nowMs() - saidAtMs >= REPEAT_MS && durationMs > CANARY_WATCH_MS) {
      saidAtMs = clock.nowMs();
      session.explainedAtMs = saidAtMs;
      const left = formatDuration(Math.ceil(leftMs() / 1_000) * 1_000);
      context.printError(
        `  still watching ${printable(listNames(stage.nodes, context))} for ${left}\n`,
      );
    }
    {
      using _line = session.showWait(
        () => `watching for ${Math.ceil(leftMs() / 1_000)}s more`,
      );
      await pause(Math.min(INSPECTION_INTERVAL_MS, leftMs()), timers, interrupted);
    }
    const passed = await judge.inspect(stage);
    endMs += passed.absentMs;
    const isMoot = listJudged(stage, passed).length === 0;
    if (isCutShort?.(passed) || leftMs() === 0 || isMoot) return passed;
  }
}
