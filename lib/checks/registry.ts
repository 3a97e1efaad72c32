/**
 * The registry of check types. To add one: a file in `types/` and a line here.
 * @module
 */
import type { Probed } from "../model/check.ts";
import type { CheckType } from "./check_type.ts";
import { COPY_TRAITS, isCopy } from "./repairs/copy.ts";
import { CERT_FILE } from "./types/network/cert_file.ts";
import { CLOCK } from "./types/network/clock.ts";
import { COMMAND_TYPE } from "./types/command.ts";
import { COMPOSE } from "./types/compose/type.ts";
import { DATA_FILES } from "./types/data_file/types.ts";
import { DISK } from "./types/disk.ts";
import { DNS } from "./types/network/dns.ts";
import { FAILED_UNITS } from "./types/failed_units.ts";
import { FILE_CONTAINS } from "./types/file_contains.ts";
import { FILE_EQUALS } from "./types/file_equals.ts";
import { FILE_EXISTS } from "./types/file_exists/type.ts";
import { FILE_LINES } from "./types/file_lines/type.ts";
import { GROUP } from "./types/group/type.ts";
import { HTTP } from "./types/network/http.ts";
import { INTERFACE } from "./types/network/interface.ts";
import { INVALID } from "./types/invalid.ts";
import { KERNEL_PARAM } from "./types/kernel_param/type.ts";
import { LISTENING } from "./types/network/listening.ts";
import { LOAD } from "./types/load.ts";
import { LOG } from "./types/log.ts";
import { MATCHING } from "./types/matching.ts";
import { MEMORY } from "./types/memory.ts";
import { MOUNT } from "./types/mount/type.ts";
import { PACKAGE } from "./types/package/type.ts";
import { PING } from "./types/network/ping.ts";
import { PORT } from "./types/network/port.ts";
import { PROCESS_RUNNING } from "./types/process_running.ts";
import { REBOOT } from "./types/reboot.ts";
import { REBOOT_REQUIRED } from "./types/reboot_required.ts";
import { RESTART_REQUIRED } from "./types/restart_required/type.ts";
import { SERVICE } from "./types/service/type.ts";
import { SWAP } from "./types/swap.ts";
import { TLS } from "./types/network/tls.ts";
import { UPDATES } from "./types/updates/type.ts";
import { UPTIME } from "./types/uptime.ts";
import { USER } from "./types/user/type.ts";
import { DIRECTORY_EQUALS } from "./types/directory_equals.ts";
import { FILE_ORIGINAL } from "./types/file_original.ts";

/** All check types, in the order of the reference. */
export const CHECK_TYPES: readonly CheckType[] = [
  FILE_EXISTS,
  FILE_CONTAINS,
  FILE_EQUALS,
  FILE_LINES,
  DIRECTORY_EQUALS,
  ...DATA_FILES,
  LOG,
  PROCESS_RUNNING,
  DISK,
  MEMORY,
  SWAP,
  LOAD,
  UPTIME,
  KERNEL_PARAM,
  MOUNT,
  USER,
  GROUP,
  PACKAGE,
  SERVICE,
  COMPOSE,
  FAILED_UNITS,
  LISTENING,
  INTERFACE,
  UPDATES,
  REBOOT_REQUIRED,
  RESTART_REQUIRED,
  PORT,
  HTTP,
  TLS,
  CERT_FILE,
  DNS,
  PING,
  CLOCK,
  COMMAND_TYPE,
  MATCHING,
  INVALID,
];

const BY_NAME = new Map(CHECK_TYPES.map((type) => [type.name, type]));
const COPY: CheckType = { ...COMMAND_TYPE, ...COPY_TRAITS };

/** The check type with a name; `undefined` if this version has none. */
export function checkType(name: string): CheckType | undefined {
  return BY_NAME.get(name);
}

/**
 * Finds the type that runs a check, including internal types. The `copy` of a file is sent as a `command`
 * check, because every release knows that type.
 */
export function findType(check: Probed): CheckType | undefined {
  if (check.type === REBOOT.name) return REBOOT;
  if (check.type === FILE_ORIGINAL.name) return FILE_ORIGINAL;
  return check.type === COPY.name && isCopy(check) ? COPY : checkType(check.type);
}
