/** `gcheck notify test` and `gcheck silence` on a real daemon, with servers on loopback. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { TextLineStream } from "@std/streams/text-line-stream";
import { createHmac } from "node:crypto";
import { TestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/process.ts";

/** Accepts one mail, and returns all lines of the client. */
async function receiveMail(listener: Deno.Listener): Promise<string> {
  const connection = await listener.accept();
  const say = (line: string) => connection.write(new TextEncoder().encode(`${line}\r\n`));
  const lines: string[] = [];
  await say("220 ready");
  const input = connection.readable.pipeThrough(new TextDecoderStream());
  for await (const line of input.pipeThrough(new TextLineStream())) {
    if (line === "DATA") await say("354 go on");
    else if (line === "." || !lines.includes("DATA")) await say("250 ok");
    lines.push(line);
  }
  return lines.join("\n");
}

Deno.test("a daemon tests its receivers, and keeps silences", async (t) => {
  const requests = new Map<string, { headers: Headers; body: string }>();
  const loopback = { hostname: "127.0.0.1", port: 0 };
  await using server = Deno.serve({ ...loopback, onListen() {} }, async (request) => {
    const { pathname } = new URL(request.url);
    requests.set(pathname, { headers: new Headers(request.headers), body: await request.text() });
    return new Response(null, { status: pathname === "/hidden" ? 404 : 200 });
  });
  using smtp = Deno.listen(loopback);
  await using cluster = new TestCluster();
  const base = `http://127.0.0.1:${server.addr.port}`;
  const config = cluster.writeChecks("config.json", {
    // The server reads a request to a proxy as any other.
    heartbeat: "http://127.0.0.1:1/beat",
    "heartbeat-proxy": base,
    notify: [
      { name: "hook", webhook: `${base}/hook`, secret: "key", token: "abc" },
      { name: "wrong", webhook: `${base}/hidden` },
      {
        name: "mail",
        email: "ops@example.com",
        from: "Ops, EU <a@example.com>",
        smtp: `smtp://127.0.0.1:${smtp.addr.port}`,
      },
      { name: "script", command: `cat > ${cluster.path("stdin")}` },
      { name: "broken", command: "echo no; exit 3" },
    ],
  });
  Deno.chmodSync(config, 0o600);
  const node = await cluster.add("n00", { flags: [`-config=${config}`, "-no-actions"] });
  const gcheck = async (line: string, status = 0) => {
    const { code, stdout, stderr } = await node.gcheck(line.split(" "));
    assertEquals(code, status, `${line}: ${stdout}${stderr}`);
    return stderr + stdout;
  };

  await t.step("each kind gets the test", async () => {
    const mail = receiveMail(smtp);
    mail.catch(() => {});
    assertEquals((await gcheck("notify test", 1)).split("\n"), [
      "hook (webhook): sent",
      `wrong (webhook): failed: 127.0.0.1:${server.addr.port}: it answered with status 404`,
      "mail (email): sent",
      "script (command): sent",
      "broken (command): failed: the command failed (exit 3): no",
      "heartbeat (heartbeat): sent",
      "",
    ]);
    const { headers, body } = requests.get("/hook")!;
    const signature = createHmac("sha256", "key").update(body).digest("hex");
    assertEquals(headers.get("x-gossipcheck-signature"), `sha256=${signature}`);
    assertEquals(headers.get("authorization"), "Bearer abc");
    assertMatch(JSON.parse(body).text, /^\[TEST] n00: /);
    assertEquals(JSON.parse(Deno.readTextFileSync(cluster.path("stdin"))).receiver, "script");
    assertMatch(await mail, /RCPT TO:<ops@example.com>[^]*Subject: \[TEST][^]*\n\[TEST] n00: /);
    assertMatch(await mail, /MAIL FROM:<a@example.com>[^]*\nFrom: "Ops, EU" <a@example.com>\n/);
    assert(requests.has("/beat"));
    assertStringIncludes(await gcheck("notify test other", 2), 'no receiver "other"');
  });

  await t.step("SIGHUP replaces the receivers", async () => {
    cluster.writeChecks("config.json", { notify: [{ name: "new", command: "true" }] });
    node.signal("SIGHUP");
    await node.events.wait(({ event }) => event === "reloaded", { what: "the reload" });
    assertEquals(await gcheck("notify test"), "new (command): sent\n");
  });

  await t.step("a silence warns of an unknown name, and survives a restart", async () => {
    assertStringIncludes(await gcheck("silence add -for 1h", 2), "needs -nodes, -target,");
    assertStringIncludes(await gcheck("silence add -nodes n0 -for 1h"), 'no member "n0" now');
    assertStringIncludes(await gcheck("silence remove x", 2), 'there is no silence "x"');
    const { stdout: status } = await node.gcheck(["status"]);
    assertStringIncludes(status, "holds alerts and repairs of */* on n0 until");
    await node.kill();
    const { stdout } = await (await cluster.restart(0)).gcheck(["silence", "list", "-output=json"]);
    assertEquals(JSON.parse(stdout).silences[0].nodes, ["n0"]);
  });
});

