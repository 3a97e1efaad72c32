import { assertEquals } from "@std/assert";
import { defaultInterfaces4, defaultInterfaces6 } from "./routes.ts";

Deno.test("IPv4: the default routes by metric; others, and those that are down or reject, are not", () => {
  const table = `Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT
docker0\t000011AC\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0
wlan0\t00000000\t0102A8C0\t0003\t0\t0\t600\t00000000\t0\t0\t0
eth0\t00000000\t0100000A\t0003\t0\t0\t100\t00000000\t0\t0\t0
eth0\t00000000\t0200000A\t0003\t0\t0\t700\t00000000\t0\t0\t0
tun0\t00000000\t0100000A\t0003\t0\t0\t50\t00000080\t0\t0\t0
bad0\t00000000\t0100000A\t0203\t0\t0\t0\t00000000\t0\t0\t0
off0\t00000000\t0100000A\t0002\t0\t0\t0\t00000000\t0\t0\t0
`;
  assertEquals(defaultInterfaces4(table), ["eth0", "wlan0"]);
});

Deno.test("IPv6: the same; the reject route of loopback is none", () => {
  const none = "0".repeat(32);
  const route = (to: string, end: string) => `${to} ${none} 00 ${none} ${end}`;
  const table = [
    route("fd000000000000000000000000000000 40", "00000100 00000001 00000000 00000001     eth1"),
    route(`${none} 00`, "00000400 00000001 00000000 00000003     eth1"),
    route(`${none} 00`, "00000064 00000001 00000000 00000003     eth0"),
    route(`${none} 00`, "ffffffff 00000001 00000000 00200200       lo"),
    "",
  ].join("\n");
  assertEquals(defaultInterfaces6(table), ["eth0", "eth1"]);
});

Deno.test("text that is no routing table has no default route", () => {
  for (const text of ["", "\n\n", "Iface Destination", "x".repeat(1_000)]) {
    assertEquals([defaultInterfaces4(text), defaultInterfaces6(text)], [[], []]);
  }
});
