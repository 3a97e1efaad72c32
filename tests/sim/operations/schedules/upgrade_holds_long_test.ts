/** An upgrade alone changes no host. A check that is broken while its daemon is down stands for a new verdict. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import {
  boolean,
  encodeMessage,
  list,
  row,
  text,
  tryDecode,
} from "../../../../lib/base/msgpack_codec.ts";
import { answerCommand } from "../../simulator/commands.ts";
import { check, notifying, repaired } from "../../simulator/daemons.ts";
import { shopRole } from "../../simulator/service.ts";
import { fleetOf, managed, OLD, startLab } from "../deploys/deploy_lab.ts";
import { RUN_STATE } from "../../../../lib/model/views/fleet_model.ts";

const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;
const HELD = /found by an upgrade, and held until .*"gcheck schedule run app -retry": /;

/** Members that have run a deployed role for a while. */
async function running(
  role,
  { size = 1, keys = { every: "1m" }, hasService = false, secrets } = {},
) {
  const http = { hostname: "127.0.0.1", port: 3507 };
  const lab = await startLab(size, {
    hasService,
    isKeyed: !!secrets,
    settings: { ...notifying(), http },
  });
  lab.files.password = "first-password";
  lab.files["app.json"] = role;
  lab.files["fleet.json"] = fleetOf({ app: { nodes: "*", ...keys } }, secrets);
  await lab.run("deploy fleet.json -canary-watch 0s");
  await lab.world.pass(3 * MINUTE);
  lab.world.web.take();
  return Object.assign(lab, {
    member: lab.world.daemons[0],
    repairs: () => lab.world.repairs.map(({ node, check }) => `${node} ${check}`),
    health: async (member = lab.world.daemons[0]) =>
      (await lab.world.until(member.http("/healthz/app"), MINUTE)).status,
    async runNow(flags = "") {
      await lab.run(`schedule run app ${flags}`.trim());
      await lab.world.pass(20_000);
    },
    /** Restarts a member on a state that another version has left, with these checks broken. */
    async upgrade(member, broken, { edit = (state) => state, reboots = false, sql } = {}) {
      await lab.world.until(member.stop({ graceMs: 0 }), MINUTE);
      if (reboots) member.cutPower();
      const where = "collection = 'fleet.runs' AND key = 'app'";
      const [{ value }] = member.disk.query(`SELECT value FROM record WHERE ${where}`);
      const run = tryDecode(RUN_STATE, value);
      const bytes = encodeMessage(RUN_STATE, {
        ...run,
        checks: run.checks.map(edit),
        release: undefined,
      });
      member.disk.query(`UPDATE record SET value = x'${bytes.toHex()}' WHERE ${where}`);
      if (sql) member.disk.query(sql);
      member.break(...broken);
      await member.start();
    },
  });
}

Deno.test("a held check alerts and leaves the member healthy, until -retry ends the hold", async () => {
  using lab = await running({ ...repaired("motd"), ...check("disk"), ...repaired("other") });
  const { world, member } = lab;
  await lab.upgrade(member, ["motd", "disk"]);
  for (let seconds = 0; seconds < 240; seconds += 5) {
    await world.pass(5_000);
    assertEquals(await lab.health(), 200);
  }
  assertEquals(lab.repairs(), []);
  const alerts = world.web.notifications.flatMap(({ alerts }) => alerts);
  assertEquals(alerts.map(({ check }) => check).sort(), ["disk", "motd"]);
  for (const alert of alerts) assertMatch(JSON.stringify(alert), /found by an upgrade/);
  assertMatch(await lab.run("status", 1), HELD);

  // A check that has passed under the new version drifts as usual.
  member.break("other");
  const plan = await lab.run("plan fleet.json");
  assertMatch(plan, /~ motd is held since an upgrade: [^]*~ other has drifted: /);
  await member.start();
  await world.pass(3 * MINUTE);
  await member.shutDown();
  await member.start();
  await lab.run("schedule run app");
  await lab.run("apply fleet.json");
  await world.pass(5 * MINUTE);
  await lab.upgrade(member, []);
  await world.pass(3 * MINUTE);
  assertEquals([lab.repairs(), await lab.health()], [["n0 other"], 200]);

  await lab.run("schedule run app -retry");
  await world.pass(MINUTE);
  assertEquals([lab.repairs(), await lab.health()], [["n0 other", "n0 motd"], 503]);
  assertNotMatch(await lab.run("status", 1), /upgrade/);
});

