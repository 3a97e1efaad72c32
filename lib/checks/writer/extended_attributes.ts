/**
 * The extended attributes of a file that is replaced: its ACL, its SELinux label and its capabilities.
 * @module
 */
import { HostError } from "../../base/errors.ts";
import type { OpenEntry } from "../../base/platform/folders.ts";

/** The attribute with the label of SELinux. */
export const LABEL = "security.selinux";
const ACL = "system.posix_acl_access";
const CAPABILITIES = "security.capability";
/** Attributes that belong to the old content. They would be wrong or harmful on the new content. */
const OF_CONTENT: readonly string[] = [CAPABILITIES, "security.ima", "security.evm"];

/** By their bits, as in capabilities(7). */
const CAPABILITY_NAMES = ("chown dac_override dac_read_search fowner fsetid kill setgid setuid " +
  "setpcap linux_immutable net_bind_service net_broadcast net_admin net_raw ipc_lock ipc_owner " +
  "sys_module sys_rawio sys_chroot sys_ptrace sys_pacct sys_admin sys_boot sys_nice " +
  "sys_resource sys_time sys_tty_config mknod lease audit_write audit_control setfcap " +
  "mac_override mac_admin syslog wake_alarm block_suspend audit_read perfmon bpf " +
  "checkpoint_restore").split(" ");

/**
 * Gives a new file the attributes of the one that it replaces. A copy has the same content, so it also gets the
 * capabilities. Raises `HostError`.
 */
export function copyExtended(
  old: ReadonlyMap<string, Uint8Array>,
  file: OpenEntry,
  { isCopy = false } = {},
): void {
  const inherited = file.readExtended();
  if (inherited.has(ACL) && !old.has(ACL)) file.setExtended(ACL, undefined);
  for (const [name, value] of old) {
    const applies = !OF_CONTENT.includes(name) || (isCopy && name === CAPABILITIES);
    if (!applies || inherited.get(name)?.toHex() === value.toHex()) continue;
    try {
      file.setExtended(name, value);
    } catch (cause) {
      // A failure is fatal only for the ACL and the label, which control access to the file.
      if (name !== ACL && name !== LABEL) continue;
      const what = name === ACL ? "ACL" : "SELinux label";
      throw new HostError(`cannot preserve its ${what}: ${(cause as Error).message}`, { cause });
    }
  }
}

/** Whether a file has any capability. */
export function hasCapabilities(file: OpenEntry): boolean {
  return file.readExtended().has(CAPABILITIES);
}

/** Such as `/usr/bin/app has lost cap_net_raw`; undefined if the attributes have no capability. */
export function describeLoss(
  path: string,
  old: ReadonlyMap<string, Uint8Array>,
): string | undefined {
  const value = old.get(CAPABILITIES);
  if (value === undefined) return undefined;
  // After 4 bytes of flags, each group of 32 capabilities has 4 bytes of permitted bits and 4 bytes of
  // inheritable bits.
  const names = CAPABILITY_NAMES.filter((_, bit) => {
    const at = 4 + 8 * (bit >> 5) + (bit % 32 >> 3);
    return ((value[at] ?? 0) | (value[at + 4] ?? 0)) & 1 << bit % 8;
  });
  return `${path} has lost ${names.map((name) => `cap_${name}`).join(", ") || "its capabilities"}`;
}
