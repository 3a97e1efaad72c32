/** The spreading of 50 MB to a large cluster, in the model of uplinks. */
import { assert } from "@std/assert";
import { print } from "../../../../scripts/print.ts";
import { SpreadWorld } from "../../simulator/spread_world.ts";

Deno.test("1,000 members take at most three times as long as 16", async () => {
  const measure = async (size: number) => {
    const world = new SpreadWorld(size);
    const seconds = Math.max(...await world.pull(await world.publish(191)) as number[]);
    const copies = world.members[0].sentChunks / 191;
    print(`${size} members: ${seconds.toFixed(1)} s, the origin has sent ${copies} copies`);
    assert(copies <= 2.5);
    return seconds;
  };
  assert(await measure(1_000) <= 3 * await measure(16));
});
