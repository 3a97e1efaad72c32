/**
 * Bare servers with a real sshd, and a laptop whose key may log in to them.
 * @module
 */
import type { CommandResult } from "../process.ts";
import type { Container } from "./container.ts";
import { cachedRoot, debianRoot } from "./debian_root.ts";
import { bootHosts, type Hosts } from "./service_hosts.ts";

/** Copies the root `from` to `$1`, with sshd, sudo and a firewall. nginx and HAProxy wait in /repository. */
function buildScript(from: string): string {
  return `
set -eu
cp -a '${from}' "$1"
mount -t proc proc "$1/proc"
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -m 1 '/debian/$')
echo "deb $mirror bookworm main" >"$1/etc/apt/sources.list"
cp -L --remove-destination /etc/resolv.conf "$1/etc/"
printf '#!/bin/sh\\nexit 101\\n' | install /dev/stdin "$1/usr/sbin/policy-rc.d"
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
unset TMPDIR
chroot "$1" sh -euc '
  echo "APT::Install-Recommends false;" >/etc/apt/apt.conf.d/tests
  apt-get update -qq
  apt-get install -y -qq openssh-server sudo nftables openssl
  mkdir /repository && cd /repository
  apt-get download -qq $(apt-get -s install nginx haproxy | sed -n "s/^Inst \\([^ ]*\\) .*/\\1/p")
  for file in *%*; do [ ! -e "$file" ] || mv "$file" "$(echo "$file" | tr -d %)"; done
  apt-get clean
  rm -rf /var/lib/apt/lists/* /etc/apt/sources.list /usr/sbin/policy-rc.d
'`;
}

async function sshRoot(): Promise<string> {
  return await cachedRoot("ssh", buildScript(await debianRoot()));
}

/**
 * Boots hosts that know each other by name. The first is the laptop: its `ssh NAME` logs in to the
 * account `admin`, which may use sudo without a password. All can read `shared`.
 */
export async function bootSshHosts<const Names extends readonly string[]>(
  names: Names,
  shared: readonly string[] = [],
): Promise<Hosts<Names>> {
  await using starting = new AsyncDisposableStack();
  const hosts = starting.use(await bootHosts(names, shared, sshRoot));
  await allowLogins(hosts.all, names);
  starting.move();
  return hosts;
}

/** Starts sshd on the hosts of `bootHosts`, and lets the first of them log in to all. */
export async function allowLogins(
  all: readonly Container[],
  names: readonly string[],
): Promise<void> {
  const key = await all[0].sh(`mkdir -p ~/.ssh; ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
    echo 'User admin' >~/.ssh/config
    echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >~/.ssh/known_hosts
    cat ~/.ssh/id_ed25519.pub`);
  const addresses = names.map((name, index) => `192.0.2.${index + 1} ${name}`).join("\n");
  await Promise.all(all.map((host) =>
    host.sh(`echo '127.0.0.1 localhost\n${addresses}' >/etc/hosts
      useradd --create-home --shell /bin/bash admin; mkdir -p ~admin/.ssh ~root/.ssh
      echo '${key}' | tee ~admin/.ssh/authorized_keys >~root/.ssh/authorized_keys
      echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin
      systemctl start ssh`)
  ));
}

/** Types a line of shell in a folder of a host. It may fail. */
export function type(host: Container, directory: string, line: string): Promise<CommandResult> {
  return host.run({ program: "sh", args: ["-c", line], directory });
}
