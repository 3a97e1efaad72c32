/** `gcheck plan` against whole daemons. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { parseNamedToken } from "../../../../lib/operations/security/tokens/named_token.ts";
import { check, repaired } from "../../simulator/daemons.ts";
import { shopRole } from "../../simulator/service.ts";
import { fleetOf, managed, OLD, startLab } from "./deploy_lab.ts";
import { roleFlags } from "../../../support/role_flags.ts";

Deno.test("a plan shows equal members once, with lines, restarts, drift and what stays behind", async () => {
  using lab = await startLab(3);
  const { files, run, services, world } = lab;
  files["fleet.json"] = fleetOf({ shop: {} });
  files["shop.json"] = { ...shopRole(OLD), motd: managed("/srv/motd", "hello") };
  await run("apply fleet.json -wait");
  assertEquals(await run("plan fleet.json -strict"), "Plan: no changes.\n");

  files["shop.json"] = shopRole({ ...OLD, a: "two" });
  world.daemons[2].machine.folders.put("/srv/shop/b", "hotfix");
  const text = await run("plan fleet.json");
  assertMatch(
    text,
    /on n0, n1, n2:\n +~ file a: write \/srv\/shop\/a, then validate and restart shop\n/,
  );
  assertEquals(text.match(/\+two/g).length, 1);
  assertMatch(text, /on n2:\n +~ file b has drifted: [^]*-hotfix/);
  assertStringIncludes(text, "left behind, unmanaged: /srv/motd (check motd)");
  assertMatch(text, /\nPlan: 1 schedule to change, 4 repairs on 3 members, 3 restarts\.\n$/);
  const { schedules: [{ steps }], empty } = JSON.parse(
    await run("plan fleet.json -strict -o json", 1),
  );
  assertEquals(steps.map(({ kind, nodes }) => `${kind} ${nodes}`), ["change n0,n1,n2", "drift n2"]);
  assertEquals(empty, false);
  assertEquals(services.map(({ files }) => files), ["one one", "one one", "one hotfix"]);

  world.daemons[1].kill();
  assertStringIncludes(await run("plan fleet.json", 3), "unreachable: n1");
});

Deno.test("a plan knows what earlier schedules and the secrets of its file would bring", async () => {
  using lab = await startLab(2);
  const { files, run } = lab;
  const directory = (path) => ({ type: "file_exists", path, filetype: "directory", repair: true });
  files["fleet.json"] = fleetOf(
    { base: {}, app: { nodes: "n0" }, later: { file: "base.json", target: "role=new" } },
    { db: { nodes: "n0", file: "password" } },
  );
  files.password = "correct-horse-7";
  files["base.json"] = { home: directory("/srv/app") };
  files["app.json"] = {
    env: managed("/srv/app/env", "{{secrets.db}}"),
    login: { type: "command", command: "login {{secrets.db}}", action: "set-password" },
  };
  const text = await run("plan fleet.json");
  assertStringIncludes(text, "~ env: write /srv/app/env");
  assertStringIncludes(text, "~ login: if it fails with the new secret: set-password");
  assertStringIncludes(text, "schedule later will be added, for no member yet");
  assertNotMatch(text, /correct-horse/);
  assertEquals(lab.world.daemons[0].actions, [], "no command runs with a wrong password");

  files["app.json"] = { env: managed("/srv/other/env", "{{secrets.db}}") };
  assertMatch(
    await run("plan fleet.json", 1),
    /! env cannot work: the directory \/srv\/other does not/,
  );
  files["app.json"] = { env: managed("/srv/app/env", "{{secrets.db}}") };
  files["fleet.json"] = fleetOf({ base: {}, app: {} }, { db: { nodes: "n0", file: "password" } });
  assertMatch(await run("plan fleet.json", 1), /on n1:\n +! env cannot work: .*no such secret/);
});

Deno.test("accepted findings, silenced members, jobs and cron schedules are no change", async () => {
  using lab = await startLab(2);
  const { files, run, world } = lab;
  files["fleet.json"] = fleetOf({ base: {}, patch: { cron: "@weekly", job: true } });
  files["base.json"] = { ...repaired("motd"), ...check("disk") };
  files["patch.json"] = repaired("updates");
  for (const member of world.daemons) member.break("updates");
  await run("apply fleet.json");
  await world.pass(5_000);
  for (const member of world.daemons) member.break("motd");
  world.daemons[0].break("disk");
  await run("plan fleet.json -strict", 1);
  await run("accept base/motd -nodes n0 -for 1h -comment known");
  await run("maintenance start -nodes n1");
  const text = await run("plan fleet.json -strict");
  assertMatch(text, /on n0:\n +! disk fails now: .*\n +on n1:\n +- motd is silenced/);
  assertEquals(world.repairs, []);
});

Deno.test("a view token compares the definitions, and a check token sees no line and runs no command", async () => {
  using lab = await startLab(1);
  const { files, run, world: { daemons: [n0] } } = lab;
  files["fleet.json"] = fleetOf({ app: {} });
  files["app.json"] = {
    first: { type: "command", command: "probe" },
    conf: managed("/srv/shop/a", "two", { depends_on: "first" }),
  };
  const planAs = async (role) => {
    const token = parseNamedToken(
      (await n0.gcheck(`token create ${role} ${roleFlags(role)}`)).stdout.trim(),
    );
    await run("deploy fleet.json", 4, { token });
    return await run("plan fleet.json", 0, { token });
  };
  const viewed = await planAs("view");
  assertStringIncludes(viewed, "only the definitions were compared: a token with view permissions");
  assertStringIncludes(viewed, "+ path: /srv/shop/a");
  const checked = await planAs("check");
  assertMatch(
    checked,
    /\? first is not planned: it needs an admin token\n +~ conf: write \/srv\/shop\/a\n/,
  );
  assertNotMatch(checked, /one/);
  assertEquals(n0.actions, []);
});

Deno.test("a plan shows the lines of the small files of a folder, but not of a private key", async () => {
  using lab = await startLab(1);
  const { files, folders, run, world: { daemons: [{ machine }] } } = lab;
  folders.put("/site/a", "one\nnew\n");
  folders.put("/site/key", "other\n");
  machine.folders.put("/srv/shop/a", "one\nhotfix\n");
  machine.folders.put("/srv/shop/b", "by hand\n");
  machine.folders.put("/srv/shop/key", "-----BEGIN PRIVATE KEY-----\n");
  files["site.json"] = {
    site: {
      type: "directory_equals",
      path: "/srv/shop",
      source: "/site",
      delete: true,
      repair: true,
    },
  };
  const text = await run("plan site.json -nodes n0");
  assertMatch(text, /file a\n.*\n +one\n +-hotfix\n +\+new\n/);
  assertMatch(text, /file b\n.*\n +-by hand\n/);
  assertNotMatch(text, /BEGIN/);
});

Deno.test("a narrower target and new tags name what stays on the members", async () => {
  using lab = await startLab(3);
  const { files, run } = lab;
  files["web.json"] = { key: managed("/srv/key", "x"), motd: managed("/srv/motd", "x") };
  files["base.json"] = { motd: files["web.json"].motd };
  files["fleet.json"] = fleetOf({ web: {}, base: {} });
  await run("apply fleet.json");
  await run("tags set role=web -nodes n0,n1");
  files["fleet.json"] = fleetOf({ web: { target: "role=web" }, base: {} });
  const planned = await run("plan fleet.json");
  assertEquals(planned.match(/left behind.*/g), [
    "left behind, unmanaged on n2: /srv/key (check key)",
  ]);
  const warning = (node) =>
    `web no longer runs on ${node}, and so no longer manages /srv/key (check key);`;
  assertStringIncludes(await run("apply fleet.json"), warning("n2"));
  assertStringIncludes(await run("tags set role=db -nodes n1,n2"), warning("n1"));
  assertNotMatch(await run("tags set zone=a -nodes n0"), /no longer/);
});
