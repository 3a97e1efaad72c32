/**
 * What a schedule of twenty passing checks a minute costs a daemon, beside daemons at rest.
 * @module
 */
import { assertEquals } from "@std/assert";
import { startCluster, type TestCluster } from "../support/cluster.ts";
import { pause } from "../support/faults/soak_batches.ts";
import type { Section } from "./figure.ts";
import { meanProcessorMs, memoryMb } from "./programs.ts";
import { SETTLE_MS } from "./bursts.ts";

/** Two runs of each daemon. */
const MEASURE_MS = 120_000;

/** The section `schedules`. */
export const SCHEDULES: Section = {
  name: "schedules",
  measure: async (tell) => {
    await using resting = await startCluster({ size: 3 });
    await using watching = await startCluster({ size: 3 });
    const file = watching.writeChecks("checks.json", twentyChecks(watching));
    const add = ["schedule", "add", "base", "-every=1m"];
    for (const command of [["local-check"], add]) {
      const { code, stdout, stderr } = await watching.origin.gcheck([...command, `-file=${file}`]);
      assertEquals(code, 0, stdout + stderr);
    }
    await pause(SETTLE_MS);
    const moreMs = () => meanProcessorMs(watching) - meanProcessorMs(resting);
    const beforeMs = moreMs();
    await pause(MEASURE_MS);
    const what = "20 passing checks a minute, more than at rest";
    const percent = 100 * (moreMs() - beforeMs) / MEASURE_MS;
    tell({ what: `${what}: processor time`, value: percent, unit: "%" });
    for (const [kind, field] of [["resident", "Rss"], ["own", "Pss_Anon"]] as const) {
      const value = memoryMb(watching, field) - memoryMb(resting, field);
      tell({ what: `${what}: ${kind} memory`, value, unit: "MB" });
    }
  },
};

/** Twenty checks that pass, of files and of the machine. */
export function twentyChecks({ directory, origin }: TestCluster): Record<string, unknown> {
  const files = Array.from({ length: 7 }, (_, index) => `${directory}/app-${index}.conf`);
  for (const path of files) Deno.writeTextFileSync(path, "port = 8080\n");
  const checks = [
    ...files.map((path) => ({ type: "file_exists", path, action: `touch ${path}` })),
    ...files.map((path) => ({ type: "file_contains", path, check: "port" })),
    { type: "disk", path: directory, free: ">1KB" },
    { type: "memory", available: ">1KB" },
    { type: "load", load5: "<10000" },
    { type: "user", name: "root" },
    { type: "kernel_param", name: "kernel.ostype", value: "Linux" },
    { type: "port", host: "127.0.0.1", port: Number(origin.address.split(":")[1]) },
  ];
  return Object.fromEntries(checks.map((check, index) => [`check_${index}`, check]));
}