Deno.test("a restart of the same version holds nothing", async () => {
  using lab = await running(repaired("motd"));
  lab.member.kill();
  lab.member.break("motd");
  await lab.member.start();
  await lab.world.pass(2 * MINUTE);
  assertEquals(lab.repairs(), ["n0 motd"]);
});

Deno.test("a hold ends when its check passes or changes", async () => {
  using lab = await running({ ...repaired("a"), ...repaired("b"), ...repaired("c") });
  const { world, member } = lab;
  await lab.upgrade(member, ["a", "b", "c"]);
  await world.pass(2 * MINUTE);
  member.fix("a");
  await world.pass(2 * MINUTE);
  member.break("a");
  await world.pass(2 * MINUTE);
  assertEquals(lab.repairs(), ["n0 a"]);
  Object.assign(lab.files["app.json"], repaired("b", { recheck: "200ms" }));
  await lab.run("apply fleet.json");
  await world.pass(2 * MINUTE);
  assertEquals(lab.repairs(), ["n0 a", "n0 b"]);
});

Deno.test("deploy runs the held repairs, with a canary, for an unchanged and a new version", async () => {
  for (const more of [{}, check("new")]) {
    using lab = await running(repaired("motd"), { size: 2 });
    for (const member of lab.world.daemons) await lab.upgrade(member, ["motd"]);
    await lab.world.pass(3 * MINUTE);
    assertEquals(lab.repairs(), []);
    Object.assign(lab.files["app.json"], more);
    assertMatch(await lab.run("deploy fleet.json -canary-watch 0s"), /canary of app: n\d/);
    assertEquals(lab.repairs().sort(), ["n0 motd", "n1 motd"]);
  }
});

Deno.test("a hold is in force again after a failed deploy", async () => {
  using lab = await running(repaired("motd"));
  const { world, member } = lab;
  await lab.upgrade(member, ["motd", "new"]);
  await world.pass(2 * MINUTE);
  member.machine.repairHelps = false;
  Object.assign(lab.files["app.json"], check("new"));
  await lab.run("deploy fleet.json -canary-watch 0s", 1);
  await world.pass(30 * MINUTE);
  assertEquals([lab.repairs(), await lab.health()], [["n0 motd"], 200]);
});

Deno.test("the dependents of a held check run without their repairs, and count for health", async () => {
  using lab = await running({ ...check("mount"), ...repaired("data", { depends_on: "mount" }) });
  await lab.upgrade(lab.member, ["mount"]);
  await lab.world.pass(2 * MINUTE);
  assertEquals(await lab.health(), 200);
  lab.member.break("data");
  await lab.world.pass(2 * MINUTE);
  assertEquals([lab.repairs(), await lab.health()], [[], 503]);
});

Deno.test("a held file of a service is not written, and the service is not restarted", async () => {
  using lab = await running(shopRole(OLD), { hasService: true });
  const { world, member, services: [service] } = lab;
  const { path } = Object.values(lab.files["app.json"]).find(({ content }) => content);
  member.machine.folders.put(path, "as another version reads it");
  await lab.upgrade(member, []);
  await world.pass(5 * MINUTE);
  assertEquals([lab.texts(path), await lab.health()], [["as another version reads it"], 200]);
  assertMatch(await lab.run("status", 1), HELD);
  assertEquals(service.starts, []);
  await lab.run("deploy fleet.json -canary-watch 0s");
  assertEquals(lab.texts(path), ["one"]);
});

Deno.test("a job, a clean-up, and a new failure after a reboot are drift", async () => {
  using job = await running(repaired("work"), { keys: { every: "1m", job: true } });
  await job.upgrade(job.member, ["work"]);
  await job.world.pass(2 * MINUTE);
  assertEquals(job.repairs(), ["n0 work"]);

  using lab = await running(repaired("clean"));
  lab.member.break("clean");
  await lab.world.pass(3 * MINUTE);
  await lab.upgrade(lab.member, ["clean"]);
  await lab.world.pass(2 * MINUTE);
  assertEquals(lab.repairs(), ["n0 clean", "n0 clean"]);

  using rebooted = await running(repaired("motd"));
  await rebooted.upgrade(rebooted.member, ["motd"], { reboots: true });
  await rebooted.world.pass(5 * MINUTE);
  assertEquals(rebooted.repairs(), ["n0 motd"]);
});

