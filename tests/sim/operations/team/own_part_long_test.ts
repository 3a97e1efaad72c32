/** A command judges and removes only what is its own: beside another schedule, key or fleet file. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { check } from "../../simulator/daemons.ts";
import { fleetOf, managed, startLab } from "../deploys/deploy_lab.ts";
import { as, startTeam } from "./team_lab.ts";

const role = (name, text = "one") => ({ conf: managed(`/srv/${name}`, text) });

/** The database with its password, and an application with a tag. */
async function startShop() {
  const team = await startTeam();
  Object.assign(team.files, {
    "db.json": role("db", "{{secrets.db}}"),
    "base.json": check("alive"),
    "app.json": role("app", "{{vars.tag}}"),
    password: "first-password",
    "fleet.json": fleetOf(
      { base: {}, db: { target: "role=db" }, app: { target: "role=web" } },
      { db: { target: "role=db", env: "password" } },
    ),
  });
  await team.run(`deploy fleet.json -var tag=1 ${as("ada")}`);
  return team;
}

Deno.test("a limited key releases beside an unchanged schedule and secret, and changes neither", async () => {
  using team = await startShop();
  const { files, run, read, findEntry } = team;
  const { hash } = findEntry("db");
  assertMatch(
    await run(`deploy fleet.json -var tag=2 ${as("ci")}`),
    /secret db .* keeps its value/,
  );
  delete files.password;
  for (const [index, line] of ["deploy", "apply -wait", "apply -batch-size 1"].entries()) {
    assertNotMatch(
      await run(`${line} fleet.json -prune -var tag=r${index} ${as("ci")}`),
      /warning/,
    );
    assertEquals([read("/srv/app"), findEntry("db").hash], [`r${index}`, hash]);
  }
  await run(`rollback app ${as("ci")}`);
  assertEquals(read("/srv/app"), "r1");
  assertMatch(await run(`deploy fleet.json ${as("bo")}`, 2), /password/);
  files["db.json"] = role("db", "two");
  assertMatch(await run(`deploy fleet.json -var tag=9 ${as("ci")}`, 4), /limited to "role=web"/);
  assertEquals(read("/srv/app"), "r1");
});

Deno.test("apply sends nothing if a limited key may not remove a schedule", async () => {
  using team = await startShop();
  team.files["fleet.json"] = fleetOf({ base: {}, app: { target: "role=web" } });
  const { hash } = team.findEntry("app");
  const refusal = await team.run(`apply fleet.json -prune -var tag=2 ${as("ci")}`, 2);
  assertMatch(refusal, /limited to "role=web", and schedule db/);
  assertNotMatch(refusal, /no longer manages/);
  assertEquals(team.findEntry("app").hash, hash);
});

Deno.test("a schedule that a command leaves alone still counts for its health", async () => {
  for (const flags of [as("ci"), `-only app ${as("ada")}`]) {
    using team = await startShop();
    const { world } = team;
    const web = world.daemons[1];
    web.daemon.events.on("repair_ended", () => {
      if (team.read("/srv/app") === "2") web.break("alive");
      else web.fix("alive");
    });
    await team.run(`deploy fleet.json -var tag=2 ${flags}`, 1);
    assertEquals(team.read("/srv/app"), "1");
  }
});

Deno.test("-only reads neither the files nor the secrets of other schedules", async () => {
  using team = await startShop();
  const { files, run } = team;
  files["db.json"] = { broken: { type: "unknown" } };
  delete files.password;
  await run(`deploy fleet.json -only app -var tag=2 ${as("ada")}`);
  assertEquals(team.read("/srv/app"), "2");
});

Deno.test("a stored mistake refuses no later change, and a new one is still refused", async () => {
  using lab = await startLab(1, { hasService: false });
  const { files, run } = lab;
  const odd = (text) => managed(`/srv/${text}`, `{{ port }} ${text}`);
  files["app.json"] = { defaults: { port: 1 }, odd: odd("a") };
  files["other.json"] = role("other");
  files["fleet.json"] = fleetOf({ app: {}, other: {} });
  await run("deploy fleet.json", 2);
  await run("deploy fleet.json -force");
  files["other.json"] = role("other", "two");
  await run("deploy fleet.json");
  Object.assign(files["app.json"], role("app"));
  await run("apply fleet.json");
  files["app.json"].second = odd("b");
  const refusal = await run("deploy fleet.json", 2);
  assertMatch(refusal, /^gcheck: (?!warning).*"second"/m);
  assertNotMatch(refusal, /^gcheck: (?!warning).*"odd"/m);
});

