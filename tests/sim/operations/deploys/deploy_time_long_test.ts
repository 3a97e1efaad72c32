/** The time of `gcheck deploy`, in virtual time. The argument `-- 500` sets the size of the large cluster. */
import { assert } from "@std/assert";
import { managed, startLab } from "./deploy_lab.ts";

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
