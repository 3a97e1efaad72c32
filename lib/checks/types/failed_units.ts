/**
 * Check type `failed_units`: whether any unit of the service manager has failed.
 * @module
 */
import { type CheckType, defineCheckType, optional } from "../check_type.ts";
import { listOf } from "../fields/kinds.ts";
import { failedUnits, SERVICE_NAME } from "../probes/service_managers.ts";

/** The definition of `failed_units`. */
export const FAILED_UNITS: CheckType = defineCheckType({
  name: "failed_units",
  summary: "Passes if no service has failed. With systemd, this means that `systemctl " +
    "--failed` lists no unit. With OpenRC, it means that no service has crashed; OpenRC " +
    "does not record a failed start. The outcome is error if the service manager is not " +
    "running.",
  fields: {
    except: optional(listOf(SERVICE_NAME), "Units to ignore, such as fwupd or logrotate.timer."),
  },
  readsFiles: () => false,
  hasParts: () => true,
  runs: { program: "own" },
  seesNeighbours: true,
  comparedWith: {
    tools: ["systemd 252", "OpenRC 0.45"],
    notTried: ["OpenRC as PID 1"],
  },
  example: { except: "fwupd" },
  async probe({ except = [] }, context) {
    const allowed = except.flatMap((name) => [name, `${name}.service`]);
    const failed = (await failedUnits(context)).filter((unit) => !allowed.includes(unit));
    if (failed.length === 0) return { status: "pass" };
    return { status: "fail", reason: `failed: ${failed.join(", ")}`, parts: failed };
  },
});
