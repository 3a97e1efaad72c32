/** Alerts through five real daemons, with Debian's Alertmanager and a webhook on loopback. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import type { Notification } from "../../../lib/monitoring/alerts/alert.ts";
import {
  because,
  isInstalled,
  type Routed,
  startAlertmanager,
} from "../../support/alertmanager.ts";
import { TestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/process.ts";

Deno.test(
  `people are told once, also if the sender dies${because}`,
  { ignore: !isInstalled },
  async (t) => {
    const notifications: Notification[] = [];
    const routed: string[] = [];
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      async (request) => {
        if (request.url.endsWith("/ops")) notifications.push(await request.json());
        else {
          const { alerts }: Routed = await request.json();
          routed.push(...alerts.map(({ status, labels }) => `${status} ${labels.alertname}`));
        }
        return new Response();
      },
    );
    const base = `http://127.0.0.1:${server.addr.port}`;
    await using cluster = new TestCluster();
    await using alertmanager = startAlertmanager(cluster, `${base}/routed`);
    await alertmanager.ready();
    const config = cluster.path("config.yaml");
    const settings = `notify-wait: 1s
notify:
  - { name: ops, webhook: "${base}/ops" }
  - { name: pager, alertmanager: "${alertmanager.url}" }
  - { name: broken, command: "exit 1" }
`;
    Deno.writeTextFileSync(config, settings, { mode: 0o600 });
    const motd = (name: string) => cluster.path(`motd-${name}`);
    for (const name of ["n00", "n01", "n02", "n03", "n04"]) {
      Deno.writeTextFileSync(motd(name), "");
      await cluster.add(name, { flags: [`-config=${config}`] });
    }
    await eventually(async () => {
      for (const node of cluster.nodes) assertEquals((await node.members()).size, 5);
    });
    const gcheck = async (line: string, node = cluster.origin) => {
      const { code, stdout, stderr } = await node.gcheck(line.split(" "));
      assertEquals(code, 0, `${line}: ${stdout}${stderr}`);
      return stdout;
    };
    const told = (kind: string) =>
      notifications.flatMap(({ alerts }) => alerts).filter((alert) => alert.kind === kind)
        .map(({ state }) => state);
    const paged = (kind: string) =>
      routed.filter((line) => line.endsWith(`gossipcheck_${kind}`)).map((line) =>
        line.split(" ")[0]
      );
    const expect = (kind: string, states: string[]) =>
      eventually(() => assertEquals([told(kind), paged(kind)], [states, states]), {
        timeoutMs: 120_000,
      });
    const action = `touch ${motd("$GOSSIPCHECK_NODE")}`;
    const check = { type: "file_exists", path: motd("{{node.name}}") };
    const addSchedule = (motd: object) =>
      gcheck(`schedule add base -every 1s -file ${cluster.writeChecks("base.json", { motd })}`);

    await t.step("a failure is one alert", async () => {
      await addSchedule(check);
      Deno.removeSync(motd("n03"));
      await expect("check", ["firing"]);
      assertMatch(notifications[0]!.text, /^\[CRITICAL] base\/motd fails on n03: /);
      await eventually(async () =>
        assertMatch((await cluster.origin.gcheck(["status"])).stdout, /receiver broken is down: /)
      );
    });

    await t.step(
      "a silence holds the repair; after it come the repair and one recovery",
      async () => {
        const added = await gcheck("silence add -nodes n03 -for 1h -comment maintenance");
        const id = /^silence (\w+) added, until .*: on 5 of 5 members\n$/.exec(added)![1];
        assertMatch(await gcheck("silence list", cluster.node(4)), /n03 +\* +\* .* maintenance\n$/);
        await addSchedule({ ...check, action });
        await cluster.node(3).events.wait(({ fields }) => fields.why === "silence", {
          what: "a hold",
        });
        await gcheck(`silence remove ${id}`, cluster.node(2));
        await expect("repair", ["firing"]);
        await expect("check", ["firing", "resolved"]);
      },
    );

    await t.step("another node tells of the death of the sender, and of its return", async () => {
      const { sender } = notifications.at(-1)!;
      const index = cluster.names.indexOf(sender);
      // A sender that dies before the others know of its last notification causes a duplicate. This change
      // reaches them after that news.
      await gcheck(
        "silence add -check base/motd -hold repairs -for 1h -comment x",
        cluster.node(index),
      );
      await cluster.node(index).kill();
      await expect("member_failed", ["firing"]);
      assert(notifications.at(-1)!.text.includes(`${sender} has failed`));
      await cluster.restart(index);
      await expect("member_failed", ["firing", "resolved"]);
      assertEquals([told("check"), told("repair")], [["firing", "resolved"], ["firing"]]);
    });
  },
);
