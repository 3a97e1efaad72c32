/** The real HAProxy asks a daemon only whether to drain. */
import { assertEquals, assertMatch } from "@std/assert";
import { TestCluster } from "../../support/cluster.ts";
import { Haproxy, hasHaproxy } from "../../support/haproxy.ts";
import { eventually } from "../../support/process.ts";
import { PROJECT } from "../../support/programs.ts";

const ignore = !await hasHaproxy();

Deno.test(
  `HAProxy drains a member, keeps an operator's drain, and keeps one without a daemon${
    ignore ? " (needs haproxy)" : ""
  }`,
  {
    ignore,
  },
  async () => {
    await using site = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      () => new Response(),
    );
    // The daemon binds a further loopback address, on which the port of the site is free.
    const { port } = site.addr;
    await using cluster = new TestCluster();
    const web = await cluster.add("web", { flags: [`-agent-check=127.0.0.2:${port}`] });
    await using proxy = await Haproxy.start({
      configuration: `listen web
      bind :80
      mode http
      timeout connect 10s
      timeout client 10s
      timeout server 10s
      default-server check agent-check agent-addr 127.0.0.2 agent-port ${port} agent-inter 1s
      server web 127.0.0.1:${port}
      # It resets its first connections, while the daemon still waits for a request.
      server impatient 127.0.0.1:${port} source 127.0.0.4 agent-inter 400ms
      default-server source 127.0.0.3 agent-send "weight\\n"
      server weighted 127.0.0.1:${port} weight 20
      server manual 127.0.0.1:${port}`,
    });
    const inPool = ["web", "impatient", "weighted"];
    const serves = (names) => eventually(async () => assertEquals(await proxy.serving(), names));

    await web.gcheck(["maintenance", "start", "-nodes=web", "-for=1h", "-comment=disk"]);
    await serves([]);
    assertEquals(await proxy.request(), 503);
    await proxy.command("set server web/manual state drain");
    await web.gcheck(["maintenance", "end", "-nodes=web"]);
    await eventually(async () => assertMatch(await proxy.command("get weight web/manual"), /^1 /));
    await serves(inPool);
    assertMatch(await proxy.command("get weight web/weighted"), /^20 /);
    await web.kill();
    assertEquals([await proxy.serving(), await proxy.request()], [inPool, 200]);
  },
);

Deno.test(
  `the manual's settings move sticky clients, also after a reload${
    ignore ? " (needs haproxy)" : ""
  }`,
  {
    ignore,
  },
  async () => {
    const serve = (status) =>
      Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen() {} },
        () => new Response("", { status }),
      );
    await using own = serve(201);
    await using other = serve(202);
    const { port } = own.addr;
    await using cluster = new TestCluster();
    const web = await cluster.add("web", { flags: [`-agent-check=127.0.0.2:${port}`] });
    const manual = await Deno.readTextFile(`${PROJECT}docs/reference/metrics.md`);
    const state = await Deno.makeTempFile();
    using _ = { [Symbol.dispose]: () => Deno.removeSync(state) };
    const configuration = `server-state-file ${state}
    listen web
    bind :80
    mode http
    load-server-state-from-file global
    server other 127.0.0.1:${other.addr.port} cookie other
    ${/^ +default-server .*/m.exec(manual)[0].replace("3508", `${port} agent-addr 127.0.0.2`)}
    ${/^ +cookie SERVER[^`]*/m.exec(manual)[0].replace("10.0.0.1:80", `127.0.0.1:${port}`)}`;
    const assertAnswers = async (proxy, status) => {
      for (let count = 0; count < 10; count++) {
        assertEquals(await proxy.request({ cookie: "SERVER=web-1" }), status);
      }
    };

    await using proxy = await Haproxy.start({ configuration });
    await eventually(() => assertAnswers(proxy, 201));
    await web.gcheck(["maintenance", "start", "-nodes=web", "-for=1h", "-comment=disk"]);
    await eventually(async () => assertMatch(await proxy.command("get weight web/web-1"), /^0 /));
    await assertAnswers(proxy, 202);

    await web.kill();
    await Deno.writeTextFile(state, await proxy.command("show servers state"));
    await using reloaded = await Haproxy.start({ configuration });
    await assertAnswers(reloaded, 202);
  },
);
