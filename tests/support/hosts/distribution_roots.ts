/**
 * The roots of `deno task test:distributions`, beside that of Debian 12 (`debian_root.ts`). Each is
 * built once, and stays in the user's cache.
 * @module
 */
import { cachedRoot } from "./debian_root.ts";

function buildScript(suite: string, packages: readonly string[]): string {
  return `
set -eu
debootstrap --variant=minbase ${suite} "$1"
mount -t proc proc "$1/proc"
printf '%s\\n' force-unsafe-io 'path-exclude=/usr/share/doc/*' 'path-exclude=/usr/share/locale/*' \\
  >"$1/etc/dpkg/dpkg.cfg.d/tests"
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
unset TMPDIR
chroot "$1" sh -euc '
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends ${packages.join(" ")}
  apt-get clean
  rm -rf /var/lib/apt/lists/* /etc/apt/sources.list /etc/apt/sources.list.d/* /etc/dnf/libdnf5-plugins/*local*
'`;
}

/** The path of a root of Debian 13, with systemd 257. */
export function debian13Root(): Promise<string> {
  return cachedRoot("trixie", buildScript("trixie", ["systemd", "systemd-sysv", "dbus", "procps"]));
}

const UNSTABLE_PACKAGES = [
  ...["base-files", "dash", "bash", "coreutils", "sed", "grep", "mawk", "findutils", "util-linux"],
  ...["procps", "libc-bin", "diffutils", "tar", "gzip", "apt", "dpkg", "rpm", "createrepo-c"],
  ...["dnf5", "zypper"],
];

/** This machine's apt downloads the packages. They are only unpacked, so dpkg's database is empty. */
const unpackUnstable = (packages: readonly string[], beforeUpdate = "") => `
set -eu
root=$1 apt=$1/apt
mkdir -p "$apt/lists/partial" "$apt/cache/archives/partial" "$apt/parts"; : >"$apt/status"
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -m 1 '/debian/$')
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror sid main" >"$apt/sources.list"
set -- -qq -o Dir::Etc::SourceList="$apt/sources.list" -o Dir::Etc::SourceParts="$apt/parts" \\
  -o Dir::State::Lists="$apt/lists" -o Dir::Cache="$apt/cache" -o Dir::State::status="$apt/status" \\
  -o Dir::State::extended_states="$apt/marks"
${beforeUpdate}apt-get "$@" update
apt-get "$@" -y --download-only --no-install-recommends install ${packages.join(" ")}
cd "$root"
for each in bin sbin lib lib64; do mkdir -p usr/$each; ln -s usr/$each $each; done
for each in "$apt"/cache/archives/*.deb; do dpkg-deb --fsys-tarfile "$each" | tar x --keep-directory-symlink; done
rm -rf "$apt" etc/dnf/libdnf5-plugins/*local*
mkdir -p proc sys dev tmp run root var/tmp var/lib/dpkg/updates var/lib/dpkg/info
echo root:x:0:0::/root:/bin/sh >etc/passwd; echo root:x:0: >etc/group
echo force-unsafe-io >etc/dpkg/dpkg.cfg.d/tests
: >var/lib/dpkg/status
ln -s mawk usr/bin/awk; ln -sf dnf5 usr/bin/dnf
`;

/** The path of a root of Debian's unstable suite, with apt's new solver, dnf 5 and the newest zypper. */
export function unstableRoot(): Promise<string> {
  return cachedRoot("sid", unpackUnstable(UNSTABLE_PACKAGES));
}

/** Takes the systemd of Debian 13: a later one does not boot with version 1 of the control groups. */
const OLDER_SYSTEMD = `
sed 's/ sid / trixie /' "$apt/sources.list" >"$apt/parts/trixie.list"
printf '%s\\n' 'Package: src:systemd' 'Pin: release n=trixie' 'Pin-Priority: 990' >"$apt/preferences"
set -- "$@" -o Dir::Etc::Preferences="$apt/preferences"
`;

/** The path of such a root that also has systemd, Perl and the tools for accounts. */
export function bootingUnstableRoot(): Promise<string> {
  return cachedRoot("sid-systemd", unpackBooting([]));
}

/** The path of a root like that one, in which sshd starts at the boot. It has sudo, sudo-rs and tcsh. */
export function unstableServerRoot(): Promise<string> {
  const setUp = `
for kind in auth account session password; do echo "$kind required pam_unix.so" >etc/pam.d/common-$kind; done
cp usr/share/openssh/sshd_config etc/ssh/
ssh-keygen -q -t ed25519 -N '' -f etc/ssh/ssh_host_ed25519_key
mkdir -p etc/systemd/system/multi-user.target.wants
ln -s /usr/lib/systemd/system/ssh.service etc/systemd/system/multi-user.target.wants/`;
  const packages = ["openssh-server", "openssh-client", "sudo", "sudo-rs", "tcsh"];
  return cachedRoot("sid-sshd", unpackBooting(packages) + setUp);
}

function unpackBooting(packages: readonly string[]): string {
  const more = ["systemd", "systemd-sysv", "mount", "passwd", "login.defs", "perl-base"];
  const accounts = ": >etc/shadow; : >etc/gshadow; : >etc/machine-id; chroot . systemd-sysusers";
  return unpackUnstable([...UNSTABLE_PACKAGES, ...more, ...packages], OLDER_SYSTEMD) + accounts;
}
