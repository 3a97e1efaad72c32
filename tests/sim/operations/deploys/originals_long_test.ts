/** A member keeps the originals of the files that schedules take over, and `rollback` restores them. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { check } from "../../simulator/daemons.ts";
import { shopRole } from "../../simulator/service.ts";
import { managed, OLD, startHosts, states } from "./deploy_lab.ts";

const QUICK = "-nodes n* -stage-delay 0s";
const lines = (path, ...wanted) => ({ type: "file_lines", path, lines: wanted, repair: true });

/** Members on which `/srv/a` and `/srv/b` are made by hand, and `app` runs without them. */
async function start(size, first = check("base")) {
  const lab = await startHosts(size);
  const put = (path, entry) =>
    lab.world.daemons.forEach((it) => it.machine.folders.put(path, entry));
  const deploy = (role, expected = 0, name = "app") => {
    lab.files[`${name}.json`] = role;
    return lab.run(`deploy ${name}.json ${QUICK}`, expected);
  };
  for (const name of ["a", "b"]) put(`/srv/${name}`, `hand ${name}\n`);
  await deploy(first);
  return Object.assign(lab, { put, deploy });
}

function listCopies({ machine: { folders } }) {
  return [...folders.entries].filter(([path, { type }]) =>
    path.startsWith("/backups/purged/") && type === "file"
  ).map(([path]) => folders.text(path));
}

Deno.test("a late member keeps the original, and nobody keeps a later version or drift", async () => {
  using lab = await start(2);
  const { world, run, deploy, put } = lab;
  await run("maintenance start -nodes n1 -comment disk");
  const role = (text) => ({ a: managed("/srv/a", text), b: managed("/srv/b", "hand b\n") });
  assertStringIncludes(await deploy(role("one"), 3), "n0 keeps the original of /srv/a");
  await run("maintenance end -nodes n1");
  await world.passUntil(() => lab.texts("/srv/a")[1] === "one", 120_000);
  put("/srv/b", "drift");
  assertNotMatch(await deploy(role("two")), /original/);
  assertEquals(world.daemons.map(listCopies), [["hand a\n"], ["hand a\n"]]);
});

Deno.test("rollback restores what only the newer version manages, and names what stays", async () => {
  using lab = await start(1);
  const { run, deploy, put, texts, world: { daemons: [member] } } = lab;
  const { folders } = member.machine;
  for (const name of ["n0", "shared", "mode"]) put(`/srv/${name}`, "by hand\n");
  put("/srv/link", { type: "symlink", linkTarget: "/srv/a" });
  await deploy({
    own: managed("/srv/{{node.name}}", "bad\n", { mode: "0600" }),
    first: lines("/srv/a", "bad 1"),
    second: lines("/srv/a", "bad 2"),
    edited: managed("/srv/b", "bad"),
    added: managed("/srv/new", "bad"),
    shared: lines("/srv/shared", "bad"),
    mode: { type: "file_exists", path: "/srv/mode", mode: "0600", repair: true },
    link: managed("/srv/link", "bad", { replace_link: true }),
  });
  await deploy({ shared: lines("/srv/shared", "by hand") }, 0, "other");
  put("/srv/b", "hotfix");
  const plan = await run("rollback app -dry-run");
  assertMatch(plan, /restore the original of \/srv\/n0\n[^~]*-bad\n *\+by hand/);
  assertNotMatch(plan, /left behind.*\/srv\/a/);
  assertEquals(texts("/srv/n0"), ["bad\n"]);
  const text = await run("rollback app");
  assertEquals(
    ["n0", "a", "b", "new", "shared"].flatMap((name) => texts(`/srv/${name}`)),
    ["by hand\n", "hand a\n", "hotfix", "bad", "by hand\nbad\n"],
  );
  assertEquals(["/srv/n0", "/srv/mode"].map((it) => folders.status(it).mode), [0o644, 0o644]);
  assertEquals(folders.status("/srv/link").linkTarget, "/srv/a");
  assertEquals(text.match(/(?<=^not rolled back on n0: ).*/gm), [
    "check edited: /srv/b is not restored: something else has written it since",
    "check added: /srv/new is not restored: it is new, and a rollback removes no file",
    "check shared: /srv/shared is not restored: schedule other manages it",
  ], text);

  // The restore happens once, and the next takeover has a new original.
  put("/srv/n0", "bad\n");
  await member.start();
  await run("schedule run app");
  await lab.world.pass(5_000);
  const { results } = member.runs.findLast(({ schedule }) => schedule === "app");
  assertEquals([results.map((it) => it.check), texts("/srv/n0")], [["base"], ["bad\n"]]);
  await deploy({ edited: managed("/srv/b", "bad") });
  await run("rollback app");
  assertEquals(texts("/srv/b"), ["hotfix"]);
});

