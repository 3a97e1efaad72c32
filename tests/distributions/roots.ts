/**
 * Roots with the tools that other distributions use by default, built from Debian's packages.
 * @module
 */
import { cachedRoot, debianRoot } from "../support/hosts/debian_root.ts";
import { debian13Root } from "../support/hosts/distribution_roots.ts";

const INSTALL = "apt-get install -y -qq --no-install-recommends";
const CLIENTS = "iproute2 netbase python3 openssh-client nftables";

/** A script that copies a root, and runs commands in the copy with the packages of these suites. */
function extendRoot(base: string, suites: readonly string[], commands: string): string {
  return `
set -eu
cp -a '${base}' "$1"
mount -t proc proc "$1/proc"
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -m 1 '/debian/$')
for suite in ${suites.join(" ")}; do echo "deb $mirror $suite main"; done >"$1/etc/apt/sources.list"
apt-config dump Acquire::Check-Valid-Until >"$1/etc/apt/apt.conf.d/validity"
printf '#!/bin/sh\\nexit 101\\n' | install /dev/stdin "$1/usr/sbin/policy-rc.d"
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
cat >"$1/build" <<'END'
apt-get update -qq -o Acquire::Languages=none
${commands}
apt-get clean
rm -rf /var/lib/apt/lists/* /etc/apt/sources.list /etc/apt/preferences /usr/sbin/policy-rc.d /build
END
chroot "$1" sh -eu /build`;
}

/** As on Ubuntu, cp, mv and rm stay GNU's. A later systemd does not boot with version 1 of the control groups. */
const BECOME_UBUNTU = `
printf 'Package: %s\\nPin: release n=%s\\nPin-Priority: %s\\n\\n' '*' sid 100 src:systemd trixie 1000 >/etc/apt/preferences
${INSTALL} ${CLIENTS} openssh-server sudo postgresql
${INSTALL} -t sid rust-coreutils sudo-rs locales
folder=$(dirname "$(dpkg -L rust-coreutils | grep -m 1 '^/usr/lib.*/sha256sum$')")
for name in $(ls "$folder" | grep -vx -e cp -e mv -e rm); do
  ! dpkg -L coreutils | grep -qxF "/usr/bin/$name" || cp -s --remove-destination "$folder/$name" /usr/bin/
done
ln -sf "$(command -v sudo-rs)" /usr/bin/sudo
ln -sf "$(command -v visudo-rs)" /usr/sbin/visudo
rm /etc/os-release
printf '%s\\n' ID=ubuntu ID_LIKE=debian VERSION_ID=26.04 VERSION_CODENAME=resolute >/etc/os-release
systemctl disable ssh.service postgresql.service
systemctl enable ssh.socket`;

/** The path of a Debian 13 with the defaults of Ubuntu 26.04: uutils, sudo-rs and `ssh.socket`. */
export async function ubuntuRoot(): Promise<string> {
  return await cachedRoot(
    "ubuntu",
    extendRoot(await debian13Root(), ["trixie", "sid"], BECOME_UBUNTU),
  );
}

/** The path of a Debian 12 with tools of Red Hat 9: firewalld, SSSD, gawk, and bash as `/bin/sh`. */
export async function firewalldRoot(): Promise<string> {
  const commands = `${INSTALL} ${CLIENTS} firewalld gawk sssd-proxy libnss-sss
systemctl disable firewalld sssd $(cd /lib/systemd/system; echo sssd-*.socket)
ln -sf bash /bin/sh`;
  return await cachedRoot("firewalld", extendRoot(await debianRoot(), ["bookworm"], commands));
}
