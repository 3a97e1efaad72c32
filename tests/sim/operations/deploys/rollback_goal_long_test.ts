/** The order in which `rollback` restores schedules, and what a repeat of an incomplete one does. */
import { assertEquals, assertMatch } from "@std/assert";
import { managed } from "./deploy_lab.ts";
import { app, ask, startSite } from "./deploy_site.ts";

/** A backend and its clients, deployed from version 1 to 2. `works` compares their versions. */
async function startTiers(works) {
  const site = await startSite(2);
  const [backend] = site.world.daemons;
  site.programs.health = (member) => works(site.read(backend, "db"), site.read(member));
  const ids = [];
  for (const text of ["1", "2"]) {
    site.write({ db: { conf: managed("/srv/db", text) }, app: app(text) });
    ids.push(JSON.parse(await site.run("deploy fleet.json -stage-delay 0s -o json")).deployment);
  }
  return Object.assign(site, { ids });
}

Deno.test("no client is newer than its backend, on the way back and forward again", async () => {
  using site = await startTiers((backend, client) => client <= backend);
  let wasDown = false;
  for (const { machine } of site.world.daemons) {
    machine.afterOrder = () => {
      wasDown ||= !site.webs.every(site.programs.health);
    };
  }
  assertMatch(await site.run(`rollback -to ${site.ids[0]}`), /^Rollback complete/m);
  assertEquals([site.versions(), wasDown], ["1 1", false]);
  await site.run(`rollback -to ${site.ids[1]}`);
  assertEquals([site.versions(), wasDown], ["2 2", false]);
});

Deno.test("schedules that had to change together go back in the order of the file", async () => {
  using site = await startTiers((backend, client) => client === backend);
  const { schedules } = JSON.parse(await site.run(`rollback -to ${site.ids[0]} -o json`));
  assertEquals([schedules.map((it) => it.schedule), site.versions()], [["db", "app"], "1 1"]);
});

Deno.test("a member that joins after a rollback sets itself up in the order of the file", async () => {
  using site = await startSite(1);
  const ids = [];
  for (const text of ["1", "2"]) {
    const roles = {
      base: { conf: managed("/srv/base", text) },
      app: { conf: managed("/srv/app", text) },
    };
    site.write(roles, { base: { nodes: "n*" }, app: { nodes: "n*" } });
    ids.push(JSON.parse(await site.run("deploy fleet.json -o json")).deployment);
  }
  await site.run(`rollback -to ${ids[0]}`);
  const added = await site.world.add();
  const states = new Set();
  added.machine.afterOrder = () => states.add([site.read(added, "base"), site.read(added)].join());
  await site.world.pass(30_000);
  assertEquals([...states].slice(-2), ["1,", "1,1"]);
});

/** Two servers that have had three releases. The health check names its release. */
async function startReleased() {
  const site = await startSite(2);
  for (const text of ["one", "two", "three"]) {
    const role = { ...app(text), answers: ask(`health ${text}`, { depends_on: "conf" }) };
    await (await site.deploy({ app: role }, "-stage-delay 0s")).end(0);
  }
  return site;
}

const OBSTACLES = [
  { name: "down", code: 3, begin: (it) => it.kill(), end: (it) => it.start() },
  { name: "sick", code: 1, begin: (it) => it.break("health"), end: (it) => it.fix("health") },
];

for (const { name, code, begin, end } of OBSTACLES) {
  Deno.test(`a repeated rollback keeps its goal and its exit code while a member is ${name}`, async () => {
    using site = await startReleased();
    begin(site.webs[1]);
    await site.world.pass(30_000);
    for (let attempt = 0; attempt < 3; attempt++) {
      assertMatch(await site.run("rollback app", code), /to go further back, give -to ID/);
      assertEquals(site.read(site.webs[0]), "two");
    }
    await end(site.webs[1]);
    await site.world.pass(30_000);
    await site.run("rollback app");
    assertEquals(site.versions(), "two two");
    await site.run("rollback app");
    assertEquals(site.versions(), "one one");
  });
}

Deno.test("a rollback whose client dies after its commit goes no further when it is repeated", async () => {
  using site = await startReleased();
  const rollback = await site.begin("rollback app");
  const isCommit = ({ value }) => new TextDecoder().decode(value).includes("committed");
  site.world.daemons[0].daemon.replication.find("deployments")
    .onChange((entry) => isCommit(entry) && rollback.interrupt());
  await rollback.end(130);
  await site.run("rollback app");
  assertEquals(site.versions(), "two two");
});
