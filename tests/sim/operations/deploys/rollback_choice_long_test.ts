/** Which versions, targets and stages `gcheck rollback` chooses. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertNotMatch,
  assertStringIncludes,
} from "@std/assert";
import { fleetOf, managed, startHosts, withSecret } from "./deploy_lab.ts";
import { check } from "../../simulator/daemons.ts";
import { decodeVersions } from "../../../../lib/operations/schedules/versions.ts";

const TERMINAL = { context: { interactive: true, confirm: () => Promise.resolve(true) } };

async function start(size = 2) {
  const lab = await startHosts(size);
  const edit = (word, name = "app", more = {}) => {
    lab.files[`${name}.json`] = { conf: managed(`/srv/${name}`, word), ...more };
  };
  return Object.assign(lab, {
    edit,
    /** Deploys a release of `app`, and resolves with the id of that deployment. */
    async release(word, flags = "-nodes n*", more = {}) {
      edit(word, "app", more);
      await lab.run(`deploy app.json ${flags}`);
      return JSON.parse(await lab.run("deployments -o json")).deployments[0].id;
    },
    running: (name = "app") => lab.texts(`/srv/${name}`).join(),
    /** Leaves the first changed schedule on its canary. */
    async interrupt(line) {
      const interruption = new AbortController();
      await lab.start(`${line} -stage-delay 1m`, { context: { interrupted: interruption.signal } });
      await lab.world.pass(5_000);
      interruption.abort();
      await lab.world.pass(3_000);
    },
  });
}

const listStages = (output) =>
  Array.from(
    output.matchAll(/^(?:canary|stage \d) of app: (.*)|^ +(watching)/gm),
    (it) => it[1] ?? it[2],
  );

Deno.test("a member that was added after the bad release gets the good one, and the one before", async () => {
  using lab = await start();
  await lab.release("older", "-nodes n0");
  const good = await lab.release("good", "-nodes n0");
  await lab.release("bad", "-nodes n0");
  await lab.release("bad", "-nodes n0,n1");
  assertStringIncludes(await lab.run(`rollback -to ${good}`), "keeps the target");
  assertEquals(lab.running(), "good,good");
  assertNotMatch(await lab.run(`rollback -to ${good}`), /deployed to/);
  await lab.run("rollback app");
  assertEquals(lab.running(), "older,older");
});

Deno.test("a target is taken back with its deployment, and the last lines name who leaves", async () => {
  using lab = await start();
  await lab.release("good", "-nodes n0");
  for (const word of ["good", "bad"]) {
    await lab.release(word, "-nodes n0,n1");
    assertMatch(
      await lab.run("rollback app"),
      /no longer runs on n1; left there unchanged: \/srv\/app\ndeployment \w+ took .*\n.*\n$/,
    );
    assertEquals(lab.running(), `good,${word}`);
  }
});

Deno.test("a rollback has the stages of its deployment, unless flags say otherwise", async () => {
  using lab = await start(3);
  await lab.release("good");
  for (const [flags, count] of [["", 2], ["-batch-size 1", 5], ["-stage-delay 0s", 1]]) {
    await lab.release("bad", "-batch-size 3 -stage-delay 2s");
    assertEquals(listStages(await lab.run(`rollback app ${flags}`.trim())).length, count, flags);
  }
});

