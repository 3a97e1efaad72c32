import { assertEquals, assertRejects } from "@std/assert";
import { TestCa } from "../../../../tests/support/samples/certificates.ts";
import { serveConnections } from "../../../../tests/support/hosts/service_servers.ts";
import { DenoServices } from "../../../base/deno/net/services.ts";
import { ServiceError } from "../../../base/errors.ts";
import { decodePemCertificates } from "./certificate.ts";
import { inspectTls } from "./tls_handshake.ts";
import { verifyPeer } from "./tls_trust.ts";

const services = new DenoServices();

function serverAt(port: number) {
  const call = { timeoutMs: 60_000, signal: new AbortController().signal };
  const connect = () => services.connect({ hostname: "127.0.0.1", port }, call);
  return { subject: "web", serverName: "web.test", connect };
}

Deno.test("a server of TLS 1.3 sees a whole handshake, and no data", async () => {
  const read = Promise.withResolvers<number | null>();
  await using listener = serveConnections(
    (connection) => connection.read(new Uint8Array(1)).then(read.resolve, read.reject),
    { certificate: new TestCa().issue({ names: ["web.test"] }) },
  );
  const { protocol, chain } = await inspectTls(serverAt(listener.port));
  assertEquals([protocol, chain[0].names], ["TLSv1.3", ["web.test"]]);
  assertEquals(await read.promise, null);
});

Deno.test("a server that shows the certificate of another one is not trusted", async () => {
  const ca = new TestCa();
  const [own, other] = [ca.issue({ names: ["web.test"] }), ca.issue({ names: ["web.test"] })];
  await using listener = serveConnections((connection) => connection.read(new Uint8Array(1)), {
    certificate: own,
  });
  const server = serverAt(listener.port);
  const peer = await inspectTls(server);
  const trust = { services, further: decodePemCertificates(ca.certificate) };
  assertEquals((await verifyPeer(server, peer, trust)).length, 2);
  const chain = [decodePemCertificates(other.certificate)[0]!] as const;
  await assertRejects(
    () => verifyPeer(server, { ...peer, chain }, trust),
    ServiceError,
    "web: it did not sign the TLS handshake with the key of its certificate",
  );
});
