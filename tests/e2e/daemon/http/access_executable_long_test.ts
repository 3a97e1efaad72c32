/** Who may use the HTTP server of a real daemon: links, sessions, other sites, TLS, and its bounds. */
import {
  assert,
  assertEquals,
  assertLess,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { PATIENCE_MS, TestCluster } from "../../../support/cluster.ts";
import type { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import {
  ApiClient,
  bearer,
  type CallOptions,
  connectHttp,
  httpUrlOf,
  ownToken,
  rawRequest,
} from "../../../support/http_client.ts";
import { eventually } from "../../../support/process.ts";
import { TestCa } from "../../../support/samples/certificates.ts";

const patience = { timeoutMs: PATIENCE_MS };

function openFiles({ pid }: GossipcheckNode): number {
  return [...Deno.readDirSync(`/proc/${pid}/fd`)].length;
}

/** Opens 400 connections that send a few bytes and no more, of which a daemon keeps 256. */
async function holdConnections(node: GossipcheckNode, start: Uint8Array): Promise<DisposableStack> {
  const held = new DisposableStack();
  for (let count = 0; count < 400; count++) await held.use(await connectHttp(node)).write(start);
  return held;
}

Deno.test("links, sessions and other sites", async (t) => {
  await using cluster = new TestCluster();
  const node = await cluster.add("a", { flags: ["-http=127.0.0.1:0", "-http-hosts=Ops.example"] });
  const stranger = new ApiClient(node);
  const owner = new ApiClient(node, ownToken(node, cluster.path("state")));
  const secrets: string[] = [];
  const logIn = async (credential: object) => {
    const { status, headers } = await stranger.call("POST", "/session", { body: credential });
    assertEquals(status, 200);
    const [cookie = "", ...attributes] = headers.get("set-cookie")!.split("; ");
    assertEquals(attributes.sort(), ["HttpOnly", "Max-Age=43200", "Path=/", "SameSite=Strict"]);
    secrets.push(cookie.split("=")[1]!, ...Object.values(credential));
    return new ApiClient(node, { cookie });
  };
  const codeOf = async (...flags: string[]) => {
    const [url, code] = (await node.gcheck(["ui", ...flags])).stdout.trim().split("#login=");
    assertEquals(url, httpUrlOf(node));
    return { code };
  };
  const ended = (events: Awaited<ReturnType<ApiClient["follow"]>>) =>
    events.wait(({ reason }) => reason === "unauthorized", { what: "the end of the stream" });

  await t.step("no route answers without a valid token", async () => {
    const { paths } = await stranger.ok("GET", "/openapi.json");
    const wrong = [{}, bearer("0".repeat(64)), bearer(""), { authorization: "Basic YTpi" }];
    for (const [path, methods] of Object.entries<Record<string, { security?: [] }>>(paths)) {
      for (const [method, { security }] of Object.entries(methods)) {
        for (const headers of security ? [] : wrong) {
          const answer = await stranger.call(method.toUpperCase(), path.replace(/\{.*\}/, "a"), {
            headers,
          });
          assertEquals(
            [answer.status, answer.headers.get("www-authenticate")],
            [401, "Bearer"],
            path,
          );
        }
      }
    }
  });

  await t.step("a link logs in once, and logging out ends the session and its stream", async () => {
    const link = await codeOf();
    const user = await logIn(link);
    assertEquals((await stranger.call("POST", "/session", { body: link })).status, 401);
    assertEquals((await user.ok("GET", "/session")).role, "admin");
    await using events = await user.follow();
    await user.ok("DELETE", "/session");
    await ended(events);
    assertMatch((await user.call("GET", "/status")).body.error, /^the session has ended: /);
  });

  await t.step("a revoked token ends its links, sessions and streams", async () => {
    const path = cluster.path("wall.token");
    await node.gcheck(["token", "create", "wall", "-role=view", `-out=${path}`]);
    const token = Deno.readTextFileSync(path).trim();
    const unused = await codeOf(`-token-file=${path}`);
    const users = [
      await logIn(await codeOf(`-token-file=${path}`)),
      await logIn({ token }),
      new ApiClient(node, bearer(token)),
    ];
    for (const user of users) assertEquals((await user.ok("GET", "/session")).role, "view");
    await using streams = new AsyncDisposableStack();
    const events = await Promise.all(users.map(async (user) => streams.use(await user.follow())));
    await node.gcheck(["token", "revoke", "wall"]);
    for (const user of users) assertEquals((await user.call("GET", "/status")).status, 401);
    assertEquals((await stranger.call("POST", "/session", { body: unused })).status, 401);
    await Promise.all(events.map(ended));
  });

  await t.step("a page of another site can neither read nor change anything", async () => {
    const user = await logIn(await codeOf());
    const { origin } = new URL(user.url);
    const body = { nodes: ["*"], for: "1h" };
    for (
      const headers of [
        { origin: "http://127.0.0.1:1" },
        { origin: "null" },
        { "sec-fetch-site": "same-site" },
        { "sec-fetch-site": "cross-site", origin },
      ]
    ) {
      for (
        const [method, path] of [["POST", "/silences"], ["POST", "/session"], ["GET", "/status"]]
      ) {
        const answer = await user.call(method!, path!, {
          headers,
          ...(method === "POST" && { body }),
        });
        assertEquals(
          [answer.status, answer.headers.get("access-control-allow-origin")],
          [403, null],
        );
      }
    }
    assertEquals(await owner.ok("GET", "/silences"), { silences: [] });
    const own = await user.call("POST", "/silences", { headers: { origin }, body });
    assertEquals(own.status, 201);
    assertMatch(
      own.headers.get("content-security-policy")!,
      /^default-src 'none'; script-src 'self';/,
    );
    const statusFor = async (host: string, path = "/api/v1/openapi.json") =>
      (await rawRequest(node, [`GET ${path} HTTP/1.1`, `Host: ${host}`])).split(" ")[1];
    for (const host of ["localhost:9", "[::1]:9", "192.0.2.1", "ops.EXAMPLE.:443", "a"]) {
      assertEquals(await statusFor(host), "200", host);
    }
    assertMatch(await rawRequest(node, ["GET http://other.example/ HTTP/1.0"]), /^HTTP\/1.0 403/);
    for (const host of ["other.example", "127.0.0.1.other.example", "localhost:1@other.example"]) {
      for (const path of [undefined, "/", "/metrics"]) {
        assertEquals(await statusFor(host, path), "403", host);
      }
    }
  });

  await t.step(
    "connections that hang take a bounded number of files, and keep nobody out",
    async () => {
      const before = openFiles(node);
      {
        using _held = await holdConnections(node, new TextEncoder().encode("GET / HT"));
        assertMatch(await rawRequest(node, ["GET /api/v1/status HTTP/1.0"]), /^HTTP\/1.0 401/);
        await eventually(() => assertLess(openFiles(node), before + 3 * 256 + 10), patience);
      }
      await eventually(() => assertLess(openFiles(node), before + 10), patience);
    },
  );

  await t.step("streams are limited, and one whose reader is gone frees its place", async () => {
    {
      await using streams = new AsyncDisposableStack();
      for (let count = 0; count < 128; count++) streams.use(await owner.follow());
      assertEquals((await owner.call("GET", "/events")).body.code, "busy");
    }
    await eventually(async () => await (await owner.follow())[Symbol.asyncDispose](), patience);
  });

  await t.step("no code, session or token is in the log", () => {
    const log = node.lines.all.join("\n");
    assertStringIncludes(log, "http_login");
    assertEquals(secrets.filter((secret) => log.includes(secret)), []);
  });

  await t.step("an address in use, and gcheck ui without -http, get one line", async () => {
    const { host } = new URL(owner.url);
    const line = `gossipcheckd: cannot listen on ${host} (TCP): another program uses that port: ` +
      "give another address or port with -http";
    await assertRejects(() => cluster.add("b", { flags: [`-http=${host}`] }), Error, line);
    const { code, stdout, stderr } = await (await cluster.add("b")).gcheck(["ui"]);
    assertEquals([code, stdout], [2, ""]);
    assertMatch(stderr, /^gcheck: the daemon serves no web UI: .* -http .*\n$/);
  });
});

Deno.test("on all interfaces, behind a proxy, in a cluster with signatures", async () => {
  await using cluster = new TestCluster();
  const keys = cluster.path("keys");
  const flags = ["-http=:0", "-http-url=https://ops.example/fleet", `-trusted-keys=${keys}`];
  const plain = await cluster.add("open", { flags: ["-http=:0", "-http-open-metrics"] });
  const signer = await plain.gcheck([
    "keygen",
    "-sign",
    "-name=ops",
    `-out=${cluster.path("key")}`,
    "-output=json",
  ]);
  Deno.writeTextFileSync(keys, JSON.parse(signer.stdout).trusted_key, { mode: 0o600 });
  const node = await cluster.add("a", { flags, join: [] });
  assertMatch(
    (await node.gcheck(["ui"])).stdout,
    /^https:\/\/ops.example\/fleet\/#login=[\w-]{43}\n$/,
  );
  assert(plain.events.all.some(({ event }) => event === "http_not_encrypted"));
  const token = `Authorization: ${ownToken(node, cluster.path("state"))["authorization"]}`;
  for (const path of ["/metrics", "/sd"]) {
    const get = `GET ${path} HTTP/1.0`;
    assertMatch(await rawRequest(node, [get]), /^HTTP\/1.0 401/);
    assertMatch(await rawRequest(node, [get, token]), /^HTTP\/1.0 200/);
    assertMatch(await rawRequest(plain, [get]), /^HTTP\/1.0 200/);
  }
  const proxied = [token, "Host: 127.0.0.1", "Origin: https://ops.example"];
  assertMatch(
    await rawRequest(node, ["GET /api/v1/session HTTP/1.1", ...proxied]),
    /"may":\{"silence":false,"schedules":false,"pause":true,"cancel":true\}/,
  );
  assertMatch(
    await rawRequest(node, ["POST /api/v1/silences HTTP/1.1", ...proxied]),
    /^HTTP\/1.1 403[^]*accepts only signed changes/,
  );
});

Deno.test("a session outlives the daemon but not its token, and keeps to a sub-path", async () => {
  await using cluster = new TestCluster();
  const flags = ["-http=127.0.0.1:0", "-http-url=https://ops.example/fleet"];
  let node = await cluster.add("a", { flags });
  const call = (method: string, options: CallOptions) => {
    const { bind } = node.events.all.find(({ event }) => event === "http_started")!.fields;
    flags[0] = `-http=${bind}`;
    const api = Object.assign(new ApiClient(node), { url: `http://${bind}/api/v1` });
    return api.call(method, "/session", options);
  };
  const logIn = async (body: object, headers = {}) =>
    (await call("POST", { body, headers })).headers.get("set-cookie")!;
  const roleOf = async (cookie: string) =>
    (await call("GET", { headers: { cookie: cookie.split(";")[0]! } })).body.role;
  const create = async () => (await node.gcheck(["token", "create", "ops", "-role=admin"])).stdout;
  const own = Deno.readTextFileSync(cluster.path("state/a/token"));
  const token = await create();
  const cookies = [
    await logIn({ token: own }, { origin: "https://ops.example" }),
    await logIn({ token }),
    await logIn({ token, wall: true }),
  ];
  assertMatch(cookies[0]!, /Max-Age=43200; Path=\/fleet\/;/);
  assertMatch(cookies[2]!, /Max-Age=34560000; Path=\/;/);
  await node.leave();
  node = await cluster.restart(0, { flags });
  assertEquals(await Promise.all(cookies.map(roleOf)), ["admin", "admin", "view"]);
  await node.gcheck(["token", "revoke", "ops"]);
  await create();
  await node.leave();
  Deno.removeSync(cluster.path("state/a/token"));
  node = await cluster.restart(0, { flags });
  assertEquals(await Promise.all(cookies.map(roleOf)), [undefined, undefined, undefined]);
});

Deno.test("a certificate that browsers refuse gets a warning", async () => {
  await using cluster = new TestCluster();
  const [cert, key] = [cluster.path("cert.pem"), cluster.path("key.pem")];
  const args = "req -x509 -newkey ed25519 -nodes -subj /CN=a".split(" ");
  await new Deno.Command("openssl", { args: [...args, "-out", cert, "-keyout", key] }).output();
  const flags = ["-http=127.0.0.1:0", `-http-tls-cert=${cert}`, `-http-tls-key=${key}`];
  const { events } = await cluster.add("a", { flags });
  assertEquals(events.all.filter(({ event }) => event === "http_certificate_ed25519").length, 1);
});

Deno.test("TLS", async (t) => {
  await using cluster = new TestCluster();
  const [first, second] = [new TestCa(), new TestCa()];
  const [cert, key] = [cluster.path("cert.pem"), cluster.path("key.pem")];
  const install = (ca: TestCa, { matching = true } = {}) => {
    const issue = () => ca.issue({ names: ["127.0.0.1"] });
    const pair = issue();
    Deno.writeTextFileSync(cert, pair.certificate, { mode: 0o600 });
    Deno.writeTextFileSync(key, matching ? pair.key : issue().key, { mode: 0o600 });
  };
  const flags = ["-http=127.0.0.1:0", `-http-tls-cert=${cert}`, `-http-tls-key=${key}`];

  await t.step("a bad pair stops the start with one line", async () => {
    install(first, { matching: false });
    const line = `gossipcheckd: flag -http-tls-cert: the key in ${key} does not belong to`;
    await assertRejects(() => cluster.add("a", { flags }), Error, line);
  });

  install(first);
  const node = await cluster.add("a", { flags });
  const token = Deno.readTextFileSync(cluster.path("state/a/token"));
  const logIn = async (ca: TestCa) => {
    using client = Deno.createHttpClient({ caCerts: [ca.certificate] });
    const url = `${httpUrlOf(node)}api/v1/`;
    assertEquals((await (await fetch(`${url}openapi.json`, { client })).json()).openapi, "3.1.0");
    const headers = { "content-type": "application/json" };
    const body = JSON.stringify({ token });
    const response = await fetch(`${url}session`, { client, method: "POST", headers, body });
    assertEquals((await response.json()).role, "admin");
    assertMatch(response.headers.get("set-cookie")!, /; Secure/);
  };
  const reload = (event: string) => {
    node.signal("SIGHUP");
    return node.events.wait((line) => line.event === event, { what: event });
  };

  await t.step(
    "a reload keeps the certificate if the new one is bad, and else takes it",
    async () => {
      await logIn(first);
      install(second, { matching: false });
      await reload("http_certificate_failed");
      await logIn(first);
      install(second);
      await reload("http_certificate_read");
      await logIn(second);
    },
  );

  await t.step(
    "handshakes that hang take a bounded number of files, and delay no stop",
    async () => {
      const before = openFiles(node);
      using _held = await holdConnections(node, Uint8Array.of(0x16, 3, 1));
      await logIn(second);
      await eventually(() => assertLess(openFiles(node), before + 5 * 256 + 10), patience);
      await node.leave();
    },
  );
});
