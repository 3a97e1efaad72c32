/** Nodes that crash at random times, and while a result is on its way. */
import { assertEquals, assertGreater } from "@std/assert";
import { print } from "../../../../scripts/print.ts";
import { CrashCluster } from "../../../support/faults/crash_cluster.ts";
import {
  CrashStorm,
  killAndCompare,
  untilMembersStored,
  untilSettled,
} from "../../../support/faults/crash_storm.ts";
import { eventually } from "../../../support/process.ts";
import { isFullRun } from "../../../support/seeds.ts";

const NAMES = ["a", "b", "c"];
/** Number of kills, over all nodes. */
const KILLS = isFullRun() ? 200 : 60;
/** Time for a result to arrive in the socket buffers of a stopped process. */
const ARRIVAL_MS = 300;

Deno.test(`nodes die ${KILLS} times at random moments`, async () => {
  const seed = Deno.env.get("CRASH_SEED") ?? "1";
  print(`    CRASH_SEED=${seed}`);
  await using cluster = new CrashCluster(NAMES);
  await cluster.start();
  const storm = new CrashStorm({ cluster, seed, kills: KILLS });
  const summary = () => `seed ${seed}, ${storm.kills} kills, ${storm.batches.length} batches`;
  await cluster.describing(summary, async () => {
    await storm.run();
    await untilSettled(storm, cluster);
    cluster.assertSound();
    await killAndCompare(cluster);
    for (const node of cluster.nodes) await node.start();
    await untilSettled(storm, cluster);
    cluster.assertSound();
  });
  const { counts } = cluster.ledger;
  print(`    ${summary()}, ${storm.unsent} requests failed`);
  print(`    actions: ${JSON.stringify(counts)}`);
  for (const end of ["exited", "interrupted", "skipped"]) assertGreater(counts[end] ?? 0, 0, end);
});

for (const dying of [["b"], ["a"], ["a", "b"]]) {
  Deno.test(`a result is on its way to a stopped origin when ${dying.join(" and ")} dies`, async () => {
    await using cluster = new CrashCluster(NAMES);
    await cluster.start();
    await untilMembersStored(cluster);
    await cluster.describing(() => `${dying} dies`, async () => {
      const [origin, runner] = [cluster.node(0), cluster.node(1)];
      const checks = cluster.ledger.checks({ actions: 1, actionMs: 400 });
      const names = [runner.name];
      const id = await origin.client.send({ checks, target: { nodes: names } });
      await eventually(() => assertEquals(cluster.ledger.stamps("b").size, 1), {
        intervalMs: 20,
      });
      origin.life.signal("SIGSTOP");
      await runner.life.events.wait(({ event }) => event === "batch_done", {
        what: "end of the batch",
      });
      await new Promise((resolve) => setTimeout(resolve, ARRIVAL_MS));
      for (const node of cluster.nodes) if (dying.includes(node.name)) await node.kill();
      if (!dying.includes(origin.name)) origin.life.signal("SIGCONT");
      for (const node of cluster.nodes) if (dying.includes(node.name)) await node.start();
      await cluster.settled(id, { origin, names });
      cluster.assertSound();
    });
  });
}
