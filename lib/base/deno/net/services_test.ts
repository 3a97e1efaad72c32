import { assertEquals, assertRejects } from "@std/assert";
import { serveConnections } from "../../../../tests/support/hosts/service_servers.ts";
import { HostError, ServiceError } from "../../errors.ts";
import type { ServiceOptions } from "../../platform/services.ts";
import { DenoServices } from "./services.ts";

const SERVICES = new DenoServices();
const WAITING = { timeoutMs: 60_000, signal: new AbortController().signal };

/** A server that reads what it gets and never answers; `closed` resolves when the client has left. */
function serveSilence() {
  const closed = Promise.withResolvers<void>();
  const server = serveConnections(async (connection) => {
    const buffer = new Uint8Array(1_000);
    while (await connection.read(buffer).catch(() => null) !== null);
    closed.resolve();
  });
  return { ...server, closed: closed.promise };
}

Deno.test("a call ends with its time, whatever it waits for, and closes the connection", async () => {
  const tls = { serverName: "web.test", verify: true };
  const cases: readonly Partial<ServiceOptions>[] = [
    { tls },
    { tls: { ...tls, verify: false } },
    {},
  ];
  for (const options of cases) {
    await using server = serveSilence();
    const call = async () => {
      const to = { hostname: "127.0.0.1", port: server.port };
      const stream = await SERVICES.connect(to, { ...WAITING, timeoutMs: 500, ...options });
      await stream.read();
    };
    const message = `127.0.0.1:${server.port}: no answer within 0.5 s`;
    const error = await assertRejects(call, ServiceError, message);
    assertEquals(error.failure, "unreached");
    await server.closed;
  }
});

Deno.test("a call ends with its check, which is no failure of the service", async () => {
  await using server = serveSilence();
  const check = new AbortController();
  const to = { hostname: "127.0.0.1", port: server.port };
  const stream = await SERVICES.connect(to, { ...WAITING, signal: check.signal });
  const reading = assertRejects(() => stream.read(), HostError, "the check has ended");
  check.abort();
  await reading;
  await server.closed;
  await assertRejects(() => SERVICES.connect(to, { ...WAITING, signal: check.signal }), HostError);
});

Deno.test("a service that speaks no TLS is broken, a closed port unreached, and a name may not exist", async () => {
  await using server = serveConnections(async (connection) => {
    await connection.write(new TextEncoder().encode("220 mail.test\r\n"));
    await connection.read(new Uint8Array(1_000));
  });
  const tls = { serverName: "mail.test", verify: true };
  const to = { hostname: "localhost", port: server.port };
  const broken = await assertRejects(
    () => SERVICES.connect(to, { ...WAITING, tls }),
    ServiceError,
    "it does not speak TLS",
  );
  assertEquals(broken.failure, "broken");
  const refused = await assertRejects(
    () => SERVICES.connect({ hostname: "localhost", port: 1 }, WAITING),
    ServiceError,
    "localhost:1: connection refused",
  );
  assertEquals(refused.failure, "unreached");
  // No name server is asked for a name with an empty label.
  const unknown = await assertRejects(
    () => SERVICES.connect({ hostname: "a..b", port: 1 }, { ...WAITING, timeoutMs: 9_000 }),
    ServiceError,
    "a..b:1: the name does not exist",
  );
  assertEquals(unknown.failure, "unknown_name");
});

Deno.test("through a proxy, the stream begins with the first byte of the service", async () => {
  const answers = ["HTTP/1.1 200 OK\r\nVia: a\r\n\r\n220 mail", "HTTP/1.1 403 No\r\n\r\n"];
  const asked: string[] = [];
  await using server = serveConnections(async (connection) => {
    const buffer = new Uint8Array(1_000);
    const length = await connection.read(buffer) ?? 0;
    asked.push(new TextDecoder().decode(buffer.subarray(0, length)));
    await connection.write(new TextEncoder().encode(answers[asked.length - 1]));
    await connection.read(buffer);
  });
  const to = { hostname: "mail.test", port: 25 };
  const proxy = { hostname: "127.0.0.1", port: server.port };
  const stream = await SERVICES.connect(to, { ...WAITING, proxy });
  assertEquals(new TextDecoder().decode(await stream.read()), "220 mail");
  stream.close();
  const refused = () => SERVICES.connect(to, { ...WAITING, proxy });
  await assertRejects(refused, ServiceError, 'the proxy does not connect: "HTTP/1.1 403 No"');
  const request = "CONNECT mail.test:25 HTTP/1.1\r\nHost: mail.test:25\r\n\r\n";
  assertEquals(asked, [request, request]);
});
