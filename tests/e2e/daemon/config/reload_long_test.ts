/** Configuration files of real daemons: `-check-config`, and what SIGHUP applies. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { TestCluster } from "../../../support/cluster.ts";
import type { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import { ApiClient, ownToken } from "../../../support/http_client.ts";
import { eventually, runCommand } from "../../../support/process.ts";
import { commandOf } from "../../../support/programs.ts";

const WAIT = { timeoutMs: 60_000 };
const [OLD_KEY, NEW_KEY] = ["a", "b"].map((letter) => btoa(letter.repeat(32)));

function write(cluster: TestCluster, name: string, text: string): string {
  Deno.writeTextFileSync(cluster.path(name), text, { mode: 0o600 });
  return cluster.path(name);
}

/** Sends SIGHUP, and returns what the node logs until the reload has ended. */
async function reload(node: GossipcheckNode): Promise<string> {
  const since = node.events.all.length;
  node.signal("SIGHUP");
  await node.events.wait(({ event }) => /^reload/.test(event), { what: "reload", since, ...WAIT });
  return JSON.stringify(node.events.all.slice(since));
}

Deno.test("SIGHUP applies tags, peers, policy and keys together or not at all", async () => {
  await using cluster = new TestCluster();
  const configure = (text: string) => write(cluster, "one.yaml", `keyring-file: one.key\n${text}`);
  write(cluster, "one.key", OLD_KEY!);
  const one = await cluster.add("one", { flags: [`-config=${configure("tags: {role: web}")}`] });
  const flags = [`-keyring-file=${write(cluster, "two.key", NEW_KEY!)}`];
  const two = await cluster.add("two", { join: [], flags });
  const peers = `peers: ["file:${write(cluster, "peers", `# members\n${two.address}\n`)}"]`;

  configure(`tags: {role: db}\n${peers}\nallow-actions: absent`);
  assertMatch(
    await reload(one),
    /one.yaml:4: allow-actions: \S+absent does not exist; the previous settings stay/,
  );
  assertEquals((await one.members()).get("one")?.tags, { role: "web" });

  configure(`tags: {role: db}\n${peers}\ncluster-id: ${"a".repeat(16)}`);
  assertStringIncludes(await reload(one), "cluster-id has changed, which needs a restart");
  assertEquals((await one.members()).get("one")?.tags, { role: "web" });

  configure(`tags: {role: db}\n${peers}\nno-actions: true\nlabel: other`);
  assertStringIncludes(await reload(one), "change only at a restart: label");
  await eventually(() => {
    assertStringIncludes(one.lines.all.join(), "another cluster key");
    assertStringIncludes(two.lines.all.join(), "another cluster key");
  }, WAIT);

  write(cluster, "one.key", NEW_KEY!);
  assertStringIncludes(await reload(one), "shares no key with the previous one");
  write(cluster, "one.key", JSON.stringify([NEW_KEY, OLD_KEY]));
  assertStringIncludes(await reload(one), "keys_changed");
  await two.waitFor("join", { name: "one", ...WAIT });
  assertEquals((await two.members()).get("one")?.tags, { role: "db" });
  await eventually(() => cluster.check(cluster.writeStampCheck()), WAIT);
  assertEquals(cluster.stamps(), ["two"]);
});

Deno.test("a daemon that has revoked the permission for processes needs a restart for actions", async () => {
  await using cluster = new TestCluster();
  const config = write(cluster, "one.yaml", "no-actions: true\nchecks: [http]");
  const one = await cluster.add("one", { flags: [`-config=${config}`] });
  write(cluster, "one.yaml", "tags: {role: db}");
  assertStringIncludes(await reload(one), "change only at a restart: checks, no-actions");
  assertEquals((await one.members()).get("one")?.tags, { role: "db" });
});

Deno.test("SIGHUP applies a new cluster-name", async () => {
  await using cluster = new TestCluster();
  const config = write(cluster, "one.yaml", "cluster-name: staging");
  const one = await cluster.add("one", { flags: [`-config=${config}`, "-http=127.0.0.1:0"] });
  const api = new ApiClient(one, ownToken(one, cluster.path("state")));
  assertEquals((await api.ok("GET", "/session")).cluster, "staging");
  write(cluster, "one.yaml", "cluster-name: production");
  await reload(one);
  assertEquals((await api.ok("GET", "/session")).cluster, "production");
});

Deno.test("-check-config reads the files that the settings name", async () => {
  await using cluster = new TestCluster();
  const config = write(cluster, "config.yaml", "keyring-file: key\ntrusted-keys: signers");
  const check = () => runCommand(commandOf("gossipcheckd", [`-config=${config}`, "-check-config"]));
  write(cluster, "key", OLD_KEY!);
  const { code, stderr } = await check();
  assertEquals(code, 2);
  assertStringIncludes(stderr, "signers does not exist");
});

Deno.test("-check-config refuses another key for the used state of a running daemon", async () => {
  await using cluster = new TestCluster();
  const settings = `name: one\nstate-dir: ${cluster.path("state")}\nkeyring-file: key\n`;
  const config = write(cluster, "config.yaml", settings);
  const check = () => runCommand(commandOf("gossipcheckd", [`-config=${config}`, "-check-config"]));
  const one = await cluster.add("one", {
    flags: [`-keyring-file=${write(cluster, "key", OLD_KEY!)}`],
  });
  await one.gcheck(["token", "create", "ci", "-role=view"]);
  assertEquals((await check()).code, 0);
  write(cluster, "key", NEW_KEY!);
  const { code, stderr } = await check();
  assertEquals(code, 2);
  assertStringIncludes(await reload(one), "and no cluster-id is set");
  write(cluster, "config.yaml", settings + /add '(.*?)'/.exec(stderr)![1]);
  assertEquals((await check()).code, 0);
});

Deno.test("-check-config prints or counts all its warnings, also before an error", async () => {
  const peers = Array.from({ length: 30 }, (_, index) => `127.0.0.0${index + 1}:2000`);
  const flags = `-check-config -config none -state-dir none -bind 127.0.0.1:2000 -peers ${peers}`;
  const check = async (line: string) =>
    (await runCommand(commandOf("gossipcheckd", line.split(" ")), WAIT)).stderr;
  assertMatch(await check(flags), /127.0.0.020 .*\n.*suppressed 10 more/);
  assertMatch(await check(`${flags} -trusted-keys absent`), /suppressed 10 more.*\n.*absent.*\n$/);
});

Deno.test("a file that is missing is reported with the line that names it", async () => {
  await using cluster = new TestCluster();
  const start = "state-dir: none\nno-cli: true\nbind: 127.0.0.1:0\n";
  for (
    const [text, flags] of [
      ["http-tls-cert: absent\nhttp-tls-key: absent\nhttp: 127.0.0.1:0", ["-check-config"]],
      ["http-tls-cert: absent\nhttp-tls-key: absent\nhttp: 127.0.0.1:0", []],
      ["trusted-keys: absent", []],
    ] as const
  ) {
    const config = write(cluster, "one.yaml", start + text);
    const line = commandOf("gossipcheckd", [`-config=${config}`, ...flags]);
    const { code, stderr } = await runCommand(line);
    assertStringIncludes(stderr, `gossipcheckd: ${config}:4: ${text.split(":")[0]}: `);
    assertEquals(code, 2);
  }
});