Deno.test("rollback restores a file that has become a link, also if the old version manages it", async () => {
  using lab = await start(1, { a: managed("/srv/a", "one\n"), b: lines("/srv/b", "one") });
  const { run, deploy, put, texts, world: { daemons: [{ machine: { folders } }] } } = lab;
  for (const name of ["c", "stub"]) put(`/srv/${name}`, `hand ${name}\n`);
  const names = ["a", "b", "c"];
  const link = { type: "file_exists", linked_to: "/srv/stub", replace_file: true, repair: true };
  await deploy(Object.fromEntries(names.map((it) => [it, { ...link, path: `/srv/${it}` }])));
  assertEquals(names.map((it) => folders.status(`/srv/${it}`).type), names.map(() => "symlink"));
  await run("rollback app");
  assertEquals(
    [...names, "stub"].flatMap((name) => texts(`/srv/${name}`)),
    ["one\n", "hand b\none\n", "hand c\n", "hand stub\n"],
  );
});

Deno.test("rollback -to restores over several versions, but nothing from before its goal", async () => {
  using lab = await start(1, { b: managed("/srv/b", "wanted") });
  const { run, deploy, put, texts } = lab;
  await deploy(check("base"));
  const [{ id }] = JSON.parse(await run("deployments -o json")).deployments;
  put("/srv/keys", "alice\n");
  await deploy({
    a: managed("/srv/a", "2"),
    b: managed("/srv/b", "2"),
    k: lines("/srv/keys", "2"),
  });
  put("/srv/keys", "2\n");
  await deploy({ renamed: managed("/srv/a", "3"), k: lines("/srv/keys", "3") });
  await deploy({ renamed: managed("/srv/a", "4"), ...check("late", { after: "renamed" }) }, 1);
  assertStringIncludes(
    await run(`rollback -to ${id}`),
    "/srv/keys is not restored: something else",
  );
  assertEquals(["a", "b", "keys"].flatMap((it) => texts(`/srv/${it}`)), [
    "hand a\n",
    "wanted",
    "2\n3\n",
  ]);
});

for (
  const [name, old] of [
    ["manages", shopRole({ a: "one" }, { restart_after: "file a" })],
    ["does not manage", check("base")],
  ]
) {
  Deno.test(`a service that the old version ${name} restarts once, also on a late member`, async () => {
    using lab = await start(2, old);
    const { run, deploy, world, services } = lab;
    await deploy(shopRole({ a: "two", b: "two" }));
    await world.daemons[1].shutDown();
    for (const service of services) {
      service.starts.length = 0;
      service.validations = 0;
    }
    const text = await run("rollback app", 3);
    assertStringIncludes(text, "on n1: check file b: /srv/shop/b is not restored yet");
    await world.daemons[1].start();
    await world.pass(90_000);
    for (const { starts, validations } of services) {
      assertEquals([starts, validations], [["one one"], 1], text);
    }
    await run("status");
  });
}

Deno.test("an original that validate refuses is not left in place", async () => {
  using lab = await start(1, shopRole({ a: "one" }));
  lab.put("/srv/shop/b", "refused");
  await lab.deploy(shopRole({ ...OLD, b: "two" }));
  assertStringIncludes(await lab.run("rollback app", 1), "validate");
  assertEquals(states(lab), ["one two/one two"]);
});

Deno.test("a rollback that fails is rolled back itself, and can be repeated", async () => {
  using lab = await start(1);
  const { run, deploy, texts, world: { daemons: [member] } } = lab;
  const [{ id }] = JSON.parse(await run("deployments -o json")).deployments;
  await deploy({ a: managed("/srv/a", "new") });
  member.break("base");
  await run("rollback app", 1);
  assertEquals(texts("/srv/a"), ["new"]);
  member.fix("base");
  await run(`rollback -to ${id}`);
  assertEquals(texts("/srv/a"), ["hand a\n"]);
});