Deno.test("a repair that a new version has asked for is no drift, and drift is forgotten", async () => {
  using lab = await running(repaired("old"));
  const { world, member } = lab;
  member.break("old");
  await world.pass(3 * MINUTE);
  member.setClock(31 * DAY);
  for (const [name, command] of [["deployed", "deploy -canary-watch 0s"], ["applied", "apply"]]) {
    member.break(name);
    Object.assign(lab.files["app.json"], repaired(name));
    await lab.run(`${command} fleet.json`, 0, { clock: member.host.clock });
    await world.pass(3 * MINUTE);
  }
  await lab.upgrade(member, ["old", "deployed", "applied"]);
  await world.pass(3 * MINUTE);
  assertEquals(lab.repairs(), ["n0 old", "n0 deployed", "n0 applied"]);
});

Deno.test("a repair that the last version has postponed is held, also after a reboot", async () => {
  using lab = await running(repaired("motd"));
  const text = "the repair waits until the schedule is sent again";
  const codes = [{ type: "awaits_resend", text }];
  const outcome = { status: "warning", reason: text, codes, noAction: true };
  const edit = (state) => ({ ...state, result: { ...state.result, outcome } });
  await lab.upgrade(lab.member, ["motd"], { edit, reboots: true });
  await lab.world.pass(5 * MINUTE);
  assertEquals(lab.repairs(), []);
  assertMatch(await lab.run("status", 1), HELD);
});

Deno.test("a failure after the run of the upgrade is drift, also after a crash", async () => {
  for (const keys of [{ every: "24h" }, { cron: "0 3 1 1 *" }]) {
    using lab = await running({ ...repaired("late"), ...repaired("later") }, { keys });
    const { world, member } = lab;
    await lab.runNow();
    await lab.upgrade(member, []);
    await world.pass(20_000);
    member.break("late");
    member.kill();
    await member.start();
    await world.pass(20_000);
    member.break("later");
    await lab.runNow();
    assertEquals(lab.repairs().sort(), ["n0 late", "n0 later"]);
  }
});

Deno.test("a daemon that is killed before that run takes it at its next start", async () => {
  using lab = await running(repaired("motd", { retry: { attempts: 5, delay: "10s" } }));
  await lab.upgrade(lab.member, ["motd"]);
  await lab.world.pass(15_000);
  await lab.member.start();
  await lab.world.pass(5 * MINUTE);
  assertEquals(lab.repairs(), []);
  assertMatch(await lab.run("status", 1), HELD);
});

Deno.test("a cron schedule shows its holds at once, and runs no command out of its time", async () => {
  using lab = await running(
    {
      ...repaired("motd"),
      backup: { type: "command", command: "back-up" },
      ...repaired("copy", { depends_on: "backup" }),
    },
    { keys: { cron: "0 3 1 1 *" } },
  );
  const { world, member } = lab;
  let backups = 0;
  answerCommand(member.machine, "back-up", () => {
    backups++;
    return 0;
  });
  await lab.runNow();
  await lab.upgrade(member, ["motd", "copy"]);
  await world.pass(MINUTE);
  assertEquals([backups, lab.repairs()], [1, []]);
  assertMatch(await lab.run("status", 1), /held until "gcheck schedule run app -retry": /);
  await lab.runNow();
  assertEquals(lab.repairs(), ["n0 copy"]);
  await lab.runNow("-retry");
  assertEquals(lab.repairs(), ["n0 copy", "n0 motd"]);
});

Deno.test("a paused schedule takes that run when it is resumed", async () => {
  for (const keys of [{ every: "24h" }, { cron: "0 3 1 1 *" }]) {
    using lab = await running({ ...repaired("motd"), ...repaired("late") }, { keys });
    const { world, member } = lab;
    await lab.runNow();
    await lab.run("schedule pause app");
    const checked = [];
    member.machine.onChecked = (name) => checked.push(name);
    await lab.upgrade(member, ["motd"]);
    await world.pass(MINUTE);
    await member.start();
    await world.pass(MINUTE);
    assertEquals(checked, []);
    await lab.run("schedule resume app");
    await world.pass(20_000);
    member.break("late");
    await lab.runNow();
    assertEquals(lab.repairs(), ["n0 late"]);
  }
});