for (const schedule of ["app", "watch"]) {
  Deno.test(`members that fail in ${schedule} come first, and only healthy ones wait for the watch`, async () => {
    using lab = await start(4);
    const more = schedule === "app" ? check("copes", { depends_on: "conf" }) : {};
    lab.files["watch.json"] = check(schedule === "app" ? "other" : "copes");
    await lab.run("deploy watch.json -nodes n*");
    await lab.release("good", "-nodes n*", more);
    for (const recovers of [true, false]) {
      lab.edit("bad", "app", more);
      const failing = listStages(await lab.run("deploy app.json")).slice(2);
      const members = lab.world.daemons.filter(({ name }) => failing.includes(name));
      for (const member of members) {
        const { broken, folders } = member.machine;
        const isBad = () => !recovers || folders.text("/srv/app") === "bad";
        broken.has = (name) => name === "copes" && isBad();
      }
      await lab.run(`schedule run ${schedule}`);
      await lab.world.pass(5_000);
      const stages = listStages(await lab.run("rollback app -batch-size 1,3 -stage-delay 5s"));
      const expected = recovers ? [...failing, "watching"] : [failing[0], "watching"];
      assertEquals(stages.slice(0, expected.length), expected);
      if (recovers) assertMatch(stages.slice(3).join(), /^n\d,watching,n\d$/, "a healthy canary");
      assertEquals(lab.running(), "good,good,good,good");
      for (const { machine } of members) delete machine.broken.has;
    }
  });
}

Deno.test("after a new password, rollback takes back no release", async () => {
  using lab = await withSecret();
  lab.files["app.json"].conf = managed("/srv/conf", "two");
  await lab.run("deploy fleet.json");
  lab.files.password = "second-password";
  await lab.run("deploy fleet.json");
  for (const line of ["rollback", "rollback app"]) {
    assertStringIncludes(await lab.run(line, 2, TERMINAL), '"gcheck secret rollback db"');
  }
});

Deno.test("a rollback in the middle of a commit leaves one password in use", async () => {
  using lab = await withSecret();
  lab.files.password = "second-password";
  const interruption = new AbortController();
  const findStage = (name) =>
    decodeVersions(lab.world.daemons[0].daemon.replication.find("schedules").get(name).value).stage;
  await lab.start("deploy fleet.json", { context: { interrupted: interruption.signal } });
  for (let ms = 0; ms < 10_000 && (findStage("db") || !findStage("app")); ms += 2) {
    await lab.world.pass(2);
  }
  interruption.abort();
  assertStringIncludes(await lab.run("schedule rollback app"), "ending the unfinished deployment");
  await lab.world.pass(5_000);
  assertEquals(lab.values(), Array(3).fill("second-password"));
});

Deno.test("without a name, each rollback takes back the deployment before, of whichever schedule", async () => {
  using lab = await start(1);
  lab.files["fleet.json"] = fleetOf({ db: {}, app: {} });
  for (const [db, app] of ["11", "12", "22", "23"]) {
    lab.edit(db, "db");
    lab.edit(app);
    await lab.run("deploy fleet.json");
  }
  for (const expected of ["22", "12", "11"]) {
    await lab.run("rollback", 0, TERMINAL);
    assertEquals(lab.running("db") + lab.running(), expected);
  }
});

Deno.test("of a partly aborted deployment, rollback takes back only what has stayed", async () => {
  using lab = await start(1);
  lab.files["fleet.json"] = fleetOf({ db: {}, app: {} });
  for (const word of ["1", "2", "3"]) {
    lab.edit(word, "db");
    lab.edit(word, "app", word === "3" ? check("late", { after: "conf" }) : {});
    await lab.run("deploy fleet.json", Number(word === "3"));
  }
  const [advice] = /-to \w+/.exec(await lab.run("rollback app", 2));
  await lab.run("rollback", 0, TERMINAL);
  await lab.run("rollback", 2, TERMINAL);
  assertEquals(lab.running("db") + lab.running(), "22");
  await lab.run(`rollback app ${advice}`);
  assertEquals(lab.running(), "1");
});

