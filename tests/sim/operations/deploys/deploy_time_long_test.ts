/** The time of `gcheck deploy`, in virtual time. The argument `-- 500` sets the size of the large cluster. */
import { assert } from "@std/assert";
import { shopRole } from "../../simulator/service.ts";
import { managed, OLD, shop, startLab } from "./deploy_lab.ts";

const LARGE = Number(Deno.args[0]) || 80;

async function measureDeployMs(size: number): Promise<number> {
  using lab = await startLab(size);
  await lab.world.pass(10_000);
  lab.files["motd.json"] = { motd: managed("/srv/motd", "hello") };
  const startMs = lab.world.nowMs;
  assert((await lab.run("deploy motd.json -nodes n?")).includes("10 members"));
  return lab.world.nowMs - startMs;
}

Deno.test(`a deploy to 10 members takes about as long among ${LARGE} members as among 20`, async (t) => {
  const [smallMs, largeMs] = [await measureDeployMs(20), await measureDeployMs(LARGE)];
  await t.step(`${largeMs} ms and ${smallMs} ms`, () => assert(largeMs <= 1.5 * smallMs));
});

Deno.test("a deploy to three members spends less than 0.4 s outside their repairs", async () => {
  using lab = await shop(3);
  await lab.world.pass(20_000);
  let repairsMs = 0;
  for (const { daemon: { events } } of lab.world.daemons) {
    events.on("repair_started", () => {
      repairsMs -= lab.world.nowMs;
    });
    events.on("repair_ended", () => {
      repairsMs += lab.world.nowMs;
    });
  }
  lab.files["shop.json"] = shopRole({ ...OLD, a: "two" });
  const startMs = lab.world.nowMs;
  await lab.run("deploy fleet.json -yes -stage-delay 0s");
  const otherMs = lab.world.nowMs - startMs - repairsMs;
  assert(otherMs < 400, `${otherMs} ms`);
});