Deno.test("the old version still purges a file that the newer one has added", async () => {
  const old = {
    conf: managed("/srv/shop/1.conf", "one"),
    folder: { type: "file_exists", path: "/srv/shop", purge: "*.conf", repair: true },
  };
  using lab = await start(1, old);
  await lab.deploy({ ...old, a: managed("/srv/a", "new"), more: managed("/srv/shop/2.conf", "") });
  assertNotMatch(await lab.run("rollback app"), /not rolled back/);
  assertEquals([lab.texts("/srv/a"), lab.texts("/srv/shop/2.conf")], [["hand a\n"], [undefined]]);
});

Deno.test("rollback restores extended attributes, and the mode of a directory", async () => {
  using lab = await start(1);
  const { folders } = lab.world.daemons[0].machine;
  const names = ["security.capability", "system.posix_acl_access", "user.note"];
  const extended = new Map(names.map((name) => [name, Uint8Array.of(0, 0, 0, 2, 1)]));
  folders.entries.get("/srv/a").extended = new Map(extended);
  lab.put("/srv/data", { type: "directory", mode: 0o750 });
  await lab.deploy({
    a: managed("/srv/a", "bad"),
    data: { type: "file_exists", path: "/srv/data", mode: "0777", repair: true },
  });
  assertEquals(folders.status("/srv/a").extended.has("security.capability"), false);
  assertNotMatch(await lab.run("rollback app"), /not rolled back/);
  assertEquals(folders.status("/srv/a").extended, extended);
  assertEquals(folders.status("/srv/data").mode, 0o750);
});

Deno.test("rollback restores a JSON file that two checks have edited", async () => {
  using lab = await start(1);
  const json = (values) => ({ type: "json", path: "/srv/a", values, repair: true });
  lab.put("/srv/a", '{"a": 1.0}');
  assertNotMatch(await lab.deploy({ a: json({ a: 2 }), b: json({ b: 3 }) }), /warning/);
  assertEquals(lab.texts("/srv/a"), ['{"a": 2, "b": 3}']);
  await lab.run("rollback app -stage-delay 0s");
  assertEquals(lab.texts("/srv/a"), ['{"a": 1.0}']);
});

Deno.test("check and copy keep the originals too, and nothing that they have written", async () => {
  using lab = await start(1);
  const { run, put, files, world: { daemons: [member] } } = lab;
  const send = (line, content) => {
    Object.assign(files, { "once.json": content, text: content });
    return run(line);
  };
  const link = { type: "file_exists", path: "/srv/a", linked_to: "/srv/b", repair: true };
  await send("check once.json", { link: { ...link, replace_file: true } });
  assertEquals(listCopies(member), ["hand a\n"]);
  await send("copy text /srv/b", "one");
  await send("check once.json", { b: managed("/srv/b", "two") });
  await send("copy text /srv/b", "three");
  put("/srv/text", "hand text");
  await send("copy text /srv", "four");
  put("/srv/b", "hotfix");
  await send("copy text /srv/b", "five");
  assertEquals(listCopies(member).sort(), ["hand a\n", "hand b\n", "hand text", "hotfix"]);
  assertEquals(lab.texts("/srv/b"), ["five"]);
});

Deno.test("delete spares what another schedule of the member manages, until it no longer does", async () => {
  using lab = await start(2);
  const { run, put, files, folders, texts } = lab;
  folders.put("/site/index", "shop");
  const site = { type: "directory_equals", path: "/srv/site", source: "/site", repair: true };
  files["site.json"] = { site: { ...site, delete: true } };
  files["own.json"] = { conf: managed("/srv/site/{{node.name}}.conf", "settings") };
  await run(`deploy site.json ${QUICK}`);
  await run("deploy own.json -nodes n0 -stage-delay 0s");
  for (const line of ["schedule run site", "copy -delete /site /srv/site", "check site.json"]) {
    for (const name of ["stray", "n1.conf"]) put(`/srv/site/${name}`, "by hand");
    await run(line);
    await lab.world.pass(30_000);
    const left = ["n0.conf", "n1.conf", "stray"].flatMap((name) => texts(`/srv/site/${name}`));
    assertEquals(left.filter(Boolean), ["settings"], line);
  }
  await run("schedule remove own");
  await run("schedule run site");
  await lab.world.pass(30_000);
  assertEquals(texts("/srv/site/n0.conf"), [undefined, undefined]);
});
