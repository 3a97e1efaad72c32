/** A copy on slow uplinks, while its origin or a relay is killed, or a disk is full. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { print } from "../../../../scripts/print.ts";
import { SmallDisk } from "../../../support/faults/small_disk.ts";
import { missingForNetwork } from "../../../support/hosts/namespaces.ts";
import { startSlowHosts } from "../../../support/hosts/slow_hosts.ts";
import { TestProcess } from "../../../support/process.ts";
import { describeTree, put, randomBytes, storedBytes, until } from "../../../support/trees.ts";

const BYTES = 6_000_000;
/** A webhook that prints each alert as a line. */
const RECEIVER = `Deno.serve({ port: 8080, onListen() {} }, async (request) => {
  for (const alert of (await request.json()).alerts) console.log(JSON.stringify(alert));
  return new Response();
})`;
const lack = await missingForNetwork();
if (lack !== undefined) print(`skipped: this machine lacks ${lack}`);

Deno.test(
  "a copy ends whole amid faults, and only killed members are suspected or alerted",
  { ignore: !!lack },
  async (t) => {
    await using stack = new AsyncDisposableStack();
    const folder = Deno.makeTempDirSync();
    stack.defer(() => Deno.removeSync(folder, { recursive: true }));
    const configs = Deno.makeTempDirSync();
    stack.defer(() => Deno.removeSync(configs, { recursive: true }));
    const disk = stack.use(await SmallDisk.mount(folder, BYTES * 1.5));
    const config = `${configs}/config.yaml`;
    const { cluster, on } = await startSlowHosts(stack, {
      size: 5,
      mbits: 30,
      flags: (network) => {
        const notify = [{ name: "ops", webhook: `http://${network.host(1).address}:8080` }];
        put(config, JSON.stringify({ "notify-wait": "1s", notify }), 0o600);
        return [`-config=${config}`];
      },
      wrap: (index, line) => index === 4 ? disk.on(line) : line,
    });
    const receiver = stack.use(
      new TestProcess(on(1, { program: Deno.execPath(), args: ["eval", RECEIVER] })),
    );
    const checks = cluster.writeChecks("base.json", { root: { type: "file_exists", path: "/" } });
    const added = await cluster.origin.gcheck([
      "schedule",
      "add",
      "base",
      "-file",
      checks,
      "-every",
      "5s",
    ]);
    assertEquals(added.code, 0, added.stderr);
    const stored = (name: string) => storedBytes(cluster.path(`state/${name}`));
    const copy = (name: string) => {
      put(cluster.path(`${name}/film`), randomBytes(BYTES));
      return cluster.origin.gcheck([
        "copy",
        cluster.path(name),
        cluster.path(`{{node.name}}/${name}`),
      ]);
    };
    const hasCopy = (name: string) => (node: string) => {
      assertEquals(describeTree(cluster.path(`${node}/${name}`)), describeTree(cluster.path(name)));
      return true;
    };
    const killed = new Set<string>();

    await t.step(
      "a full disk leaves no half file, and the next copy finishes the work",
      async () => {
        put(cluster.path("full/film"), randomBytes(BYTES));
        // Only the last member has the small disk at this path.
        const run = () =>
          cluster.origin.gcheck(["copy", cluster.path("full"), `${folder}/{{node.name}}`]);
        disk.fill();
        assertMatch((await run()).stdout, /n04 .*no space left on device[^]*4 repaired/);
        assertEquals(describeTree(`${disk.path}/n04`).size, 0);
        disk.free();
        assertEquals((await run()).code, 0);
        assertEquals(describeTree(`${disk.path}/n04`), describeTree(cluster.path("full")));
      },
    );

    await t.step("the first relay is killed", async () => {
      const others = cluster.nodes.slice(1);
      const before = others.map(({ name }) => stored(name));
      const ended = copy("relay");
      const findAhead = () => {
        const got = others.map(({ name }, index) => stored(name) - before[index]);
        return Math.max(...got) > BYTES / 3 ? others[got.indexOf(Math.max(...got))] : undefined;
      };
      await until(() => findAhead() !== undefined);
      const relay = findAhead()!;
      killed.add(relay.name);
      await relay.kill();
      await until(() => cluster.names.filter((name) => !killed.has(name)).every(hasCopy("relay")));
      await cluster.restart(cluster.nodes.indexOf(relay), { join: [cluster.origin.address] });
      await ended;
      // The next step must not count the pieces that the relay still fetches.
      await until(() => hasCopy("relay")(relay.name));
    });

    await t.step("the origin is killed when one member has all pieces", async () => {
      const others = cluster.names.slice(1);
      const before = others.map(stored);
      const ended = copy("origin");
      await until(() => others.some((name, index) => stored(name) - before[index] > BYTES));
      killed.add(cluster.origin.name);
      await cluster.origin.kill();
      await until(() => others.every(hasCopy("origin")));
      await ended;
    });

    const alerted = () => new Set(receiver.stdout.all.join().match(/\bn0\d\b/g));
    await until(() => alerted().has(cluster.origin.name));
    assert(alerted().isSubsetOf(killed), receiver.stdout.all.join("\n"));
    for (const { name, lines } of cluster.nodes) {
      const accused = (line: string) =>
        /member_(?:suspected|failed)/.test(line) &&
        ![...killed].some((each) => line.includes(each));
      assert(!lines.all.some(accused), name);
    }
  },
);
