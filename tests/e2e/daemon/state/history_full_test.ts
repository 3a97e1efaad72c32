/** More batches than a node holds the results of in memory: a check a minute fills that in 33 hours. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { join } from "@std/path";
import { splitHostPort } from "../../../../lib/base/address.ts";
import { encodeBody } from "../../../../lib/model/body.ts";
import { Client } from "../../../../lib/daemon/api/client.ts";
import { DenoNetwork } from "../../../../lib/base/deno/net/network.ts";
import { DenoRandom, DenoTimers } from "../../../../lib/base/deno/runtime.ts";
import { RESULTS_IN_MEMORY_MAX } from "../../../../lib/base/limits.ts";
import { parseToken } from "../../../../lib/operations/security/tokens/token.ts";
import { TestCluster } from "../../../support/cluster.ts";
import { eventually } from "../../../support/process.ts";

const BATCHES = RESULTS_IN_MEMORY_MAX + 400;
/** The first report may come only after all batches have run, and a lost one is repeated within a minute. */
const CATCH_UP_MS = 300_000;
const BODY = encodeBody({
  type: "checks",
  checks: [{ name: "root", type: "file_exists", fields: { path: "/" }, actionTimeoutMs: 1_000 }],
});

Deno.test(`of ${BATCHES} batches a node that was down runs all, and all results are kept over a restart`, async () => {
  await using cluster = new TestCluster();
  const node = await cluster.add("n1");
  const away = await cluster.add("n2");
  await cluster.together();
  await away.kill();
  const client = new Client({
    network: new DenoNetwork(),
    timers: new DenoTimers(),
    random: new DenoRandom(),
    server: splitHostPort(node.clientAddress),
    timeoutMs: 30_000,
    token: parseToken(Deno.readTextFileSync(join(cluster.path("state"), "n1", "token")), {
      source: "n1",
    }),
  });
  const ids: string[] = [];
  const send = async () => {
    const order = { type: "unsigned", body: BODY, target: {}, expiresInMs: 3_600_000 } as const;
    for await (const reply of client.request({ type: "check", order, wait: false })) {
      if (reply.type === "accepted") ids.push(reply.batchId);
      if (reply.type !== "error") continue;
      assertEquals(reply.code, "busy", reply.message);
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  };
  while (ids.length < BATCHES) await Promise.all(Array.from({ length: 10 }, send));
  await cluster.restart(1, { join: [node.address] });
  const shown = async () => {
    for (const index of [0, 1, 399, 400, BATCHES - 1]) {
      await eventually(async () => {
        const { code, stdout, stderr } = await cluster.origin.gcheck(["results", ids[index]!]);
        assertStringIncludes(stdout, "PASS  2 nodes answered", `batch ${index}: ${stderr}`);
        assertEquals([code, stderr], [0, ""]);
      }, { timeoutMs: CATCH_UP_MS });
    }
  };
  await shown();
  await node.leave();
  await cluster.restart(0);
  await shown();
});
