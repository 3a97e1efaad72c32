/** Whole daemons in virtual time behind tunnels, NAT and firewalls. */
import { assert, assertEquals, assertLess, assertMatch, assertStringIncludes } from "@std/assert";
import { LABEL_MAX_BYTES, NAME_MAX_BYTES } from "../../../../lib/base/limits.ts";
import { check, DaemonWorld, notifying, type WorldDaemon } from "../../simulator/daemons.ts";

const KEYED = { encryptionKey: btoa("0123456789abcdef") };
/** An MTU of 1,280 less the headers of IPv6 and UDP; IPv4 leaves 20 bytes more. */
const TUNNEL_PAYLOAD_BYTES = 1_280 - 40 - 8;
/** A batch and reports of some kilobytes. */
const WORDY = Object.assign({}, ...Array.from({ length: 40 }, (_, n) => check(`disk-${n}`)));

Deno.test("no packet exceeds an MTU of 1,280, with a key and the longest label and names", async () => {
  for (const isLongest of [false, true]) {
    const label = "l".repeat(isLongest ? LABEL_MAX_BYTES : 0);
    using world = new DaemonWorld({ settings: { ...KEYED, label } });
    for (const letter of "abc") await world.add(letter.repeat(isLongest ? NAME_MAX_BYTES : 1));
    await world.pass(5_000);
    const { status, stderr } = await world.daemons[0]!.gcheck("check -file f", { file: WORDY });
    assertEquals(status, 0, stderr);
    // The ping of a suspect carries the suspicion, and so four names.
    world.daemons[2]!.kill();
    await world.pass(20_000);
    const largest = world.network.traffic.largestPacketBytes;
    assert(largest > 1_100 && largest <= TUNNEL_PAYLOAD_BYTES, `${largest} bytes`);
  }
});

Deno.test("behind a still narrower tunnel, a batch and its reports lose a second each at most", async () => {
  using world = await DaemonWorld.of(3, { settings: KEYED });
  world.network.limitDatagrams(1_000);
  const startMs = world.nowMs;
  const { status, stderr } = await world.daemons[0]!.gcheck("check -file f", { file: WORDY });
  assertEquals(status, 0, stderr);
  assertLess(world.nowMs - startMs, 2_000);
});

const PUBLIC = { host: "10.7.0.1", port: 3505 };
const BEHIND_NAT = { advertise: { hostname: PUBLIC.host, port: PUBLIC.port } };
const UNREACHABLE = "no member reaches this node at its published address 10.7.0.1:3505";

function linesOf({ logged }: WorldDaemon, ...events: string[]): string[] {
  return logged.filter(({ event }) => events.includes(event)).map(({ message }) => message);
}

// With a key, acks go to the published address; without one, to the source of the ping.
for (const [kind, settings] of [["with", KEYED], ["without", {}]] as const) {
  Deno.test(`a member that nobody reaches says so, and gives no false answer, ${kind} a key`, async () => {
    using world = await DaemonWorld.of(2, { settings });
    const n0 = world.daemons[0]!;
    await n0.addSchedule("base", "-every 10s", check("disk"));
    const far = await world.add("far", BEHIND_NAT);
    await world.pass(100);
    const commands = [
      "status",
      "status base",
      "history",
      "schedule list",
      "schedule show base",
      "schedule pause base",
      "schedule add base -file f -every 1m",
      "silence list",
      "token list",
      "results",
      "run true",
      "check -file f",
    ];
    for (const line of commands) {
      const { status, stdout, stderr } = await far.gcheck(line, { file: check("disk") });
      assertEquals([status, stdout], [4, ""], line);
      assertStringIncludes(stderr, UNREACHABLE, line);
      assertStringIncludes(stderr, "-advertise", line);
    }
    assertEquals(n0.actions, []);
    const own = await far.gcheck("check -file f -nodes far", { file: check("disk") });
    assertEquals(own.status, 0, own.stderr);

    await world.pass(60_000);
    assertEquals(linesOf(far, "unreachable", "reachable").length, 1);
    for (const at of [far, n0]) {
      const { stdout } = await at.gcheck("list-members");
      assertMatch(stdout, /^far +10\.7\.0\.1:3505 +\w+, unreachable /m);
      assertStringIncludes(stdout, "no member reaches far at its published address 10.7.0.1:3505");
      assert(!stdout.includes("only"), stdout);
    }
    const { members } = JSON.parse((await far.gcheck("-output json list-members")).stdout);
    assertEquals([members[0].unreachable, members[1].unreachable], [true, undefined]);

    world.network.forward(PUBLIC, far.host);
    await world.pass(40_000);
    assertEquals((await far.gcheck("status")).status, 0);
    assert(!(await n0.gcheck("list-members")).stdout.includes("unreachable"));
  });
}

