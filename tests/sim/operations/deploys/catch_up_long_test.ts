/** A batch that needs all schedules, on a member that has just started. */
import { assertEquals, assertMatch } from "@std/assert";
import { managed, startLab } from "./deploy_lab.ts";

Deno.test("a batch waits for the schedules up to its timeout, and then purges", async () => {
  using lab = await startLab(3, { hasService: false });
  const [n0, n1, n2] = lab.world.daemons;
  n1.machine.allowPurge();
  const folder = { type: "file_exists", path: "/srv/shop", purge: "*.conf", repair: true };
  const keep = managed("/srv/shop/keep.conf", "keep");
  lab.files["old.json"] = { keep, old: managed("/srv/shop/old.conf", "old") };
  lab.files["brief.json"] = { keep, folder: { ...folder, timeout: "2s" } };
  lab.files["patient.json"] = { keep, folder: { ...folder, timeout: "2m" } };
  lab.files["folder.json"] = {
    folder: { type: "file_exists", path: "/srv/shop", filetype: "directory", repair: true },
  };
  await lab.run("check folder.json");
  await lab.run("check old.json");
  // After an outage of the whole cluster, the catch-up lasts until the last member is back.
  for (const daemon of [n0, n1, n2]) daemon.kill();
  for (const daemon of [n0, n1]) await daemon.start();
  await lab.world.pass(20_000);
  assertMatch(await lab.run("check brief.json -nodes n1", 1), /not caught up/);

  const { ended } = await lab.start("check patient.json -nodes n1");
  await lab.world.pass(5_000);
  assertEquals(lab.texts("/srv/shop/old.conf")[1], "old");
  await n2.start();
  assertEquals((await lab.world.until(ended, 120_000)).status, 0);
  assertEquals(lab.texts("/srv/shop/old.conf")[1], undefined);
});
