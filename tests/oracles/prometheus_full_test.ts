/**
 * The files of examples/prometheus/ in Debian's Prometheus, which discovers three daemons through
 * `/sd` and scrapes them with a token. Only its addresses and intervals are changed.
 */
import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { join } from "@std/path";
import { FAMILIES, PREFIX } from "../../lib/daemon/http/metrics/families.ts";
import { TestCluster } from "../support/cluster.ts";
import { freePort } from "../support/free_port.ts";
import { hasPrograms } from "../support/hosts/service_servers.ts";
import { eventually, runCommand, TestProcess } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { TestCa } from "../support/samples/certificates.ts";

const ignore = !hasPrograms("prometheus", "promtool");
const because = ignore ? " (skipped, this test needs prometheus)" : "";
const HAS_IPV6 = Deno.networkInterfaces().some(({ address }) => address === "::1");

const example = (name: string) => Deno.readTextFileSync(join(PROJECT, "examples/prometheus", name));

async function promtool(args: string[], input?: string): Promise<void> {
  const { code, stdout, stderr } = await runCommand({ program: "promtool", args }, { input });
  assertEquals(code, 0, stdout + stderr);
}

Deno.test(`each rule of the examples fires when it should${because}`, { ignore }, async () => {
  const path = join(PROJECT, "tests/data/prometheus_rules_test.yml");
  await promtool(["test", "rules", path]);
  const tested = Deno.readTextFileSync(path);
  for (const [, name] of example("rules.yml").matchAll(/- alert: (\w+)/g)) {
    assert(tested.includes(name), name);
  }
});