Deno.test("a service that is down is never held, nor is its health check", async () => {
  using lab = await running(shopRole(OLD), { hasService: true });
  const { world, member, services: [service] } = lab;
  service.stop();
  await lab.upgrade(member, []);
  await world.pass(2 * MINUTE);
  assertEquals([service.starts.length, await lab.health()], [1, 200]);
  member.break("answers");
  await world.pass(2 * MINUTE);
  assertEquals(await lab.health(), 503);
});

Deno.test("the hold of a service's check ends when the service dies", async () => {
  const runs = { type: "service", name: "shop", running: true, action: "repair it" };
  using lab = await running({ runs }, { hasService: true });
  const { world, member, services: [service] } = lab;
  const inspect = member.machine.inspect;
  member.machine.inspect = (script, call) =>
    call?.args?.includes("shop.service")
      ? Promise.resolve({ code: 1, output: "" })
      : inspect(script, call);
  await lab.upgrade(member, []);
  await world.pass(2 * MINUTE);
  assertMatch(await lab.run("status", 1), HELD);
  member.machine.inspect = inspect;
  service.stop();
  await world.pass(90_000);
  assertEquals([lab.repairs()[0], await lab.health()], ["n0 it", 503]);
});

const WITH_SECRET = { keys: { every: "24h" }, secrets: { db: { nodes: "*", file: "password" } } };

Deno.test("a new secret or variable ends a hold", async () => {
  const role = {
    env: managed("/srv/env", "{{secrets.db}}"),
    site: managed("/srv/site", '{{tags.site | default "none"}}'),
  };
  using lab = await running(role, WITH_SECRET);
  const { world, member } = lab;
  const texts = () => [...lab.texts("/srv/env"), ...lab.texts("/srv/site")];
  for (const name of ["env", "site"]) member.machine.folders.put(`/srv/${name}`, "other");
  await lab.upgrade(member, []);
  await lab.runNow();
  assertEquals(texts(), ["other", "other"]);
  await member.start();
  lab.files.password = "second-password";
  await lab.run("secret set db -nodes * -file password");
  await world.pass(MINUTE);
  assertEquals(texts(), ["second-password", "other"]);
  await lab.run("tags set site=east -nodes n0");
  await lab.runNow();
  assertEquals(texts(), ["second-password", "east"]);
});

Deno.test("a secret that is set before that run reaches its file", async () => {
  using lab = await running(
    { env: managed("/srv/env", "{{secrets.db}}") },
    { ...WITH_SECRET, size: 2 },
  );
  const { world } = lab;
  await lab.run("schedule pause app");
  await world.pass(5_000);
  await lab.upgrade(world.daemons[1], []);
  lab.files.password = "second-password";
  await lab.run("secret set db -nodes * -file password");
  await world.pass(MINUTE);
  await lab.run("schedule resume app");
  await world.pass(MINUTE);
  assertEquals(lab.texts("/srv/env"), ["second-password", "second-password"]);
});

Deno.test("the holds that 0.14.0 has stored stay, and those that it has only armed are decided", async () => {
  using lab = await running(
    { ...repaired("held"), ...repaired("armed") },
    { keys: { every: "24h" } },
  );
  const { world, member } = lab;
  const rows = ["held", "armed"].map((check) => ({
    check,
    hash: "old",
    hasFailed: check === "held",
  }));
  const name = text({ max: 64 });
  const bytes = encodeMessage(list(row({ check: name, hash: name, hasFailed: boolean })), rows);
  const sql = "INSERT INTO record (collection, key, value) " +
    `VALUES ('schedules.upgrade_holds', 'app', x'${bytes.toHex()}')`;
  const outcome = { status: "fail", reason: "missing" };
  const edit = (state) => ({ ...state, result: { ...state.result, outcome } });
  await lab.upgrade(member, ["held"], { sql, edit });
  await world.pass(20_000);
  member.break("armed");
  await lab.runNow();
  assertEquals(lab.repairs(), ["n0 armed"]);
  assertMatch(await lab.run("status", 1), HELD);
});