Deno.test("a member whose address stops working finds that out, until it is alone", async () => {
  using world = await DaemonWorld.of(2, { settings: KEYED });
  const far = await world.add("far", BEHIND_NAT);
  world.network.forward(PUBLIC, far.host);
  await world.pass(20_000);
  world.network.removeHost(PUBLIC);
  await world.passUntil(() => linesOf(far, "unreachable").length > 0, 25_000);
  for (const other of world.daemons.slice(0, 2)) other.kill();
  await world.passUntil(() => linesOf(far, "reachable").length > 0, 180_000);
});

Deno.test("no member is called unreachable after loss, a partition, a restart or with one protocol", async () => {
  using world = await DaemonWorld.of(5, { settings: KEYED });
  const { network, daemons } = world;
  const last = daemons[4]!;
  const faults = [
    () => {
      network.quality = { ...network.quality, loss: 0.4 };
    },
    () => world.partition([last]),
    () => last.start(),
    () => network.cutPackets(last.host.address),
    () => network.cutStreams(last.host.address),
  ];
  for (const fault of faults) {
    await fault();
    await world.pass(60_000);
    network.quality = { ...network.quality, loss: 0 };
    world.heal();
    await world.pass(30_000);
  }
  assertEquals(daemons.flatMap((daemon) => linesOf(daemon, "unreachable")), []);
});

Deno.test("two members that reach each other only through a third are named as that", async () => {
  using world = await DaemonWorld.of(3, { settings: KEYED });
  const [hub, left, right] = world.daemons as [WorldDaemon, WorldDaemon, WorldDaemon];
  await hub.addSchedule("base", "-every 10s", check("disk"));
  world.network.partition([[left.host.address], [right.host.address]]);
  await world.pass(60_000);
  const { stdout } = await left.gcheck("list-members");
  assertMatch(stdout, /^n2 +\S+ +alive, only through others /m);
  assertStringIncludes(stdout, "this daemon reaches n2 only through other members: open the port");
  const { members } = JSON.parse((await left.gcheck("-output json list-members")).stdout);
  assertEquals([members[2].indirect, members[2].degraded], [true, undefined]);
  assert(!(await hub.gcheck("list-members")).stdout.includes("only"));
  assertEquals((await left.gcheck("check -file f", { file: check("disk") })).status, 0);
  assertEquals((await left.gcheck("status")).status, 0);
  world.heal();
  await world.pass(10_000);
  for (const spoke of [left, right]) {
    assertEquals(linesOf(spoke, "member_degraded", "unreachable"), [
      "member is reachable only through other members: open its port between the two hosts",
      "member is reachable directly again",
    ]);
  }
});

Deno.test("the page about a cut link advises new voters only for hosts that are lost for good", async () => {
  using world = await DaemonWorld.of(3, { settings: { ...KEYED, ...notifying() } });
  const far = world.daemons[2]!;
  await world.daemons[0]!.addSchedule("base", "-every 10s -max-repairing 1");
  world.partition([far]);
  await world.pass(120_000);
  const advice = /fix the network; only if they are lost for good, and never during a partition, /;
  assertMatch(world.web.take().join("\n"), advice);
  for (const line of ["status", "schedule list", "schedule show base"]) {
    assertMatch((await far.gcheck(line)).stdout, advice, line);
  }
  const again = "schedule add base -file f -every 20s -max-repairing 1";
  const { stderr } = await far.gcheck(again, { file: check("disk", { action: "true" }) });
  assertStringIncludes(stderr, "only if they are lost for good");
});
