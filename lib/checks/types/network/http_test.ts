import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { join } from "@std/path";
import { TestCa } from "../../../../tests/support/samples/certificates.ts";
import { FakeHost } from "../../../../tests/support/fakes/fake_host.ts";
import {
  hasPrograms,
  type LoopbackServer,
  probeHere,
  problemOf,
  serveConnections,
  serveOpenssl,
} from "../../../../tests/support/hosts/service_servers.ts";
import { inTemporaryFolder } from "../../../../tests/support/temporary_folder.ts";
import type { Outcome } from "../../../model/check.ts";
import type { HostPort } from "../../../base/address.ts";
import { sendAll } from "../../../base/deno/net/service_socket.ts";
import { HostError } from "../../../base/errors.ts";
import type { ServiceOptions } from "../../../base/platform/services.ts";
import type { FieldValues } from "../../check_type.ts";
import { HTTP } from "./http.ts";

const PASS = { status: "pass" } as const;

/** Answers each connection with the next text, and keeps what it was asked. */
function serveTexts(
  texts: readonly string[],
  options: Parameters<typeof serveConnections>[1] = {},
): LoopbackServer & { readonly requests: string[] } {
  const requests: string[] = [];
  const server = serveConnections(async (connection) => {
    const buffer = new Uint8Array(10_000);
    const count = await connection.read(buffer) ?? 0;
    const answer = texts[requests.length % texts.length] ?? "";
    requests.push(new TextDecoder().decode(buffer.subarray(0, count)));
    await sendAll(connection, new TextEncoder().encode(answer));
  }, options);
  return { ...server, requests, port: server.port };
}

/** Checks a server that gives one answer. */
async function check(answer: string, fields: FieldValues = {}): Promise<Outcome> {
  await using server = serveTexts([answer]);
  return await probeHere({ type: "http", url: `http://127.0.0.1:${server.port}/`, ...fields });
}

/** The reason of a failure, without the address of the server. */
async function reason(answer: string, fields: FieldValues = {}): Promise<string> {
  const outcome = await check(answer, fields);
  return `${outcome.status}: ${"reason" in outcome ? outcome.reason : ""}`
    .replace(/(http:\/\/)?127\.0\.0\.1:\d+\/?/, "URL");
}

Deno.test("http compares status, headers, body and latency", async () => {
  const answer = "HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nSet-Cookie: a=1\r\n" +
    "set-cookie: b=2\r\n\r\nhello\nworld\n";
  assertEquals(await check(answer), PASS);
  const headers = { "content-type": { "have-prefix": "text/" }, "Set-Cookie": ["a=1", "b=2"] };
  assertEquals(await check(answer, { headers, body: ["/^wor/", "!bye"], latency: "<9s" }), PASS);
  const lines = ["/^Content-Type: text.html$/", "Set-Cookie: b=2"];
  assertEquals(await check(answer, { header_lines: lines }), PASS);
  assertEquals(
    await reason(answer, { header_lines: { "have-prefix": "Set" } }),
    'fail: URL: header_lines is "Content-Type: text/html\\nSet-Cookie: a=1\\nSet-Cookie: b=2", ' +
      'expected a string that begins with "Set"',
  );
  assertEquals(
    await reason(answer, { status: 301, headers: { "x-new": "1" }, body: ["bye"] }),
    'fail: URL: status is 200, expected 301; header x-new is "", expected "1"; ' +
      'body is "hello\\nworld\\n", expected lines with "bye"',
  );
  assertEquals(await reason("HTTP/1.1 503 Busy\r\n\r\n"), "fail: URL: status is 503, expected 200");
  assertEquals(
    await check('HTTP/1.1 200\r\n\r\n{"up": true}', { body: { gjson: { up: true } } }),
    PASS,
  );
});

Deno.test("http fails if no answer comes in time", async () => {
  await using server = serveConnections(({ readable }) => readable.pipeTo(new WritableStream()));
  const url = `http://127.0.0.1:${server.port}/`;
  const outcome = await probeHere({ type: "http", url, within: "100ms" });
  assertEquals(outcome, {
    status: "fail",
    reason: `127.0.0.1:${server.port}: no answer within 0.1 s`,
  });
});

