/** What `deploy` does about checks and members that cannot verify a change. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { Reporter } from "../../../../lib/operations/deployments/member/reporter.ts";
import { check, repaired } from "../../simulator/daemons.ts";
import { managed, startLab } from "./deploy_lab.ts";

function deploy(lab, word, more) {
  lab.files["app.json"] = { conf: managed("/srv/conf", word), ...more };
  return lab.run("deploy app.json -nodes n*");
}

const listStages = (output) => output.match(/(?<=^(?:canary|stage \d) of app: ).*/gm);

Deno.test("a member whose health check fails comes first, and a healthy canary follows", async () => {
  using lab = await startLab(3);
  const answers = check("answers", { depends_on: "conf" });
  const [first, second, last] = listStages(await deploy(lab, "one", answers));
  lab.world.daemons.find(({ name }) => name === last).break("answers");
  await lab.run("schedule run app");
  await lab.world.pass(5_000);
  assertEquals(listStages(await deploy(lab, "two", answers)), [last, first, second]);
});

Deno.test("a member with a further, unreported failure in another schedule follows the canary", async () => {
  using lab = await startLab(3);
  lab.files["proxy.json"] = { ...check("disk"), ...check("answers") };
  await lab.run("schedule add proxy -file proxy.json -nodes n* -every 24h");
  const [first, second, last] = listStages(await deploy(lab, "one"));
  for (const daemon of lab.world.daemons) daemon.break("disk");
  lab.world.daemons.find(({ name }) => name === first).break("answers");
  assertEquals(listStages(await deploy(lab, "two")), [second, first, last]);
});

Deno.test("a member that does not count its old failures is not taken for a healthy canary", async () => {
  using lab = await startLab(3);
  lab.files["proxy.json"] = { ...check("disk"), ...check("answers") };
  await lab.run("schedule add proxy -file proxy.json -nodes n* -every 24h");
  const [first, second, last] = listStages(await deploy(lab, "one"));
  for (const daemon of lab.world.daemons) daemon.break("disk");
  lab.world.daemons.find(({ name }) => name === last).break("answers");
  await lab.run("schedule run proxy");
  await lab.world.pass(5_000);

  // The member with both failures reports no number.
  const { report } = Reporter.prototype;
  using cleanup = new DisposableStack();
  cleanup.defer(() => Object.assign(Reporter.prototype, { report }));
  Reporter.prototype.report = async function (query) {
    const whole = await report.call(this, query);
    return whole.oldFailureCount === 2 ? { ...whole, oldFailureCount: undefined } : whole;
  };
  assertEquals(listStages(await deploy(lab, "two")), [first, last, second]);
});

Deno.test("the last lines name an old failure, and the health check that it blocks", async () => {
  using lab = await startLab(1);
  const more = { ...check("disk"), ...check("answers", { depends_on: ["conf", "disk"] }) };
  assertNotMatch(await deploy(lab, "one", more), /does not pass/);
  lab.world.daemons[0].break("disk");
  assertMatch(
    await deploy(lab, "two", more),
    /app does not pass on n0; .*: disk, answers\ndeployment .*\nDeploy complete/,
  );
});

Deno.test("a health check that a change switches off is a new warning, once", async () => {
  using lab = await startLab(1);
  const only_if = { type: "file_contains", path: "/srv/conf", check: "one" };
  const answers = check("answers", { only_if, after: "conf" });
  await deploy(lab, "one", answers);
  assertStringIncludes(
    await deploy(lab, "two", answers),
    "app/answers has a new warning on n0: it no longer runs",
  );
  assertNotMatch(await deploy(lab, "three", answers), /new warning/);
});

Deno.test("deploy waits for a member that joins during the watch", async () => {
  using lab = await startLab(1);
  lab.files["app.json"] = repaired("ready");
  const { ended } = await lab.start("deploy app.json -nodes n* -stage-delay 20s");
  await lab.world.pass(3_000);
  const late = await lab.world.add();
  late.break("ready");
  late.machine.repairMs = () => 5_000;
  const { status, stdout } = await lab.world.until(ended);
  assertEquals([status, late.machine.broken.size], [0, 0], stdout);
});
