/**
 * A Debian root with the servers whose logs the manual watches, as their packages set them up.
 * @module
 */
import { cachedRoot, debianRoot } from "./debian_root.ts";

/** The path of a root in which PostgreSQL, sshd and nginx start at the boot. */
export async function serverRoot(): Promise<string> {
  const build = `
set -eu
cp -a '${await debianRoot()}' "$1"
mount -t proc proc "$1/proc"
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -m 1 '/debian/$')
echo "deb $mirror bookworm main" >"$1/etc/apt/sources.list"
cp -L --remove-destination /etc/resolv.conf "$1/etc/"
printf '#!/bin/sh\\nexit 101\\n' | install /dev/stdin "$1/usr/sbin/policy-rc.d"
export DEBIAN_FRONTEND=noninteractive LC_ALL=C NEEDRESTART_SUSPEND=1
unset TMPDIR
chroot "$1" sh -euc '
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends postgresql openssh-server nginx
  apt-get clean
  rm -rf /var/lib/apt/lists/* /etc/apt/sources.list /usr/sbin/policy-rc.d
'`;
  return await cachedRoot("servers", build);
}
