/**
 * Check type `interface`: a network interface of the machine.
 * @module
 */
import { HostError, UsageError } from "../../../base/errors.ts";
import { quote } from "../../../base/quote.ts";
import {
  type CheckType,
  defineCheckType,
  optional,
  type ProbeContext,
  required,
  withDefault,
} from "../../check_type.ts";
import {
  BOOLEAN,
  BOOLEAN_MATCHER,
  type Kind,
  LIST_MATCHER,
  MATCHER,
  NAME,
} from "../../fields/kinds.ts";
import { ofNames } from "../../matching/name_matchers.ts";
import { flagCode, judge } from "../../matching/observed.ts";
import { runScript } from "../../probes/programs.ts";

const MISSING = 3;
/** Prints the flags in hexadecimal, the state and the MTU. Exits with 1 if sysfs is not mounted. */
const STATUS_SCRIPT = `
  [ -d /sys/class/net/lo ] || exit 1
  cd "/sys/class/net/$1" 2>/dev/null || exit ${MISSING}
  cat flags operstate mtu
`;
const ADDRESSES_SCRIPT = 'ip -o addr show dev "$1"';

/** `IFF_UP` of netdevice(7). */
const UP_FLAG = 1;

const INTERFACE_NAME: Kind<string> = {
  name: "name",
  schema: { type: "string", pattern: "^[^\\s/]{1,15}$" },
  read(value) {
    const name = NAME.read(value);
    if (/^[^\s/]{1,15}$/.test(name) && name !== "." && name !== "..") return name;
    throw new UsageError(`is ${quote(name)}; expected a name of at most 15 bytes such as "eth0"`);
  },
};

/** The definition of `interface`. */
export const INTERFACE: CheckType = defineCheckType({
  name: "interface",
  summary: "Passes if the network interface exists and has all the given attributes.",
  fields: {
    name: required(INTERFACE_NAME, "Name of the interface."),
    up: optional(BOOLEAN_MATCHER, "Whether the interface is up and has a link."),
    mtu: optional(MATCHER, 'The MTU in bytes, such as 1500 or {"ge": 9000}.'),
    addresses: optional(
      ofNames(LIST_MATCHER),
      "Addresses that the interface must have, with their prefix length, such as " +
        "10.0.0.5/24. Other addresses are allowed. Requires `ip` from iproute2 or BusyBox.",
    ),
    absent: withDefault(BOOLEAN, {
      summary: "If true, the check passes if there is no such interface.",
      default: false,
    }),
  },
  readsFiles: () => false,
  runs: { program: "own" },
  addition: {
    fieldsOf: (name) => ({ name }),
    observed: ["up", "mtu", "addresses"],
    missing: { absent: true },
  },
  comparedWith: { tools: ["ip of iproute2 6.1"], notTried: ["ip of BusyBox"] },
  example: { name: "eth0", up: true, addresses: { "contain-element": { "have-prefix": "10." } } },
  async probe({ name, up, mtu, addresses, absent }, context) {
    const args = [name];
    const { code, stdout: output } = await runScript(STATUS_SCRIPT, args, context);
    const [flags = "", state = "", size = ""] = output.split("\n");
    if (code !== MISSING && (code !== 0 || size === "")) {
      throw new HostError(`/sys/class/net/${name} cannot be read`);
    }
    const isOn = Number(flags) % 2 === UP_FLAG;
    // Virtual interfaces such as lo do not know whether they have a link.
    const isUp = isOn && ["up", "unknown"].includes(state);
    const note = isOn ? state : "switched off";
    return await judge({
      subject: `interface ${name}`,
      exists: code !== MISSING,
      absent,
      attributes: [
        {
          name: "up",
          expected: up,
          read: () => isUp,
          text: () => `${isUp} (${note})`,
          code: flagCode(`interface ${name}`, "up", isUp ? undefined : note),
        },
        { name: "mtu", expected: mtu, read: () => Number(size) },
        { name: "addresses", expected: addresses, read: () => addressesOf(name, context) },
      ],
    });
  },
});

async function addressesOf(name: string, context: ProbeContext): Promise<string[]> {
  const { host } = context;
  const { code, output } = await host.inspect(ADDRESSES_SCRIPT, { ...context, args: [name] });
  if (code !== 0) {
    throw new HostError(`the addresses of ${name} are not known; install ip from iproute2`);
  }
  const found = output.matchAll(/ inet6? ([0-9a-f.:]+)(?: peer [0-9a-f.:]+)?(\/\d+)?/g);
  return Array.from(found, ([, address, prefix = ""]) => `${address}${prefix}`);
}
