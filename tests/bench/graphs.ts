/**
 * The section `graphs`: the memory of daemons whose store of measured values is full, beside those of an earlier
 * release. Both run the same plugin every second, until each value has more samples than its buffer holds,
 * and then every minute while the memory is read.
 * @module
 */
import { SAMPLES_MAX } from "../../lib/monitoring/collectors/graphs/time_series.ts";
import { startCluster } from "../support/cluster.ts";
import { pause } from "../support/faults/soak_batches.ts";
import { median, type Section } from "./figure.ts";
import { memoryMb } from "./programs.ts";
import { missingExecutables, ofRelease } from "./release.ts";

const DAEMONS = 3;
const VALUES = 200;
/** The memory rises and falls with the garbage, so it is read once a second, this many times. */
const READINGS = 60;
/** Daemons give back the garbage of the fast runs, up to 20 MB, within this time. One minute is too short. */
const SETTLE_MS = 300_000;

/** `release`: the folder with `gossipcheckd` and `gcheck` of the earlier release. */
export function graphsBeside(release: string | undefined): Section {
  return {
    name: "graphs",
    missing: () => release ? missingExecutables() : Promise.resolve("--release=FOLDER"),
    async measure(tell) {
      await using released = await startCluster({ size: DAEMONS, wrap: () => ofRelease(release!) });
      await using current = await startCluster({ size: DAEMONS });
      const data = Array.from(
        { length: VALUES },
        (_, at) => `value_${at}=$$.${at};5000000;9000000`,
      );
      const plugin = { type: "command", plugin: true, command: `echo "OK | ${data.join(" ")}"` };
      const clusters = [current, released];
      const runEvery = async (interval: string) => {
        for (const cluster of clusters) {
          const file = cluster.writeChecks("values.json", { plugin });
          const args = ["schedule", "add", "values", `-every=${interval}`, `-file=${file}`];
          const { code, stderr } = await cluster.origin.gcheck(args);
          if (code !== 0) throw new Error(`schedule add has exited with ${code}: ${stderr}`);
        }
      };
      await runEvery("1s");
      await pause(1_100 * SAMPLES_MAX);
      await runEvery("1m");
      await pause(SETTLE_MS);
      const readings: number[][] = [];
      while (readings.length < READINGS) {
        readings.push(clusters.map((cluster) => memoryMb(cluster, "Pss_Anon")));
        await pause(1_000);
      }
      const [value, before] = clusters.map((_, at) => median(readings.map((each) => each[at]!)));
      tell({
        what: `own memory of a daemon with ${VALUES} measured values`,
        value: value!,
        unit: "MB",
        floor: { what: "the release", value: before! },
      });
    },
  };
}