Deno.test("http reads bodies of all framings", async () => {
  const body = { equal: "hello" };
  const answers = [
    "HTTP/1.0 200 OK\n\nhello",
    "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello, this is not read",
    "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2;x=1\r\nhe\r\n3\r\nllo\r\n0\r\nX: y\r\n\r\n",
    "HTTP/1.1 103 Early Hints\r\nLink: </x>\r\n\r\nHTTP/1.1 200 OK\r\n\r\nhello",
  ];
  for (const answer of answers) assertEquals(await check(answer, { body }), PASS, answer);
  assertEquals(
    await check("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n", { method: "HEAD" }),
    PASS,
  );
});

Deno.test("http fails if the answer breaks the protocol", async () => {
  const cases: readonly (readonly [string, string])[] = [
    ["", "closed the connection without an answer"],
    ["SSH-2.0-OpenSSH_9.2\r\n", 'sent no HTTP answer, but "SSH-2.0-OpenSSH_9.2"'],
    ["HTTP/1.1 200 OK\r\nno header\r\n\r\n", 'sent the malformed header "no header"'],
    [
      "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nshort",
      "closed the connection before the end of its answer",
    ],
    ["HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n", 'sent the malformed content length "-1"'],
    [
      "HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nxx",
      'sent the malformed content length "1, 2"',
    ],
    [
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n",
      'sent the malformed chunk size "zz"',
    ],
    [`HTTP/1.1 200 OK\r\n${"X: y\r\n".repeat(20_000)}\r\n`, "sent over 65536 bytes of headers"],
    [`HTTP/1.1 200 OK\r\nX: ${"y".repeat(100_000)}`, "sent over 65536 bytes of headers"],
  ];
  for (const [answer, message] of cases) {
    assertEquals(await reason(answer, { body: ["x"] }), `fail: URL ${message}`);
  }
});

Deno.test("http compares no body that it cannot read whole", async () => {
  const large = `HTTP/1.1 200 OK\r\n\r\n${"x".repeat(1024 * 1024)}`;
  assertEquals(await check(large, { body: ["x"] }), PASS);
  assertEquals(await check(`${large}y`), PASS);
  await assertRejects(() => check(`${large}y`, { body: ["!y"] }), HostError, "longer than 1 MiB");
  await assertRejects(
    () => check("HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\n\r\n…", { body: ["x"] }),
    HostError,
    "is damaged",
  );
});

Deno.test("http sends method, headers, body and user", async () => {
  await using server = serveTexts(["HTTP/1.1 201 Created\r\n\r\n"]);
  const outcome = await probeHere({
    type: "http",
    url: `http://127.0.0.1:${server.port}/a%20b?c=d#e`,
    status: 201,
    method: "POST",
    request_body: "grün",
    request_headers: { "X-Key": "k", Host: "web" },
    username: "user",
    password: "pass",
  });
  assertEquals(outcome, PASS);
  const [request = ""] = server.requests;
  const lines = [
    "POST /a%20b?c=d HTTP/1.1\r\nhost: web\r\n",
    "\r\nauthorization: Basic dXNlcjpwYXNz\r\n",
    "\r\nx-key: k\r\n",
    "\r\ncontent-length: 5\r\n\r\ngrün",
  ];
  for (const line of lines) assertStringIncludes(request, line);
});

async function copy(from: Deno.Conn, to: Deno.Conn): Promise<void> {
  const buffer = new Uint8Array(10_000);
  try {
    while (true) {
      const count = await from.read(buffer);
      if (count === null) break;
      await to.write(buffer.subarray(0, count));
    }
  } catch {
    // The other direction has ended.
  }
}

/** A proxy that connects to a port of loopback, whatever it is asked for. */
function serveProxy(port: number): LoopbackServer & { readonly requests: string[] } {
  const requests: string[] = [];
  const server = serveConnections(async (connection) => {
    const buffer = new Uint8Array(10_000);
    const count = await connection.read(buffer) ?? 0;
    requests.push(new TextDecoder().decode(buffer.subarray(0, count)));
    const to = await Deno.connect({ hostname: "127.0.0.1", port });
    await connection.write(new TextEncoder().encode("HTTP/1.1 200 Connected\r\nX: y\r\n\r\n"));
    await Promise.race([copy(connection, to), copy(to, connection)]);
    to.close();
  });
  return { ...server, requests, port: server.port };
}

