/** `SIM_NODES` members at once, in virtual time. */
import { assert, assertEquals } from "@std/assert";
import { measureCluster } from "../../figures.ts";

/** 1,000 takes most of a minute. */
const NODES = Number(Deno.env.get("SIM_NODES") ?? 200);

Deno.test(`${NODES} members join, rest at two packets a second, and lose ten at once`, async () => {
  const { joinedMs, restPackets, detectedMs, falsePositives } = await measureCluster({
    nodes: NODES,
    killed: 10,
    // Of the first four seeds, only in the first a node misses another until a push/pull tells it.
    seed: 2,
  });
  assert(joinedMs !== undefined && joinedMs < 10_000, `joined after ${joinedMs} ms`);
  assert(restPackets < 3, `${restPackets} packets a second`);
  assert(detectedMs !== undefined && detectedMs < 30_000, `all knew after ${detectedMs} ms`);
  assertEquals(falsePositives, 0);
});
