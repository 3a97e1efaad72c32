/** The real HAProxy asks a daemon only whether to drain. */
import { assertEquals, assertMatch } from "@std/assert";
import { TestCluster } from "../../support/cluster.ts";
import { Haproxy, hasHaproxy } from "../../support/haproxy.ts";
import { eventually } from "../../support/process.ts";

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
