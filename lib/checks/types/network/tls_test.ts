import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { join } from "@std/path";
import { type CertificateOptions, TestCa } from "../../../../tests/support/samples/certificates.ts";
import {
  hasPrograms,
  probeHere,
  problemOf,
  serveConnections,
  serveOpenssl,
} from "../../../../tests/support/hosts/service_servers.ts";
import { inTemporaryFolder } from "../../../../tests/support/temporary_folder.ts";
import { HostError } from "../../../base/errors.ts";
import type { FieldValues } from "../../check_type.ts";

const NAMES = ["web.test", "*.cdn.test", "127.0.0.1", "::1"];

/** Checks a service with this certificate; returns `pass` or the reason without the address. */
async function check(certificate: CertificateOptions, fields: FieldValues = {}): Promise<string> {
  let found = "";
  await inTemporaryFolder(async (folder) => {
    const ca = new TestCa();
    const ca_file = join(folder, "ca.pem");
    await Deno.writeTextFile(ca_file, ca.certificate);
    const serve = (connection: Deno.Conn) => connection.read(new Uint8Array(1));
    await using server = serveConnections(serve, { certificate: ca.issue(certificate) });
    const here = { type: "tls", host: "127.0.0.1", port: server.port, ca_file };
    const outcome = await probeHere({ ...here, ...fields });
    found = "reason" in outcome ? outcome.reason.replace(/^127.0.0.1:\d+: /, "") : outcome.status;
  });
  return found;
}

Deno.test("tls compares days, names and protocol", async () => {
  const names = { "consist-of": NAMES };
  const fields = { days_left: ">=29,<=30", names, protocol: "TLSv1.3" };
  assertEquals(await check({ names: NAMES }, fields), "pass");
  assertMatch(
    await check(
      { names: NAMES },
      { days_left: ">=60", names: ["other.test"], protocol: "TLSv1.2" },
    ),
    /^days_left is (29|30) \(expires at .*Z\), expected >=60; names is .*; protocol is "TLSv1.3", /,
  );
});

Deno.test("tls verifies time, name and CA", async () => {
  assertEquals(await check({ names: NAMES }, { server_name: "web.test" }), "pass");
  assertMatch(await check({ names: NAMES }, { server_name: "x.test" }), /^.*not valid for name/);
  assertMatch(await check({ names: NAMES, days: -3 }), /certificate expired/);
  const unverified = { verify: false, server_name: "x.test" };
  assertEquals(await check({ names: NAMES, days: -3 }, unverified), "pass");
  assertMatch(
    await check({ names: NAMES, days: -2.5 }, { verify: false, days_left: ">=0" }),
    /^days_left is -3 /,
  );
});

Deno.test({
  name: "tls knows TLS 1.2, and what speaks no TLS",
  ignore: !hasPrograms("openssl"),
  fn: () =>
    inTemporaryFolder(async (folder) => {
      const { certificate, key } = new TestCa().issue({ names: ["web.test"] });
      const both = join(folder, "both.pem");
      await Deno.writeTextFile(both, certificate + key);
      await using server = await serveOpenssl(["-cert", both, "-tls1_2"]);
      const here = { type: "tls", host: "127.0.0.1", verify: false };
      assertEquals(await probeHere({ ...here, port: server.port, protocol: "TLSv1.2" }), {
        status: "pass",
      });
      const greeting = new TextEncoder().encode("220 mail.test\r\n");
      await using mail = serveConnections((connection) => connection.write(greeting));
      assertEquals(await probeHere({ ...here, port: mail.port }), {
        status: "fail",
        reason: `127.0.0.1:${mail.port}: it does not speak TLS`,
      });
    }),
});

