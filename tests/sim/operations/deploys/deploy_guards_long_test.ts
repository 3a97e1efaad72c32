/** The guards of `gcheck deploy` and `purge` whose loss would do the most damage. */
import {
  assertEquals,
  assertLess,
  assertMatch,
  assertNotMatch,
  assertStringIncludes,
} from "@std/assert";
import { HostError } from "../../../../lib/base/errors.ts";
import { check, notifying } from "../../simulator/daemons.ts";
import { shopRole } from "../../simulator/service.ts";
import { fleetOf, listRetained, managed, OLD, shop, startHosts, startLab } from "./deploy_lab.ts";

Deno.test('"no" at the prompt sends nothing', async () => {
  using lab = await startLab(1);
  lab.files["app.json"] = { a: managed("/srv/shop/a", "two") };
  const context = { interactive: true, confirm: () => Promise.resolve(false) };
  assertStringIncludes(
    await lab.run("deploy app.json -nodes n0", 1, { context }),
    "nothing was sent",
  );
  await lab.run("schedule show app", 2);
  assertEquals(lab.texts("/srv/shop/a"), ["one"]);
});

Deno.test("a canary that goes down during its change stops the roll-out", async () => {
  using lab = await shop(3, { nodes: "n1,n2" });
  const { files, run, services } = lab;
  for (const each of services) each.onStep = (step) => step === "restart" && each.member.cutPower();
  files["shop.json"] = shopRole({ ...OLD, a: "two" });
  assertMatch(
    await run("deploy fleet.json", 1),
    /failed on n\d: it went down[^]*not recovered on n\d/,
  );
  assertEquals(lab.world.running.length, 2);
});

Deno.test("purge spares the files of packages, and removes none that it cannot save", async () => {
  using lab = await startLab(1);
  const [{ machine }] = lab.world.daemons;
  machine.allowPurge(["/srv/shop/b"]);
  lab.files["app.json"] = {
    c: managed("/srv/shop/c", "new"),
    purge: {
      type: "file_exists",
      path: "/srv/shop",
      filetype: "directory",
      purge: "*",
      repair: true,
    },
  };
  const texts = () => ["a", "b"].flatMap((name) => lab.texts(`/srv/shop/${name}`));
  machine.writerPrograms = { run: () => Promise.resolve({ status: 1, isStopped: false }) };
  await lab.run("deploy app.json -nodes n0", 1);
  assertEquals(texts(), ["one", "one"]);
  machine.writerPrograms = {};
  await lab.run("deploy app.json -nodes n0");
  assertEquals(texts(), [undefined, "one"]);
});

Deno.test("the old files outlast a rollback that fails, and are restored when the disk works", async () => {
  using lab = await startHosts(1);
  const [member] = lab.world.daemons;
  const { machine, machine: { folders } } = member;
  lab.files["app.json"] = { a: managed("/srv/shop/a", "two"), ...check("late", { after: "a" }) };
  machine.onChecked = () => {
    if (lab.texts("/srv/shop/a")[0] !== "two") return;
    folders.beforeChange = (change) => {
      if (change.includes("/srv/shop/a")) throw new HostError("read-only file system");
    };
  };
  assertMatch(await lab.run("deploy app.json -nodes n0", 1), /not recovered on n0/);
  machine.onChecked = () => {};
  folders.beforeChange = machine.onChecked;
  await lab.world.pass(30_000);
  assertEquals([lab.texts("/srv/shop/a"), listRetained(member)], [["one"], []]);
});

Deno.test("a deployment without its client raises a warning until it is continued", async () => {
  using lab = await startLab(2, { settings: notifying() });
  const { world, run } = lab;
  lab.files["app.json"] = check("ok");
  const ending = new AbortController();
  world.network.schedule.after(3_000, () => ending.abort());
  await run("deploy app.json -nodes n* -stage-delay 1m", 130, {
    context: { interrupted: ending.signal },
  });
  await world.pass(100_000);
  assertMatch(await run("status"), /the deploy of app.json .*has lost its client/);
  await run("deploy app.json");
  await world.pass(60_000);
  assertNotMatch(await run("status"), /lost its client/);
  assertEquals(
    world.web.notifications.flatMap(({ alerts }) => alerts).map((
      it,
    ) => [it.kind, it.severity, it.state]),
    [["deployment", "warning", "firing"], ["deployment", "warning", "resolved"]],
  );
});

