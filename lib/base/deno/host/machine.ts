/**
 * Reads what identifies the machine and its boot.
 * @module
 */
import type { Machine } from "../../platform/runtime.ts";
import { readThroughShellSync } from "./helper.ts";

/** The id of the installed system (`machine-id(5)`), and its older path. */
const MACHINE_ID_FILES = ["/etc/machine-id", "/var/lib/dbus/machine-id"];
const BOOT_ID_FILE = "/proc/sys/kernel/random/boot_id";
const HARDWARE_ID_FILE = "/sys/class/dmi/id/product_uuid";
/** Matches a machine id or a UUID, but not placeholders such as "uninitialized" and "Not Settable". */
const ID = /^(?=.*[1-9a-e])[0-9a-f-]{32,36}$/;

/** Reads the ids of this machine. Those that cannot be read are absent. */
export function readMachine(): Machine {
  const [bootId, hardwareId] = readThroughShellSync([BOOT_ID_FILE, HARDWARE_ID_FILE]).map(idOf);
  const machineId = MACHINE_ID_FILES.map(readText).map(idOf).find((id) => id !== undefined);
  return {
    ...(machineId === undefined ? {} : { machineId }),
    ...(hardwareId === undefined ? {} : { hardwareId }),
    ...(bootId === undefined ? {} : { bootId }),
  };
}

function idOf(text: string): string | undefined {
  const id = text.trim().toLowerCase();
  return ID.test(id) ? id : undefined;
}

function readText(path: string): string {
  try {
    return Deno.readTextFileSync(path);
  } catch {
    return "";
  }
}
