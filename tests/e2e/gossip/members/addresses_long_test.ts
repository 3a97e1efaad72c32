/** Addresses of real machines: seeds that move, container bridges, IPv6, DHCP, suspension. */
import { assertEquals } from "@std/assert";
import { TestCluster } from "../../../support/cluster.ts";
import { freePort } from "../../../support/free_port.ts";
import { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import { missingForHook, withCode } from "../../../support/faults/hooked_node.ts";
import {
  inNetworkOf,
  inOwnNetwork,
  missingForHostView,
  withFileAt,
} from "../../../support/hosts/host_view.ts";
import { missingForNetwork, TestNetwork } from "../../../support/hosts/namespaces.ts";
import { eventually, mustRun, runCommand } from "../../../support/process.ts";
import { commandOf } from "../../../support/programs.ts";
import { inTemporaryFolder } from "../../../support/temporary_folder.ts";

const missing = await missingForHostView();
const noView = { ignore: missing !== undefined };
const because = missing === undefined ? "" : ` (skipped, this machine lacks ${missing})`;
const missingNetwork = await missingForNetwork();

/** What a daemon in a network of its own advertises. */
async function advertised(setup: string, bind = ":3505"): Promise<string> {
  await using node = await GossipcheckNode.start({ name: "a", bind, wrap: inOwnNetwork(setup) });
  return node.address;
}

const DOCKER = `
  ip link add docker0 type veth peer name container
  ip address add 172.17.0.1/16 dev docker0
  ip link set docker0 up; ip link set container up`;
const ETHERNET = `
  ip link add eth0 type veth peer name router
  ip link set eth0 up; ip link set router up`;

Deno.test({
  name: `the advertised address is that of the default route's interface${because}`,
  ...noView,
}, async () => {
  const via = (address: string, gateway: string) =>
    `${DOCKER}\n${ETHERNET}\nip address add ${address} dev eth0\n` +
    `ip route add default via ${gateway} dev eth0`;
  assertEquals(await advertised(via("203.0.113.5/24", "203.0.113.1")), "203.0.113.5:3505");
  assertEquals(await advertised(via("100.64.7.7/24", "100.64.7.1")), "100.64.7.7:3505");
  const docker = `ip route add default via 172.17.0.9 dev docker0 metric 500`;
  assertEquals(
    await advertised(`${via("203.0.113.5/24", "203.0.113.1")}\n${docker}`),
    "203.0.113.5:3505",
  );
  // Without a default route a bridge to containers is the last choice.
  const isolated = `${DOCKER}\n${ETHERNET}\nip address add 10.1.2.3/24 dev eth0`;
  assertEquals(await advertised(isolated), "10.1.2.3:3505");
  const ipv6 = `${DOCKER}\n${ETHERNET}\nip -6 address add 2001:db8::5/64 dev eth0 nodad\n` +
    "ip -6 route add default via 2001:db8::1 dev eth0";
  assertEquals(await advertised(ipv6), "[2001:db8::5]:3505");
});

Deno.test({
  name:
    `a daemon starts before its host has a network, and publishes the address that it gets${because}`,
  ...noView,
}, async () => {
  const wrap = inOwnNetwork("");
  await using node = await GossipcheckNode.start({ name: "early", bind: ":3505", wrap });
  assertEquals(node.address, "127.0.0.1:3505");
  const setup = `${DOCKER}\n${ETHERNET}\nip address add 203.0.113.5/24 dev eth0`;
  await mustRun(inNetworkOf(node.pid)({ program: "sh", args: ["-ec", setup] }));
  const { fields } = await node.events.wait(({ event }) => event === "address_changed", {
    what: "the new address",
    timeoutMs: 30_000,
  });
  assertEquals(fields["to"], "203.0.113.5:3505");
});

Deno.test({
  name: `where IPv6 sockets do not accept IPv4, a node listens on both${because}`,
  ...noView,
}, async () => {
  const setup = "echo 1 > /proc/sys/net/ipv6/bindv6only\n" +
    `${ETHERNET}\nip address add 10.1.2.3/24 dev eth0`;
  await using first = await GossipcheckNode.start({
    name: "first",
    bind: ":3505",
    wrap: inOwnNetwork(setup),
  });
  const wrap = inNetworkOf(first.pid);
  for (
    const [name, bind, join] of [
      ["four", "10.1.2.3:4000", "127.0.0.1:3505"],
      ["six", "[::1]:4001", "[::1]:3505"],
    ] as const
  ) {
    await using node = await GossipcheckNode.start({ name, bind, join: [join], wrap });
    await node.waitFor("join", { name: "first", timeoutMs: 60_000 });
    await first.waitFor("join", { name, timeoutMs: 60_000 });
    await new Promise((resolve) => setTimeout(resolve, 3_000));
    assertEquals((await node.members()).get("first")?.state, "alive");
  }
});

Deno.test({
  name: `a seed that moved is found, at the start and after all are lost${because}`,
  ...noView,
}, async () => {
  await inTemporaryFolder(findsMovedSeeds);
});

Deno.test({
  name: "an address that changes is noticed and published, and the node stays a member" +
    (missingNetwork === undefined ? "" : ` (skipped, this machine lacks ${missingNetwork})`),
  ignore: missingNetwork !== undefined,
}, async () => {
  await using network = await TestNetwork.create(3);
  const mover = network.host(0);
  await using cluster = new TestCluster({ flags: ["-insecure"] });
  const start = { bind: ":3505", stateDirectory: "none" };
  for (const [index, host] of network.hosts.entries()) {
    const wrap = (line: Parameters<typeof network.on>[1]) => network.on(host, line);
    await cluster.add(`n${index}`, { ...start, wrap });
  }
  await cluster.together();
  const router = mover.namespace.replace(/-\d+$/, "-router");
  await mustRun({
    program: "ip",
    args: ["-n", router, "route", "add", "10.88.0.2", "dev", "host0"],
  });
  const script = `ip address add 10.88.0.2/32 dev eth0
    ip address del ${mover.address}/30 dev eth0
    ip route replace 10.77.0.1 dev eth0
    ip route replace default via 10.77.0.1 dev eth0`;
  await mustRun(network.on(mover, { program: "sh", args: ["-ec", script] }));
  const moved = cluster.node(0);
  await moved.events.wait(({ event }) => event === "address_changed", {
    what: "notice of the address",
    timeoutMs: 30_000,
  });
  for (const node of cluster.nodes.slice(1)) {
    await eventually(async () => {
      const { address, state } = (await node.members()).get("n0") ?? {};
      assertEquals([address, state], ["10.88.0.2:3505", "alive"]);
    }, { timeoutMs: 60_000 });
  }
  const conflicts = cluster.nodes.flatMap((node) =>
    node.events.all.filter(({ event }) => event === "name_conflict")
  );
  assertEquals(conflicts, []);
  const file = cluster.writeChecks("root.json", { root: { type: "file_exists", path: "/" } });
  await eventually(async () => {
    const { code, states } = await cluster.check(file, ["-timeout=10s"]);
    assertEquals([code, states], [0, { done: cluster.names }]);
  }, { timeoutMs: 60_000 });
});

Deno.test({
  name: "a suspension counts: a batch that expired meanwhile does not run on a node that joins",
  ignore: missingForHook() !== undefined,
}, async () => {
  await using cluster = new TestCluster({ flags: ["-advertise-interval=300ms"] });
  // On SIGUSR2 the wall clock is two hours ahead of the monotonic one, as after a suspension.
  const code = `let suspendedMs = 0;
    const now = Date.now.bind(Date);
    Date.now = () => now() + suspendedMs;
    Deno.addSignalListener("SIGUSR2", () => suspendedMs += 7_200_000);`;
  const wrap = withCode(code, { folder: cluster.directory });
  const node = await cluster.add("n00", { wrap });
  await cluster.check(
    cluster.writeChecks("root.json", { root: { type: "file_exists", path: "/" } }),
  );
  const isAccepted = ({ event }) => event === "batch_accepted";
  const before = await cluster.add("before");
  await before.events.wait(isAccepted, { what: "the batch", timeoutMs: 60_000 });
  await cluster.node(1).leave();
  cluster.nodes.pop();
  node.signal("SIGUSR2");
  const late = await cluster.add("late");
  await late.waitFor("join", { name: "n00", timeoutMs: 60_000 });
  await new Promise((resolve) => setTimeout(resolve, 3_000));
  assertEquals(late.events.all.filter(isAccepted), []);
});

Deno.test({
  name: `a node that is its own peer under another address waits quietly for others${because}`,
  ...noView,
}, async () => {
  // As where all nodes have the same -peers, and a host's own name is 127.0.1.1 in /etc/hosts.
  const wrap = inOwnNetwork("ip address add 203.0.113.5/24 dev lo");
  const join = ["127.0.1.1:3505", "203.0.113.5:3505", "127.0.0.1:3505"];
  await using first = await GossipcheckNode.start({ name: "first", bind: ":3505", join, wrap });
  await new Promise((resolve) => setTimeout(resolve, 5_000));
  const joins = () => first.events.all.filter(({ event }) => event === "join_succeeded");
  assertEquals(joins(), []);
  const line = commandOf("gcheck", ["-server", first.clientAddress, "-file=-", "check"]);
  const input = '{"root": {"type": "file_exists", "path": "/"}}';
  assertEquals((await runCommand(inNetworkOf(first.pid)(line), { input })).code, 0);
});

Deno.test({
  name: `peers that no name server resolves hold up no check, no action and no stop${because}`,
  ...noView,
}, async () => {
  await inTemporaryFolder(async (folder) => {
    // Nobody answers there, and each lookup hangs for 450 s, which outlasts the test.
    const silent = Deno.listenDatagram({ transport: "udp", hostname: "127.0.0.99", port: 53 });
    using closing = new DisposableStack();
    closing.defer(() => silent.close());
    const resolver = `${folder}/resolv.conf`;
    Deno.writeTextFileSync(
      resolver,
      `${"nameserver 127.0.0.99\n".repeat(3)}options timeout:30 attempts:5\n`,
    );
    const peers = Array.from({ length: 40 }, (_, index) => `peer-${index}.test:1`);
    await using cluster = new TestCluster();
    await cluster.add("node", {
      join: peers,
      wrap: withFileAt("/etc/resolv.conf", resolver),
    });
    const { states } = await cluster.check(cluster.writeStampCheck());
    assertEquals([states, cluster.stamps()], [{ done: ["node"] }, ["node"]]);
    await cluster.origin.leave();
  });
});

async function findsMovedSeeds(folder: string): Promise<void> {
  const hosts = `${folder}/hosts`;
  const port = freePort();
  const movesTo = (address: string) =>
    Deno.writeTextFileSync(hosts, `127.0.0.1 localhost\n${address} seed.test\n`);
  movesTo("127.0.0.2");
  await using node = await GossipcheckNode.start({
    name: "node",
    join: [`seed.test:${port}`],
    wrap: withFileAt("/etc/hosts", hosts),
  });
  for (const [number, address] of ["127.0.0.3", "127.0.0.4"].entries()) {
    const name = `seed-${number}`;
    await using seed = await GossipcheckNode.start({ name, bind: `${address}:${port}` });
    movesTo(address);
    await node.waitFor("join", { name, timeoutMs: 120_000 });
    await seed.waitFor("join", { name: "node", timeoutMs: 120_000 });
    await seed.kill();
    await node.waitFor("failed", { name, timeoutMs: 120_000 });
  }
}