Deno.test("http goes through a proxy", async () => {
  await using plain = serveTexts(["HTTP/1.1 200 OK\r\n\r\n", "HTTP/1.1 403 No\r\n\r\n"]);
  const proxy = `http://127.0.0.1:${plain.port}`;
  assertEquals(await probeHere({ type: "http", url: "http://web.test/a?b", proxy }), PASS);
  assertStringIncludes(
    plain.requests[0] ?? "",
    "GET http://web.test/a?b HTTP/1.1\r\nhost: web.test",
  );
  assertEquals(await probeHere({ type: "http", url: "https://web.test/", proxy }), {
    status: "fail",
    reason: 'web.test:443: the proxy does not connect: "HTTP/1.1 403 No"',
  });
  const certificate = new TestCa().issue({ names: ["web.test"] });
  await using server = serveTexts(["HTTP/1.1 200 OK\r\n\r\n"], { certificate });
  await using tunnel = serveProxy(server.port);
  const through = { proxy: `http://127.0.0.1:${tunnel.port}`, verify: false };
  assertEquals(await probeHere({ type: "http", url: "https://web.test/", ...through }), PASS);
  assertEquals(tunnel.requests, ["CONNECT web.test:443 HTTP/1.1\r\nHost: web.test:443\r\n\r\n"]);
});

Deno.test("http follows redirects, and sends secrets to no other host", async () => {
  await using other = serveTexts(["HTTP/1.1 200 OK\r\n\r\n"]);
  await using server = serveTexts([
    "HTTP/1.1 302 Found\r\nLocation: /next\r\n\r\n",
    `HTTP/1.1 307 Found\r\nLocation: http://localhost:${other.port}/last\r\n\r\n`,
  ]);
  const url = `http://127.0.0.1:${server.port}/`;
  const request = { type: "http", url, method: "POST", request_headers: { "X-Key": "k" } };
  const text = "the response came from another host, localhost";
  const codes = [{ type: "other_host", text, host: "localhost" }];
  assertEquals(await probeHere({ ...request, status: 200 }), { ...PASS, reason: text, codes });
  const sent = [...server.requests, ...other.requests].map((text) =>
    `${text.split(" HTTP")[0]} ${text.includes("x-key")}`
  );
  assertEquals(sent, ["POST / true", "GET /next true", "GET /last false"]);
  assertEquals(await probeHere({ type: "http", url, redirects: false, status: 302 }), PASS);
});

Deno.test("http names another host also in a failure, and never another port", async () => {
  await using other = serveTexts(["HTTP/1.1 200 OK\r\n\r\n"]);
  const to = (host: string) =>
    `HTTP/1.1 302 Found\r\nLocation: http://${host}:${other.port}/\r\n\r\n`;
  assertEquals(await check(to("127.0.0.1")), PASS);
  const { status, codes } = await check(to("localhost"), { status: 204 });
  assertEquals([status, codes.at(-1).host], ["fail", "localhost"]);
});

Deno.test("http has one time for all that it is redirected to", async () => {
  const host = new FakeHost();
  const left: number[] = [];
  const services = {
    clock: { nowMs: () => 400 * left.length },
    connect(_to: HostPort, { timeoutMs }: ServiceOptions) {
      left.push(timeoutMs);
      if (left.length === 3) return Promise.reject(new HostError("enough"));
      const answer = new TextEncoder().encode("HTTP/1.1 302 Found\r\nLocation: /next\r\n\r\n");
      const read = () => Promise.resolve(answer);
      return Promise.resolve({ read, write: () => Promise.resolve(), close() {} });
    },
  };
  const context = { host: Object.assign(host, { services }), signal: new AbortController().signal };
  const probe = () => HTTP.probe({ url: "http://web.test/", within: "2s" }, context);
  await assertRejects(probe, HostError, "enough");
  assertEquals(left, [2_000, 1_600, 1_200]);
});

