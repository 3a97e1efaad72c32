/**
 * Check type `service`: a service of the machine.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import { type CheckType, defineCheckType, optional, required, withDefault } from "../check_type.ts";
import { BOOLEAN, BOOLEAN_MATCHER, choice, LIST_MATCHER } from "../kinds.ts";
import { judge } from "../observed.ts";
import {
  FAILED_STATES,
  RUNNING_STATES,
  SERVICE_NAME,
  type ServiceStatus,
  serviceStatus,
} from "../probes/service_managers.ts";

const NO_SERVICE: ServiceStatus = { state: "does not exist", isEnabled: false, runlevels: [] };
const RUNNING = BOOLEAN_MATCHER.read(true);

/** The definition of `service`. */
export const SERVICE: CheckType = defineCheckType({
  name: "service",
  summary:
    "Passes if the service is known to the service manager of the node (systemd, OpenRC or " +
    "init scripts), and runs or is enabled as given. If the manager is installed but not " +
    "running, as while an image is built, `enabled` comes from its files and no service runs, " +
    "unless its init script says so. The action does not start while the service is starting: " +
    "it waits for the check's `timeout`, and is then refused.",
  fields: {
    name: required(SERVICE_NAME, "Name of the service; with systemd, any unit: fstrim.timer."),
    running: optional(
      BOOLEAN_MATCHER,
      "Whether it runs: systemd says active. Default: true, if none of failed, enabled and " +
        "runlevels is given.",
    ),
    failed: optional(
      BOOLEAN_MATCHER,
      "Whether it has failed. One that has ended as it should, or was stopped, has not.",
    ),
    enabled: optional(
      BOOLEAN_MATCHER,
      "Whether it starts with the machine: `systemctl is-enabled` prints enabled for it, or for " +
        "the unit of which it is an alias. A static, generated or indirect unit counts only if a " +
        "target of the boot wants it directly; enabled-runtime does not count.",
    ),
    enabled_as: withDefault(choice("boot", "systemctl"), {
      summary:
        "With systemctl, `enabled` is whether `systemctl is-enabled` succeeds, as in Goss: " +
        "also for any alias and any static, generated, indirect or enabled-runtime unit.",
      default: "boot",
    }),
    runlevels: optional(
      LIST_MATCHER,
      "Runlevels in which it starts: names with OpenRC, digits with init scripts. systemd has none.",
    ),
    optional: withDefault(BOOLEAN, {
      summary: "If true, a service that does not exist counts as stopped and not enabled.",
      default: false,
    }),
    absent: withDefault(BOOLEAN, {
      summary: "If true, the check passes if there is no such service.",
      default: false,
    }),
  },
  needsProcesses: true,
  addition: {
    fieldsOf: (name) => ({ name }),
    observed: ["running", "enabled"],
    missing: { absent: true },
  },
  comparedWith: {
    tools: ["systemd 252 (booted, not booted, in a chroot)", "OpenRC 0.45", "Debian's `service`"],
    notTried: ["OpenRC as the first process", "runit, s6 and Upstart, which are not supported"],
  },
  example: { name: "nginx", running: true, enabled: true },
  async probe(fields, context) {
    const { name, running, failed, enabled, runlevels, optional: mayLack, absent } = fields;
    const found = await serviceStatus(name, context, fields.enabled_as);
    const status = found ?? (mayLack && !absent ? NO_SERVICE : undefined);
    const isAlone = [failed, enabled, runlevels].every((field) => field === undefined);
    if (status?.isStarting && !absent && (running || isAlone)) context.isStarting?.();
    return await judge({
      subject: `service ${name}`,
      exists: status !== undefined,
      absent,
      attributes: status && [
        {
          name: "running",
          expected: running ?? (isAlone ? RUNNING : undefined),
          read: () => RUNNING_STATES.includes(known(status.state)),
          text: (isRunning) => `${isRunning} (${status.state})`,
        },
        {
          name: "failed",
          expected: failed,
          read: () => FAILED_STATES.includes(known(status.state)),
        },
        {
          name: "enabled",
          expected: enabled,
          read: () => known(status.isEnabled),
          text: (isEnabled) =>
            /^(?:en|dis)abled$/.test(status.unitFileState ?? "enabled")
              ? `${isEnabled}`
              : `${isEnabled} (${status.unitFileState})`,
        },
        { name: "runlevels", expected: runlevels, read: () => [...status.runlevels] },
      ],
    });
  },
});

function known<T>(value: T | HostError): T {
  if (value instanceof HostError) throw value;
  return value;
}
