/**
 * Finds the process that holds a lock of the host's package manager.
 * @module
 */
import type { Host, HostCall } from "../../base/platform/host.ts";

/**
 * A shell function that prints the holder of the lock, such as `apt-get (pid 12)`, or returns 1 if there is
 * none. dpkg, apt, rpm, dnf 5 and apk lock a file; dnf 4, yum and zypper write a pid file. On overlayfs and
 * Btrfs, /proc/locks shows a different device than stat(1), so a matching inode is confirmed by the process's
 * open files.
 */
export const LOCK_HOLDER = `
  lock_holder() {
    holder() { read -r name 2>/dev/null <"/proc/$1/comm" && echo "$name (pid $1)"; }
    for file in /var/lib/dpkg/lock-frontend /var/lib/dpkg/lock /var/lib/apt/lists/lock \\
      /var/cache/apt/archives/lock /var/lib/rpm/.rpm.lock /usr/lib/sysimage/rpm/.rpm.lock \\
      /run/dnf/rpmtransaction.lock /lib/apk/db/lock; do
      [ -e $file ] || continue
      for pid in $(sed -n "s/.* WRITE *\\([0-9]*\\) [^ ]*:$(stat -L -c %i $file) .*/\\1/p" /proc/locks); do
        for open in /proc/$pid/fd/*; do
          if [ "$open" -ef $file ] || [ ! -r /proc/$pid/fd ]; then holder $pid && return; fi
        done
      done
    done
    for file in /var/lib/dnf/rpmdb_lock.pid /var/cache/dnf/download_lock.pid /run/yum.pid /run/zypp.pid; do
      pid=$(cat $file 2>/dev/null) && [ -n "$pid" ] && holder "$pid" && return
    done
    return 1
  }
`;

/** The process that holds the lock; `undefined` if none does. Rejects with `HostError`. */
export async function packageLockHolder(
  host: Pick<Host, "inspect">,
  call?: HostCall,
): Promise<string | undefined> {
  const args = ["package-lock"];
  const { code, output } = await host.inspect(`${LOCK_HOLDER} lock_holder`, { ...call, args });
  return code === 0 ? output.trim() : undefined;
}
