/** Which runs of a daemon use witnesses, and what ends a witness although its file is unchanged. */
import { assertEquals } from "@std/assert";
import { fleetOf, managed, shop, withSecret } from "../deploys/deploy_lab.ts";

/** Returns a function that says how a file was read during some work: by a `witness`, or by a `probe`. */
function watchReads({ machine }, watched: string) {
  let opens = 0;
  let digests = 0;
  const { openFile, survey: { digest } } = machine;
  machine.openFile = (path, call) => {
    if (path === watched) opens++;
    return openFile.call(machine, path, call);
  };
  machine.survey.digest = (file, call) => {
    if (file.path === watched) digests++;
    return digest(file, call);
  };
  return async (work: () => Promise<unknown>) => {
    opens = 0;
    digests = 0;
    await work();
    if (opens === 0) return "nothing";
    return opens === digests ? "witness" : "probe";
  };
}

Deno.test("scheduled runs, plans and the judge use witnesses, and requested runs probe", async () => {
  using lab = await shop(1, { every: "5m" });
  const { files, run, world } = lab;
  const readBy = watchReads(world.daemons[0], "/srv/shop/a");
  assertEquals(await readBy(() => world.pass(600_000)), "witness");
  assertEquals(await readBy(() => run("plan fleet.json")), "witness");
  files["other.json"] = { other: managed("/srv/other", "one") };
  files["fleet.json"] = fleetOf({ shop: { every: "5m" }, other: {} });
  assertEquals(await readBy(() => run("deploy fleet.json")), "witness");
  for (const line of ["schedule run shop", "check shop.json", "check shop.json -dry-run"]) {
    assertEquals(await readBy(() => run(line).then(() => world.pass(2_000))), "probe", line);
  }
  world.daemons[0].machine.folders.put("/srv/shop/a", "own");
  await world.pass(600_000);
  assertEquals(lab.texts("/srv/shop/a"), ["one"]);
});

Deno.test("a file with a secret has a witness until the secret changes", async () => {
  using lab = await withSecret();
  const readBy = watchReads(lab.world.daemons[0], "/srv/db");
  assertEquals(await readBy(() => lab.run("plan fleet.json")), "witness");
  lab.files.password = "other-password";
  await lab.run("deploy fleet.json");
  assertEquals(lab.texts("/srv/db"), ["other-password", "other-password"]);
});