Deno.test(`Prometheus discovers and scrapes three daemons${because}`, { ignore }, async (t) => {
  await using cluster = new TestCluster();
  const write = (name: string, text: string) => {
    Deno.writeTextFileSync(cluster.path(name), text, { mode: 0o600 });
    return cluster.path(name);
  };
  const ca = new TestCa();
  const { certificate, key } = ca.issue({ names: ["::1", "127.0.0.1"] });
  const ports = [freePort(), freePort(), freePort()];
  const secure = `${HAS_IPV6 ? "[::1]" : "127.0.0.1"}:${ports[2]}`;
  const receivers = "notify-wait: 1s\nnotify: [{ name: ops, command: 'true' }]";
  const flags = [
    [`-http=:${ports[0]}`, `-config=${write("config.yaml", receivers)}`],
    [`-http=0.0.0.0:${ports[1]}`],
    [
      `-http=${secure}`,
      `-http-tls-cert=${write("web.crt", certificate)}`,
      `-http-tls-key=${write("web.key", key)}`,
    ],
  ];
  const motd = (name: string) => cluster.path(`motd-${name}`);
  for (const [index, each] of flags.entries()) {
    Deno.writeTextFileSync(motd(`n${index}`), "");
    await cluster.add(`n${index}`, { flags: each, tags: { "rack-id": `r "${index}"` } });
  }
  await cluster.together();
  const gcheck = async (line: string) => {
    const { code, stdout, stderr } = await cluster.origin.gcheck(line.split(" "));
    assertEquals(code, 0, `${line}: ${stdout}${stderr}`);
    return stdout;
  };
  const token = await gcheck("token create prometheus -role metrics");
  write("gossipcheck.token", token);
  const checks = cluster.writeChecks("base.json", {
    motd: { type: "file_exists", path: motd("{{node.name}}"), action: "false" },
    space: { type: "disk", path: "/", free: ">=1K" },
  });
  await gcheck(`schedule add base -every 1s -file ${checks}`);

  await t.step("promtool accepts the configuration and the rules", async () => {
    write("rules.yml", example("rules.yml"));
    await promtool(["check", "config", write("prometheus.yml", example("prometheus.yml"))]);
  });

  write("rules.yml", example("rules.yml").replaceAll("for: 1m", "for: 1s"));
  const config = example("prometheus.yml")
    .replace(/web-(\d):3507/g, (_, number) => `127.0.0.1:${ports[number - 1]}`)
    .replace(/(?<=interval: )\d+s/g, "1s") +
    `    tls_config: { ca_file: ${write("ca.crt", ca.certificate)} }\n`;
  const address = `127.0.0.1:${freePort()}`;
  await using _prometheus = new TestProcess({
    program: "prometheus",
    args: [
      `--config.file=${write("prometheus.yml", config)}`,
      `--storage.tsdb.path=${cluster.path("data")}`,
      `--web.listen-address=${address}`,
    ],
  });
  const ask = async (path: string, parameters: Record<string, string> = {}) => {
    const url = `http://${address}/api/v1/${path}?${new URLSearchParams(parameters)}`;
    const { data, error } = await (await fetch(url)).json();
    assertEquals(error, undefined, url);
    return data;
  };
  /** Waits until a query gives these series, each as some of its labels and its value. */
  const expect = (query: string, labels: string[], expected: string[]) =>
    eventually(async () => {
      const found = (await ask("query", { query })).result
        .map(({ metric, value }) => [...labels.map((name) => metric[name]), value[1]].join(" "));
      assertEquals(found.sort(), expected, query);
    });

  await t.step("each member is up, with its name and its tags", async () => {
    await expect(
      "up",
      ["node", "instance", "tag_rack_id"],
      [
        `n0 127.0.0.1:${ports[0]} r "0" 1`,
        `n1 127.0.0.1:${ports[1]} r "1" 1`,
        `n2 ${secure} r "2" 1`,
      ],
    );
    assertEquals((await ask("targets")).activeTargets.length, 3);
    await expect("sum by (check) (gcheck_check_success)", ["check"], ["motd 3", "space 3"]);
    await expect(
      "count by (name, unit) (gcheck_check_value)",
      ["name", "unit"],
      ["free bytes 3", "free_percent ratio 3"],
    );
    await expect('gcheck_members{node="n0"} > 0', ["state"], ["alive 3"]);
    await expect('ALERTS{alertstate="firing"}', ["alertname"], []);
  });

  await t.step("batches and dropped input are counted", async () => {
    await gcheck(`check -file ${checks}`);
    await expect("gcheck_batches_issued_total", ["node"], ["n0 1", "n1 0", "n2 0"]);
    await expect("sum by (outcome) (gcheck_batch_runs_total)", ["outcome"], ["fail 0", "pass 3"]);
    const [hostname, port] = cluster.node(1).address.split(":");
    const socket = Deno.listenDatagram({ transport: "udp", hostname, port: 0 });
    await socket.send(Uint8Array.of(200), { transport: "udp", hostname, port: Number(port) });
    socket.close();
    await expect('gcheck_inputs_dropped_total{reason="unknown_type"} > 0', ["node"], ["n1 1"]);
  });

  await t.step("a failing check, its repair and a killed member fire rules", async () => {
    Deno.removeSync(motd("n0"));
    await cluster.node(2).kill();
    await cluster.origin.waitFor("failed", { name: "n2" });
    await eventually(async () => {
      const { activeTargets } = await ask("targets");
      const target = activeTargets.find(({ labels }) => labels.node === "n2");
      assertEquals(target.discoveredLabels.__meta_gossipcheck_state, "failed");
    });
    await expect(
      'ALERTS{alertstate="firing"}',
      ["alertname", "node", "severity"],
      [
        "GossipcheckCheckFailing n0 critical 1",
        "GossipcheckNodeDown n2 critical 1",
        "GossipcheckRepairFailed n0 warning 1",
      ],
    );
    await expect("gcheck_notifications_sent_total > bool 0", ["node", "receiver"], ["n0 ops 1"]);
  });

  await t.step("promtool accepts the metrics", async () => {
    const headers = { authorization: `Bearer ${token.trim()}` };
    const response = await fetch(`http://127.0.0.1:${ports[0]}/metrics`, { headers });
    await promtool(["check", "metrics"], await response.text());
  });

  await t.step("every query of the dashboard returns data", async () => {
    const { panels, templating } = JSON.parse(example("grafana_dashboard.json"));
    const values = { job: "gossipcheck", node: ".*", schedule: ".*", value: "free" };
    const filled = (text: string) =>
      text.replace("$__rate_interval", "5m").replace(/\$(\w+)/g, (_, name) => values[name]);
    for (const { expr } of panels.flatMap(({ targets }) => targets)) {
      await eventually(async () => {
        const { result } = await ask("query", { query: filled(expr) });
        assert(result.some(({ value }) => Number.isFinite(Number(value[1]))), expr);
      });
    }
    for (const { query } of templating.list.filter(({ type }) => type === "query")) {
      const [, series, label] = /^label_values\((.*), (\w+)\)$/.exec(filled(query))!;
      assertNotEquals(await ask(`label/${label}/values`, { "match[]": series }), [], query);
    }
  });

  await t.step("a silence that is added after a member has failed ends its alert", async () => {
    await cluster.origin.gcheck("silence add -nodes n2 -for 1h".split(" "));
    await expect('ALERTS{alertname="GossipcheckNodeDown"}', ["node"], []);
  });

  await t.step("the series of a removed schedule end", async () => {
    await cluster.origin.gcheck(["schedule", "remove", "base"]);
    await expect('{__name__=~"gcheck_.*", schedule="base"}', ["__name__"], []);
  });
});

Deno.test("the rules name only metrics that exist", () => {
  for (const [name] of example("rules.yml").matchAll(/\bgcheck_\w+/g)) {
    assert(name.slice(PREFIX.length) in FAMILIES, name);
  }
});
