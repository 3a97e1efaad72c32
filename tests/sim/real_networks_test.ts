/** Whole daemons in virtual time behind tunnels, NAT and firewalls. */
import { assert, assertEquals, assertLess } from "@std/assert";
import { LABEL_MAX_BYTES, NAME_MAX_BYTES } from "../../lib/base/limits.ts";
import { check, DaemonWorld } from "./simulator/daemons.ts";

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
