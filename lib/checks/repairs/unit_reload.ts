/**
 * Makes systemd read changed units.
 * @module
 */
import { TOOL_ENVIRONMENT } from "../writer/tools.ts";
import type { Operation, ProgramOperation } from "./repair.ts";

/** The folders from which systemd reads units and their drop-ins. */
const UNIT_FOLDER =
  /^(?:\/etc|\/run|(?:\/usr(?:\/local)?)?\/lib)\/systemd(?:\/?$|\/system(?:\/|$))/;
/** A unit or a drop-in in any folder, as for `systemctl link`, and the sources of Podman's units. */
const UNIT_SOURCE =
  /\.(?:service|socket|timer|path|slice|mount|automount|target)(?:\.d(?:\/[^/]+\.conf)?)?$|\/containers\/systemd(?:\/|$)/;

/** Reloads the units, unless systemd does not run. */
export const RELOAD_UNITS: ProgramOperation = {
  kind: "run",
  command: [],
  script: {
    name: "reload-units",
    text: `${TOOL_ENVIRONMENT}
[ ! -d /run/systemd/system ] || exec systemctl --no-ask-password daemon-reload`,
  },
};

/**
 * Reloads the units after a write that no restart and no action follows. An unprivileged daemon may not do that, and
 * its write must still succeed.
 */
export const RELOAD_UNITS_IF_ALLOWED: ProgramOperation = {
  ...RELOAD_UNITS,
  script: {
    name: "reload-units",
    text: `[ -w /run/systemd/system ] || exit 0\n${RELOAD_UNITS.script!.text}`,
  },
};

/** Whether a path is in one of systemd's own folders of units. */
export function isInUnitFolder(path: string): boolean {
  return UNIT_FOLDER.test(path);
}

/**
 * Whether the operations change a unit file. systemd's `NeedDaemonReload` is not enough: it compares
 * modification times, so it misses a new drop-in and a restored file.
 */
export function changesUnits(operations: readonly Operation[]): boolean {
  return operations.some((it) => {
    if (!("path" in it)) return false;
    const isSystemSource = UNIT_SOURCE.test(it.path) && !it.path.includes("/systemd/user/");
    return isSystemSource || isInUnitFolder(it.path);
  });
}
