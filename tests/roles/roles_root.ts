/**
 * A bare Debian 12 for the roles of examples/roles. It has none of their programs, but a local
 * repository with the real packages.
 * @module
 */
import { cachedRoot } from "../support/hosts/debian_root.ts";

/** systemd, what the tests use as clients, and dnf. */
const INSTALLED = [
  ...["systemd", "systemd-sysv", "dbus", "procps", "iproute2", "curl", "openssl", "openssh-client"],
  ...["python3", "apt-utils", "rpm", "createrepo-c", "dnf"],
];
const OFFERED = ["nginx", "openssh-server", "sudo", "postgresql", "nftables"];

const BUILD = `
set -eu
debootstrap --variant=minbase bookworm "$1"
mount -t proc proc "$1/proc"
printf '%s\\n' force-unsafe-io 'path-exclude=/usr/share/doc/*' >"$1/etc/dpkg/dpkg.cfg.d/tests"
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
unset TMPDIR
chroot "$1" sh -euc '
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends ${INSTALLED.join(" ")}
  apt-get clean
  apt-get install -y -qq --no-install-recommends --download-only ${OFFERED.join(" ")}
  mkdir /opt/debs && cd /opt/debs && mv /var/cache/apt/archives/*.deb .
  apt-ftparchive packages . >Packages
  rm -rf /var/lib/apt/lists/*
  echo "deb [trusted=yes] file:/opt/debs ./" >/etc/apt/sources.list
'`;

/** The path of the root, which nobody may change. The first call takes about two minutes. */
export function rolesRoot(): Promise<string> {
  return cachedRoot("roles", BUILD);
}

/** What the recipes use, and the tests as their clients. Pebble is an ACME server for tests. */
const FURTHER_INSTALLED = ["git", "cron", "certbot", "pebble", "ansible-core", "busybox-static"];
const FURTHER_OFFERED = ["ufw", "mariadb-server", "podman", "crun"];

/** The path of that root with the packages of the other roles and of the recipes. */
export async function furtherRolesRoot(): Promise<string> {
  return await cachedRoot(
    "further-roles",
    `
set -eu
cp -a '${await rolesRoot()}' "$1"
mount -t proc proc "$1/proc"
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -m 1 '/debian/$')
echo "deb $mirror bookworm main" >"$1/etc/apt/sources.list"
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
unset TMPDIR
chroot "$1" sh -euc '
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends ${FURTHER_INSTALLED.join(" ")}
  apt-get clean
  apt-get install -y -qq --no-install-recommends --download-only ${FURTHER_OFFERED.join(" ")}
  cd /opt/debs && mv /var/cache/apt/archives/*.deb .
  apt-ftparchive packages . >Packages
  rm -rf /var/lib/apt/lists/*
  echo "deb [trusted=yes] file:/opt/debs ./" >/etc/apt/sources.list
'`,
  );
}
