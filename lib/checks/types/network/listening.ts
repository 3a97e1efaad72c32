/**
 * Check type `listening`: a TCP or UDP port of this machine on which a program listens.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import {
  type CheckType,
  defineCheckType,
  optional,
  type ProbeContext,
  required,
  withDefault,
} from "../../check_type.ts";
import { BOOLEAN, choice, LIST_MATCHER } from "../../fields/kinds.ts";
import { ofNames } from "../../matching/name_matchers.ts";
import { judge } from "../../matching/observed.ts";
import { runScript } from "../../probes/programs.ts";
import { PORT_NUMBER } from "../../probes/service.ts";
import { parseKernelAddress, SOCKETS_SCRIPT } from "../../probes/sockets.ts";

/** Prints a process id and the inode of a socket for each socket that a process has open. */
const OWNERS_SCRIPT = `
  ls -l /proc/[0-9]*/fd 2>/dev/null | awk '
    /^\\/proc\\// { split($0, parts, "/"); pid = parts[3] }
    / -> socket:\\[[0-9]+\\]$/ { split($NF, parts, /[][]/); print pid, parts[2] }'
`;

/** A socket that listens. */
interface Socket {
  readonly address: string;
  readonly inode: string;
}

/** The definition of `listening`. */
export const LISTENING: CheckType = defineCheckType({
  name: "listening",
  summary: "Passes if a program on this host listens on the port. The check does not open a " +
    "connection, so it is not affected by a firewall and leaves no trace in logs. To " +
    "test a connection, use the type `port`.",
  fields: {
    port: required(PORT_NUMBER, "Number of the port."),
    protocol: withDefault(choice("tcp", "udp", "tcp4", "tcp6", "udp4", "udp6"), {
      summary: "tcp or udp. To check only IPv4 or only IPv6 sockets, use tcp4, tcp6, udp4 or udp6.",
      default: "tcp",
    }),
    address: optional(
      ofNames(LIST_MATCHER),
      "Local addresses on which the port must be open. Other addresses are allowed. " +
        "0.0.0.0 means all IPv4 addresses. The address :: means all IPv6 addresses and, for " +
        "most programs, all IPv4 addresses too.",
    ),
    process: optional(
      LIST_MATCHER,
      "Names of the programs that must listen on the port, as `ps -o comm` shows them. " +
        "The check must run as root to see the programs of other users.",
    ),
    absent: withDefault(BOOLEAN, {
      summary: "If true, the check passes if nothing listens on the port.",
      default: false,
    }),
  },
  readsFiles: () => false,
  runs: { program: "own" },
  isLookup: ({ process }) => process === undefined,
  addition: {
    fieldsOf(named) {
      const [, protocol, port] = /^(tcp|udp):(.*)$/.exec(named) ?? [, , named];
      return { port: Number(port), ...(protocol !== undefined && { protocol }) };
    },
    observed: ["address"],
    missing: { absent: true },
  },
  comparedWith: { tools: ["ss of iproute2 6.1"] },
  example: { port: 5432, address: { "consist-of": ["127.0.0.1"] }, process: "postgres" },
  async probe({ port, protocol, address, process, absent }, context) {
    const sockets = await socketsOn({ port, protocol }, context);
    return await judge({
      subject: `a listener on ${protocol} port ${port}`,
      exists: sockets.length > 0,
      absent,
      attributes: [
        {
          name: "address",
          expected: address,
          read: () => [...new Set(sockets.map((socket) => socket.address))],
        },
        { name: "process", expected: process, read: () => programsOf(sockets, context) },
      ],
    });
  },
});

async function socketsOn(
  { port, protocol }: { readonly port: number; readonly protocol: string },
  context: ProbeContext,
): Promise<Socket[]> {
  const { code, stdout: output } = await runScript(SOCKETS_SCRIPT, [], context);
  if (code !== 0) throw new HostError("/proc/net cannot be read; this type needs Linux procfs");
  const digits = port.toString(16).toUpperCase().padStart(4, "0");
  if (!output.includes(`:${digits} `)) return [];
  const lines = output.matchAll(new RegExp(`^${protocol}\\d? ([0-9A-F]+):${digits} (\\d+)$`, "gm"));
  return Array.from(lines, ([, address = "", inode = ""]) => ({
    address: parseKernelAddress(address),
    inode,
  }));
}

/** The names of the programs that have one of the sockets open. Rejects with `HostError`. */
async function programsOf(sockets: readonly Socket[], context: ProbeContext): Promise<string[]> {
  const { stdout: output } = await runScript(OWNERS_SCRIPT, [], context);
  const pids = sockets.flatMap(({ inode }) =>
    Array.from(output.matchAll(new RegExp(`^(\\d+) ${inode}$`, "gm")), ([, pid]) => Number(pid))
  );
  const { processes } = await context.host.processes(context);
  const names = processes.filter(({ pid }) => pids.includes(pid)).map(({ name }) => name);
  if (names.length > 0) return [...new Set(names)];
  throw new HostError("the process that listens is not visible; that needs root for other users");
}
