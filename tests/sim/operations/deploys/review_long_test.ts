/** The one review of the commands that send checks: what it lists, what `-force` says, and whether its advice works. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { managed, startHosts } from "./deploy_lab.ts";
import { app, startSite } from "./deploy_site.ts";

const PATH = "/srv/conf";
const role = (text, more = {}) => ({ conf: { ...managed(PATH, text), ...more } });
const ADD = "schedule add app -file app.json -every 1m";

/** n0 has the tags role=web and env=staging, and n1 has role=web and zone=east. */
async function startTagged() {
  const lab = await startHosts(2);
  await lab.run("tags set role=web env=staging -nodes n0");
  await lab.run("tags set role=web zone=east -nodes n1");
  await lab.world.pass(3_000);
  const list = (keys = {}) => {
    lab.files["fleet.json"] = { schedules: { app: { file: "app.json", every: "1m", ...keys } } };
  };
  list();
  return Object.assign(lab, { list });
}

/** Each command that sends `app.json`, with its exit code for a mistake that the members' tags show. */
const COMMANDS = [
  ["plan fleet.json", 1],
  ["deploy fleet.json", 1],
  ["apply fleet.json", 2],
  ["apply fleet.json -dry-run", 2],
  ["apply fleet.json -batch-size 1", 1],
  [ADD, 2],
  ["check app.json", 2],
] as const;

Deno.test("each command lists all mistakes, and -force names each that it waives", async () => {
  using lab = await startTagged();
  const both = /"{{ port }}"[^]*"wbe"/;
  lab.files["app.json"] = {
    defaults: { port: 1 },
    ...role("{{ port }}"),
    motd: { ...managed("/srv/motd", "hello"), only_if: "role=wbe" },
  };
  for (const [line] of COMMANDS) {
    const text = await lab.run(line, 2);
    assertMatch(text, both, line);
    assertMatch(text, /2 known mistakes/, line);
  }
  assertMatch(await lab.run("schedule list"), /no schedule/i);
  for (const [line] of COMMANDS) {
    const text = await lab.run(`${line} -force`);
    assertMatch(text, /-force accepts this: .*port.*\n[^]*-force accepts this: .*wbe/, line);
    assertNotMatch(text, /not needed/, line);
    if (!/plan|dry-run|check/.test(line)) await lab.run("schedule remove app");
  }
});

Deno.test("a mistake that is stored and stays needs no -force, and a new one beside it does", async () => {
  using lab = await startTagged();
  const old = {
    defaults: { port: 1 },
    ...role("{{ port }}"),
    motd: { ...managed("/srv/motd", "hello"), only_if: "role=wbe" },
  };
  lab.files["app.json"] = old;
  await lab.run("deploy fleet.json -force");
  for (const [index, [line]] of COMMANDS.slice(0, -1).entries()) {
    lab.files["app.json"] = { ...old, more: managed("/srv/more", `${index}`) };
    assertNotMatch(await lab.run(line), /-force/, line);
    assertMatch(await lab.run(`${line} -force`), /-force was not needed/, line);
  }
  lab.files["app.json"] = { ...old, more: managed("/srv/more", "{{ port }}") };
  assertMatch(await lab.run("deploy fleet.json", 2), /check "more".*-force accepts it/);
  lab.files["app.json"] = { ...old, more: { ...managed("/srv/more", ""), only_if: "rloe=web" } };
  assertMatch(await lab.run("deploy fleet.json", 1), /"rloe".*-force accepts it/);
});

Deno.test("each command refuses a near miss in a section, in only_if and in same", async () => {
  using lab = await startTagged();
  const withSections = (...keys) => ({
    defaults: { db: "live", ...Object.fromEntries(keys.map((key) => [key, { db: key }])) },
    ...role("{{vars.db}}"),
  });
  const wrong = [
    withSections("target env=stagign"),
    role("1", { only_if: "env=stagign" }),
  ];
  for (const file of wrong) {
    lab.files["app.json"] = file;
    for (const [line, code] of COMMANDS) assertMatch(await lab.run(line, code), /nearest/, line);
  }
  const same = (tag) => ({ id: { type: "command", command: "true", same: tag } });
  lab.files["app.json"] = same("rloe");
  assertMatch(await lab.run(ADD, 2), /same: rloe.*"role"/);
  lab.files["app.json"] = role("{{vars.db}}");
  for (const [name, code] of [["N0", 2], ["n7", 0]] as const) {
    lab.files["vars.json"] = { db: "live", [`member ${name}`]: { db: "test" } };
    await lab.run(`${ADD} -vars vars.json -dry-run`, code);
  }
  const right = [
    withSections("target env=production"),
    withSections("target zone=east", "target zone=west"),
    withSections("target zone=east", "target zone=fast"),
    role("1", { only_if: "gpu=true" }),
    role("1", { only_if: "env~^stagign$" }),
    same("rack"),
  ];
  for (const file of right) {
    lab.files["app.json"] = file;
    await lab.run("apply fleet.json -dry-run");
  }
});

