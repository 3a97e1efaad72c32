/** A full disk or a damaged file of measured values costs graphs, and nothing else. */
import { assert, assertEquals } from "@std/assert";
import { TestCluster } from "../../../support/cluster.ts";
import { canMount, SmallDisk } from "../../../support/faults/small_disk.ts";
import { ApiClient, ownToken } from "../../../support/http_client.ts";
import { eventually } from "../../../support/process.ts";

const HTTP = "-http=127.0.0.1:0";

/** Measures a number every second, and waits until the graph has it. Returns the graph's distinct values. */
async function measure(cluster: TestCluster, number: number, state: string): Promise<number[]> {
  Deno.writeTextFileSync(cluster.path("number"), `${number}`);
  const api = new ApiClient(cluster.origin, ownToken(cluster.origin, state));
  return await eventually(async () => {
    const { graphs } = await api.ok("GET", "/graphs?schedule=base&check=queue&period=month");
    const values = graphs[0].lines[0].segments.flatMap(({ values }) => values);
    assertEquals(values.at(-1), number);
    return [...new Set(values)];
  });
}

async function addSchedule(cluster: TestCluster): Promise<void> {
  const command = `cat ${cluster.path("number")}`;
  const file = cluster.writeChecks("base.json", {
    queue: { type: "command", command, value: "<9" },
  });
  const args = ["schedule", "add", "base", "-every=1s", `-file=${file}`];
  assertEquals((await cluster.origin.gcheck(args)).code, 0);
}

function waitForEvent(cluster: TestCluster, name: string): Promise<void> {
  const hasLogged = () => cluster.origin.events.all.some(({ event }) => event === name);
  return eventually(() => assert(hasLogged(), name), { timeoutMs: 90_000 });
}

Deno.test("values survive a restart, and a damaged file does not keep the daemon from starting", async () => {
  await using cluster = new TestCluster();
  const state = cluster.path("state");
  await cluster.add("a", { flags: [HTTP] });
  await addSchedule(cluster);
  await measure(cluster, 1, state);
  await cluster.origin.leave();
  await cluster.restart(0);
  assertEquals(await measure(cluster, 2, state), [1, 2]);
  assertEquals(Deno.statSync(`${state}/a/graphs.db`).mode & 0o777, 0o600);
  await cluster.origin.leave();
  Deno.writeTextFileSync(`${state}/a/graphs.db`, "x".repeat(9_000));
  await cluster.restart(0);
  assertEquals(await measure(cluster, 2, state), [2]);
  await waitForEvent(cluster, "graphs_stored");
});

Deno.test("on a full disk, graphs go on in memory, and are saved once there is room", {
  ignore: !canMount(),
}, async () => {
  await using cluster = new TestCluster();
  Deno.mkdirSync(cluster.path("state"));
  await using disk = await SmallDisk.mount(cluster.path("state"), 10 * 1024 * 1024);
  await using first = await cluster.add("a", { flags: [HTTP], wrap: disk.on });
  await addSchedule(cluster);
  await measure(cluster, 1, disk.path);
  await first.leave();
  disk.fill();
  await using _second = await cluster.restart(0);
  await waitForEvent(cluster, "graphs_not_stored");
  assertEquals(await measure(cluster, 2, disk.path), [1, 2]);
  const file = cluster.writeChecks("there.json", { there: { type: "file_exists", path: "/" } });
  disk.free();
  assertEquals((await cluster.check(file)).code, 0);
  await cluster.origin.leave();
  await using _third = await cluster.restart(0);
  assertEquals(await measure(cluster, 3, disk.path), [1, 2, 3]);
});
