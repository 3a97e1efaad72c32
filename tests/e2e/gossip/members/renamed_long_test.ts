/** A machine with another name and the same state: what it ran and what it knew is kept. */
import { assertEquals, assertMatch } from "@std/assert";
import { join } from "@std/path";
import { PATIENCE_MS, type TestCluster, withCluster } from "../../../support/cluster.ts";
import type { GossipcheckNode } from "../../../support/gossipcheck_node.ts";
import { eventually } from "../../../support/process.ts";

/** Peers tell of what they have so often that a second run would show soon. */
const EAGER = ["-advertise-interval=300ms"];

/** Waits until a node sees exactly these states. */
async function sees(node: GossipcheckNode, expected: Record<string, string>): Promise<void> {
  await eventually(async () => {
    const states = [...await node.members()].map(([name, { state }]) => [name, state]);
    assertEquals(Object.fromEntries(states), expected);
  }, { timeoutMs: PATIENCE_MS });
}

/** By the end of another batch a second run of an earlier one would have shown. */
async function afterAnotherBatch(cluster: TestCluster): Promise<void> {
  const file = cluster.writeChecks("other.json", { other: { type: "file_exists", path: "/" } });
  assertEquals((await cluster.check(file)).states, { done: cluster.names });
  await new Promise((resolve) => setTimeout(resolve, 1_500));
}

for (const how of ["left", "killed"] as const) {
  Deno.test(`a renamed machine that was ${how} runs no action a second time and keeps what it knew`, async () => {
    await withCluster({ size: 3, flags: EAGER }, async (cluster) => {
      const node = cluster.node(2);
      await cluster.check(cluster.writeStampCheck());
      assertEquals(cluster.stamps(), ["n00", "n01", "n02"]);
      const token = Deno.readTextFileSync(join(cluster.path("state"), node.name, "token"));
      // What changed in the membership is written a fifth of a second later.
      await new Promise((resolve) => setTimeout(resolve, 1_000));
      await (how === "left" ? node.leave() : node.kill());
      const renamed = await cluster.restart(2, { name: "renamed" });
      await eventually(async () =>
        assertEquals((await renamed.members()).get("n00")?.state, "alive")
      );
      await sees(cluster.origin, { n00: "alive", n01: "alive", renamed: "alive" });
      await afterAnotherBatch(cluster);
      assertEquals(cluster.stamps(), ["n00", "n01", "n02"]);
      const directories = [...Deno.readDirSync(cluster.path("state"))].map(({ name }) => name);
      assertEquals(directories.sort(), ["n00", "n01", "renamed"]);
      assertEquals(
        Deno.readTextFileSync(join(cluster.path("state"), "renamed", "token")),
        token,
      );
      const line = renamed.events.all.find(({ event }) => event === "node_renamed");
      assertMatch(String(line?.fields["message"]), /renamed; it keeps its state/);
    });
  });
}

Deno.test("a batch of a renamed origin is known to it, with its own part under its new name", async () => {
  await withCluster({ size: 2, flags: EAGER }, async (cluster) => {
    const { report } = await cluster.check(cluster.writeStampCheck());
    await cluster.origin.kill();
    await cluster.restart(0, { name: "renamed" });
    const batch = report.batch ?? "";
    await cluster.results(
      batch,
      ({ states }) => assertEquals(states, { done: ["n01", "renamed"] }),
    );
    assertEquals(cluster.stamps(), ["n00", "n01"]);
  });
});

Deno.test("at another port a new name is another node, but runs nothing that this machine ran", async () => {
  await withCluster({ size: 2, flags: EAGER }, async (cluster) => {
    await cluster.check(cluster.writeStampCheck());
    await cluster.node(1).kill();
    await cluster.add("other");
    await sees(cluster.origin, { n00: "alive", n01: "failed", other: "alive" });
    const file = cluster.writeChecks("other.json", { other: { type: "file_exists", path: "/" } });
    await cluster.check(file);
    await new Promise((resolve) => setTimeout(resolve, 1_500));
    assertEquals(cluster.stamps(), ["n00", "n01"]);
    // The node that was down is another one, with its own state.
    await cluster.restart(1);
    await sees(cluster.origin, { n00: "alive", n01: "alive", other: "alive" });
    assertEquals(cluster.stamps(), ["n00", "n01"]);
  });
});

Deno.test("a second daemon beside one that runs is a new node", async () => {
  await withCluster({ size: 2, flags: EAGER }, async (cluster) => {
    await cluster.check(cluster.writeStampCheck());
    await cluster.add("beside");
    await sees(cluster.origin, { n00: "alive", n01: "alive", beside: "alive" });
    await cluster.check(cluster.writeStampCheck());
    assertEquals(cluster.stamps(), ["beside", "n00", "n00", "n01", "n01"]);
  });
});

Deno.test("a report reaches an origin that was renamed while it was down", async () => {
  await withCluster({ size: 3, flags: EAGER }, async (cluster) => {
    const goOn = cluster.path("go-on");
    const wait = `while [ -e '${cluster.directory}' ] && ! [ -e '${goOn}' ]; do sleep 0.05; done`;
    const file = cluster.writeStampCheck({
      before: `if [ "$GOSSIPCHECK_NODE" = n01 ]; then ${wait}; fi`,
    });
    const args = [`-file=${file}`, "-no-wait", "-output=json", "check"];
    const { batch } = JSON.parse((await cluster.origin.gcheck(args)).stdout) as { batch: string };
    await cluster.results(batch, ({ states }) => assertEquals(states["done"], ["n00", "n02"]));
    await cluster.origin.leave();
    Deno.writeTextFileSync(goOn, "");
    await cluster.node(1).events.wait(({ event }) => event === "batch_done", {
      what: "end of the batch",
      timeoutMs: PATIENCE_MS,
    });
    await cluster.restart(0, { name: "renamed" });
    await cluster.results(
      batch,
      ({ states }) => assertEquals(states["done"], ["n01", "n02", "renamed"]),
    );
    assertEquals(cluster.stamps(), ["n00", "n01", "n02"]);
  });
});
