/**
 * Debian 12, and imitations of Ubuntu 24.04 and Red Hat 9 on it. An imitation has Debian's programs with the
 * units and defaults of the other distribution. It has neither SELinux nor AppArmor.
 * @module
 */
import type { Container } from "../support/hosts/container.ts";
import { BECOME_RED_HAT } from "./red_hat.ts";

/**
 * A socket starts sshd, and a generator gives it the addresses of sshd_config. cloud-init allows passwords.
 * The unit ufw is active although ufw is disabled.
 */
const BECOME_UBUNTU = `
  rm /etc/os-release
  printf '%s\\n' ID=ubuntu ID_LIKE=debian VERSION_ID=24.04 VERSION_CODENAME=noble >/etc/os-release
  dpkg-divert --quiet --no-rename /lib/systemd/system/ssh.socket
  printf '%s\\n' '[Unit]' 'Before=sockets.target ssh.service' '[Socket]' ListenStream=0.0.0.0:22 \\
    'ListenStream=[::]:22' BindIPv6Only=ipv6-only Accept=no FreeBind=yes \\
    '[Install]' WantedBy=sockets.target RequiredBy=ssh.service >/lib/systemd/system/ssh.socket
  install /dev/stdin /lib/systemd/system-generators/sshd-socket-generator <<'END'
#!/bin/sh
ports=$(cat /etc/ssh/sshd_config /etc/ssh/sshd_config.d/*.conf | sed -n 's/^Port //p')
[ -n "$ports" ] && mkdir -p "$1/ssh.socket.d" || exit 0
exec >"$1/ssh.socket.d/addresses.conf"
printf '[Socket]\\nListenStream=\\n'
for port in $ports; do printf 'ListenStream=%s\\n' "0.0.0.0:$port" "[::]:$port"; done
END
  install /dev/stdin /use-ssh-socket <<'END'
#!/bin/sh -e
[ -e /usr/sbin/sshd ] || exit 0
rm /etc/apt/apt.conf.d/ssh-socket
systemctl -q disable --now ssh.service
systemctl -q enable --now ssh.socket
END
  echo 'DPkg::Post-Invoke { "/use-ssh-socket"; };' >/etc/apt/apt.conf.d/ssh-socket
  mkdir -p /etc/ssh/sshd_config.d
  echo 'PasswordAuthentication yes' >/etc/ssh/sshd_config.d/50-cloud-init.conf
  systemd-run -q --unit=ufw --remain-after-exit true
`;

/** Shell commands that install packages by hand, in any profile. */
export function install(packages: string): string {
  return `if [ -e /usr/bin/apt-get ]; then
    apt-get update -qq; apt-get install -y -qq --no-install-recommends ${packages}
  else dnf install -qy ${packages}; fi >/dev/null 2>&1`;
}

/** Shell commands for a container of `rolesRoot`, to run before its daemon starts. */
export const PROFILES = { Debian: "", Ubuntu: BECOME_UBUNTU, "Red Hat": BECOME_RED_HAT };

/** The addresses at which the client of `addClient` reaches the host. */
export const ADDRESSES = ["192.0.2.1", "2001:db8:2::1"];
/** The networks of that client. */
export const NETWORKS = ["192.0.2.0/24", "2001:db8:2::/64"];
/** The prefix of a shell command that runs on that client. */
export const OUTSIDE = "nsenter --net=/run/netns/client";

/** Gives a host a neighbour: a network namespace at 192.0.SUBNET.2 and 2001:db8:SUBNET::2. A reboot ends it. */
export async function addClient(host: Container, name = "client", subnet = 2): Promise<void> {
  await host.sh(`ip netns add ${name}; far="nsenter --net=/run/netns/${name}"
    ip link add ${name} type veth peer eth0 netns ${name}
    ip address add 192.0.${subnet}.1/24 dev ${name}; $far ip address add 192.0.${subnet}.2/24 dev eth0
    ip address add 2001:db8:${subnet}::1/64 dev ${name} nodad
    $far ip address add 2001:db8:${subnet}::2/64 dev eth0 nodad
    ip link set ${name} up; $far ip link set eth0 up; $far ip link set lo up
    $far ip route add default via 192.0.${subnet}.1; $far ip route add default via 2001:db8:${subnet}::1
    while { ip address; $far ip address; } | grep -q tentative; do sleep 0.2; done`);
}

/** Runs a command on the client once for each of `ADDRESSES`, as `$address`, or as `$host` for a URL. */
export function askFromOutside(host: Container, command: string): Promise<string[]> {
  return Promise.all(
    ADDRESSES.map((address) =>
      host.sh(`address=${address} host='${address.includes(":") ? `[${address}]` : address}'
      ${OUTSIDE} ${command}`)
    ),
  );
}

/** Lets Podman run inside a container. */
export const CONFIGURE_PODMAN = `mkdir -p /etc/containers; cd /etc/containers
  printf '[storage]\\ndriver="vfs"\\nrunroot="/run/containers"\\ngraphroot="/var/lib/containers/storage"\\n' >storage.conf
  printf '[containers]\\nkeyring=false\\ndefault_sysctls=[]\\ndefault_ulimits=[]\\n' >containers.conf`;

/** Shell commands that install Podman. Inside a container, it has no overlay, keyring or cgroups of its own. */
export const INSTALL_PODMAN = `${CONFIGURE_PODMAN}\n${install("podman crun")}`;
