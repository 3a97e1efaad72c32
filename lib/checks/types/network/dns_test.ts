import { assertEquals, assertRejects } from "@std/assert";
import { FakeHost, FakeServices } from "../../../../tests/support/fakes/fake_host.ts";
import { serveNames, type Zone } from "../../../../tests/support/hosts/name_server.ts";
import { probeHere, problemOf } from "../../../../tests/support/hosts/service_servers.ts";
import type { HostPort } from "../../../base/address.ts";
import { DenoServices } from "../../../base/deno/net/services.ts";
import { HostError } from "../../../base/errors.ts";
import type { FieldValues } from "../../check_type.ts";
import { DNS } from "./dns.ts";

const NXDOMAIN = 3;
const SERVFAIL = 2;

const ZONE: Zone = {
  "web.test": [{ type: "A", data: "10.0.0.1" }, { type: "A", data: "10.0.0.2" }],
  "v6.test": [{ type: "AAAA", data: "2001:db8::1" }],
  "www.test": [{ type: "CNAME", data: "web.test" }, { type: "A", data: "10.0.0.1" }],
  "mail.test": [{ type: "MX", data: { preference: 10, exchange: "mx.test" } }],
  "_sip._tcp.test": [
    { type: "SRV", data: { priority: 1, weight: 2, port: 5060, target: "sip.test" } },
  ],
  "text.test": [{ type: "TXT", data: ["v=spf1 ", "-all"] }],
  "caa.test": [{ type: "CAA", data: { flags: 0, tag: "issue", value: "ca.test" } }],
  "1.0.0.10.in-addr.arpa": [{ type: "PTR", data: "web.test" }],
  "long.test": Array.from({ length: 40 }, (_, at) => ({ type: "TXT", data: `${at} `.repeat(50) })),
  "xn--grn-ioa.test": [{ type: "CNAME", data: "xn--bro-hoa.test" }],
  "no.test": NXDOMAIN,
  "empty.test": [],
  "broken.test": SERVFAIL,
};

/** The outcome of a check at the server of the zone. */
async function check(fields: FieldValues): Promise<string> {
  await using server = serveNames(ZONE);
  const at = { server: "127.0.0.1", port: server.port };
  const outcome = await probeHere({ type: "dns", ...at, ...fields });
  return "reason" in outcome ? `${outcome.status}: ${outcome.reason}` : outcome.status;
}

Deno.test("dns compares the records of every type", async () => {
  const cases: readonly FieldValues[] = [
    { name: "web.test", answers: { "consist-of": ["10.0.0.2", "10.0.0.1"] }, latency: "<5s" },
    { name: "web.test.", answers: ["10.0.0.2"] },
    { name: "v6.test", record: "AAAA", answers: ["2001:db8::1"] },
    { name: "www.test", record: "CNAME", answers: { "consist-of": ["web.test"] } },
    { name: "mail.test", record: "MX", answers: "10 mx.test" },
    { name: "_sip._tcp.test", record: "SRV", answers: "1 2 5060 sip.test" },
    { name: "text.test", record: "TXT", answers: "v=spf1 -all" },
    { name: "caa.test", record: "CAA", answers: '0 issue "ca.test"' },
    { name: "10.0.0.1", record: "PTR", answers: "web.test" },
    { name: "Grün.test.", record: "CNAME", answers: "büro.test" },
    // Too long for UDP.
    { name: "long.test", record: "TXT", answers: { "have-len": 40 } },
    { name: "web.test", record: "address", answers: ["10.0.0.2"], within: "9s" },
    { name: "v6.test", record: "address", answers: ["2001:db8::1"] },
    { name: "no.test", record: "address", absent: true },
    { name: "no.test", absent: true },
    { name: "empty.test", absent: true },
  ];
  for (const fields of cases) assertEquals(await check(fields), "pass", JSON.stringify(fields));
});

Deno.test("dns fails if there is no such record, and if the server reports an error", async () => {
  assertEquals(await check({ name: "no.test" }), "fail: A record of no.test does not exist");
  assertEquals(
    await check({ name: "v6.test", record: "MX" }),
    "fail: MX record of v6.test does not exist",
  );
  assertEquals(
    await check({ name: "web.test", answers: ["10.0.0.9"] }),
    'fail: A record of web.test: answer is ["10.0.0.1","10.0.0.2"], ' +
      'expected a list with "10.0.0.9"',
  );
  assertEquals(
    await check({ name: "broken.test" }),
    "fail: the name server 127.0.0.1 answers SERVFAIL",
  );
  await assertRejects(() => check({ name: "broken.test", absent: true }), HostError, "SERVFAIL");
});

Deno.test("dns asks the name servers of the node one after another", async () => {
  await using server = serveNames(ZONE);
  const host = Object.assign(new FakeHost(), { services: new DenoServices() });
  const probe = (name: string) => {
    const context = { host, signal: new AbortController().signal };
    return DNS.probe({ name, port: server.port }, context);
  };
  await assertRejects(() => probe("web.test"), HostError, "names no name server");
  const file = "# local\nsearch test\nnameserver 127.0.0.1\n nameserver 127.0.0.1\n";
  host.files.set("/etc/resolv.conf", new TextEncoder().encode(file));
  assertEquals((await probe("web.test")).status, "pass");
  // A server that fails leaves the question open, unlike one that has no such name.
  assertEquals((await probe("no.test")).status, "fail");
  const servfail = "the name server 127.0.0.1 answers SERVFAIL";
  await assertRejects(() => probe("broken.test"), HostError, `${servfail}; ${servfail}`);
});

Deno.test("dns asks a name server at port 53", async () => {
  const asked: HostPort[] = [];
  const ask = (to: HostPort) => {
    asked.push(to);
    return Promise.reject(new HostError("enough"));
  };
  const host = Object.assign(new FakeHost(), {
    services: Object.assign(new FakeServices(), { ask }),
  });
  const context = { host, signal: new AbortController().signal };
  await assertRejects(() => DNS.probe({ name: "web.test", server: "ns.test" }, context), HostError);
  assertEquals(asked, [{ hostname: "ns.test", port: 53 }]);
});

Deno.test("dns finds addresses as programs do", async () => {
  const fields = { type: "dns", record: "address" };
  assertEquals(
    await probeHere({ ...fields, name: "localhost", answers: ["127.0.0.1"] }),
    { status: "pass" },
  );
});

Deno.test("dns refuses bad values", () => {
  const longest = `${"a.".repeat(126)}a`;
  for (const name of [longest, `${longest}.`]) {
    assertEquals(problemOf({ type: "dns", name }), undefined, name);
  }
  const cases: readonly (readonly [FieldValues, string])[] = [
    [{ name: "a..b" }, 'name is "a..b"; expected a name such as www.example.com'],
    [{ name: `${"a".repeat(64)}.test` }, `name is "${"a".repeat(64)}.test"; expected a name such`],
    [{ name: `a${longest}.` }, 'name is "aa.a.'],
    [{ name: "a", record: "ANY" }, 'record is "ANY"; expected "A" or "AAAA" or "CAA" or'],
    [{ name: "a", server: "ns:53" }, 'server is "ns:53"; expected a name or an IP address'],
  ];
  for (const [fields, problem] of cases) {
    assertEquals(problemOf({ type: "dns", ...fields })?.slice(0, problem.length), problem);
  }
});
