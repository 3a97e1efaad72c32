/**
 * The repair of `restart_required`.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import { RESTART_TIMEOUT_MS } from "../../base/limits.ts";
import { findStaleServices, nameUnit, SYSTEMD_UNIT } from "../probes/stale_code.ts";
import type { RepairStep, RepairType } from "./repair.ts";

/** Restarts the services that run replaced code. */
export const RESTART_REPAIR: RepairType = {
  type: "restart_required",
  defaults: { action_timeout: formatDuration(RESTART_TIMEOUT_MS) },
  detach: "always",
  // An upgrade that is running may replace more.
  usesPackageManager: true,
  lines: () => ["builtin:restart"],
  subject: () => "services",
  async plan(fields, context) {
    const except = [fields.except ?? []].flat().map(String);
    const stale = (await findStaleServices(except, context)).filter((each) => !each.needsReboot);
    const systemd = stale.filter(({ unit }) => unit === SYSTEMD_UNIT);
    const services = stale.filter((each) => !systemd.includes(each));
    const groups = [
      [systemd, ["daemon-reexec"]],
      ...[false, true].map((isOwn) => {
        const units = services.filter((each) => each.isOwn === isOwn);
        // In one call, systemd keeps their order, and goes on if one of them fails.
        return [units, ["try-restart", "--", ...units.map(({ unit }) => unit)]] as const;
      }),
    ] as const;
    const steps = groups.filter(([units]) => units.length > 0).map(([units, args]): RepairStep => {
      const names = units.map(nameUnit).join(", ");
      const command = ["systemctl", ...args];
      return { words: `restart ${names}`, done: `restarted ${names}`, command };
    });
    return { steps };
  },
};
