import { assertEquals } from "@std/assert";
import { VirtualTime } from "../../../tests/support/fakes/virtual_time.ts";
import { formatAddress } from "../../base/address.ts";
import type { Address, Network } from "../../base/platform/runtime.ts";
import { AddressWatch } from "./address_watch.ts";

/** A watch on a host whose addresses the test changes. */
function watchOn(addresses: string[], bound: Address = { host: "::", port: 3505 }) {
  const time = new VirtualTime();
  const host = { addresses, routed: [] as string[], bridges: [] as string[] };
  const changes: string[] = [];
  let advertised: Address = { host: addresses[0] ?? "", port: 3505 };
  const network: Partial<Network> = {
    interfaceAddresses: () => host.addresses,
    defaultRouteAddresses: () => host.routed,
    bridgeAddresses: () => host.bridges,
  };
  const watch = new AddressWatch({
    network: network as Network,
    timers: time,
    bound,
    advertised: () => advertised,
    changed(address) {
      advertised = address;
      changes.push(formatAddress(address));
    },
  });
  return { watch, time, host, changes };
}

Deno.test("an address that was lost is replaced by that of the default route, once", async () => {
  const { time, host, changes } = watchOn(["10.0.0.1"]);
  await time.pass(60_000);
  host.addresses = ["192.168.1.1", "203.0.113.9"];
  host.routed = ["203.0.113.9"];
  await time.pass(60_000);
  assertEquals(changes, ["203.0.113.9:3505"]);
});

Deno.test("an address that the host still has stays, whatever else it gets", async () => {
  const { time, host, changes } = watchOn(["10.0.0.1"]);
  host.addresses = ["10.0.0.2", "10.0.0.1"];
  host.routed = ["10.0.0.2"];
  await time.pass(60_000);
  assertEquals(changes, []);
});

Deno.test("while the network is down the address of a bridge to containers is not published", async () => {
  const { time, host, changes } = watchOn(["10.0.0.1", "172.17.0.1"]);
  host.bridges = ["172.17.0.1"];
  host.addresses = ["172.17.0.1"];
  await time.pass(60_000);
  assertEquals(changes, []);
  host.addresses = ["10.0.0.2", "172.17.0.1"];
  await time.pass(5_000);
  assertEquals(changes, ["10.0.0.2:3505"]);
});

Deno.test("a node that started before DHCP had answered leaves the address of a bridge", async () => {
  const { time, host, changes } = watchOn(["172.17.0.1"]);
  host.bridges = ["172.17.0.1"];
  await time.pass(60_000);
  host.addresses = ["203.0.113.9", "172.17.0.1"];
  await time.pass(60_000);
  assertEquals(changes, ["203.0.113.9:3505"]);
});

Deno.test("a node that started before its network was up publishes the first address at once", async () => {
  const { time, host, changes } = watchOn(["127.0.0.1"]);
  await time.pass(60_000);
  assertEquals(changes, []);
  host.addresses = ["127.0.0.1", "203.0.113.9"];
  await time.pass(500);
  assertEquals(changes, ["203.0.113.9:3505"]);
});

Deno.test("the address of a bridge that has the default route is one like any other", async () => {
  const { time, host, changes } = watchOn(["192.168.1.1"]);
  host.bridges = ["192.168.1.1", "192.168.1.2"];
  host.routed = ["192.168.1.1"];
  await time.pass(60_000);
  [host.addresses, host.routed] = [["192.168.1.2"], ["192.168.1.2"]];
  await time.pass(60_000);
  assertEquals(changes, ["192.168.1.2:3505"]);
});

Deno.test("without any address the old one stays until there is another", async () => {
  const { time, host, changes } = watchOn(["10.0.0.1"]);
  host.addresses = ["127.0.0.1", "fe80::1"];
  await time.pass(60_000);
  assertEquals(changes, []);
  host.addresses = ["127.0.0.1", "fd00::7"];
  await time.pass(5_000);
  assertEquals(changes, ["[fd00::7]:3505"]);
});

Deno.test("a node that listens on IPv4 only gets no IPv6 address; a closed watch looks no more", async () => {
  const { watch, time, host, changes } = watchOn(["10.0.0.1"], { host: "0.0.0.0", port: 3505 });
  host.addresses = ["fd00::7"];
  await time.pass(60_000);
  assertEquals(changes, []);
  watch.close();
  host.addresses = ["10.0.0.2"];
  await time.pass(60_000);
  assertEquals([changes, time.pending], [[], 0]);
});
