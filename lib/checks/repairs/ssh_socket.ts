/**
 * Finds a change of sshd's `Port` or `ListenAddress` that has no effect. If `ssh.socket` starts sshd, as on Ubuntu,
 * systemd opens the addresses, and sshd ignores its own.
 * @module
 */
import type { Check } from "../../model/check.ts";
import type { ProbeContext } from "../probe_context.ts";
import { runScript } from "../probes/programs.ts";
import { TOOL_ENVIRONMENT } from "../writer/tools.ts";

const GENERATORS = ["/etc", "/usr/lib", "/lib"]
  .map((folder) => `${folder}/systemd/system-generators/sshd-socket-generator`);

/** Prints the active socket, its addresses and those of sshd. `-G` needs OpenSSH 9.3, and `-T` its directory. */
const SCRIPT = `${TOOL_ENVIRONMENT}
  for socket in ssh.socket sshd.socket; do
    systemctl -q is-active $socket || continue
    systemctl show -p Id,Listen $socket
    { sshd -G || { mkdir -p /run/sshd && sshd -T; }; } 2>/dev/null | grep -i '^listenaddress '
    break
  done`;

/** The addresses of sshd, such as `10.0.0.1:22`, or `*:22` for all addresses of the host. */
export interface SshAddresses {
  readonly socket: string;
  /** Those of the socket unit. */
  readonly open: readonly string[];
  /** Those of sshd_config. */
  readonly configured: readonly string[];
}

/** Whether a unit is the service of sshd, or its socket. */
export function isSshUnit(unit: string): boolean {
  return /^sshd?(?:\.service|\.socket)?$/.test(unit);
}

/**
 * Whether one of these units is a socket that a reload of systemd gives the addresses of sshd_config, as from Ubuntu
 * 24.04 on. Rejects with `HostError`.
 */
export async function hasGeneratedSocket(
  units: readonly string[],
  context: ProbeContext,
): Promise<boolean> {
  if (!units.some((unit) => isSshUnit(unit) && unit.endsWith(".socket"))) return false;
  const found = await Promise.all(GENERATORS.map((path) => context.host.fileStatus(path, context)));
  return found.some((status) => status?.type === "file");
}

/** Whether a check may give the socket other addresses, by its file or by its action. */
export function mayChangeSshSocket({ fields: { path }, action }: Check): boolean {
  return action !== undefined && /\bsshd?\.socket\b/.test(`${path} ${action}`);
}

/** Undefined if no socket listens for sshd, or if sshd does not print its settings. Rejects with `HostError`. */
export async function readSshAddresses(context: ProbeContext): Promise<SshAddresses | undefined> {
  const { stdout } = await runScript(SCRIPT, [], context);
  const list = (pattern: RegExp) => [
    ...new Set(stdout.match(pattern)?.map((it) => it.replace(/^(?:0\.0\.0\.0|\[::\]):/, "*:"))),
  ];
  const [socket] = list(/(?<=^Id=).+/gm);
  const configured = list(/(?<=^listenaddress )\S+/gim);
  if (socket === undefined || configured.length === 0) return undefined;
  return { socket, open: list(/(?<=^Listen=)\S+/gm), configured };
}

/** Describes an address that a change has added or removed in vain. A difference from before the change is no fault. */
export function findIgnoredAddress(
  before: SshAddresses,
  { socket, open, configured }: SshAddresses,
): string | undefined {
  const isOpen = (address: string) =>
    open.includes(address) || open.includes(address.replace(/.*:/, "*:"));
  const isIgnored = configured.some((it) => !before.configured.includes(it) && !isOpen(it)) ||
    before.configured.some((it) => !configured.includes(it) && open.includes(it));
  if (!isIgnored) return undefined;
  return `${socket} still listens on ${open.join(", ")}, and not on ${configured.join(", ")}; ` +
    "change its ListenStream too, as examples/roles/sshd.yaml does";
}
