/**
 * Check type `load`: the load average of the machine.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { type CheckType, defineCheckType, optional, withDefault } from "../check_type.ts";
import { kernelText } from "../probes/kernel_text.ts";
import { BOOLEAN, quantity } from "../fields/kinds.ts";
import { judge, measured } from "../matching/observed.ts";

/** The definition of `load`. */
export const LOAD: CheckType = defineCheckType({
  name: "load",
  summary: "Passes if the CPU load is within the given limits. The load average counts the " +
    "processes that are running, or waiting for a CPU or a disk. By default, the check " +
    "divides it by the number of CPU cores, so a load of 1 means that all cores are " +
    "busy.",
  fields: {
    load1: optional(quantity("number"), 'Average of the last minute: "<4".'),
    load5: optional(quantity("number"), 'Average of the last 5 minutes: "<2".'),
    load15: optional(quantity("number"), 'Average of the last 15 minutes: "<1.5".'),
    per_core: withDefault(BOOLEAN, {
      summary:
        "If false, the load is not divided by the number of cores, so it is the value that " +
        "`uptime` shows.",
      default: true,
    }),
  },
  readsFiles: () => false,
  atLeastOneOf: ["load1", "load5", "load15"],
  runs: { program: "own" },
  seesNeighbours: true,
  describeValue: (_, { per_core }) =>
    per_core === false ? "Load of all CPU cores together" : "Load per CPU core; at 1 all are busy",
  findGauge: (_, { per_core }) => (
    { kind: per_core === false ? "load" : "load_per_core", path: "", isFree: false }
  ),
  example: { load5: "<2" },
  async probe({ per_core, ...expected }, context) {
    const averages = await kernelText("/proc/loadavg", context);
    const cores = per_core ? coresIn(await kernelText("/proc/stat", context)) : 1;
    const [load1, load5, load15] = averages.split(" ").map((text) => Number(text) / cores);
    const attributes = Object.entries({ load1, load5, load15 }).map(([name, number = NaN]) =>
      measured(name, {
        expected: expected[name as keyof typeof expected],
        read: () => ({ number }),
        text: () => number.toFixed(2),
      })
    );
    const subject = per_core ? "load per core" : "load";
    return await judge({ subject, exists: true, attributes });
  },
});

/** The number of CPU cores that are online. Raises `HostError` if there is none. */
function coresIn(stat: string): number {
  const cores = stat.match(/^cpu\d+ /gm)?.length;
  if (cores !== undefined) return cores;
  throw new HostError("/proc/stat lists no CPU core");
}
