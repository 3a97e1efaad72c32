/**
 * A Debian root file system with systemd and the package managers of other distributions. It is
 * built once by debootstrap and stays in the user's cache; `container.ts` runs throwaway copies.
 * @module
 */
import { join } from "@std/path";
import { createHash } from "node:crypto";
import { mustRun } from "../process.ts";
import { testCache } from "../test_cache.ts";

const PACKAGES = [
  ...["systemd", "systemd-sysv", "dbus", "procps", "libnss-extrausers", "needrestart", "curl"],
  ...["rpm", "createrepo-c", "dnf", "zypper", "pacman-package-manager"],
  ...["python3-dateutil", "python3-dbus"], // for dnf-plugins-core
];

/** Packages that conflict with others, or need many. They wait in /opt/debs for `unpack`. */
const DOWNLOADS = [
  ...["openrc", "librc1", "libeinfo1", "dnf-plugins-core", "makepkg"],
  ...["nginx", "nginx-common"],
];

/** Builds the root in `$1`, with a mount namespace of its own. */
const BUILD = `
set -eu
debootstrap --variant=minbase bookworm "$1"
mount -t proc proc "$1/proc"
printf '%s\\n' force-unsafe-io 'path-exclude=/usr/share/doc/*' 'path-exclude=/usr/share/locale/*' \\
  >"$1/etc/dpkg/dpkg.cfg.d/tests"
printf '#!/bin/sh\\nexit 101\\n' >"$1/usr/sbin/policy-rc.d"
chmod +x "$1/usr/sbin/policy-rc.d"
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
unset TMPDIR
chroot "$1" sh -euc '
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends ${PACKAGES.join(" ")}
  mkdir /opt/debs && cd /opt/debs && apt-get download -qq ${DOWNLOADS.join(" ")}
  apt-get clean
  rm -rf /var/lib/apt/lists/* /etc/apt/sources.list /usr/sbin/policy-rc.d
'`;

/** The path of the root, which nobody may change. The first call takes about two minutes. */
export function debianRoot(): Promise<string> {
  return cachedRoot("debian", BUILD);
}

/** The path of the root that a script builds in `$1`. It is built again if the script changes. */
export async function cachedRoot(name: string, build: string): Promise<string> {
  const digest = createHash("sha256").update(build).digest("hex").slice(0, 12);
  const root = join(testCache(), `${name}-${digest}`);
  // Test files run in parallel: one builds and the others wait.
  using lock = await Deno.open(join(testCache(), `${name}.lock`), { create: true, write: true });
  await lock.lock(true);
  if (await Deno.stat(root).then(() => true, () => false)) return root;
  const unfinished = `${root}.part`;
  await mustRun({ program: "rm", args: ["-rf", "--one-file-system", unfinished] });
  await mustRun(
    {
      program: "unshare",
      args: ["--mount", "--pid", "--fork", "--kill-child", "sh", "-c", build, "sh", unfinished],
      // The temporary folder of the tests does not exist in the root.
      environment: { TMPDIR: "/tmp" },
    },
    { timeoutMs: 1_500_000 },
  );
  await Deno.rename(unfinished, root);
  return root;
}

/** Shell commands that unpack some of the `DOWNLOADS` in a container. */
export function unpack(...names: readonly string[]): string {
  return `
    for name in ${names.join(" ")}; do
      dpkg-deb --fsys-tarfile /opt/debs/"$name"_*.deb | tar x --keep-directory-symlink -C /
    done
  `;
}
