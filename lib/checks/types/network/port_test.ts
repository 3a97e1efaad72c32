import { assert, assertEquals, assertMatch } from "@std/assert";
import { FakeHost } from "../../../../tests/support/fakes/fake_host.ts";
import {
  probeHere,
  problemOf,
  serveConnections,
} from "../../../../tests/support/hosts/service_servers.ts";
import { HostError, ServiceError } from "../../../base/errors.ts";
import { PORT } from "./port.ts";

const HERE = { type: "port", host: "127.0.0.1" };

Deno.test("port passes if a connection opens, and fails if it is refused", async () => {
  await using server = serveConnections(() => Promise.resolve());
  const { port } = server;
  assertEquals(await probeHere({ ...HERE, port }), { status: "pass" });
  assertEquals(await probeHere({ type: "port", port, latency: "<5s" }), { status: "pass" });
  assertEquals(await probeHere({ ...HERE, port, open: false }), {
    status: "fail",
    reason: `127.0.0.1:${port} is open`,
  });
  // tcpmux, which nobody has.
  const closed = 1;
  assertEquals(await probeHere({ ...HERE, port: closed }), {
    status: "fail",
    reason: `127.0.0.1:${closed}: connection refused`,
  });
  assertEquals(await probeHere({ ...HERE, port: closed, open: false }), { status: "pass" });
  const late = await probeHere({ ...HERE, port, latency: ">1h" });
  assert(late.status === "fail");
  assertMatch(late.reason, /^127.0.0.1:\d+: latency is \d+(ms)?, expected >1h$/);
});

Deno.test("port compares the first line that the service sends, in whatever pieces it comes", async () => {
  await using server = serveConnections(async (connection) => {
    for (const part of ["SSH-2", ".0-OpenSSH_9.2\r\nmore"]) {
      await connection.write(new TextEncoder().encode(part));
    }
  });
  const check = { ...HERE, port: server.port };
  assertEquals(await probeHere({ ...check, banner: "SSH-2.0-OpenSSH_9.2" }), { status: "pass" });
  assertEquals(await probeHere({ ...check, banner: { "have-prefix": "220 " } }), {
    status: "fail",
    reason: `127.0.0.1:${server.port}: banner is "SSH-2.0-OpenSSH_9.2", ` +
      'expected a string that begins with "220 "',
  });
});

Deno.test("a banner without end is cut", async () => {
  await using server = serveConnections(async (connection) => {
    while (true) await connection.write(new Uint8Array(10_000).fill(0x78));
  });
  const banner = { "have-len": 1_024 };
  assertEquals(await probeHere({ ...HERE, port: server.port, banner }), { status: "pass" });
});

Deno.test("port: which answer of the network is which outcome", async () => {
  const host = new FakeHost();
  const outcomes = async (error: Error) => {
    host.services.answer = () => Promise.reject(error);
    const statuses = [true, false].map(async (open) => {
      const context = { host, signal: new AbortController().signal };
      const probe = PORT.probe({ host: "db-1", port: 5432, open }, context);
      return await probe.then(({ status }) => status, (thrown) => thrown === error && "error");
    });
    return await Promise.all(statuses);
  };
  assertEquals(await outcomes(new ServiceError("no answer", { failure: "unreached" })), [
    "fail",
    "pass",
  ]);
  // A port is not closed because the check has a wrong name.
  assertEquals(await outcomes(new ServiceError("no name", { failure: "unknown_name" })), [
    "fail",
    "error",
  ]);
  assertEquals(await outcomes(new HostError("no name server answers")), ["error", "error"]);
});

Deno.test("port refuses what is no host and no port", () => {
  const cases: readonly (readonly [Record<string, string | number>, string])[] = [
    [{ host: "db-1:22" }, 'host is "db-1:22"; expected a name or an IP address, without a port'],
    [{ host: "a b" }, 'host is "a b"; expected a name or an IP address, without a port'],
    [{ port: 0 }, "port is 0; expected a whole number from 1 to 65535"],
    [{ latency: "fast" }, 'latency is "fast"; expected a comparison such as "<30s"'],
  ];
  for (const [fields, problem] of cases) {
    assertEquals(problemOf({ type: "port", port: 22, ...fields }), problem);
  }
  assertEquals(problemOf({ type: "port", port: 22, host: "::1" }), undefined);
});
