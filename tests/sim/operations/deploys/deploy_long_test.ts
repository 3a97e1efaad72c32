/** `gcheck deploy` against whole daemons: stages, absent members, interruptions and secrets. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertNotMatch,
  assertStringIncludes,
} from "@std/assert";
import { check } from "../../simulator/daemons.ts";
import { shopRole } from "../../simulator/service.ts";
import {
  fleetOf,
  managed,
  OLD,
  shop,
  startLab,
  states,
  touched,
  withSecret,
} from "./deploy_lab.ts";

Deno.test("a good change goes to a canary, is watched for a minute, and then to 25 % at a time", async () => {
  using lab = await shop(5);
  const { files, run, services, world } = lab;
  const restartsMs = [];
  for (const each of services) {
    each.onStep = (step) => step === "restart" && restartsMs.push(world.nowMs);
  }
  files["shop.json"] = shopRole({ a: "two", b: "two" });
  const text = await run("deploy fleet.json");
  assertMatch(
    text,
    /canary of shop: n\d\n.*\n {2}watching n\d for 1m\nstage 2 of shop: n\d, n\d\n.*\n.*\nstage 3 of/,
  );
  assertMatch(
    text,
    /schedule shop deployed to 5 members, version 5\ndeployment .*\nDeploy complete\.\n$/,
  );
  assertEquals(services.map(({ starts }) => starts), Array(5).fill(["two two"]));
  assert(restartsMs[1] - restartsMs[0] > 60_000);
  await run("status");
  await run("plan fleet.json -strict");
  assertEquals(await run("deploy fleet.json"), "Plan: no changes.\n");
});

Deno.test("a failure in a later stage takes all back, also a file that a member had before", async () => {
  using lab = await shop(3);
  const { files, run, services, world } = lab;
  world.daemons[1].machine.folders.put("/srv/shop/c", "own");
  files["shop.json"] = { ...shopRole({ ...OLD, a: "two", c: "new" }), ...check("late") };
  for (const each of services) {
    each.onStep = () =>
      touched(lab).length === 2 && each.starts.length === 0 && each.member.break("late");
  }
  const text = await run("deploy fleet.json -batch-size 1 -stage-delay 1s", 1);
  assertStringIncludes(
    text,
    "  restored /srv/shop/a, /srv/shop/c\n  removed /srv/shop/c\n" +
      "  verifying the rollback for 15s\nschedule shop rolled back\n",
  );
  assertEquals(states(lab), ["one one/one one", "one one own/one one own", "one one/one one"]);
});

Deno.test("the canary is a member that would change, and drift is repaired without a new version", async () => {
  using lab = await shop(4);
  const { files, run, world } = lab;
  for (const member of world.daemons) {
    member.machine.folders.put("/srv/shop/b", "hotfix");
    const text = await run("deploy fleet.json -stage-delay 0s");
    assertMatch(
      text,
      RegExp(`canary of shop: ${member.name}\n.*\nschedule shop repaired on 1 member\n`),
    );
  }
  assertEquals(states(lab), Array(4).fill("one one/one one"));
  files["shop.json"].motd = managed("/srv/motd", "x");
  for (const member of world.daemons.slice(1)) member.machine.folders.put("/srv/motd", "x");
  assertMatch(await run("deploy fleet.json"), /canary of shop: n0\n {2}n0: .*\nstage 2/);
});

Deno.test("only a new impossible step stops a deployment, and an old failure rolls nothing back", async () => {
  using lab = await startLab(2);
  const { files, run, world } = lab;
  files["app.json"] = { conf: managed("/srv/conf", "1"), ...check("disk") };
  await run("deploy app.json -nodes n*");
  for (const member of world.daemons) member.break("disk");
  files["app.json"].conf.content = "2";
  assertStringIncludes(await run("deploy app.json"), "! disk fails now");

  files["app.json"] = {
    ...files["app.json"],
    conf: managed("/srv/conf", "3"),
    bad: managed("/srv/no/x", ""),
  };
  const refused = await run("deploy app.json", 1);
  assertStringIncludes(refused, "a new step cannot work: check");
  assertNotMatch(refused, /canary/);
  assertStringIncludes(await run("deploy app.json -force", 1), "schedule app rolled back");
  assertEquals(lab.texts("/srv/conf"), ["2", "2"]);

  await run("schedule add app -file app.json -every 1h -wait", 1);
  files["app.json"].conf.content = "4";
  assertMatch(
    await run("deploy app.json", 1),
    /deployed to 2 members.*\nschedule app still differs on n0, n1: check bad/,
  );
  assertEquals(lab.texts("/srv/conf"), ["4", "4"]);
});

Deno.test("members that are down or silenced are left out and named, and so is a paused schedule", async () => {
  using lab = await shop(4);
  const { files, run, world } = lab;
  const [, n1, n2, n3] = world.daemons;
  await run("maintenance start -nodes n1");
  await run("silence add -nodes n2 -check runs -for 1h");
  n1.break("answers");
  n3.kill();
  await world.pass(40_000);
  files["shop.json"] = shopRole({ ...OLD, a: "two" });
  const text = await run("deploy fleet.json -stage-delay 0s", 3);
  assertMatch(text, /canary of shop: n0\n {2}n0: .*\nschedule shop deployed to 1 member/);
  assertStringIncludes(
    text,
    `down or silenced: ${[n1, n2, n3].map(({ name }) => name).join(", ")};`,
  );
  assertEquals(lab.texts("/srv/shop/a"), ["two", "one", "one", "one"]);

  await run("schedule pause shop", 3);
  assertStringIncludes(
    await run("deploy fleet.json", 3),
    'it is paused, until "gcheck schedule resume shop"',
  );
  files["shop.json"] = shopRole({ ...OLD, a: "three" });
  assertStringIncludes(await run("deploy fleet.json", 3), "schedule shop was not sent");
  assertStringIncludes(await run("deploy fleet.json -force", 3), "schedule shop stored");
});

Deno.test("an interrupted deployment is repeated, with its watch and the removal of its files", async () => {
  using lab = await shop(3);
  const { files, run, world } = lab;
  files["shop.json"] = shopRole({ ...OLD, c: "new" });
  const interrupt = () => {
    const ending = new AbortController();
    world.network.schedule.after(15_000, () => ending.abort());
    return run("deploy fleet.json", 130, { context: { interrupted: ending.signal } });
  };
  assertStringIncludes(
    await interrupt(),
    'repeat the command to continue, or run "gcheck schedule rollback shop"',
  );
  const [canary] = touched(lab);
  world.network.schedule.after(15_000, () => canary.stop());
  await run("deploy fleet.json", 1);
  assertEquals([states(lab), touched(lab).length], [Array(3).fill("one one/one one"), 1]);
  await interrupt();
  await run("deploy fleet.json -stage-delay 0s");
  assertEquals(states(lab), Array(3).fill("one one new/one one new"));
});

Deno.test("a role keeps the settings of its schedule, and a terminal is asked", async () => {
  using lab = await startLab(2);
  const { files, run } = lab;
  files["web.json"] = { motd: managed("/srv/motd", "{{vars.text | default 'none'}}") };
  const show = async (name) => {
    const { target, every_ms, max_repairs, alert_after } = JSON.parse(
      await run(`schedule show ${name} -o json`),
    );
    return [target.nodes, every_ms, max_repairs, alert_after];
  };
  assertStringIncludes(await run("deploy web.json", 2), "the new schedule web needs a target");
  assertStringIncludes(await run("deploy wbe.json -prune", 2), '"wbe.json": no such file');
  await run("deploy web.json -nodes n1 -max-repairs 7 -var text=a");
  assertEquals(
    [await show("web"), lab.texts("/srv/motd")],
    [[["n1"], 300_000, 7, 2], [undefined, "a"]],
  );
  await run("deploy web.json -every 1h -unset-var text");
  assertEquals(
    [await show("web"), lab.texts("/srv/motd")],
    [[["n1"], 3_600_000, 7, 1], [undefined, "none"]],
  );
  await run("plan web.json -strict");

  const typing = (answer) => ({
    context: { interactive: true, confirm: () => Promise.resolve(answer) },
  });
  files["web.json"] = check("ok");
  assertStringIncludes(
    await run("deploy web.json -name all", 1, typing(false)),
    "nothing was sent",
  );
  await run("schedule show all", 2);
  await run("deploy web.json -name all", 0, typing(true));
  await run("deploy web.json -name more -yes", 0, typing(false));
  files["fleet.json"] = fleetOf({ web: {} });
  assertStringIncludes(await run("deploy fleet.json -nodes n0", 2), "flag -nodes is for a role");
  const onTerminal = { context: { terminal: true } };
  assertStringIncludes(
    await run("apply fleet.json -force", 0, onTerminal),
    'not waited for results: "gcheck deploy"',
  );
});

Deno.test("a new value of a secret goes out with its schedules, and to the others last", async () => {
  using lab = await withSecret();
  const { files, run, world, values } = lab;
  files.password = "second-password";
  const seen = new Set();
  const look = () =>
    seen.add(
      lab.texts("/srv/db").concat(...["app", "outside"].map((name) => lab.texts(`/srv/${name}`)))
        .map((text) => text[0]).join(""),
    );
  for (const { daemon } of world.daemons) daemon.events.on("schedule_ran", look);
  assertNotMatch(await run("deploy fleet.json"), /-password/);
  await world.pass(2_000);
  assert(seen.values().every((state) => /^(?:ss)*(?:sf|fs)?f*$/.test(state)), [...seen].join());
  assertEquals(values(), Array(3).fill("second-password"));
  await run("plan fleet.json -strict");
});

Deno.test("a repeated deployment that fails takes back the secret of the interrupted one", async () => {
  using lab = await withSecret();
  const { files, run, world, values } = lab;
  files.password = "second-password";
  const ending = new AbortController();
  const print = (text) => text.includes("schedule db deployed") && ending.abort();
  await run("deploy fleet.json", 130, { context: { interrupted: ending.signal, print } });
  assertEquals(values(), ["second-password", "first-password", "first-password"]);
  Object.assign(files["app.json"], check("login"));
  for (const member of world.daemons) member.break("login");
  await run("deploy fleet.json", 1);
  assertEquals(values(), Array(3).fill("first-password"));
  await run("status");
});
