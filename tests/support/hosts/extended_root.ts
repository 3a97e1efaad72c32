/**
 * Copies of the Debian root with further packages.
 * @module
 */
import { cachedRoot, debianRoot } from "./debian_root.ts";

/** The path of a root with the `installed` packages, and with the `offered` ones in a local repository. */
export async function extendedRoot(
  name: string,
  { installed, offered = [] }: { installed: readonly string[]; offered?: readonly string[] },
): Promise<string> {
  return await cachedRoot(
    name,
    `
set -eu
cp -a '${await debianRoot()}' "$1"
mount -t proc proc "$1/proc"
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -m 1 '/debian/$')
echo "deb $mirror bookworm main" >"$1/etc/apt/sources.list"
printf '#!/bin/sh\\nexit 101\\n' | install /dev/stdin "$1/usr/sbin/policy-rc.d"
export DEBIAN_FRONTEND=noninteractive LC_ALL=C NEEDRESTART_SUSPEND=1
unset TMPDIR
chroot "$1" sh -euc '
  echo "path-include=/usr/share/doc/*/samples/*" >>/etc/dpkg/dpkg.cfg.d/tests
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends apt-utils ${installed.join(" ")}
  apt-get clean
  apt-get install -y -qq --no-install-recommends --download-only ${offered.join(" ")}
  mv /var/cache/apt/archives /opt/offered && cd /opt/offered && apt-ftparchive packages . >Packages
  rm -rf /var/lib/apt/lists/* /usr/sbin/policy-rc.d
  echo "deb [trusted=yes] file:/opt/offered ./" >/etc/apt/sources.list
'`,
  );
}
