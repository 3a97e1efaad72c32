import { assertEquals, assertRejects } from "@std/assert";
import { AddressError, UsageError } from "../../base/errors.ts";
import type { Address, Network } from "../../base/platform/runtime.ts";
import type { HostPort } from "../../base/address.ts";
import { bindAll } from "./bind.ts";
import type { NodeSettings } from "./settings.ts";

const SETTINGS: NodeSettings = {
  bind: { hostname: "127.0.0.1", port: 3505 },
  clientBind: undefined,
  gossipGroup: 5,
  peers: [],
  label: "",
  tags: new Map(),
  advertiseIntervalMs: 20_000,
};

/** A host whose sockets are entries of `open`; `taken` are ports that others use. */
class FakeNetwork implements Network {
  readonly open = new Set<string>();
  readonly taken = new Set<string>();
  interfaces: string[] = ["127.0.0.1"];
  freePorts = [40_001, 40_002, 40_003];
  hasIpv6 = true;
  /** Whether IPv6 sockets do not accept IPv4. */
  ipv6Only = false;
  routed: string[] = [];

  listenDatagrams(local: Address) {
    const socket = this.#bind("udp", local);
    return { ...socket, send() {}, receive: () => Promise.resolve(undefined) };
  }
  listenStreams(local: Address) {
    return { ...this.#bind("tcp", local), accept: () => Promise.resolve(undefined) };
  }
  connect(): Promise<never> {
    return Promise.reject(new Error("not here"));
  }
  resolve(hostname: string): Promise<string[]> {
    if (hostname === "localhost") return Promise.resolve(["127.0.0.1"]);
    if (/^[\d.:]+$/.test(hostname)) return Promise.resolve([hostname]);
    return Promise.reject(new AddressError(`cannot resolve the name "${hostname}"`));
  }
  interfaceAddresses(): string[] {
    return this.interfaces;
  }
  defaultRouteAddresses(): string[] {
    return this.routed;
  }

  #bind(transport: string, local: Address): { local: Address; close: () => void } {
    if (local.host.includes(":") && !this.hasIpv6) throw new AddressError("no IPv6 here");
    const port = local.port === 0 ? this.freePorts.shift() ?? 0 : local.port;
    const isSeparate = this.ipv6Only && local.host.includes(":");
    const key = `${transport}${isSeparate ? "6" : ""}/${port}`;
    if (this.open.has(key)) throw new AddressError(`cannot listen on ${key}: in use`);
    if (this.taken.has(key)) throw new AddressError(`cannot listen on ${key}: in use`);
    this.open.add(key);
    return { local: { host: local.host, port }, close: () => void this.open.delete(key) };
  }
}

const ADVERTISED: readonly {
  name: string;
  bind: HostPort;
  advertise?: HostPort;
  interfaces?: string[];
  routed?: string[];
  hasIpv6?: boolean;
  expected: Address;
}[] = [
  {
    name: "a bound address is its own",
    bind: { hostname: "192.0.2.5", port: 3505 },
    expected: { host: "192.0.2.5", port: 3505 },
  },
  {
    name: "loopback is its own",
    bind: { hostname: "localhost", port: 2000 },
    expected: { host: "127.0.0.1", port: 2000 },
  },
  {
    name: "all interfaces: loopback as long as there is no other address",
    bind: { hostname: "", port: 3505 },
    interfaces: ["127.0.0.1", "::1", "fe80::1"],
    expected: { host: "127.0.0.1", port: 3505 },
  },
  {
    name: "all interfaces: the first private one wins over a public one before it",
    bind: { hostname: "", port: 3505 },
    interfaces: ["127.0.0.1", "203.0.113.9", "10.0.0.7", "192.168.1.1", "::1"],
    expected: { host: "10.0.0.7", port: 3505 },
  },
  {
    name: "all interfaces: without a private one, the first that is not loopback",
    bind: { hostname: "", port: 3505 },
    interfaces: ["127.0.0.1", "203.0.113.9", "203.0.113.10"],
    expected: { host: "203.0.113.9", port: 3505 },
  },
  {
    name: "link-local addresses are passed over",
    bind: { hostname: "", port: 3505 },
    interfaces: ["fe80::1", "169.254.3.4", "fd00::2"],
    expected: { host: "fd00::2", port: 3505 },
  },
  {
    name: "IPv4 goes first among private ones",
    bind: { hostname: "", port: 3505 },
    interfaces: ["fd00::2", "172.16.0.9"],
    expected: { host: "172.16.0.9", port: 3505 },
  },
  {
    name: "bound to IPv4 alone, IPv6 is not advertised",
    bind: { hostname: "0.0.0.0", port: 3505 },
    interfaces: ["fd00::2", "203.0.113.9"],
    expected: { host: "203.0.113.9", port: 3505 },
  },
  {
    name: "a host without IPv6 takes the IPv4 wildcard",
    bind: { hostname: "", port: 3505 },
    interfaces: ["10.0.0.7"],
    hasIpv6: false,
    expected: { host: "10.0.0.7", port: 3505 },
  },
  {
    name: "the default route's interface wins, whatever the kind of its address",
    bind: { hostname: "", port: 3505 },
    interfaces: ["172.17.0.1", "203.0.113.9"],
    routed: ["203.0.113.9"],
    expected: { host: "203.0.113.9", port: 3505 },
  },
  {
    name: "a default route of IPv6 alone, and a link-local address on it",
    bind: { hostname: "", port: 3505 },
    interfaces: ["172.17.0.1", "fe80::1", "2001:db8::5"],
    routed: ["fe80::1", "2001:db8::5"],
    expected: { host: "2001:db8::5", port: 3505 },
  },
  {
    name: "a default route of IPv6 is of no use to a node that listens on IPv4 only",
    bind: { hostname: "0.0.0.0", port: 3505 },
    interfaces: ["10.0.0.7", "2001:db8::5"],
    routed: ["2001:db8::5"],
    expected: { host: "10.0.0.7", port: 3505 },
  },
  {
    name: "-advertise wins",
    bind: { hostname: "", port: 3505 },
    advertise: { hostname: "198.51.100.1", port: 99 },
    expected: { host: "198.51.100.1", port: 99 },
  },
];

