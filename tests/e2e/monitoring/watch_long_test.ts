/** Schedules, alerts, HTTP and roles on two real daemons, in short. The long tests have the details. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import type { Notification } from "../../../lib/monitoring/alerts/alert.ts";
import { TestCluster } from "../../support/cluster.ts";
import { bearer, httpUrlOf } from "../../support/http_client.ts";
import { eventually } from "../../support/process.ts";

Deno.test("a schedule repairs, alerts and shows its state to those who may see it", async (t) => {
  const notifications: Notification[] = [];
  await using webhook = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      notifications.push(await request.json());
      return new Response();
    },
  );
  await using cluster = new TestCluster();
  const config = cluster.path("config.json");
  const notify = [{ name: "ops", webhook: `http://127.0.0.1:${webhook.addr.port}/` }];
  Deno.writeTextFileSync(config, JSON.stringify({ notify, "notify-wait": "1s" }), { mode: 0o600 });
  const a = await cluster.add("a", { flags: [`-config=${config}`, "-http=127.0.0.1:0"] });
  const b = await cluster.add("b");
  await cluster.together();
  const gcheck = async (node: typeof a, line: string, expected = 0) => {
    const { code, stdout, stderr } = await node.gcheck(line.split(" "));
    assertEquals(code, expected, `${line}: ${stdout}${stderr}`);
    return stdout + stderr;
  };
  const http = async (path: string, init: RequestInit = {}) => {
    const response = await fetch(httpUrlOf(a) + path, init);
    return { status: response.status, text: await response.text() };
  };
  const alerts = () =>
    notifications.flatMap(({ alerts }) => alerts).filter(({ kind }) => kind === "check")
      .map(({ state }) => state);
  const token = cluster.path("token");
  const asViewer = () => ({ headers: bearer(Deno.readTextFileSync(token)) });

  await t.step("schedules: each member runs the checks, and repairs", async () => {
    Deno.writeTextFileSync(cluster.path("disk-a"), "");
    const file = cluster.writeChecks("base.json", {
      motd: {
        type: "file_exists",
        path: cluster.path("motd-{{node.name}}"),
        action: `touch ${cluster.path("motd-$GOSSIPCHECK_NODE")}`,
      },
      disk: { type: "file_exists", path: cluster.path("disk-{{node.name}}") },
    });
    await gcheck(b, `schedule add base -every 1s -file ${file}`);
    for (const name of cluster.names) {
      await eventually(() => Deno.stat(cluster.path(`motd-${name}`)));
    }
  });

  await t.step("alerts: what fails on one member reaches the receiver of the other", async () => {
    await eventually(() => assertEquals(alerts(), ["firing"]));
    assertStringIncludes(JSON.stringify(notifications), "base/disk fails on b");
    assertStringIncludes(await gcheck(b, "status", 1), "disk");
  });

  await t.step("roles: a token of one daemon reads at the other, and changes nothing", async () => {
    await gcheck(b, `token create viewer -role view -out ${token}`);
    assertStringIncludes(await gcheck(a, `-token-file ${token} schedule list`), "base");
    assertStringIncludes(await gcheck(a, `-token-file ${token} run true`, 4), "role");
    assertEquals(
      (await http("api/v1/schedules/base/pause", { ...asViewer(), method: "POST" })).status,
      403,
    );
  });

  await t.step("HTTP: the API needs a token, and follows the recovery", async () => {
    const failing = async () => {
      const { nodes } = JSON.parse((await http("api/v1/status", asViewer())).text);
      return nodes.filter(({ standing }) => standing !== "ok").map(({ node }) => node);
    };
    assertEquals((await http("api/v1/status")).status, 401);
    await eventually(async () => assertEquals(await failing(), ["b"]));
    assertEquals((await http("healthz/base")).status, 200);
    Deno.writeTextFileSync(cluster.path("disk-b"), "");
    await eventually(async () => assertEquals(await failing(), []));
  });
});