Deno.test("cert_file compares the certificates of a file", () =>
  inTemporaryFolder(async (folder) => {
    const ca = new TestCa();
    const path = join(folder, "chain.pem");
    const [web, old] = [ca.issue({ names: ["web.test"], days: 9.5 }), ca.issue({ names: ["a"] })];
    const check = async (text: string, fields: FieldValues = {}) => {
      await Deno.writeTextFile(path, text);
      const outcome = await probeHere({ type: "cert_file", path, ...fields });
      return "reason" in outcome ? outcome.reason.replace(`${path}: `, "") : outcome.status;
    };
    const chain = `${web.key}subject=web.test\n${web.certificate}${old.certificate}`;
    assertEquals(await check(chain, { days_left: ">=9", names: ["web.test"] }), "pass");
    assertMatch(await check(chain, { days_left: ">9" }), /^days_left is 9 \(expires at .*>9$/);
    assertEquals(
      await check(chain, { names: ["a"] }),
      'names is ["web.test"], expected a list with "a"',
    );
    const expired = ca.issue({ names: ["web.test"], days: -1.5 }).certificate;
    assertMatch(await check(`${web.certificate}${expired}`), /^days_left is -2 .*expected >=0$/);
    await assertRejects(() => check(web.key), HostError, "chain.pem has no certificate");
    await assertRejects(
      () => check(web.certificate.replace("MII", "MIIi")),
      HostError,
      "chain.pem cannot be read: a certificate",
    );
    assertEquals(await probeHere({ type: "cert_file", path: `${path}.old` }), {
      status: "fail",
      reason: `${path}.old does not exist`,
    });
    // A CA file that cannot be read is not the fault of the service.
    await Deno.writeTextFile(path, "no certificate");
    await assertRejects(
      () => probeHere({ type: "tls", host: "127.0.0.1", ca_file: path }),
      HostError,
      "chain.pem has no certificate",
    );
  }));

Deno.test("tls and cert_file refuse bad values", () => {
  const expected = 'expected a comparison such as ">=5"';
  const cases: readonly (readonly [FieldValues & { type: string }, string])[] = [
    [{ type: "tls" }, "host is missing; tls requires it"],
    [
      { type: "tls", host: "a:443" },
      'host is "a:443"; expected a name or an IP address, without a port',
    ],
    [
      { type: "tls", host: "a", port: 70_000 },
      "port is 70000; expected a whole number from 1 to 65535",
    ],
    [{ type: "tls", host: "a", days_left: "14d" }, `days_left is "14d"; ${expected}`],
    [{ type: "cert_file", path: "/x", days_left: "soon" }, `days_left is "soon"; ${expected}`],
  ];
  for (const [fields, problem] of cases) assertEquals(problemOf(fields), problem);
});

Deno.test("the CAs of the system are trusted, also with the certificate of a client", async () => {
  const ca = new TestCa();
  const serve = async (connection: Deno.Conn) => {
    if (await connection.read(new Uint8Array(4_096)) === null) return;
    await connection.write(
      new TextEncoder().encode("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"),
    );
  };
  await using server = serveConnections(serve, { certificate: ca.issue({ names: NAMES }) });
  using cleanup = new DisposableStack();
  const read = cleanup.adopt(Deno.readTextFile, (real) => {
    Deno.readTextFile = real;
  });
  Deno.readTextFile = (path, options) =>
    // Newer versions of Fedora have only this file.
    path === "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"
      ? Promise.resolve(`-----BEGIN CERTIFICATE-----\nmalformed\n${ca.certificate}`)
      : read(String(path).startsWith("/etc/") ? `${path}.none` : path, options);
  const { status } = await probeHere({ type: "tls", host: "127.0.0.1", port: server.port });
  assertEquals(status, "pass");
  await inTemporaryFolder(async (folder) => {
    const cert_file = join(folder, "client.pem");
    const { certificate, key } = ca.issue({ names: ["client"] });
    await Deno.writeTextFile(cert_file, certificate + key);
    const url = `https://web.test:${server.port}/`;
    assertEquals(await probeHere({ type: "http", url, address: "127.0.0.1", cert_file }), {
      status: "pass",
    });
  });
});

Deno.test("tls verifies an internationalized name by its ASCII form", async () => {
  assertEquals(
    await check({ names: ["xn--mhle-0ra.test"] }, { server_name: "mühle.test" }),
    "pass",
  );
});