Deno.test("the mails about one alert form a thread, also across a restart", async () => {
  using smtp = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  await using cluster = new TestCluster();
  const url = `smtp://127.0.0.1:${smtp.addr.port}`;
  const notify = [{ name: "mail", email: "ops@example.com", from: "a@example.com", smtp: url }];
  const config = cluster.writeChecks("config.json", { "notify-wait": "1s", notify });
  Deno.chmodSync(config, 0o600);
  const node = await cluster.add("n00", { flags: [`-config=${config}`] });
  const path = cluster.path("motd");
  const file = cluster.writeChecks("base.json", {
    "=?utf-8?q?ok?=": { type: "file_exists", path },
  });
  await node.gcheck(["schedule", "add", "base", "-every=1s", "-alert-after=1", `-file=${file}`]);
  const readHeaders = async (label: string) => {
    const mail = await receiveMail(smtp);
    // A mail program must not take the name of the check for an encoded word.
    const subject = /^Subject: (.*(?:\r?\n .*)*)/m.exec(mail)![1].replace(
      /\?=\s+=\?UTF-8\?Q\?/g,
      "",
    );
    assertMatch(subject, new RegExp(`^=\\?UTF-8\\?Q\\?=5B${label}=5D.*=3D=E2=80=8B=3Futf-8`));
    const read = (name: string) => new RegExp(`^${name}:\\s+(<.*>)$`, "m").exec(mail)?.[1];
    return { id: read("Message-ID"), parents: [read("In-Reply-To"), read("References")] };
  };

  const start = await readHeaders("CRITICAL");
  assertMatch(start.id!, /@gossipcheck>$/);
  await node.events.wait(({ event }) => event === "notification_sent", { what: "the delivery" });
  await node.leave();
  Deno.writeTextFileSync(path, "");
  await cluster.restart(0);
  const end = await readHeaders("RESOLVED");
  Deno.removeSync(path);
  const next = await readHeaders("CRITICAL");
  const none = [undefined, undefined];
  assertEquals([start.parents, end.parents, next.parents], [none, [start.id, start.id], none]);
});

Deno.test("the status names another host that has answered for a check that passes", async () => {
  const serve = (hostname: string, respond: () => Response) =>
    Deno.serve({ hostname, port: 0, onListen() {} }, respond);
  await using login = serve("127.0.0.77", () => new Response());
  await using site = serve(
    "127.0.0.1",
    () => Response.redirect(`http://127.0.0.77:${login.addr.port}/`),
  );
  await using cluster = new TestCluster();
  const node = await cluster.add("n00");
  const url = `http://127.0.0.1:${site.addr.port}/`;
  const file = cluster.writeChecks("shop.json", { site: { type: "http", url } });
  await node.gcheck(["schedule", "add", "shop", "-every=1s", `-file=${file}`]);
  await eventually(async () => {
    const { code, stderr } = await node.gcheck(["status"]);
    assertEquals(code, 0);
    assertMatch(stderr, /"shop\/site" on n00: the response came from another host, 127.0.0.77\n/);
  });
  const { stdout, stderr } = await node.gcheck(["status", "-json"]);
  assertEquals([JSON.parse(stdout).nodes[0].results[0].status, stderr], ["pass", ""]);
  assertStringIncludes(stdout, '"other_host"');
  const quiet = await node.gcheck(["status", "-quiet"]);
  assertEquals(quiet.stdout + quiet.stderr, "");
});
