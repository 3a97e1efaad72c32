/** Nodes whose disks are full at random times, and that are killed meanwhile. */
import { assertGreater } from "@std/assert";
import { print } from "../../../../scripts/print.ts";
import { CrashCluster } from "../../../support/faults/crash_cluster.ts";
import { CrashStorm, killAndCompare, untilSettled } from "../../../support/faults/crash_storm.ts";
import { canMount } from "../../../support/faults/small_disk.ts";

/** Number of kills, over all nodes. */
const KILLS = 15;
/** Long enough to run batches while the disk is full. */
const LIFE_MAX_MS = 5_000;
const DISK_BYTES = 24 * 1024 * 1024;

Deno.test({
  name:
    `disks fill up at random moments, and nodes die ${KILLS} times: every final result stays true`,
  ignore: !canMount(),
  fn: async () => {
    const seed = Deno.env.get("CRASH_SEED") ?? "1";
    print(`    CRASH_SEED=${seed}`);
    await using cluster = new CrashCluster(["a", "b", "c"], { diskBytes: DISK_BYTES });
    await cluster.start();
    const storm = new CrashStorm({ cluster, seed, kills: KILLS, lifeMaxMs: LIFE_MAX_MS });
    const summary = () =>
      `seed ${seed}, ${storm.kills} kills, ${storm.fills} full disks, ${storm.batches.length} batches`;
    await cluster.describing(summary, async () => {
      await storm.run();
      await untilSettled(storm, cluster);
      cluster.assertSound();
      // What a full disk did not record as acknowledged is sent again.
      for (const node of cluster.nodes) {
        await node.kill();
        await node.start();
      }
      await untilSettled(storm, cluster);
      await killAndCompare(cluster);
      cluster.assertSound();
    });
    const { counts, provisional } = cluster.ledger;
    print(
      `    ${summary()}, ${storm.unsent} requests failed, ${provisional} provisional results seen`,
    );
    print(`    actions: ${JSON.stringify(counts)}`);
    for (const end of ["exited", "refused"]) assertGreater(counts[end] ?? 0, 0, end);
  },
});
