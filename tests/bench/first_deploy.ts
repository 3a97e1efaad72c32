/**
 * The CPU time of a daemon for the first deploy of 100 schedules, beside that of 10.
 * @module
 */
import { assertEquals } from "@std/assert";
import { startCluster } from "../support/cluster.ts";
import { measureInTurn } from "./cpu_time.ts";
import type { Section } from "./figure.ts";
import { meanProcessorMs } from "./programs.ts";
import { writeSmallFleet } from "./small_fleet.ts";

const [MANY, FEW] = [100, 10];
const TIMEOUT_MS = 600_000;

/** The section `first-deploy`. */
export function firstDeploy(rounds: number): Section {
  return {
    name: "first-deploy",
    async measure(tell) {
      const jobs = [MANY, FEW].map((size) => () => measureDeploy(size));
      const [value, few] = await measureInTurn(jobs, rounds);
      const what = `the first deploy of ${MANY} schedules, CPU time of the daemon`;
      tell({ what, value: value!, unit: "ms", floor: { what: `${FEW} schedules`, value: few! } });
    },
  };
}

async function measureDeploy(schedules: number): Promise<number> {
  await using cluster = await startCluster({ size: 1 });
  const args = ["deploy", writeSmallFleet(cluster, schedules), "-yes", "-stage-delay=0s"];
  const beforeMs = meanProcessorMs(cluster);
  const { code, stdout, stderr } = await cluster.origin.gcheck(args, { timeoutMs: TIMEOUT_MS });
  assertEquals(code, 0, stdout + stderr);
  return meanProcessorMs(cluster) - beforeMs;
}