Deno.test("each command refuses a mistyped target, and its advice selects what it says", async () => {
  using lab = await startTagged();
  lab.files["app.json"] = role("1");
  lab.list({ target: "role=wbe" });
  for (const [line, code] of COMMANDS.slice(0, -2)) {
    assertMatch(await lab.run(line, code), /seems to be mistyped/, line);
  }
  const follow = async (target) => {
    const [, advised] = /, write (\S+) \(-force/.exec(
      await lab.run(`${ADD} -target ${target}`, 2),
    )!;
    await lab.run(`deploy app.json -target ${advised}`);
    await lab.run("schedule remove app");
    return lab.texts(PATH).map((text) => text === "1");
  };
  assertEquals(await follow("role=wbe"), [false, false]);
  assertEquals(await follow("zone!="), [false, true]);
  assertEquals(await follow("rol!=db"), [true, true]);
  await lab.run("deploy app.json -target gpu=true");
});

Deno.test("a validate of the old file and a misspelled variable are refused only if that is certain", async () => {
  using lab = await startTagged();
  const validates = {
    "nginx -t": 2,
    "/usr/sbin/visudo -cf /srv/conf": 2,
    "my-test %s": 2,
    "my-test": 0,
  };
  for (const [validate, code] of Object.entries(validates)) {
    lab.files["app.json"] = role("1", { validate });
    assertMatch(await lab.run(`${ADD} -dry-run`, code), /GOSSIPCHECK_FILE/);
  }
  lab.files["app.json"] = { defaults: { http_port: 80 }, ...role("{{vars.http_port}}") };
  lab.list({ vars: "vars.json" });
  const names = { http_prot: 2, "HTTP-port": 2, http_prt: 2, https_port: 0, http_port2: 0 };
  for (const [name, code] of Object.entries(names)) {
    lab.files["vars.json"] = { [name]: 81 };
    for (
      const line of [`${ADD} -vars vars.json -dry-run`, "plan fleet.json", "validate fleet.json"]
    ) {
      assertMatch(await lab.run(line, code), /the nearest is "http_port"/);
    }
  }
});

Deno.test("schedule add keeps an omitted -job and -time-zone", async () => {
  using lab = await startHosts(1);
  lab.files["app.json"] = role("1");
  const add = (flags, code = 0) => lab.run(`schedule add app -file app.json ${flags}`, code);
  await add("-cron @yearly -job -time-zone Europe/Berlin");
  assertMatch(await add("-cron @yearly"), /unchanged/);
  assertMatch(await add("-cron @yearly -reset -dry-run"), /Berlin[^]*job|job[^]*Berlin/);
  assertMatch(await add("-cron @yearly -alert-after 3", 2), /give -job=false/);
  assertNotMatch(await add("-every 1h"), /job/);
  assertMatch(await add("-every 1h -alert-after 3 -job=false"), /- job/);
});

Deno.test("the advice for a kept -healthy whose schedule is gone keeps the target", async () => {
  for (const send of [ADD, "deploy app.json"]) {
    using lab = await startHosts(2);
    Object.assign(lab.files, { "app.json": role("1"), "web.json": { a: managed("/srv/a", "") } });
    await lab.run("schedule add web -file web.json -every 1m -wait");
    await lab.run(`${send} -nodes n0 -drain 2s -healthy web`);
    await lab.run("schedule remove web");
    lab.files["app.json"] = role("2");
    const [, flags] = /no longer exists: give (.*) to use/.exec(await lab.run(send, 2))!;
    await lab.run(`${send} ${flags}`);
    await lab.world.pass(120_000);
    assertEquals(lab.texts(PATH).map((text) => text === "2"), [true, false]);
  }
});

Deno.test("apply and schedule add leave a schedule alone that a deploy is testing", async () => {
  using site = await startSite(2, { hasService: false });
  const roles = (text, motd) => ({ app: app(text), motd: { motd: managed("/srv/motd", motd) } });
  await site.install(roles("one", "old"));
  const deploy = await site.deploy(roles("two", "old"), "-stage-delay 2m");
  await deploy.printed(/watching (\w+)/);
  site.write(roles("two", "new"));
  assertMatch(await site.run(ADD, 2), /is testing schedule app/);
  const [, advice] = /is testing schedule app.*"gcheck (.*)"/.exec(
    await site.run("apply fleet.json", 2),
  )!;
  assertEquals([site.versions(), site.versions("motd")], ["one two", "old old"]);
  await (await site.begin(advice)).end(0);
  await deploy.end(0);
  assertEquals([site.versions(), site.versions("motd")], ["two two", "new new"]);

  const next = await site.deploy(roles("three", "new"), "-stage-delay 2m");
  await next.printed(/watching (\w+)/);
  site.write(roles("fix", "new"));
  assertMatch(await site.run("apply fleet.json -force -wait"), /-force accepts this: deployment/);
  await next.end(1);
  assertEquals(site.versions(), "fix fix");
});