Deno.test("http ends a circle of redirects", async () => {
  const answer = "HTTP/1.1 301 Moved\r\nLocation: /\r\n\r\n";
  assertEquals(await reason(answer), "fail: URL redirects more than 10 times");
  assertEquals(
    await reason("HTTP/1.1 301 Moved\r\nLocation: ftp://x/\r\n\r\n"),
    'fail: URL redirects to "ftp://x/"; expected a URL of http or https',
  );
});

Deno.test("http verifies the certificate of the server", () =>
  inTemporaryFolder(async (folder) => {
    const ca = new TestCa();
    const ca_file = join(folder, "ca.pem");
    await Deno.writeTextFile(ca_file, ca.certificate);
    const outcomes = async (names: readonly string[], days = 30) => {
      const certificate = ca.issue({ names, days });
      await using server = serveTexts(["HTTP/1.1 200 OK\r\n\r\n"], { certificate });
      const here = { type: "http", url: `https://web.test:${server.port}/`, address: "127.0.0.1" };
      const fields = [{ ca_file }, {}, { verify: false }];
      const found = await Promise.all(fields.map((each) => probeHere({ ...here, ...each })));
      return found.map((outcome) =>
        "reason" in outcome ? outcome.reason.replace(/^.*?: /, "") : ""
      );
    };
    const untrusted = "no trusted CA issued its certificate: its chain lacks the certificate of " +
      '"gossipcheck test CA"; let the server send that intermediate, or trust that CA';
    assertEquals(await outcomes(["web.test"]), ["", untrusted, ""]);
    const [other] = await outcomes(["other.test"]);
    assertStringIncludes(other ?? "", 'is not valid for name "web.test"');
    const [expired] = await outcomes(["web.test"], -2);
    assertStringIncludes(expired ?? "", "certificate expired");
  }));

Deno.test({
  name: "http presents the certificate of a client",
  ignore: !hasPrograms("openssl"),
  fn: () =>
    inTemporaryFolder(async (folder) => {
      const ca = new TestCa();
      const { certificate, key } = ca.issue({ names: ["web.test"] });
      const both = join(folder, "both.pem");
      const ca_file = join(folder, "ca.pem");
      await Deno.writeTextFile(both, certificate + key);
      await Deno.writeTextFile(ca_file, ca.certificate);
      const verifying = ["-Verify", "1", "-verify_return_error", "-CAfile", ca_file];
      await using server = await serveOpenssl(["-cert", both, ...verifying]);
      const url = `https://web.test:${server.port}/`;
      const here = { type: "http", url, address: "127.0.0.1" };
      const client = { cert_file: both };
      assertEquals(await probeHere({ ...here, ca_file, ...client }), PASS);
      assertEquals(await probeHere({ ...here, verify: false, ...client }), PASS);
      const subject = `127.0.0.1:${server.port}`;
      assertEquals(await probeHere({ ...here, ca_file }), {
        status: "fail",
        reason: `${subject}: it requires the certificate of a client`,
      });
      assertEquals(await probeHere({ ...here, ...client }), {
        status: "fail",
        reason: `${subject}: no trusted CA issued its certificate: ` +
          'its chain ends at the root "gossipcheck test CA"',
      });
      const nowhere = join(folder, "none");
      await assertRejects(
        () => probeHere({ ...here, cert_file: nowhere }),
        HostError,
        "none does not exist",
      );
    }),
});

Deno.test("http refuses bad URLs and headers", () => {
  const url = "https://example.com/";
  const cases: readonly (readonly [FieldValues, string])[] = [
    [
      { url: "example.com" },
      'url is "example.com"; expected a URL such as https://example.com/status',
    ],
    [
      { url: "ftp://example.com" },
      'url is "ftp://example.com"; expected a URL such as https://example.com/status',
    ],
    [
      { url: "ftp://a:secret@example.com" },
      'url is "ftp://…@example.com"; expected a URL such as https://example.com/status',
    ],
    [
      { url, request_headers: { "a b": "c" } },
      'request_headers has "a b", which is not the name of a header',
    ],
    [
      { url, request_headers: { a: "b\r\nc: d" } },
      "request_headers has a control character, which is not allowed in a header",
    ],
  ];
  for (const [fields, problem] of cases) {
    assertEquals(problemOf({ type: "http", ...fields }), problem);
  }
});
