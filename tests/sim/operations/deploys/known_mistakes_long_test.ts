/** Known mistakes and omissions are refused before anything is sent, and `-force` sends them. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { managed, startHosts } from "./deploy_lab.ts";

const PATH = "/srv/conf";
const role = (text) => ({ conf: managed(PATH, text) });

Deno.test("a known mistake needs -force in each command, and a rollback restores it", async () => {
  using lab = await startHosts(2);
  const { files, run } = lab;
  files["app.json"] = { defaults: { port: 1 }, ...role("{{ port }}") };
  files["fleet.json"] = { schedules: { app: { file: "app.json", every: "1m" } } };
  const add = "schedule add app -file app.json -every 1m";
  const deploy = "deploy app.json -nodes n*";
  for (
    const line of [
      "validate app.json",
      "validate fleet.json",
      "check app.json",
      "plan fleet.json",
      "apply fleet.json",
      add,
      deploy,
    ]
  ) {
    assertMatch(await run(line, 2), /no variable[^]*-force/, line);
  }
  assertMatch(await run("schedule list"), /no schedule/i);
  await run("validate app.json -force");
  assertMatch(await run(`${deploy} -force`), /-force accepts this: app.json.* has "{{ port }}"/);
  files["app.json"] = role("right");
  await run(deploy);
  await run("rollback app");
  assertEquals(lab.texts(PATH), ["{{ port }}", "{{ port }}"]);
});

Deno.test("schedule add keeps an omitted target, drain and limits, unless it has -reset", async () => {
  using lab = await startHosts(2);
  const add = async (text, flags = "") => {
    lab.files["app.json"] = role(text);
    await lab.run(`schedule add app -file app.json -every 1m ${flags}`.trim());
    return await lab.run("schedule add app -file app.json -every 1m -reset -dry-run");
  };
  const first = await add("1", "-nodes n0 -drain 1s -max-repairs 7 -max-failures 2");
  assertMatch(first, /n0/);
  const withoutVersion = (text) => text.replace(/version \d+/g, "");
  assertEquals(withoutVersion(await add("2")), withoutVersion(first));
  assertMatch(await add("3", "-max-repairs 9"), /n0[^]*9/);
  assertMatch(await add("4", "-reset"), /unchanged/);
});

Deno.test("a fleet file that drops a target needs -force, or a target of all members", async () => {
  using lab = await startHosts(2);
  const { files, run } = lab;
  const list = (more) => {
    files["fleet.json"] = { schedules: { app: { file: "app.json", every: "1m", ...more } } };
  };
  files["app.json"] = role("1");
  list({ nodes: "n0" });
  await run("deploy fleet.json");
  list({});
  const spread = /would spread to all members: keep its nodes: \["n0"\]/;
  for (const [line, code] of [["plan", 1], ["apply -dry-run", 2], ["deploy", 1], ["apply", 2]]) {
    assertMatch(await run(`${line} fleet.json`, code), spread);
  }
  assertEquals(lab.texts(PATH).map((text) => text === "1"), [true, false]);
  list({ nodes: "*" });
  await run("deploy fleet.json");
  await run("rollback app");
  list({});
  await run("apply fleet.json -force");
});

Deno.test("an omitted -vars whose variables the role still uses needs -force", async () => {
  for (const send of ["deploy app.json", "schedule add app -file app.json -every 1m -wait"]) {
    using lab = await startHosts(1);
    const { files, run } = lab;
    files["app.json"] = { defaults: { db: "test" }, ...role("{{vars.db}}") };
    files["values.json"] = { db: "live" };
    await run(`${send} -nodes n0 -vars values.json`);
    assertMatch(await run(send, send.startsWith("deploy") ? 1 : 2), /repeat its -vars/);
    assertEquals(lab.texts(PATH), ["live"]);
    files["values.json"] = { other: 1 };
    await run(`${send} -vars values.json`);
    assertEquals(lab.texts(PATH), ["test"]);
  }
});

Deno.test("plans and deployments name the changed variables, and show no secret value", async () => {
  using lab = await startHosts(1);
  const { files, run } = lab;
  files["app.json"] = {
    defaults: { size: 1 },
    ...role("{{vars.tag}} {{vars.same}} {{vars.size}} {{vars.seed}}"),
    seed: managed("/srv/seed", "{{vars.seed}}", { secret: true, mode: "0600" }),
  };
  const flags = (tag, word) => `app.json -nodes n* -var same=1 -var tag=${tag} -var seed=${word}`;
  const listLines = (text) => text.match(/(?<=^ +variable ).*/gm);
  await run(`deploy ${flags("r1", "amber")}`);
  files["app.json"].defaults.size = 2;
  const changes = ["seed changes", 'size: "1" -> "2"', 'tag: "r1" -> "r2"'];
  assertEquals(listLines(await run(`plan ${flags("r2", "coral")}`)), changes);
  await run(`deploy ${flags("r2", "coral")}`);
  assertStringIncludes(await run("deployments"), changes.join("; "));
  const back = ["seed changes", 'size: "2" -> "1"', 'tag: "r2" -> "r1"'];
  assertEquals(listLines(await run("rollback app")), back);
  assertEquals(listLines(await run(`plan ${flags("r2", "coral")}`)), changes);
});

Deno.test("another file of the same name takes a schedule from all its members only with -name", async () => {
  using lab = await startHosts(2);
  const { files, run } = lab;
  // The lab has this file in every folder.
  files["app.json"] = role("1");
  await run("deploy live/app.json -nodes n0");
  assertMatch(await run("plan test/app.json -nodes n1", 1), /would refuse.*leave all its members/);
  assertMatch(await run("deploy test/app.json -nodes n1", 1), /from live\/app.json.*give -name/);
  await run("deploy clone/app.json -every 2m");
  await run("deploy clone/app.json -nodes n1");
  await run("deploy test/app.json -nodes n0 -name app");
});

Deno.test("a schedule that contradicts another needs -force, which does not block later changes", async () => {
  using lab = await startHosts(2);
  const { files, run } = lab;
  Object.assign(files, { "a.json": role("1"), "b.json": role("2"), "same.json": role("1") });
  await run("deploy a.json -nodes n0");
  await run("deploy b.json -nodes n1");
  assertMatch(await run("deploy b.json -nodes n*", 1), /a\/conf and b\/conf both manage/);
  assertMatch(await run("schedule add b -file b.json -every 1m -nodes n*", 2), /both manage/);
  assertMatch(await run("plan same.json -nodes n0"), /warning: the checks/);
  await run("schedule add night -file b.json -cron @yearly -nodes n0");
  await run("schedule add b -file b.json -every 1m -nodes n* -force");
  await run("schedule add b -file b.json -every 2m");
});
