/** What a rollback of `gcheck deploy` restores and what it admits, `purge` across schedules, and refusals. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { check, repaired } from "../../simulator/daemons.ts";
import { shopRole } from "../../simulator/service.ts";
import { fleetOf, makeFileContext, managed, OLD, startHosts, states } from "./deploy_lab.ts";

const PURGE = {
  purge: {
    type: "file_exists",
    path: "/srv/shop",
    filetype: "directory",
    purge: "*",
    repair: true,
  },
};
const file = (name, text = "one") => ({ [name]: managed(`/srv/shop/${name}`, text) });
const UNSUBSCRIBED = { restart_after: undefined, validate: undefined };

for (
  const [name, service] of Object.entries({
    "does not subscribe": shopRole({}, UNSUBSCRIBED).runs,
    "is only checked": { type: "service", name: "shop" },
    "is not named": undefined,
  })
) {
  Deno.test(`a rollback restarts a service that ${name} in the old version`, async () => {
    using lab = await startHosts(1);
    const { files, run } = lab;
    files["shop.json"] = { ...file("a"), runs: service };
    await run("deploy shop.json -nodes n0");
    files["shop.json"] = { ...shopRole({ a: "two" }), ...check("late", { after: "runs" }) };
    assertNotMatch(await run("deploy shop.json", 1), /not rolled back|not recovered|removed/);
    assertEquals(lab.services[0].starts, ["two one", "one one"]);
  });
}

Deno.test("a rollback restarts a service whatever its old dependencies, and names an action that it cannot roll back", async () => {
  using lab = await startHosts(1);
  const { files, run } = lab;
  const b = { type: "file_exists", path: "/srv/shop/b", mode: "0644", repair: true };
  files["shop.json"] = {
    ...file("a"),
    b,
    ...check("between", { depends_on: "a" }),
    runs: shopRole({}, { ...UNSUBSCRIBED, depends_on: "between" }).runs,
  };
  await run("deploy shop.json -nodes n0");
  files["shop.json"] = {
    ...shopRole({ a: "two" }),
    b: { ...b, mode: "0600", action: "repair cache" },
    ...check("late", { after: ["runs", "b"] }),
  };
  const text = await run("deploy shop.json", 1);
  assertEquals(lab.services[0].starts, ["two one", "one one"]);
  assertStringIncludes(text, "check b: the file is restored, but not the effect of its action");
  assertStringIncludes(text, "schedule shop rolled back, except for the changes named above");
});

Deno.test("a member that only the failed version targets loses its new files, and gets its own back", async () => {
  using lab = await startHosts(2);
  const { files, run } = lab;
  files["shop.json"] = shopRole({ ...OLD, c: "new" });
  await run("deploy shop.json -nodes n0 -stage-delay 0s");
  files["shop.json"] = {
    ...shopRole({ a: "two", c: "bad", d: "bad" }),
    ...check("late", { after: "runs" }),
  };
  const text = await run("deploy shop.json -nodes n0,n1 -batch-size 2", 1);
  assertNotMatch(text, /not (rolled )?back/);
  assertEquals(states(lab), ["one one new/one one new", "one one/one one"]);
});

Deno.test("a rollback restores a purged file, and names no file that the old purge has removed", async () => {
  using lab = await startHosts(1);
  const { files, run } = lab;
  files["app.json"] = file("a");
  await run("deploy app.json -nodes n0");
  files["app.json"] = { ...file("a"), ...PURGE, ...check("late", { after: "purge" }) };
  assertNotMatch(await run("deploy app.json", 1), /not rolled back/);
  assertEquals(lab.services[0].files, "one one");
  files["app.json"] = { ...file("a"), ...PURGE };
  await run("deploy app.json");
  files["app.json"] = { ...file("c", "bad"), ...PURGE, ...check("late", { after: "c" }) };
  assertNotMatch(await run("deploy app.json", 1), /not rolled back/);
  assertEquals(lab.services[0].files, "one");
});

Deno.test("a file that moves to a later schedule is not purged, also if that schedule fails", async () => {
  using lab = await startHosts(2);
  const { files, run } = lab;
  files["fleet.json"] = fleetOf({ first: {}, second: {} });
  files["first.json"] = { ...file("a"), ...file("b"), ...PURGE };
  files["second.json"] = check("ok");
  await run("deploy fleet.json");
  files["first.json"] = { ...file("a"), ...PURGE };
  files["second.json"] = { ...file("b"), ...check("late") };
  assertNotMatch(await run("deploy fleet.json", 1), /remove the file|warning|left behind/);
  await run("schedule run first");
  assertEquals(lab.texts("/srv/shop/b"), ["one", "one"]);
  files["second.json"] = file("b");
  assertNotMatch(await run("plan fleet.json -v"), /moves to/);
  const text = await run("deploy fleet.json");
  assertNotMatch(text, /remove the file|write|moves to/);
  assertStringIncludes(text, "exempted files of other schedules from a purge");
  await run("plan fleet.json -strict");
});

Deno.test("a plan does not promise that an item stays if the purge of its mark has an action", async () => {
  using lab = await startHosts(1);
  const { files, run } = lab;
  const [[name, purge]] = Object.entries(PURGE);
  const outside = (name) => ({ [name]: { ...file("b").b, path: `/srv/${name}` } });
  files["fleet.json"] = fleetOf({ first: {}, second: {} });
  files["first.json"] = { ...file("a"), [name]: { ...purge, action: "true" } };
  files["second.json"] = {
    ...outside("app"),
    ...outside("data"),
    b: { ...file("b").b, depends_on: "app" },
  };
  await run("deploy fleet.json");
  files["fleet.json"] = fleetOf({ first: {} });
  assertEquals((await run("plan fleet.json -prune")).match(/.*\(check .*/g).sort(), [
    `  another schedule will purge /srv/shop/b (check b), then run the action of "${name}"`,
    "  left behind, unmanaged: /srv/data (check data)",
    "  no longer managed, and an action below may remove it: /srv/app (check app)",
  ]);
});

