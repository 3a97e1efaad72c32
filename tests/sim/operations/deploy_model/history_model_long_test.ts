/** Seeds of the model of `gcheck rollback`, and written histories. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { seeds } from "../../../support/seeds.ts";
import { fleetOf, managed, startLab } from "../deploys/deploy_lab.ts";
import { check } from "../../simulator/daemons.ts";
import { playHistory } from "./history_model.ts";

Deno.test("rollbacks do what the operator means", async (t) => {
  for (const seed of seeds(30)) await t.step(`seed ${seed}`, () => playHistory(seed));
});

Deno.test("a rollback begins on the failing member, and not where an earlier deploy has failed", async () => {
  using lab = await startLab(2);
  const deploy = (release, more, code) => {
    lab.files["app.json"] = { conf: managed("/srv/conf", release), ...check("copes"), ...more };
    lab.files["fleet.json"] = fleetOf({ app: {} });
    return lab.run("deploy fleet.json", code);
  };
  for (const member of lab.world.daemons) member.break("late");
  await deploy("one");
  const [{ id }] = JSON.parse(await lab.run("deployments -o json")).deployments;
  await deploy("two");
  const [, canary] = /canary of app: (.*)/.exec(await deploy("three", check("late"), 1));
  const other = lab.world.daemons.find(({ name }) => name !== canary);
  other.break("copes");
  assertStringIncludes(await lab.run(`rollback -to ${id}`), `canary of app: ${other.name}`);
});

Deno.test("a rollback goes past a version that equals the restored one", async () => {
  using lab = await startLab(2);
  const deploy = async (release, nodes) => {
    lab.files["app.json"] = { conf: managed("/srv/conf", release) };
    lab.files["fleet.json"] = fleetOf({ app: { nodes } });
    await lab.run("deploy fleet.json");
    return JSON.parse(await lab.run("deployments -o json")).deployments[0].id;
  };
  await deploy("one", "n0,n1");
  await deploy("two", "n0,n1");
  const id = await deploy("two", "n0");
  await deploy("three", "n0");
  await deploy("three", "n0,n1");
  await lab.run(`rollback -to ${id}`);
  assertEquals(lab.texts("/srv/conf"), ["two", "two"]);
  await lab.run("rollback app");
  assertEquals(lab.texts("/srv/conf"), ["one", "one"]);
});
