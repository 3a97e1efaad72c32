/** Nothing that a killed daemon leaves behind keeps it from starting, and no lack of resources ends it. */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { TestCluster } from "../../../support/cluster.ts";
import { canMount, SmallDisk } from "../../../support/faults/small_disk.ts";
import type { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import { httpUrlOf } from "../../../support/http_client.ts";
import { type CommandLine, eventually, mustRun } from "../../../support/process.ts";

const HTTP = "-http=127.0.0.1:0";
/** Follows the last whole line of the audit log. */
const HALF_A_LINE = '{"when":"20';
/** Too costly for the event loop: it runs in the worker thread. */
const COSTLY = {
  type: "matching",
  content: "12".repeat(20_000),
  matches: { "match-regexp": "^(1|2){1,9}(12)+$" },
};

async function assertServes(node: GossipcheckNode): Promise<void> {
  const response = await fetch(`${httpUrlOf(node)}readyz`);
  assertEquals([response.status, await response.text()], [200, "ok\n"]);
}

Deno.test("a daemon starts over its socket and over files that it had not finished", async () => {
  await using cluster = new TestCluster();
  const wrap = (line: CommandLine) => ({
    ...line,
    environment: { ...line.environment, RUNTIME_DIRECTORY: cluster.path("run") },
  });
  const node = await cluster.add("a", { flags: [HTTP, `-token-group=${Deno.gid()}`], wrap });
  await node.kill();
  const state = (name: string) => cluster.path(`state/a/${name}`);
  // As between the bind and the chmod, with a umask of 0.
  Deno.chmodSync(state("http.sock"), 0o777);
  for (const path of [state("token"), state("identity.json"), cluster.path("run/a.token")]) {
    Deno.removeSync(path);
    Deno.writeTextFileSync(`${path}.new`, "", { mode: 0o600 });
  }
  Deno.writeTextFileSync(state("audit.log"), HALF_A_LINE, { append: true });
  const record = state("detached/01JGFJJZ00ABCDEFGHJKMNPQRS-0");
  Deno.mkdirSync(record, { recursive: true, mode: 0o700 });
  Deno.writeTextFileSync(`${record}/process.new`, "12");

  await assertServes(await cluster.restart(0));
  assertEquals((await cluster.origin.gcheck(["run", "true"])).code, 0);
  assertMatch(Deno.readTextFileSync(state("audit.log")), /^\{"when":"20\n\{.*\}\n/m);
});

Deno.test("a renamed machine finds its state beside the socket of a crash", async () => {
  await using cluster = new TestCluster();
  await (await cluster.add("a", { flags: [HTTP] })).kill();
  const renamed = await cluster.restart(0, { name: "b" });
  assert(renamed.events.all.some(({ event }) => event === "node_renamed"));
  await assertServes(renamed);
});

Deno.test("after a power cut a daemon starts on a full disk", { ignore: !canMount() }, async () => {
  await using cluster = new TestCluster();
  Deno.mkdirSync(cluster.path("state"));
  await using disk = await SmallDisk.mount(cluster.path("state"), 8 * 1024 * 1024);
  await using node = await cluster.add("a", { flags: [HTTP], wrap: disk.on });
  await node.kill();
  const state = (name: string) => `${disk.path}/a/${name}`;
  const identity = JSON.parse(Deno.readTextFileSync(state("identity.json")));
  const earlier = { ...identity, bootId: crypto.randomUUID() };
  Deno.writeTextFileSync(state("identity.json"), JSON.stringify(earlier));
  // The last line ends with a block of the disk, and the reserve has been used.
  Deno.writeTextFileSync(state("audit.log"), HALF_A_LINE.padEnd(4096));
  await Deno.remove(state("state.db-reserve")).catch(() => {});
  disk.fill();

  await using again = await cluster.restart(0);
  await assertServes(again);
  const file = cluster.writeChecks("there.json", { there: { type: "file_exists", path: "/" } });
  disk.free();
  assertEquals((await cluster.check(file)).code, 0);
});

Deno.test(
  "a daemon outlasts a time without file descriptors",
  { ignore: !canMount() },
  async () => {
    await using cluster = new TestCluster();
    // With a network of its own it may listen on all interfaces, which it then watches.
    let enter = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"];
    const wrap = ({ program, args, ...rest }: CommandLine) => (
      { ...rest, program: enter[0]!, args: [...enter.slice(1), program, ...args] }
    );
    const receivers = JSON.stringify([
      { name: "hook", webhook: "http://localhost:9/" },
      { name: "mail", email: "a@example.test", from: "b@example.test", smtp: "smtp://localhost:9" },
      { name: "shell", command: "cat" },
    ]);
    const flags = ["-insecure", HTTP, `-notify=${receivers}`, "-notify-wait=1s"];
    const node = await cluster.add("a", { bind: ":3505", join: ["localhost:9"], flags, wrap });
    enter = ["nsenter", "--net", `--target=${node.pid}`];
    const file = cluster.writeChecks("base.json", {
      costly: COSTLY,
      file: { type: "file_contains", path: "/etc/passwd", check: "root" },
    });
    // The worker thread ends between two runs.
    await node.gcheck(["schedule", "add", "base", `-file=${file}`, "-every=3s", "-alert-after=1"]);
    const passes = () =>
      eventually(async () => assertMatch((await node.gcheck(["status"])).stdout, /: 2 passed\n/));
    await passes();

    const limit = (files: number) =>
      mustRun({ program: "prlimit", args: [`--pid=${node.pid}`, `--nofile=${files}:`] });
    await limit(0);
    node.signal("SIGHUP");
    for (const receiver of ["hook", "mail", "shell"]) {
      await node.events.wait(
        ({ event, fields }) => event === "notification_failed" && fields["receiver"] === receiver,
        { what: `an attempt to notify ${receiver}` },
      );
    }
    await limit(1024);
    await passes();
    assertStringIncludes((await node.gcheck(["history", "-v", "costly"])).stdout, "worker thread");
    await node.leave();
  },
);