for (const prunes of [false, true]) {
  Deno.test(`a file that one schedule drops is purged by another: prune ${prunes}`, async () => {
    using lab = await startHosts(2);
    const { files, run } = lab;
    files["fleet.json"] = fleetOf({ first: {}, second: {} });
    files["first.json"] = { ...file("a"), ...PURGE };
    files["second.json"] = file("b");
    assertNotMatch(await run("deploy fleet.json"), /remove the file|write/);
    files["second.json"] = check("ok");
    if (prunes) files["fleet.json"] = fleetOf({ first: {} });
    const text = await run("deploy fleet.json -prune");
    assertStringIncludes(text, "another schedule will purge /srv/shop/b (check b)");
    assertMatch(
      text,
      /canary of first: n\d\n.*\nstage 2.*\n.*\nschedule first repaired on 2 members\ndeployment .*\nDeploy complete/,
    );
    assertEquals(lab.texts("/srv/shop/b"), [undefined, undefined]);
    await run("plan fleet.json -strict");
  });
}

Deno.test("a member whose daemon was stopped is named, with exit code 3", async () => {
  using lab = await startHosts(2);
  const { files, run, world } = lab;
  files["app.json"] = file("a");
  await run("deploy app.json -nodes n*");
  await world.until(world.daemons[1].stop({ graceMs: 0 }), 10_000);
  await world.pass(5_000);
  assertStringIncludes(await run("list-members"), "1 left");
  files["app.json"] = file("a", "two");
  assertStringIncludes(await run("deploy app.json", 3), "down or silenced: n1;");
  assertStringIncludes(await run("plan app.json", 3), "unreachable: n1");
  await run("forget n1");
  await run("plan app.json -strict");
});

