/**
 * Reads the listening sockets of this host from procfs. It opens no connection.
 * @module
 */
import { ipFromBytes, isLoopback } from "../../base/address.ts";
import { HostError } from "../../base/errors.ts";
import type { ProbeContext } from "../check_type.ts";
import { runScript } from "./programs.ts";

/**
 * Prints protocol, address and port in hexadecimal digits, and inode of each socket that listens
 * (state 0A of TCP) or is not connected (07 of UDP).
 */
export const SOCKETS_SCRIPT = `
  cd /proc/net && [ -r tcp ] || exit
  for file in tcp tcp6 udp udp6; do
    [ ! -e $file ] || set -- "$@" $file
  done
  awk '
    (FILENAME ~ "tcp" && $4 == "0A") || (FILENAME ~ "udp" && $4 == "07") {
      print FILENAME (FILENAME ~ "6" ? "" : "4"), $2, $10
    }' "$@"
`;

/** Prints the inodes of the sockets that the processes in the control group of the unit `$1` have open. */
const UNIT_SCRIPT = `
  for process in /proc/[0-9]*; do
    while IFS= read -r group; do
      case $group/ in *"/$1/"*) echo "$process/fd"; break ;; esac
    done 2>/dev/null <"$process/cgroup"
  done | xargs -r ls -l 2>/dev/null | sed -n 's/.* -> socket:.\\([0-9]*\\).$/\\1/p'
`;

/** Ports that are listened on, such as `443/tcp`. Each is listed again with its family, as `443/tcp4` or `443/tcp6`. */
export interface UnitPorts {
  /** Those of one unit, on an address other than loopback. */
  readonly own: readonly string[];
  /** Those of any program, on such an address and on loopback. */
  readonly outside: readonly string[];
  readonly loopback: readonly string[];
}

/** Reads the ports of a systemd service, and of its host. Rejects with `HostError`. */
export async function readUnitPorts(unit: string, context: ProbeContext): Promise<UnitPorts> {
  const { code, stdout } = await runScript(SOCKETS_SCRIPT, [], context);
  if (code !== 0) throw new HostError("/proc/net cannot be read");
  const inodes = new Set((await runScript(UNIT_SCRIPT, [unit], context)).stdout.split("\n"));
  const own = new Set<string>();
  const outside = new Set<string>();
  const loopback = new Set<string>();
  const lines = stdout.matchAll(/^(tcp|udp)\d ([0-9A-F]+):([0-9A-F]+) (\d+)$/gm);
  for (const [, protocol, address = "", digits = "", inode = ""] of lines) {
    const port = `${parseInt(digits, 16)}/${protocol}`;
    const ip = parseKernelAddress(address);
    const isOutside = !isLoopback(ip);
    for (const name of [port, `${port}${ip.includes(":") ? 6 : 4}`]) {
      (isOutside ? outside : loopback).add(name);
      if (isOutside && inodes.has(inode)) own.add(name);
    }
  }
  return { own: [...own], outside: [...outside], loopback: [...loopback] };
}

/** Parses an address of /proc/net, which consists of numbers of 32 bits, each in the byte order of the machine. */
export function parseKernelAddress(digits: string): string {
  const numbers = digits.match(/.{8}/g)?.map((each) => parseInt(each, 16)) ?? [];
  return ipFromBytes(new Uint8Array(Uint32Array.from(numbers).buffer));
}
