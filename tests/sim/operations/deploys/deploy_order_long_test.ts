/** The order and the rollbacks of `gcheck deploy`, against whole daemons. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { check, mostAtOnce, repaired } from "../../simulator/daemons.ts";
import { shopRole } from "../../simulator/service.ts";
import { fleetOf, managed, shop, startLab, states, touched, withSecret } from "./deploy_lab.ts";

Deno.test("a change that fails at once touches only the canary, and stops the later schedules", async () => {
  using lab = await shop(3);
  const { files, run } = lab;
  files["fleet.json"] = fleetOf({ base: {}, shop: {}, last: {} });
  files["base.json"] = { motd: managed("/srv/motd", "x") };
  files["shop.json"] = { ...shopRole({ a: "sick", b: "one" }), ...repaired("migration") };
  files["last.json"] = { other: managed("/srv/other", "x") };
  for (const member of lab.world.daemons) member.break("migration");
  const text = await run("deploy fleet.json", 1);
  assertMatch(text, /\nfailed on n\d: check file a: .*"answers" failed/);
  assertMatch(text, /\nnot rolled back on n\d: check migration: run: repair migration\n/);
  assertMatch(
    text,
    /these schedules stay deployed: base\nnot deployed: last\ndeployment .*\nnext: correct the cause, and repeat the command\nDeploy failed\.\n/,
  );
  assertEquals(states(lab), Array(3).fill("one one/one one"));
  assertEquals([touched(lab).length, lab.texts("/srv/other")], [1, Array(3).fill(undefined)]);
  await run("status");
});

for (const [size, keys] of [[1, {}], [3, { every: "2s" }], [2, { drain: "2s" }]]) {
  Deno.test(`a release that dies after 30 s is rolled back with its new file: ${size} ${JSON.stringify(keys)}`, async () => {
    using lab = await shop(size, keys);
    const { files, run, services, world } = lab;
    for (const each of services) {
      each.onStep = (step) => {
        if (step !== "restart" || !each.files.includes("leaks")) return;
        world.network.schedule.after(33_000, () => each.stop());
      };
    }
    files["shop.json"] = shopRole({ a: "two", b: "one", c: "leaks" });
    const { result, schedules: [record] } = JSON.parse(await run("deploy fleet.json -o json", 1));
    assertEquals(
      [result, record.result, record.failures[0].check],
      ["failed", "rolled_back", "runs"],
    );
    assertEquals([record.rollback_failures, record.not_rolled_back], [[], []]);
    assertEquals(states(lab), Array(size).fill("one one/one one"));
    assertEquals(touched(lab).map(({ member }) => member.name), record.reached);
    assertEquals(record.reached.length, 1);
  });
}

Deno.test("deploy says each minute why it waits for a drained canary", async () => {
  using lab = await startLab(2);
  const { files, run, world } = lab;
  files["fleet.json"] = fleetOf({ app: { drain: "2s", "healthy-timeout": "1m" } });
  files["app.json"] = { conf: managed("/srv/conf", "x"), ...check("answers", { after: "conf" }) };
  for (const member of world.daemons) member.break("answers");
  const text = await run("deploy fleet.json", 1);
  const waits =
    /^ {2}waiting for n\d: it stays drained for up to 1m \(-healthy-timeout\) while check answers fails: /gm;
  assertEquals(text.match(waits)?.length, 2, text);
});

Deno.test("a variable of a shared file is unused only if no schedule uses it", async () => {
  using lab = await startLab(1);
  const { files, run } = lab;
  files["fleet.json"] = fleetOf({ app: { vars: "values.json" }, lb: { vars: "values.json" } });
  files["values.json"] = { port: "443", wokers: "2" };
  files["lb.json"] = { conf: managed("/srv/lb", "{{vars.port}}") };
  files["app.json"] = {
    defaults: { ports: "80", workers: "1" },
    conf: managed("/srv/app", "{{vars.ports}} {{vars.workers}}"),
  };
  for (const command of ["validate", "plan"]) {
    const text = await run(`${command} fleet.json`, 2);
    assertEquals(text.match(/sets "\w+", which no check uses/g), [
      'sets "wokers", which no check uses',
    ], text);
  }
});

Deno.test("plan and deploy name the member on which an acceptance withholds a change", async () => {
  using lab = await startLab(2);
  const { files, run } = lab;
  const role = (text) => ({ conf: managed("/srv/conf", text), motd: managed("/srv/motd", text) });
  files["app.json"] = role("one");
  await run("deploy app.json -nodes n*");
  await run("accept app/conf -nodes n1 -for 8h -comment emergency");
  files["app.json"] = role("two");
  const { schedules: [{ steps, silenced }] } = JSON.parse(await run("plan app.json -o json"));
  const step = steps.find(({ kind }) => kind === "silenced");
  assertEquals(
    [step.check, step.nodes, "isAccepted" in step, silenced],
    ["conf", ["n1"], false, []],
  );
  assertStringIncludes(await run("deploy app.json"), "not changed on n1: app/conf is accepted");
  assertEquals([lab.texts("/srv/conf"), lab.texts("/srv/motd")], [["two", "one"], ["two", "two"]]);
  await run("plan app.json -strict");
});

Deno.test("a failure that the repair of a rollback ends is not reported", async () => {
  using lab = await startLab(1);
  const { files, run, world: { daemons: [member] } } = lab;
  const role = (name) => ({ ...repaired(name), ...check("works") });
  files["app.json"] = role("old");
  await run("deploy app.json -nodes n0");
  member.break("new");
  member.machine.onRepaired = (name) =>
    name === "new" ? member.break("old", "works") : member.fix("works");
  files["app.json"] = role("new");
  assertMatch(
    await run("deploy app.json", 1),
    /rolling back schedule app\n {2}n0: partly reverted .*\n.*\nnot rolled back on n0: check new.*\nschedule app rolled back/,
  );
});

Deno.test("a new schedule that fails is removed, and so are the files that it added to a service", async () => {
  using lab = await startLab(2);
  const { files, run, world } = lab;
  files["site.json"] = { ...shopRole({ c: "new" }), ...check("page") };
  for (const member of world.daemons) member.break("page");
  assertStringIncludes(
    await run("deploy site.json -nodes n*", 1),
    "schedule site removed, since it was new",
  );
  assertEquals(states(lab), Array(2).fill("one one/one one"));
  await run("schedule show site", 2);
});

Deno.test("each schedule ends before the next begins, and a cron schedule is only stored", async () => {
  using lab = await startLab(2);
  const { files, run, world } = lab;
  files["fleet.json"] = fleetOf({
    db: { nodes: "n0" },
    app: { nodes: "n1" },
    night: { cron: "@yearly" },
  });
  for (const name of ["db", "app", "night"]) files[`${name}.json`] = repaired(name);
  for (const member of world.daemons) member.break("db", "app", "night");
  world.daemons[0].machine.repairMs = () => 20_000;
  assertStringIncludes(await run("deploy fleet.json"), "schedule night stored, version 2");
  assertEquals(
    [world.repairs.map(({ check }) => check), mostAtOnce(world.repairs)],
    [["db", "app"], 1],
  );
  files["fleet.json"] = fleetOf({ db: { nodes: "n0" } });
  assertMatch(
    await run("deploy fleet.json -prune"),
    /schedule app removed\nschedule night removed\n/,
  );
});

for (const failing of ["app", "other"]) {
  Deno.test(`the schedules of a new secret roll back together if ${failing} fails`, async () => {
    using lab = await withSecret();
    const { files, run, world, values } = lab;
    files.password = "second-password";
    Object.assign(files[`${failing}.json`], check("login"));
    for (const member of world.daemons) member.break("login");
    const text = await run("deploy fleet.json", 1);
    assertEquals(text.match(/(?<=rolling back schedule )\w+/g), ["db", failing]);
    assertEquals(values(), Array(3).fill("first-password"));
    await run("status");
  });
}

Deno.test("the warnings of a deployed schedule do not run again for each later schedule", async () => {
  const countRuns = async (later: string[]) => {
    using lab = await startLab(1);
    const counts = { rule: 0, health: 0, other: 0 };
    lab.world.daemons[0].machine.onChecked = (name) => counts[name]++;
    lab.files["audit.json"] = { ...check("rule", { severity: "warning" }), ...check("health") };
    for (const name of later) lab.files[`${name}.json`] = check("other");
    lab.files["fleet.json"] = fleetOf(
      Object.fromEntries(["audit", ...later].map((it) => [it, {}])),
    );
    await lab.run("deploy fleet.json");
    return counts;
  };
  const [alone, first] = [await countRuns([]), await countRuns(["a", "b", "c"])];
  assertEquals([first.rule - alone.rule, first.health - alone.health], [0, 3]);
});
