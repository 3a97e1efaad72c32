/** What a plan says of moved files, secrets and scripts. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { check } from "../../simulator/daemons.ts";
import { shopRole } from "../../simulator/service.ts";
import { fleetOf, managed, OLD, startHosts, startLab } from "./deploy_lab.ts";

Deno.test("a plan purges a dropped file, and none that moves to an earlier schedule", async () => {
  using lab = await startHosts(1);
  const { files, run } = lab;
  const file = (name) => ({ [name]: managed(`/srv/shop/${name}`, "one") });
  const purge = {
    type: "file_exists",
    path: "/srv/shop",
    filetype: "directory",
    purge: "*",
    repair: true,
  };
  files["fleet.json"] = fleetOf({ base: {}, web: {} });
  files["base.json"] = file("a");
  files["web.json"] = { ...file("b"), ...file("moved"), ...file("dropped"), purge };
  await run("apply fleet.json -wait");
  files["base.json"] = { ...file("a"), ...file("moved") };
  files["web.json"] = { ...file("b"), purge };
  const text = await run("plan fleet.json");
  assertMatch(text, /~ purge.*dropped/);
  assertNotMatch(text, /~ purge.*moved|belongs to/);

  // The same role for other members keeps no file here.
  files["fleet.json"] = fleetOf({ base: { target: "role=new" }, web: {} });
  files["base.json"].purge = purge;
  assertMatch(await run("plan fleet.json -force"), /~ purge.*moved/);
});

Deno.test("a plan promises a restart only for a secret that differs, and names who keeps the old one", async () => {
  using lab = await startLab(2, { isKeyed: true });
  const { files, run } = lab;
  const fleet = (nodes) => fleetOf({ shop: {} }, { db: { nodes, file: "password" } });
  files["fleet.json"] = fleet("n*");
  files["shop.json"] = shopRole({ ...OLD, a: "{{secrets.db}}" });
  files.password = OLD.a;
  assertMatch(await run("deploy fleet.json"), /unless the file already has[^]*up to 2 restarts/);
  assertEquals(lab.services.flatMap(({ starts }) => starts), []);

  files["fleet.json"] = fleet("n0,n1");
  assertNotMatch(await run("plan fleet.json"), /restart/);
  files.password = "second-password";
  const rotation = await run("plan fleet.json");
  assertStringIncludes(rotation, ", 2 restarts");
  assertNotMatch(rotation, /unless|old value/);

  await run("silence add -nodes n1 -for 1h -comment work");
  assertStringIncludes(
    await run("plan fleet.json"),
    "shop is silenced on n1, and keeps the old value of secret db",
  );
});

Deno.test("a plan shows only the changed lines of a script, and all with -v", async () => {
  using lab = await startLab(1);
  const { files, run } = lab;
  const action = Array.from({ length: 12 }, (_, at) => `step ${at + 1}\n`).join("");
  files["fleet.json"] = fleetOf({ app: {} });
  files["app.json"] = check("late", { action });
  await run("apply fleet.json -wait");
  lab.world.daemons[0].break("late");
  files["app.json"] = check("late", { action: action.replace("step 5", "other \x1b") });
  const text = await run("plan fleet.json");
  assertMatch(text, /- action, line 5: step 5\n +\+ action, line 5: other \\x1b\n/);
  assertMatch(text, /~ late: run its script \(-v shows it\)\n/);
  assertNotMatch(text, /\\n|step [17]/);
  assertStringIncludes(await run("plan fleet.json -v"), "| step 7\n");
});
