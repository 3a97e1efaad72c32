/** A cancellation reaches the detached action of a whole daemon, however that restarts. */
import { assert, assertEquals } from "@std/assert";
import { encodeBody } from "../../../../lib/model/body.ts";
import { idIn, OrderWorld, partsIn } from "../../simulator/order_world.ts";
import { SeededRandom } from "../../simulator/time.ts";

const SEEDS = 20;
const CHECK = { name: "c", type: "file_exists", fields: { path: "/never" }, recheckMs: 0 };
const BODY = encodeBody({
  type: "checks",
  checks: [{ ...CHECK, action: "wait", actionTimeoutMs: 600_000, detach: true }],
});
const ORDER = {
  type: "unsigned",
  body: BODY,
  target: { nodes: ["two"] },
  expiresInMs: 900_000,
} as const;

async function cancelThrice(seed: number): Promise<void> {
  using world = new OrderWorld({ seed });
  const random = new SeededRandom(`detached ${seed}`);
  const delayMs = 100 * random.next() ** 3;
  world.network.quality = { loss: 0, delayMs, jitterMs: 2 * delayMs, duplicate: 0 };
  const [one, two] = [await world.add("one"), await world.add("two")];
  const pause = () => world.pass(2_000 * random.next() ** 4);
  const waitFor = async (what: string, holds: () => boolean | Promise<boolean>) => {
    const untilMs = world.nowMs + 60_000;
    for (let stepMs = 10; !await holds(); stepMs *= 1.5) {
      assert(world.nowMs < untilMs, `seed ${seed}: ${what}`);
      await world.pass(stepMs);
    }
  };
  await waitFor("join", () => two.logged.some(({ event }) => event === "member_joined"));
  for (const how of ["at once", "restarted", "down"]) {
    await pause();
    const batchId = idIn(await world.send(one, { type: "check", order: ORDER, wait: false }));
    await waitFor(`${how}: start`, () => two.detached.started.has(`${batchId}-0`));
    await pause();
    if (how === "restarted") {
      two.kill();
      await pause();
      await two.start({ peers: [] });
    }
    if (how === "down") await world.until(two.stop({ graceMs: 10_000 }), 60_000);
    await pause();
    await world.send(one, { type: "cancel", batchId });
    await pause();
    if (how === "down") await two.start({ peers: [] });
    await waitFor(`${how}: report`, async () => {
      const part = partsIn(await world.send(one, { type: "results", batchId })).get("two");
      if (part?.state !== "done") return false;
      assertEquals(part.results[0]?.action?.end, { type: "aborted" }, `seed ${seed}: ${how}`);
      return true;
    });
  }
}

Deno.test("a cancellation ends a detached action: at once, after a crash, and after a stop", async () => {
  for (let seed = 1; seed <= SEEDS; seed++) await cancelThrice(seed);
});