for (const { name, bind, advertise, interfaces, routed, hasIpv6, expected } of ADVERTISED) {
  Deno.test(`advertised address: ${name}`, async () => {
    const network = new FakeNetwork();
    network.interfaces = interfaces ?? network.interfaces;
    network.routed = routed ?? [];
    network.hasIpv6 = hasIpv6 ?? true;
    const settings = { ...SETTINGS, bind, ...(advertise ? { advertise } : {}) };
    assertEquals((await bindAll(network, settings)).address, expected);
  });
}

const REFUSED: readonly {
  name: string;
  settings: Partial<NodeSettings>;
  taken?: string[];
  error?: typeof UsageError;
  expected: string;
}[] = [
  {
    name: "a wildcard as the advertised address",
    settings: { advertise: { hostname: "0.0.0.0", port: 1 } },
    expected: "-advertise 0.0.0.0:1",
  },
  {
    name: "a UDP port in use",
    settings: {},
    taken: ["udp/3505"],
    expected: "cannot listen on udp/3505: in use: give another address or port with -bind",
  },
  { name: "a TCP port in use", settings: {}, taken: ["tcp/3505"], expected: "with -bind" },
  {
    name: "a client port in use",
    settings: { clientBind: { hostname: "127.0.0.1", port: 5924 } },
    taken: ["tcp/5924"],
    expected: "with -cli-bind",
  },
  {
    name: "a name that is not found",
    settings: { bind: { hostname: "nowhere", port: 3505 } },
    error: UsageError,
    expected: 'flag -bind: cannot resolve the name "nowhere"',
  },
];

for (const { name, settings, taken, error = AddressError, expected } of REFUSED) {
  Deno.test(`refused, and nothing left open: ${name}`, async () => {
    const network = new FakeNetwork();
    for (const port of taken ?? []) network.taken.add(port);
    await assertRejects(
      () => bindAll(network, { ...SETTINGS, ...settings }),
      error,
      expected,
    );
    assertEquals([...network.open], []);
  });
}

Deno.test("port 0 is a port that UDP and TCP both have free", async () => {
  const network = new FakeNetwork();
  network.taken.add("tcp/40001").add("udp/40002");
  network.freePorts = [40_001, 40_003];
  const settings = { ...SETTINGS, bind: { hostname: "127.0.0.1", port: 0 } };
  const { address } = await bindAll(network, settings);
  assertEquals(address, { host: "127.0.0.1", port: 40_003 });
  assertEquals([...network.open], ["udp/40003", "tcp/40003"]);
});

Deno.test("all interfaces: one socket for both families, or one for each if IPv6 does not accept IPv4", async () => {
  const settings = {
    ...SETTINGS,
    bind: { hostname: "", port: 3505 },
    clientBind: { hostname: "", port: 5924 },
    advertise: { hostname: "192.0.2.1", port: 1 },
  };
  const network = new FakeNetwork();
  const { sockets } = await bindAll(network, settings);
  assertEquals(sockets.datagrams.local, { host: "::", port: 3505 });
  assertEquals([...network.open].sort(), ["tcp/3505", "tcp/5924", "udp/3505"]);
  const separate = new FakeNetwork();
  separate.ipv6Only = true;
  const bound = await bindAll(separate, settings);
  assertEquals(bound.sockets.streams.local, { host: "::", port: 3505 });
  assertEquals([...separate.open].sort(), [
    ...["tcp/3505", "tcp/5924", "tcp6/3505", "tcp6/5924", "udp/3505", "udp6/3505"],
  ]);
  bound.sockets.datagrams.close();
  bound.sockets.streams.close();
  bound.clients?.close();
  assertEquals([...separate.open], []);
});

Deno.test("if IPv6 does not accept IPv4, a port that IPv4 has not free is an error", async () => {
  const network = new FakeNetwork();
  network.ipv6Only = true;
  network.taken.add("udp/3505");
  await assertRejects(
    () => bindAll(network, { ...SETTINGS, bind: { hostname: "", port: 3505 } }),
    AddressError,
    "udp/3505: in use: give another address or port with -bind",
  );
  assertEquals([...network.open], []);
});
