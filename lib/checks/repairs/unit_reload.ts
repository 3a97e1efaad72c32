/**
 * Makes systemd read changed units, and restarts the sockets and timers that would be dead afterwards.
 * @module
 */
import type { Verb } from "../../model/change_groups.ts";
import { TOOL_ENVIRONMENT } from "../writer/tools.ts";
import type { Operation, ProgramOperation, RepairPlan } from "./repair.ts";
import { STALE_UNITS } from "./stale_units.ts";
import { wording } from "./steps.ts";

/** The folders from which systemd reads units and their drop-ins. */
const UNIT_FOLDER =
  /^(?:\/etc|\/run|(?:\/usr(?:\/local)?)?\/lib)\/systemd(?:\/?$|\/system(?:\/|$))/;
/** A unit or a drop-in in any folder, as for `systemctl link`, and the sources of Podman's units. */
const UNIT_SOURCE =
  /\.(?:service|socket|timer|path|slice|mount|automount|target)(?:\.d(?:\/[^/]+\.conf)?)?$|\/containers\/systemd(?:\/|$)/;
const UNIT_TYPES = "service|socket|timer|path|slice|mount|automount|swap|target";
/** The name and the type of a unit, in the path of its file or of a drop-in. `socket.d` has only a type. */
const UNIT_NAME = new RegExp(
  `(?:^|/)(?:([\\w:@\\\\][\\w:@.\\\\-]*)\\.)?(${UNIT_TYPES})(\\.d(?:/[^/]+)?)?$`,
);

const RELOAD = "note_units; systemctl --no-ask-password daemon-reload || exit; note_units";
const REVIVE = 'revive_units "$@"';

/** Builds a program that does nothing unless systemd runs. */
function defineProgram(name: string, text: string): ProgramOperation {
  const whole =
    `${TOOL_ENVIRONMENT}\n[ -d /run/systemd/system ] || exit 0\n${STALE_UNITS}\n${text}`;
  return { kind: "run", command: [], script: { name, text: whole } };
}

/**
 * Reloads the units, and restarts the stale ones. A failed restart fails the program only for the units that
 * `forFiles` adds as written, so it cannot hold up a rollback.
 */
export const RELOAD_UNITS: ProgramOperation = defineProgram("reload-units", `${RELOAD}\n${REVIVE}`);

/**
 * Like `RELOAD_UNITS`, after a write that no restart and no action follows. An unprivileged daemon may not reload, and
 * its write must still succeed.
 */
export const RELOAD_UNITS_IF_ALLOWED: ProgramOperation = defineProgram(
  "reload-units",
  `[ -w /run/systemd/system ] || exit 0\n${RELOAD}\n${REVIVE}`,
);

/** The first half of `RELOAD_UNITS`. An action follows it, which may restart a stale unit in its own way. */
export const LOAD_UNITS: ProgramOperation = defineProgram("load-units", RELOAD);

/** The second half of `RELOAD_UNITS`. */
export const REVIVE_UNITS: ProgramOperation = defineProgram("revive-units", REVIVE);

/** Precedes a write, because another program may reload systemd before this repair does. */
export const NOTE_UNITS: ProgramOperation = defineProgram("note-units", "note_units; exit 0");

/** The files that a reload is for. The name of a unit may stand for its file. */
export interface ReloadedFiles {
  /** The reload fails if it cannot restart a socket or timer with one of these files. */
  readonly written?: readonly string[];
  /** The files that a rollback has brought back. The running service of such a socket restarts with it. */
  readonly restored?: readonly string[];
  /** Whether a review follows, which alone judges a unit that systemd cannot load. A later write may correct it. */
  readonly isReviewed?: boolean;
  /** The units that are reloaded or restarted next. The reload leaves to them what they restart anyway. */
  readonly subscribers?: readonly { readonly unit: string; readonly verb: Verb }[];
}

/** Gives a program of this module its arguments. */
export function forFiles(
  program: ProgramOperation,
  { written = [], restored = [], subscribers = [], isReviewed }: ReloadedFiles,
): ProgramOperation {
  const toPatterns = (paths: readonly string[]) =>
    listTriggers(paths).map((pattern) => pattern.replaceAll("\\", "\\\\"));
  // Only a service can reload. Any other unit is restarted instead.
  const restarting = subscribers.filter(({ unit, verb }) =>
    verb === "restart" || !unit.endsWith(".service")
  );
  const command = [
    ...isReviewed ? ["--reviewed"] : [],
    ...restarting.map(({ unit }) => `--except=${unit}`),
    ...toPatterns(restored).map((pattern) => `--restored=${pattern}`),
    ...toPatterns(written),
  ];
  return { ...program, command };
}

/** The files of a plan that systemd must reload. */
export function listReloadedFiles(
  { operations, movedSockets = [] }: RepairPlan,
): Required<Pick<ReloadedFiles, "written" | "restored">> {
  // The operation of a folder does not name all its files.
  const written = [...listUnitPaths(operations), ...movedSockets.map(({ socket }) => socket)];
  return {
    written,
    restored: movedSockets.flatMap(({ socket, service }) => service ? socket : []),
  };
}

/** The reload as a step of a plan. */
export function planReload(files: ReloadedFiles = {}): Operation {
  return { ...forFiles(RELOAD_UNITS, files), ...wording("reload", "the units of systemd") };
}

/**
 * The units whose files or drop-ins have these paths. A file that several units share gives a pattern: `a@*.timer`
 * for a template, `app-*.socket` for `app-.socket.d`, and `*.socket` for `socket.d`.
 */
export function listUnitPatterns(paths: readonly string[]): string[] {
  const patterns = paths.flatMap((path) => {
    const [, name, type, dropIn] = UNIT_NAME.exec(path) ?? [];
    if (name === undefined) return dropIn && isInUnitFolder(path) ? `*.${type}` : [];
    const isShared = name.endsWith("@") || (dropIn !== undefined && name.endsWith("-"));
    return `${name}${isShared ? "*" : ""}.${type}`;
  });
  return [...new Set(patterns)];
}

/** As `listUnitPatterns`, for sockets and timers. */
export function listTriggers(paths: readonly string[]): string[] {
  return listUnitPatterns(paths).filter((pattern) => /\.(?:socket|timer)$/.test(pattern));
}

/** Whether a path is in one of systemd's own folders of units. */
export function isInUnitFolder(path: string): boolean {
  return UNIT_FOLDER.test(path);
}

/** The unit files, drop-ins and folders of units that the operations change. */
export function listUnitPaths(operations: readonly Operation[]): string[] {
  return operations.flatMap((it) =>
    "path" in it && isUnitPath(it.path) ? [it.path, ...it.replaces ?? []] : []
  );
}

/** Whether systemd may read a path as a unit, a drop-in or a folder of them. */
export function isUnitPath(path: string): boolean {
  return isInUnitFolder(path) || (UNIT_SOURCE.test(path) && !path.includes("/systemd/user/"));
}

/**
 * Whether the operations change a unit file. systemd's `NeedDaemonReload` is not enough: it compares
 * modification times, so it misses a new drop-in and a restored file.
 */
export function changesUnits(operations: readonly Operation[]): boolean {
  return listUnitPaths(operations).length > 0;
}
