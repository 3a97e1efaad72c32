/** `gcheck deployments` and `rollback`, the plan's promises, and the warnings of likely mistakes. */
import {
  assertEquals,
  assertLess,
  assertMatch,
  assertNotMatch,
  assertStringIncludes,
} from "@std/assert";
import { check, notifying, repaired } from "../../simulator/daemons.ts";
import { fleetOf, managed, startHosts, startLab, withSecret } from "./deploy_lab.ts";

const typing = (confirm) => ({
  context: { interactive: true, confirm: (text) => Promise.resolve(confirm(text)) },
});

async function withReleases(words, start = () => startHosts(2)) {
  const lab = await start();
  const release = (word, more = {}, code = 0) => {
    lab.files["app.json"] = { conf: managed("/srv/conf", `${word}\n`), ...more };
    return lab.run(`deploy app.json -nodes n* -comment ${word}`, code);
  };
  for (const word of words) await release(word);
  const list = async () => JSON.parse(await lab.run("deployments -o json")).deployments;
  const running = () => [...new Set(lab.texts("/srv/conf"))].join().trim();
  return Object.assign(lab, { release, list, running });
}

Deno.test("each rollback goes further back, and -to is idempotent", async () => {
  using lab = await withReleases(["one", "two", "three"]);
  const [three] = await lab.list();
  const after = async (line, ...more) => {
    await lab.run(line, ...more);
    return lab.running();
  };
  assertMatch(await lab.run("rollback app -dry-run"), /^rollback app to \w+ \(two\)[^]*\+two/);
  assertEquals(await after("rollback", 2), "three");
  assertEquals(await after("rollback", 0, typing(() => true)), "two");
  assertEquals([await after("rollback app"), await after("rollback app", 2)], ["one", "one"]);
  for (const _ of [1, 2]) assertEquals(await after(`rollback -to ${three.id}`), "three");
  assertEquals((await lab.list()).length, 6);
  assertEquals(await after("rollback app"), "one");
});

Deno.test("an aborted deployment has its cause and its diff, and a rollback then needs -to", async () => {
  using lab = await withReleases(["one", "two"]);
  const env = managed("/srv/env", "DB_PASSWORD=hunter2-hunter2\n");
  await lab.release("three", { env, ...check("late", { after: "conf" }) }, 1);
  const [{ id, outcome, cause }] = await lab.list();
  assertEquals(outcome, "aborted");
  assertMatch(cause, /^app\/late failed on n\d: .*does not exist/);
  const shown = await lab.run(`deployments ${id}`);
  assertMatch(shown, /rolled back\n +stage 1: n\d\n[^]*-two\n +\+three/);
  assertNotMatch(shown, /hunter2/);
  assertStringIncludes(await lab.run("rollback app", 2), "rolled back already");
  await lab.run(`rollback -to ${id}`, 2);
  await lab.run("deployments nothing", 2);
  assertEquals(lab.running(), "two");
});

Deno.test("a new member has the last ten versions, until the schedule is removed", async () => {
  using lab = await withReleases([..."abcdefghijk"], () => startHosts(1));
  const [first, second] = (await lab.list()).reverse();
  const late = await lab.world.add();
  await lab.world.pass(300_000);
  assertStringIncludes(await lab.run(`rollback -to ${first.id}`, 2), "that version is gone");
  assertEquals([(await late.gcheck(`rollback -to ${second.id}`)).status, lab.running()], [0, "b"]);
  await lab.run("schedule remove app");
  assertStringIncludes(await lab.run(`rollback -to ${second.id}`, 2), "that version is gone");
});

for (const deploys of ["summary", "repairs"]) {
  Deno.test(`only drift is called a repair, for a receiver with deploys: ${deploys}`, async () => {
    using lab = await withReleases(
      ["one"],
      () => startLab(2, { settings: notifying({ deploys }) }),
    );
    const { world, run } = lab;
    const kinds = async () => {
      await world.pass(90_000);
      return world.web.notifications.splice(0).flatMap(({ alerts }) => alerts).map(({ kind }) =>
        kind
      );
    };
    assertEquals(await kinds(), [deploys === "summary" ? "deploy" : "repair"]);
    assertMatch(await run("history"), /conf +deployed/);
    assertNotMatch(await run("results"), /conf/);
    world.daemons[1].machine.folders.entries.delete("/srv/conf");
    await run("schedule run app");
    assertEquals(await kinds(), ["repair"]);
    assertMatch(await run("history"), /n1 .*conf +repaired/);
  });
}

