import { assertEquals } from "@std/assert";
import { describeLostPorts, listRestartedUnits } from "./listeners.ts";

Deno.test("a port is lost if no program offers it any more, unless the kernel had chosen it", () => {
  const rows = [
    ["80/tcp", { outside: ["80/tcp"], loopback: ["80/tcp"] }, undefined],
    ["80/tcp", { loopback: ["80/tcp"] }, "s now listens on port 80/tcp only on loopback"],
    ["53/udp", { outside: ["53/tcp"] }, "s no longer listens on port 53/udp"],
    ["50051/tcp", {}, "s no longer listens on port 50051/tcp"],
    ["41000/tcp", { own: ["42000/tcp"] }, undefined],
    ["41000/udp", {}, undefined],
  ];
  for (const [port, found, expected] of rows) {
    const now = { own: [], outside: [], loopback: [], ...found };
    assertEquals(describeLostPorts({ unit: "s", ports: [port] }, now), expected);
  }
});

Deno.test("a repair restarts its subscribers, and the services in its action", () => {
  const check = { action: "nginx -t && systemctl reload-or-restart nginx" };
  assertEquals(listRestartedUnits({ check, services: [{ unit: "ssh.socket" }] }), [
    "ssh.service",
    "nginx.service",
  ]);
});

Deno.test("a port is also lost for one family, unless a dual-stack socket has taken it over", () => {
  const over = (families) => families ? ["", ...families].map((each) => `80/tcp${each}`) : [];
  const rows = [
    ["46", "6", "4", "s now listens on port 80/tcp (IPv4) only on loopback"],
    ["4", "6", "4", "s now listens on port 80/tcp (IPv4) only on loopback"],
    ["46", "6", "", "s no longer listens on port 80/tcp (IPv4)"],
    ["46", "4", "", "s no longer listens on port 80/tcp (IPv6)"],
    ["46", "", "46", "s now listens on port 80/tcp only on loopback"],
    ["4", "6", "", undefined],
  ];
  for (const [before, outside, loopback, expected] of rows) {
    const now = { own: over(outside), outside: over(outside), loopback: over(loopback) };
    assertEquals(describeLostPorts({ unit: "s", ports: over(before) }, now), expected);
  }
});
