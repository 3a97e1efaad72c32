/**
 * A restored file lacks what other schedules have written to it meanwhile, such as the removal of a revoked key.
 * So those schedules run at once. They obey their pauses, silences and repair limits, as in any run.
 * @module
 */
import { managesPartOf } from "../../../checks/repairs/traits.ts";
import { isSettled } from "../../../model/check.ts";
import { runsAtOnce } from "../../schedules/timing.ts";
import { type DeploymentHost, sleep } from "../member/host.ts";
import type { RecentRuns } from "../member/recent_runs.ts";

const POLL_MS = 200;
/** How long a rollback waits for the runs of the other schedules. */
const WAIT_MS = 30_000;

/** A check that manages a restored path. */
export interface PathSharer {
  readonly schedule: string;
  readonly check: string;
  readonly path: string;
  /** The Unix time of the restore. */
  readonly atMs: number;
}

/** Starts the schedules that manage restored paths, other than `own`. Returns their checks of those paths. */
export function runSharers(
  { catalog, schedules, fillPlain, clock }: DeploymentHost,
  paths: readonly string[],
  own?: string,
): PathSharer[] {
  if (paths.length === 0) return [];
  const atMs = Math.floor(clock.wallMs());
  return catalog.all().filter(({ name }) => name !== own).flatMap(({ name: schedule }) => {
    const checks = fillPlain(schedules.findActive(schedule)?.definition.checks ?? []);
    const sharers = checks.flatMap((check) => {
      const path = paths.find((each) => managesPartOf(check, each));
      return path === undefined ? [] : { schedule, check: check.name, path, atMs };
    });
    if (sharers.length > 0) schedules.runSoon(schedule);
    return sharers;
  });
}

/** Waits for those runs. Resolves with a warning for each file that a schedule has not enforced again. */
export async function awaitSharers(
  host: DeploymentHost,
  runs: RecentRuns,
  sharers: readonly PathSharer[],
): Promise<string[]> {
  const deadlineMs = host.clock.nowMs() + WAIT_MS;
  const findObstacle = async ({ schedule: name, check, atMs }: PathSharer) => {
    do {
      const schedule = host.schedules.findActive(name);
      if (schedule === undefined) return undefined;
      if (schedule.control.paused) return "it is paused";
      if (!runsAtOnce(schedule.definition)) return "it runs only at its own times";
      runs.ensureRun(schedule.name);
      const state = runs.readPhase(schedule);
      if (state.phase === "finished" && state.ran.atMs >= atMs) {
        const { held, results } = state.ran;
        const isSilenced = held.some((it) => it.check === check && it.why === "silence");
        if (isSilenced) return "a silence blocks its repair";
        const fails = results.some((it) => it.check === check && !isSettled(it.outcome));
        return fails ? `its check ${check} fails` : undefined;
      }
      await sleep(host, POLL_MS);
    } while (host.clock.nowMs() < deadlineMs);
    return "its run has not ended yet";
  };
  const warnings = await Promise.all(sharers.map(async (sharer) => {
    const obstacle = await findObstacle(sharer);
    if (obstacle === undefined) return [];
    return `the restored ${sharer.path} may lack the changes of schedule ${sharer.schedule}: ${obstacle}`;
  }));
  return [...new Set(warnings.flat())];
}