Deno.test("a plan names the actions that may run, and a terminal gets a long one summarized", async () => {
  using lab = await startLab(1);
  const { files, run } = lab;
  files["fleet.json"] = fleetOf({ db: {}, patch: { job: true } });
  files["db.json"] = {
    sql: managed("/srv/sql", "new"),
    ...repaired("migrated", { depends_on: "sql" }),
  };
  files["patch.json"] = repaired("patched");
  assertMatch(
    await run("plan fleet.json"),
    /may run: repair migrated[^]*may run at once: repair patched/,
  );
  files["db.json"] = Object.fromEntries(
    Array.from({ length: 220 }, (_, at) => [`c${at}`, managed(`/srv/${at}`, "x")]),
  );
  const onTerminal = { context: { terminal: true } };
  assertLess((await run("plan fleet.json", 0, onTerminal)).split("\n").length, 20);
  assertStringIncludes(await run("plan fleet.json -v", 0, onTerminal), "write /srv/219");
});

Deno.test("deploy asks again if the plan has grown, and after the canary if told so", async () => {
  using lab = await withReleases([]);
  await lab.release("one", repaired("other"));
  lab.files["app.json"].conf.content = "two\n";
  const asked = [];
  const answer = (question) => {
    lab.world.daemons[0].break("other");
    return asked.push(question) < 3;
  };
  await lab.run("deploy app.json -confirm-canary", 2);
  assertStringIncludes(
    await lab.run("deploy app.json -confirm-canary", 1, typing(answer)),
    "the new plan",
  );
  assertEquals(
    [asked.map((each) => each.split(" ")[0]), lab.running()],
    [[
      "Deploy",
      "Deploy",
      "Schedule",
    ], "one"],
  );
});

Deno.test("-only deploys a part, but neither prunes nor splits a secret", async () => {
  using lab = await withSecret();
  const { files, run } = lab;
  files.password = "second-password";
  files["other.json"] = { a: managed("/srv/other", "new") };
  assertStringIncludes(await run("deploy fleet.json -only db", 2), "add -only app");
  await run("deploy fleet.json -only other -prune", 2);
  await run("plan fleet.json -only typo", 2);
  await run("deploy fleet.json -only other");
  assertEquals(
    [lab.texts("/srv/other"), lab.values()],
    [["new", "new"], Array(3).fill("first-password")],
  );
});

Deno.test("likely mistakes are named, and a fleet file with a name prunes only its own", async () => {
  using lab = await startLab(2, { isKeyed: true });
  const { files, run } = lab;
  files["a.json"] = { conf: managed("/srv/conf", "{{vars.workers | default '2'}}") };
  files["b.json"] = files["a.json"];
  await run("deploy a.json -nodes n0 -var workers=16");
  assertMatch(await run("deploy a.json -var workers=8"), /last changed by /);
  assertMatch(
    await run("plan other/a.json -every 1m"),
    /replaces schedule a, which came from another file: a.json/,
  );
  files.value = "a-password";
  const fleet = (name, schedule) => ({
    name,
    ...fleetOf({ [schedule]: { nodes: "n1" } }, { [schedule]: { nodes: "n*", file: "value" } }),
  });
  files["staging.json"] = fleet(undefined, "b");
  assertMatch(
    await run("plan staging.json -prune"),
    /-prune keeps schedule a, which this file has not deployed/,
  );
  files["c.json"] = check("ok");
  files["d.json"] = check("ok");
  for (const [name, schedule] of [["production", "b"], ["staging", "c"], ["staging", "d"]]) {
    files["fleet.json"] = fleet(name, schedule);
    await run(`${schedule === "c" ? "apply" : "deploy"} fleet.json -prune`);
    await run(`deploy ${schedule}.json`);
  }
  const list = async (noun) =>
    JSON.parse(await run(`${noun} list -o json`))[`${noun}s`].map(({ name }) => name);
  assertEquals([await list("schedule"), await list("secret")], [["a", "b", "d"], ["b", "d"]]);
});

Deno.test("-only and rollback also judge the other schedules of the file", async () => {
  using lab = await startLab(1);
  const { files, run } = lab;
  files["fleet.json"] = fleetOf({ app: {}, watch: {} });
  for (const word of ["one", "two"]) {
    files["app.json"] = { conf: managed("/srv/conf", word) };
    files["watch.json"] = { ok: { type: "file_contains", path: "/srv/conf", check: word } };
    await run("deploy fleet.json");
  }
  files["app.json"].conf.content = "three";
  for (const line of ["rollback app", "deploy fleet.json -only app"]) {
    assertStringIncludes(await run(line, 1), "check watch/ok");
    assertEquals(lab.texts("/srv/conf"), ["two"]);
  }
});