Deno.test("rollback is incomplete while a member that is down has the aborted part", async () => {
  using lab = await start(3);
  const last = lab.world.daemons[2];
  lab.files["fleet.json"] = fleetOf({ db: { nodes: "n0" }, app: { nodes: "n2" } });
  const edit = (word) => ["db", "app"].forEach((name) => lab.edit(word, name));
  const read = () => lab.texts("/srv/db")[0] + lab.texts("/srv/app")[2];
  for (const word of ["1", "2"]) {
    edit(word);
    await lab.run("deploy fleet.json");
  }
  edit("3");
  await lab.start("deploy fleet.json -stage-delay 10s");
  await lab.world.passUntil(() => read() === "33", 60_000, 2);
  last.kill();
  await lab.world.pass(180_000);
  for (let tries = 0; tries < 2; tries++) {
    assertMatch(await lab.run("rollback", 3, TERMINAL), /down or silenced: n2/);
    assertEquals(read(), "23");
  }
  await last.start();
  await lab.world.pass(30_000);
  await lab.run("rollback", 0, TERMINAL);
  await lab.run("rollback", 2, TERMINAL);
  assertEquals(read(), "22");
});

Deno.test("rollback withdraws an interrupted deploy, continues a rollback, and passes an overtaken one", async () => {
  using lab = await start();
  for (const word of ["0", "1", "2"]) await lab.release(word);
  lab.edit("3");
  await lab.interrupt("deploy app.json");
  assert(lab.running().includes("3"));
  await lab.run("rollback app");
  await lab.run("rollback app", 2);
  assertEquals(lab.running(), "2,2");
  await lab.interrupt("deploy app.json");
  lab.edit("hotfix");
  await lab.run("schedule add app -file app.json -every 5m -wait");
  await lab.run("rollback app");
  assertEquals(lab.running(), "2,2");
  await lab.interrupt("rollback app");
  await lab.run("rollback app");
  assertEquals(lab.running(), "1,1");
});

Deno.test("rollback fails if the withdrawal of an interrupted deploy does not help", async () => {
  using lab = await start(1);
  await lab.release("1", "-nodes n*", check("copes"));
  lab.edit("2", "app", check("copes"));
  await lab.interrupt("deploy app.json");
  lab.world.daemons[0].break("copes");
  assertMatch(await lab.run("rollback app", 1), /not recovered on n0: check copes/);
  assertEquals(lab.running(), "1");
});

Deno.test("rollback waits for a colleague, and two at once go back one version", async () => {
  using lab = await start();
  for (const word of ["0", "1", "2"]) await lab.release(word);
  lab.edit("3");
  for (const [line, expected] of [["deploy app.json", "2,2"], ["rollback app", "1,1"]]) {
    await lab.start(`${line} -stage-delay 10s`);
    await lab.world.pass(3_000);
    assertStringIncludes(await lab.run("rollback app"), "waiting for the deploy");
    assertEquals(lab.running(), expected);
  }
});

Deno.test("rollback refuses to manage a file that has moved to another schedule", async () => {
  using lab = await start(1);
  const first = await lab.release("1", "-nodes n*", { moved: managed("/srv/web", "1") });
  await lab.release("2");
  lab.edit("2", "web");
  await lab.run("deploy web.json -nodes n*");
  assertStringIncludes(await lab.run(`rollback -to ${first}`, 2), "both manage");
  assertEquals(lab.running() + lab.running("web"), "22");
});

Deno.test("-prune finds a schedule that an interrupted deploy has added", async () => {
  using lab = await start();
  lab.edit("1");
  lab.edit("1", "db");
  lab.files["fleet.json"] = { name: "shop", ...fleetOf({ app: {}, db: {} }) };
  await lab.interrupt("deploy fleet.json");
  lab.files["fleet.json"] = { name: "shop", ...fleetOf({ db: {} }) };
  await lab.run("deploy fleet.json -prune");
  const { schedules } = JSON.parse(await lab.run("schedule list -o json"));
  assertEquals(schedules.map(({ name }) => name), ["db"]);
});

Deno.test("a rollback says which actions the old version may revert", async () => {
  using lab = await start(1);
  const acting = (name, action) => check(name, { action });
  await lab.release("good", "-nodes n*", acting("release", "install 1"));
  await lab.release("bad", "-nodes n*", {
    ...acting("release", "install 2"),
    ...acting("data", "migrate"),
  });
  assertStringIncludes(
    await lab.run("rollback app"),
    "stays: release (unless its old action reverts it), data",
  );
});
