/**
 * The repair of `restart_required`.
 * @module
 */
import { formatDuration } from "../../../base/duration.ts";
import { RESTART_TIMEOUT_MS } from "../../../base/limits.ts";
import { TOOL_ENVIRONMENT } from "../../writer/tools.ts";
import { type findStaleServices, nameUnit, SYSTEMD_UNIT } from "../../probes/stale_code.ts";
import type { Operation, RepairType } from "../../repairs/repair.ts";

/**
 * Restarts services, and verifies that they stay up for 3 s. systemctl succeeds as soon as a simple service
 * has forked. The recheck would not notice a crash either, since a dead service runs no old code.
 */
const RESTART_AND_WATCH = {
  name: "restart-units",
  text: `${TOOL_ENVIRONMENT}
"$@" || exit
shift 3
restarts() { for unit; do echo "$unit $(systemctl show -p NRestarts -- "$unit")"; done; }
before=$(restarts "$@")
sleep 3
dead=
for unit; do
  if systemctl show -p SubState -- "$unit" | grep -qE '=(failed|auto-restart)' ||
    ! printf '%s\\n' "$before" | grep -qxF -- "$(restarts "$unit")"; then
    dead="$dead \${unit%.service}"
  fi
done
[ -z "$dead" ] || { echo "failed after the restart:$dead"; exit 1; }`,
};

type StaleServices = Awaited<ReturnType<typeof findStaleServices>>;

/** Restarts the services that run replaced code. */
export const RESTART_REPAIR: RepairType<StaleServices> = {
  upgradeStep: "restart",
  defaults: { action_timeout: formatDuration(RESTART_TIMEOUT_MS) },
  detach: "always",
  // Wait for a running upgrade, which may replace more files.
  usesPackageManager: true,
  lines: () => ["builtin:restart"],
  subject: () => "services",
  manages: () => undefined,
  owes: false,
  probe: (_fields, { seen }) => Promise.resolve(seen as StaleServices),
  plan(_fields, seen) {
    const stale = seen.filter((each) => !each.needsReboot);
    const systemd = stale.filter(({ unit }) => unit === SYSTEMD_UNIT);
    const services = stale.filter((each) => !systemd.includes(each));
    const groups = [
      [systemd, ["daemon-reexec"]],
      ...[false, true].map((isOwn) => {
        const units = services.filter((each) => each.isOwn === isOwn);
        // Restart them in one call: systemd then respects their order, and continues if one of them fails.
        return [units, ["try-restart", "--", ...units.map(({ unit }) => unit)]] as const;
      }),
    ] as const;
    const operations = groups.filter(([units]) => units.length > 0).map(
      ([units, args]): Operation => {
        const others = new Set(units.flatMap(({ dependents = [] }) => dependents));
        for (const { unit } of units) others.delete(unit);
        const also = [...others].map((unit) => nameUnit({ unit })).join(", ");
        const names = units.map(nameUnit).join(", ") + (also && ` (and with that ${also})`);
        const command = ["systemctl", ...args];
        const script = units !== systemd && !units[0]!.isOwn && { script: RESTART_AND_WATCH };
        return {
          kind: "run",
          words: `restart ${names}`,
          done: `restarted ${names}`,
          command,
          ...script,
        };
      },
    );
    return { operations };
  },
};
