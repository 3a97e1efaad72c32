/**
 * Check type `restart_required`: the services that still run code which an update has replaced.
 * @module
 */
import { type CheckType, defineCheckType, optional, withDefault } from "../../check_type.ts";
import { BOOLEAN, listOf } from "../../fields/kinds.ts";
import { SERVICE_NAME } from "../../probes/service_managers.ts";
import { describeStale, findStaleServices } from "../../probes/stale_code.ts";
import { RESTART_REPAIR } from "./plan.ts";

/** The definition of `restart_required`. */
export const RESTART_REQUIRED: CheckType = defineCheckType({
  name: "restart_required",
  summary: "Passes if no systemd service is still running a program or library that has been " +
    "replaced or removed. Some services are never restarted, such as dbus, logind, user " +
    "sessions and container runtimes. If only such services run old code, the outcome " +
    "is warning, and no action runs. Requires root.",
  fields: {
    except: optional(listOf(SERVICE_NAME), "Services to ignore, such as postgresql."),
    repair: withDefault(BOOLEAN, {
      default: false,
      summary: "If true, the repair restarts the affected services. If the gossipcheck daemon is " +
        "one of them, it is restarted last. The `action`, if any, runs afterwards. By " +
        "default, `detach` is true and `action_timeout` is 15m.",
    }),
  },
  readsFiles: () => false,
  runs: { program: "own" },
  comparedWith: {
    tools: ["systemd 252 and 257"],
    notTried: ["real container runtimes and display managers (only their unit names were tested)"],
  },
  repair: RESTART_REPAIR,
  example: { except: "postgresql" },
  async probe({ except }, context) {
    const stale = await findStaleServices(except, context);
    context.keepSeen?.(stale);
    if (stale.length === 0) return { status: "pass" };
    const rest = stale.filter(({ needsReboot }) => needsReboot);
    const reboot = `a reboot is required by ${describeStale(rest)}`;
    if (rest.length === stale.length) return { status: "warning", reason: reboot, noAction: true };
    const restart = `a restart is required by ${
      describeStale(stale.filter(({ needsReboot }) => !needsReboot))
    }`;
    return { status: "fail", reason: rest.length === 0 ? restart : `${restart}; ${reboot}` };
  },
});