Deno.test("a mistyped target, and one that loses all members, need -force", async () => {
  using lab = await startHosts(1);
  const { files, run } = lab;
  files["app.json"] = { motd: managed("/srv/{{node.name}}", "x") };
  await run("deploy app.json -nodes n0");
  await run("tags set role=web");
  for (const flags of ["-target rloe=web", "-target rloe=web -name new"]) {
    assertStringIncludes(await run(`deploy app.json -yes ${flags}`, 1), "seems to be mistyped");
  }
  assertStringIncludes(await run("deploy app.json -target rloe!=db", 2), 'one is "role"');
  const text = await run("deploy app.json -nodes m*", 1);
  assertStringIncludes(text, "from 1 member to none (-force accepts it)");
  assertStringIncludes(text, "left behind, unmanaged on n0: /srv/n0 (check motd)");
  await run("plan app.json -strict");
  await run("deploy app.json -target rloe=web -force");
  await run("deploy app.json");
});

Deno.test("a near miss that selects nobody is refused, but members that may still join are not", async () => {
  using lab = await startHosts(2);
  const { files, run } = lab;
  await run("tags set role=web");
  files["app.json"] = { motd: managed("/srv/motd", "x") };
  const refusal = await run("deploy app.json -target role=wbe", 1);
  assertMatch(refusal, /nearest known one is "web"\n.*seems to be mistyped.*nothing was sent/);
  assertStringIncludes(await run("deploy app.json -nodes m1", 1), "seems to be mistyped");
  assertStringIncludes(await run("deploy app.json -nodes n7"), 'no member is named "n7"');
  await run("deploy app.json -target role=wbe -force");
  files["app.json"] = { motd: managed("/srv/motd", "y") };
  await run("deploy app.json");
  assertStringIncludes(await run("status app", 3), "role=wbe selects no member");
  const partial = await run("deploy app.json -nodes n0,m1");
  assertStringIncludes(partial, 'no member is named "m1": the nearest known one is "n1"');
  assertEquals(lab.texts("/srv/motd"), ["y", undefined]);
});

Deno.test("an empty value, and a typo that takes a schedule from a member, need -force", async () => {
  using lab = await startHosts(2);
  const { files, run } = lab;
  await run("tags set role=web");
  files["app.json"] = { motd: managed("/srv/motd", "x") };
  assertStringIncludes(await run("deploy app.json -target role=", 1), "write a value after =");
  await run("deploy app.json -nodes n0,n1");
  files["app.json"] = { motd: managed("/srv/motd", "y") };
  assertStringIncludes(await run("deploy app.json -nodes n0,m1", 1), "n1 would lose schedule app");
  assertEquals(lab.texts("/srv/motd"), ["x", "x"]);
  await run("deploy app.json -nodes n0,m1 -force");
  await run("deploy app.json -nodes n0,n1");
  assertStringIncludes(await run("deploy app.json -nodes n0,n2"), 'no member is named "n2"');
});

Deno.test("other commands warn once of a part of the target that matches no member", async () => {
  using lab = await startHosts(1);
  await lab.run("tags set role=web");
  lab.files["app.json"] = check("fine");
  const lines = [
    "schedule add app -file app.json -every 1h",
    "list-members",
    "check -file app.json",
  ];
  for (const target of [["-target", "role=web or role=wbe"], ["-nodes", "n0,wbe*"]]) {
    for (const line of lines) {
      const context = makeFileContext(lab.files);
      const argv = [...target, ...line.split(" ")];
      const { status, stderr } = await lab.world.daemons[0].gcheck(argv, { context });
      assertEquals([status, stderr.match(/"wbe/g)?.length], [0, 1], `${line}: ${stderr}`);
    }
  }
});

Deno.test("a check that times out in the plan does not stop a deployment", async () => {
  using lab = await startHosts(1);
  const { files, run, world: { daemons: [{ machine }] } } = lab;
  const fileStatus = machine.fileStatus.bind(machine);
  machine.fileStatus = (path, call) => {
    if (path !== "/checks/slow") return fileStatus(path, call);
    machine.fileStatus = fileStatus;
    return new Promise(() => {});
  };
  files["app.json"] = repaired("slow", { timeout: "2s" });
  assertStringIncludes(await run("deploy app.json -nodes n0"), "? slow is not planned: timed out");
});
