/**
 * Mounts of this host, from Linux procfs.
 * @module
 */
import { mountHolding, optionsInForce, parseMounts } from "../../mount_table.ts";
import { readThroughShellSync } from "./helper.ts";

/**
 * Whether a file is on a read-only mount other than `/`, which is how orchestrators mount secrets. Returns
 * `false` if procfs or the shell cannot be used. It blocks, so use it only during startup or a reload.
 */
export function isOnReadOnlyMount(path: string): boolean {
  const [mountInfo = ""] = readThroughShellSync(["/proc/self/mountinfo"]);
  try {
    return isReadOnlyIn(mountInfo, Deno.realPathSync(path));
  } catch {
    return false;
  }
}

/** Whether a path without symbolic links is on a read-only mount, by the text of `mountinfo`. */
export function isReadOnlyIn(mountInfo: string, path: string): boolean {
  const mount = mountHolding(parseMounts(mountInfo), path);
  return mount !== undefined && mount.mountPoint !== "/" && optionsInForce(mount).includes("ro");
}