/** Deploys fleet files with a schedule and a secret for each name. */
async function startSites() {
  const lab = await startLab(1, { hasService: false, isKeyed: true });
  lab.files.password = "first-password";
  const send = (line, names, { name, status = 0 } = {}) => {
    for (const each of names) lab.files[`${each}.json`] = role(each);
    const secret = { nodes: "n0", file: "password" };
    const listOf = (keys) => Object.fromEntries(names.map((each) => [each, keys]));
    lab.files[/\w+\.json/.exec(line)[0]] = { name, ...fleetOf(listOf({}), listOf(secret)) };
    return lab.run(line, status);
  };
  const list = () =>
    lab.world.daemons[0].daemon.schedules.list().map((it) => it.name).sort().join();
  return Object.assign(lab, { send, list });
}

Deno.test("-prune of a file without a name is refused beside another fleet file, and the advice works", async () => {
  for (const command of ["deploy", "apply"]) {
    // The second one is another repository with the same path.
    for (const other of ["staging.json", "fleet.json"]) {
      using lab = await startSites();
      const { send, list } = lab;
      await send(`${command} fleet.json -prune`, ["live"]);
      for (const _ of ["before", "after a deploy without -prune"]) {
        const refusal = await send(`${command} ${other} -prune -force`, ["a", "b"], { status: 2 });
        assertMatch(refusal, /would remove schedule live.*"name: staging"/);
        await send(`${command} ${other}`, ["a", "b"]);
      }
      await send(`${command} ${other} -prune`, ["a", "b"], { name: "staging" });
      await send(`${command} ${other} -prune`, ["a"], { name: "staging" });
      assertEquals(list(), "a,live");
      assertMatch(await lab.run("secret list"), /live/);
    }
  }
});

Deno.test("a file that gets a name prunes what it has deployed without one", async () => {
  using lab = await startSites();
  const { send, list } = lab;
  await send("deploy fleet.json", ["live"]);
  await send("deploy mon.json", ["a", "b"]);
  const refusal = await send("deploy mon.json -prune", ["a"], { status: 2 });
  assertMatch(refusal, /only if that file is no longer in use/);
  await send("deploy mon.json -prune", ["a"], { name: "mon" });
  assertEquals(list(), "a,live");
});

Deno.test("a name that is copied into another file prunes nothing, and one that moves does", async () => {
  using lab = await startSites();
  const { send, list } = lab;
  const name = "staging";
  await send("deploy st.json", ["a", "b"], { name });
  for (const _ of ["before", "after a deploy without -prune"]) {
    const refusal = await send("deploy pr.json -prune", ["live"], { name, status: 2 });
    assertMatch(refusal, /schedule a, .* st.json \(staging\): give this file another name/);
    await send("deploy pr.json", ["live"], { name });
  }
  await send("deploy pr.json -prune", ["live"], { name: "production" });
  await send("deploy moved.json -prune", ["a"], { name });
  assertEquals(list(), "a,live");
});

Deno.test("a copy of a fleet file says that it takes the schedules over, and the advice works", async () => {
  using lab = await startSites();
  const { send, list } = lab;
  const name = "live";
  await send("deploy fleet.json", ["a", "b", "c"], { name });
  const copy = (names) => send("deploy backup.json", names);
  assertMatch(await copy(["a", "b", "c"]), /takes schedule a over from fleet.json \(live\)/);
  await send("deploy fleet.json", ["a", "b", "c"], { name });
  await send("deploy fleet.json -prune", ["a", "b"], { name });
  assertEquals(list(), "a,b");
  await copy(["a", "b"]);
  const text = await send("deploy fleet.json -prune", ["a"], { name });
  assertMatch(text, /-prune keeps schedule b, which came from backup.json/);
});

Deno.test("one fleet file prunes its own schedules and secrets, and keeps those of roles", async () => {
  using lab = await startSites();
  const { files, run, send, list } = lab;
  await send("deploy fleet.json -prune", ["a", "b", "c"]);
  Object.assign(files, { "role.json": role("role"), "added.json": role("added") });
  await run("deploy role.json -nodes n0");
  await run("schedule add added -file added.json -every 1h");
  await run("deploy b.json -every 2h");
  assertMatch(await send("deploy fleet.json -prune", ["a"]), /-prune keeps schedule added/);
  assertEquals(list(), "a,added,role");
  assertNotMatch(await run("secret list"), /^[bc] /m);
  files["fleet.json"] = fleetOf({ renamed: { file: "a.json" } });
  await run("deploy fleet.json -prune");
  assertEquals(list(), "added,renamed,role");
  files["secrets.json"] = { secrets: {} };
  assertMatch(await run("apply secrets.json -prune", 2), /would remove secret a, .* fleet.json/);
});
