import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { formatAddress } from "../../base/address.ts";
import { AddressError } from "../../base/errors.ts";
import { PeerFinder } from "./peer_finder.ts";

/** A finder on names that the test knows, with all that it does written down. */
function finderOn(names: Map<string, string[]>, random = () => 0.5) {
  const time = new VirtualTime();
  const world = {
    joined: [] as string[][],
    forgotten: [] as string[][],
    warnings: [] as string[],
    lookups: 0,
    /** Whether the node is alone or has not reached a peer. */
    seeks: true,
    /** Whether it has not reached a peer. */
    awaits: true,
    /** The hosts of every list; absent if it cannot be read. */
    listed: undefined as string[] | undefined,
  };
  const finder = new PeerFinder({
    network: {
      resolve(hostname) {
        world.lookups++;
        const found = names.get(hostname);
        return found ? Promise.resolve(found) : Promise.reject(new AddressError("no such name"));
      },
    },
    listPeers: () =>
      world.listed
        ? Promise.resolve(world.listed.map((hostname) => ({ hostname, port: 7 })))
        : Promise.reject(new Error("no answer")),
    timers: time,
    random: { next: random, bytes: (length) => new Uint8Array(length) },
    log: { write: (...[, , message]) => void world.warnings.push(message) },
    isSelf: ({ host }) => host === "192.0.2.100",
    join: (addresses) => world.joined.push(addresses.map(formatAddress)),
    forget: (addresses) => world.forgotten.push(addresses.map(formatAddress)),
    seeks: () => world.seeks,
    awaits: () => world.awaits,
  });
  return { finder, time, world };
}

Deno.test("every address of a name is joined through, with the peer's port", async () => {
  const { finder, time, world } = finderOn(new Map([["a", ["192.0.2.1", "2001:db8::1"]]]));
  finder.find({ hostname: "a", port: 7 });
  await time.pass(0);
  assertEquals(world.joined, [["192.0.2.1:7", "[2001:db8::1]:7"]]);
  world.seeks = false;
  await time.pass(1_000);
  assertEquals([world.lookups, time.pending], [1, 0]);
});

Deno.test("a name that is not found is tried again with a longer pause each time", async () => {
  const names = new Map<string, string[]>();
  const { finder, time, world } = finderOn(names);
  finder.find({ hostname: "later", port: 7 });
  const pauses: number[] = [];
  for (let i = 0; i < 8; i++) {
    await time.pass(0);
    assert(time.nextInMs !== undefined);
    pauses.push(time.nextInMs);
    await time.pass(time.nextInMs);
  }
  assertEquals(pauses, [1_000, 2_000, 4_000, 8_000, 16_000, 32_000, 60_000, 60_000]);
  assertStringIncludes(world.warnings[0] ?? "", "later:7");
  names.set("later", ["192.0.2.9"]);
  await time.pass(60_000);
  assertEquals(world.joined, [["192.0.2.9:7"]]);
});

Deno.test("a name is looked up again until it was reached; only new addresses are joined through", async () => {
  const names = new Map([["a", ["192.0.2.1", "192.0.2.2"]]]);
  const { finder, time, world } = finderOn(names);
  finder.find({ hostname: "a", port: 7 });
  await time.pass(5_000);
  assertEquals([world.lookups, world.joined.length], [3, 1]);
  names.set("a", ["192.0.2.2", "192.0.2.3"]);
  await time.pass(60_000);
  assertEquals(world.joined.slice(1), [["192.0.2.2:7", "192.0.2.3:7"]]);
  assertEquals(world.forgotten, [["192.0.2.1:7"]]);
  world.seeks = false;
  await time.pass(60_000);
  const { lookups } = world;
  names.set("a", ["192.0.2.4"]);
  await time.pass(600_000);
  assertEquals(world.lookups, lookups);
  finder.allMembersLost();
  await time.pass(0);
  assertEquals(world.joined.at(-1), ["192.0.2.4:7"]);
});

Deno.test("a peer is unreached until it has an address that was reached", async () => {
  const names = new Map<string, string[]>();
  const { finder, time, world } = finderOn(names);
  const peer = { hostname: "later", port: 7 };
  finder.find(peer);
  await time.pass(0);
  assertEquals(finder.unreached(), [peer]);
  names.set("later", ["192.0.2.9"]);
  await time.pass(60_000);
  assertEquals(finder.unreached(), [peer]);
  world.awaits = false;
  assertEquals(finder.unreached(), []);
});

Deno.test("while a lookup waits, another loss starts no second one; an IP address is never looked up", async () => {
  const names = new Map([["a", ["192.0.2.1"]], ["192.0.2.5", ["192.0.2.5"]]]);
  const { finder, time, world } = finderOn(names);
  finder.find({ hostname: "a", port: 7 }, { hostname: "192.0.2.5", port: 7 });
  await time.pass(0);
  for (let loss = 0; loss < 5; loss++) finder.allMembersLost();
  await time.pass(0);
  assertEquals([world.lookups, time.pending], [2, 1]);
});

Deno.test("jitter takes a quarter of the pause at most", async () => {
  const { finder, time } = finderOn(new Map(), () => 0);
  finder.find({ hostname: "later", port: 7 });
  await time.pass(0);
  assertEquals(time.nextInMs, 750);
});

Deno.test("once closed it tries no more and joins nothing", async () => {
  const names = new Map<string, string[]>();
  const { finder, time, world } = finderOn(names);
  finder.find({ hostname: "later", port: 7 });
  await time.pass(0);
  finder.close();
  names.set("later", ["192.0.2.9"]);
  finder.allMembersLost();
  await time.pass(100_000);
  assertEquals([world.joined, time.pending], [[], 0]);
});

Deno.test("a list is followed as it changes, and keeps its peers while it cannot be read", async () => {
  const { finder, time, world } = finderOn(new Map([["a", ["192.0.2.1"]], ["b", ["192.0.2.2"]]]));
  const list = { list: "srv", name: "_gossipcheck._tcp.test", defaultPort: 7 } as const;
  world.seeks = false;
  finder.find(list);
  await time.pass(60_000);
  assertEquals([finder.unreached(), world.warnings.length], [[list], 1]);
  for (const listed of [["a"], undefined, ["b"]]) {
    assertEquals(world.forgotten, []);
    world.listed = listed;
    await time.pass(30_000);
  }
  assertEquals(world.joined, [["192.0.2.1:7"], ["192.0.2.2:7"]]);
  finder.find();
  await time.pass(30_000);
  assertEquals([world.forgotten, time.pending], [world.joined, 0]);
});

Deno.test("one warning is logged if every peer is this node, and none if another is left", async () => {
  const names = new Map([["me", ["192.0.2.100"]], ["other", ["192.0.2.1"]]]);
  const warningsFor = async (...hostnames: string[]) => {
    const { finder, time, world } = finderOn(names);
    finder.find(...hostnames.map((hostname) => ({ hostname, port: 7 })));
    await time.pass(120_000);
    finder.close();
    return world.warnings.filter((warning) => warning.includes("no other peer"));
  };
  const [warning, ...others] = await warningsFor("me");
  assertStringIncludes(warning, "only this daemon (me:7)");
  assertEquals(others, []);
  assertEquals(await warningsFor("me", "other"), []);
  assertEquals(await warningsFor("me", "unknown"), []);
});
