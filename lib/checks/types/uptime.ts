/**
 * Check type `uptime`: the time since the machine started.
 * @module
 */
import { type CheckType, defineCheckType, required } from "../check_type.ts";
import { kernelText } from "../probes/kernel_text.ts";
import { quantity } from "../fields/kinds.ts";
import { judge, measured } from "../matching/observed.ts";
import { formatTimeSpan } from "../fields/quantity.ts";

/** The definition of `uptime`. */
export const UPTIME: CheckType = defineCheckType({
  name: "uptime",
  summary: "Passes if the time since the last boot is within the given limits. Inside a " +
    "container, the check measures the uptime of the machine, not of the container.",
  fields: {
    time: required(quantity("ms"), 'Time since the last boot: "<90d" or ">10m".'),
  },
  readsFiles: () => false,
  runs: { program: "own" },
  example: { time: "<90d" },
  async probe({ time }, context) {
    const seconds = Math.floor(parseFloat(await kernelText("/proc/uptime", context)));
    return await judge({
      subject: "uptime",
      exists: true,
      attributes: [
        measured("time", {
          expected: time,
          read: () => ({ ms: 1_000 * seconds }),
          text: () => formatTimeSpan(1_000 * seconds),
        }),
      ],
    });
  },
});