Deno.test("a member that cannot write its audit log is left out, and catches up", async () => {
  using lab = await startLab(3);
  const { world, files, run } = lab;
  files["fleet.json"] = fleetOf({ app: { nodes: "*", every: "1m" }, other: { nodes: "*" } });
  for (const name of ["app", "other"]) {
    files[`${name}.json`] = { conf: managed(`/srv/${name}`, "1") };
  }
  await run("deploy fleet.json");
  world.daemons[1].isAuditFull = true;
  files["app.json"] = { conf: managed("/srv/app", "2") };
  const printed = await run("deploy fleet.json", 3);
  assertMatch(printed, /n1 is left out: audit log: no space/);
  assertMatch(printed, /schedule app deployed to 2 members/);
  world.daemons[1].isAuditFull = false;
  await world.pass(180_000);
  await run("status");
});

Deno.test("a check that has failed all its own attempts delays the rollback no further", async () => {
  using lab = await startLab(1);
  const { world, files, run } = lab;
  const [member] = world.daemons;
  const answers = check("answers", { after: "conf", retry: { attempts: 2, delay: "20s" } });
  files["app.json"] = { conf: managed("/srv/conf", "good"), ...answers };
  await run("deploy app.json -nodes n0 -every 1h");
  files["app.json"].conf = managed("/srv/conf", "bad");
  member.machine.onChecked = () => {
    member.machine.broken[lab.texts("/srv/conf")[0] === "bad" ? "add" : "delete"]("answers");
  };
  const startMs = world.nowMs;
  assertMatch(await run("deploy app.json", 1), /check answers[^]*rolled back/);
  assertLess(world.nowMs - startMs, 75_000);
});

Deno.test("the failed attempts of a stage's own run count toward the confirmation", async () => {
  const countAttempts = async (delay: string) => {
    using lab = await startLab(1);
    const { world: { daemons: [{ machine }] }, files, run } = lab;
    const answers = check("answers", { after: "conf", retry: { attempts: 3, delay } });
    files["app.json"] = { conf: managed("/srv/conf", "good"), ...answers };
    await run("deploy app.json -nodes n0 -every 1h");
    files["app.json"].conf = managed("/srv/conf", "bad");
    let failed = 0;
    machine.onChecked = () => {
      const isBad = lab.texts("/srv/conf")[0] === "bad";
      machine.broken[isBad ? "add" : "delete"]("answers");
      failed += Number(isBad);
    };
    await run("deploy app.json", 1);
    return failed;
  };
  // Quick attempts prove too little, so they still need a further run.
  assertEquals([await countAttempts("1s"), await countAttempts("100ms")], [9, 12]);
});

for (const [when, texts] of [["before the stage", "old,"], ["that has recovered", "new,old"]]) {
  Deno.test(`a failed run ${when} does not confirm a later failure`, async () => {
    using lab = await startLab(1);
    const { world: { daemons: [{ machine }] }, files, run } = lab;
    const role = { nodes: "*", every: "2h" };
    files["fleet.json"] = fleetOf({ app: role, other: role });
    const answers = check("answers", { after: "conf", retry: { attempts: 3, delay: "1s" } });
    const deploy = (text: string) => {
      files["app.json"] = { conf: managed("/srv/app", text), ...answers };
      files["other.json"] = { conf: managed("/srv/other", text) };
      return run("deploy fleet.json");
    };
    // How many attempts fail, by the contents of both files. A stage runs its checks twice.
    const failures = { [texts]: 6, "new,new": 3 };
    machine.onChecked = () => {
      const state = `${lab.texts("/srv/app")},${lab.texts("/srv/other")}`;
      machine.broken[state in failures && failures[state]-- > 0 ? "add" : "delete"]("answers");
    };
    await deploy("old");
    await deploy("new");
    assertLess(Math.max(...Object.values(failures)), 0);
  });
}
