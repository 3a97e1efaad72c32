/** Signed silences, and a sender that is killed while it sends, on real daemons. */
import { assert, assertEquals, assertNotEquals, assertStringIncludes } from "@std/assert";
import type { Notification } from "../../../lib/monitoring/alerts/alert.ts";
import { TestCluster } from "../../support/cluster.ts";
import type { GossipcheckNode } from "../../support/gossipcheck_node.ts";
import { eventually } from "../../support/process.ts";
import { newSigner } from "../../support/samples/signers.ts";

async function gcheck(node: GossipcheckNode, line: string, status = 0): Promise<string> {
  const { code, stdout, stderr } = await node.gcheck(line.split(" "));
  assertEquals(code, status, `${line}: ${stdout}${stderr}`);
  return stdout + stderr;
}

Deno.test("a node with trusted keys follows only signed silences, while it trusts the key", async () => {
  await using cluster = new TestCluster();
  const [operator, stranger] = ["operator", "stranger"]
    .map((name) => newSigner(name, { folder: cluster.directory }));
  const keys = cluster.path("trusted");
  Deno.writeTextFileSync(keys, operator.trustedLine, { mode: 0o600 });
  const open = await cluster.add("open");
  let strict = await cluster.add("strict", { flags: [`-trusted-keys=${keys}`] });
  await cluster.together();
  const silences = async () =>
    JSON.parse((await strict.gcheck(["silence", "list", "-output=json"])).stdout).silences;
  const add = "silence add -nodes strict -for 1h";
  const signed = `-sign ${operator.keyFile}`;

  assertStringIncludes(await gcheck(strict, add, 2), "it is not signed");
  assertStringIncludes(
    await gcheck(open, `${add} -sign ${stranger.keyFile}`, 1),
    "strict: refused",
  );
  assertEquals(await silences(), []);

  await gcheck(open, `${add} ${signed}`);
  await gcheck(strict, `silence remove ${(await silences())[0].id} ${signed}`);
  assertEquals(await silences(), []);

  await gcheck(strict, `${add} ${signed}`);
  const [{ id }] = await silences();
  assertStringIncludes(await gcheck(open, `silence remove ${id}`, 1), "strict: refused");
  await strict.kill();
  strict = await cluster.restart(1);
  assertEquals((await silences()).length, 1);
  Deno.writeTextFileSync(keys, stranger.trustedLine);
  strict.signal("SIGHUP");
  await eventually(async () => {
    assertEquals((await silences()).filter((silence) => silence.id === id), []);
  });
});

Deno.test("if a sender is killed while it sends, the next one delivers", async () => {
  await using cluster = new TestCluster();
  const delivered: Notification[] = [];
  let lost: Notification | undefined;
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      const notification: Notification = await request.json();
      if (lost !== undefined) delivered.push(notification);
      else {
        lost = notification;
        await cluster.nodes.find(({ name }) => name === notification.sender)!.kill();
      }
      return new Response();
    },
  );
  const config = cluster.path("config.yaml");
  const hook = `http://127.0.0.1:${server.addr.port}`;
  Deno.writeTextFileSync(config, `notify-wait: 1s\nnotify: [{ name: ops, webhook: "${hook}" }]`, {
    mode: 0o600,
  });
  const broken = await cluster.add("broken");
  for (const name of ["n01", "n02"]) await cluster.add(name, { flags: [`-config=${config}`] });
  await cluster.together();
  const file = cluster.writeChecks("base.json", {
    motd: { type: "file_exists", path: cluster.path("motd") },
  });
  await gcheck(broken, `schedule add base -every 1s -nodes broken -file ${file}`);
  const told = (kind: string) =>
    delivered.flatMap(({ alerts }) => alerts).filter((alert) => alert.kind === kind)
      .map(({ state }) => state);
  const expect = (states: string[]) =>
    eventually(() => assertEquals([told("check"), told("member_failed")], [states, ["firing"]]), {
      timeoutMs: 120_000,
    });
  await expect(["firing"]);
  assert(lost!.alerts.some(({ check }) => check === "motd"));
  assertNotEquals(delivered[0].sender, lost!.sender);
  Deno.writeTextFileSync(cluster.path("motd"), "");
  await expect(["firing", "resolved"]);
});
