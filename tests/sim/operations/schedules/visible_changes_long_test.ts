/** What operators learn of a change: its lines, its first results, and what it leaves on the hosts. */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { check, DaemonWorld, mostAtOnce, repaired } from "../../simulator/daemons.ts";
import { shopRole, WorldService } from "../../simulator/service.ts";

const DAY = 86_400_000;
const ADD = "schedule add app -file c.json -every 1h";

function kept(name: string, content: string, fields = {}) {
  const path = `/srv/${name}`;
  return { [name]: { type: "file_equals", path, content, mode: "0644", repair: true, ...fields } };
}

function put({ machine }, name: string, text: string) {
  const bytes = new TextEncoder().encode(text);
  machine.folders.put(`/srv/${name}`, { type: "file", mode: 0o644, bytes });
}

/** The output of `history -diff` after its table, without times. */
async function replaced(daemon, flags = "") {
  const { stdout, stderr } = await daemon.gcheck(`history -diff ${flags}`.trim());
  return stdout.slice(stdout.indexOf("\n\n") + 2).replace(/^\S+ \S+ {2}/gm, "") + stderr;
}

Deno.test("a dry run shows lines only with -diff, equal ones once, and no secret ones", async () => {
  using world = await DaemonWorld.of(3);
  const [n0, , n2] = world.daemons;
  for (const each of world.daemons) put(each, "conf", "workers 2\n");
  for (const name of ["hidden", "conf"]) put(n2, name, "workers 2\nhotfix on\n");
  put(n2, "key", "-----BEGIN EC PRIVATE KEY-----\nhotfix\n");
  const file = {
    ...kept("conf", "workers 4\n"),
    ...kept("hidden", "password\n", { secret: true }),
    ...kept("key", "none\n"),
  };
  const plain = await n0.gcheck("check c.json -dry-run -output json", { file });
  assertNotMatch(plain.stdout, /workers/);
  const { stdout } = await n0.gcheck("check c.json -dry-run -diff", { file });
  assertMatch(
    stdout,
    /conf would change on n0, n1:\n.*@@\n {2}\| -workers 2\n {2}\| \+workers 4\n/,
  );
  assertMatch(stdout, /conf would change on n2:\n.*@@\n.*\n {2}\| -hotfix on\n/);
  assertMatch(stdout, /key would change on n2:\n {2}\| no lines are shown: it is secret\n/);
  assertEquals([stdout.split("hotfix").length, stdout.includes("password")], [2, false], stdout);
  assertEquals((await n0.gcheck("check c.json -diff", { file })).status, 2);
});

Deno.test("a dry run shows a new mode with -diff, and tells a terminal of validate", async () => {
  using world = await DaemonWorld.of(1);
  const [n0] = world.daemons;
  for (const name of ["mode", "same"]) put(n0, name, "a\n");
  const validate = 'test -s "$GOSSIPCHECK_FILE"';
  const file = {
    ...kept("new", "a\n", { mode: "0600" }),
    ...kept("mode", "a\n", { mode: "0640" }),
    ...kept("same", "a\n", { validate }),
  };
  const context = { terminal: true, columns: 80 };
  const { stdout } = await n0.gcheck("check c.json -dry-run -diff", { file, context });
  assertMatch(stdout, /new would change on n0:\n {2}\| would create: mode 600\n {2}\| @@/);
  assertMatch(stdout, /mode would change on n0:\n {2}\| would change: mode 644 to 640\n/);
  assertNotMatch(stdout, /validate/);
  const changed = { file: kept("same", "b\n", { validate }) };
  const dry = "check c.json -dry-run";
  assertMatch((await n0.gcheck(dry, { ...changed, context })).stdout, /validate has not run/);
  assertNotMatch((await n0.gcheck(dry, changed)).stdout, /validate has not run/);
});

Deno.test("history -diff tells a drift from a new version, and outlasts a restart", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  // The first version finds its file in place, and so has never written it.
  for (const each of world.daemons) put(each, "conf", "workers 8\n");
  await n0.gcheck(`${ADD} -wait`, { file: kept("conf", "workers 8\n") });
  put(n1, "conf", "workers 32\n");
  await n0.gcheck("schedule run app");
  await world.pass(10_000);
  await n0.gcheck(`${ADD} -wait`, {
    file: { ...kept("conf", "workers 9\n"), ...kept("new", "a") },
  });
  await world.pass(10_000);
  await n1.start();
  await world.pass(10_000);
  const block = (head, from, to) =>
    `/srv/conf on ${head}:\n  | @@ -1,1 +1,1 @@\n  | -workers ${from}\n  | +workers ${to}\n`;
  const drift = block("n1, by app/conf to correct drift", 32, 8);
  assertEquals(await replaced(n0), drift + block("n0, n1, by app/conf for a new version", 8, 9));
  assertEquals(await replaced(n0, "app/new"), "no file was replaced\n");
  assertEquals(await replaced(n1, "-nodes n0"), block("n0, by app/conf for a new version", 8, 9));
  assertEquals(n0.stored("run.replaced_files").records, 1);
  n1.kill();
  await world.pass(60_000);
  assertEquals((await n0.gcheck("history -diff")).status, 3);
});

Deno.test("a member keeps no secret or large file, and at most 256 for 30 days", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  put(node, "large", "x\n".repeat(40_000));
  const versions = [["first", true], ["second", true], ["open", false]];
  for (const [content, secret] of versions) {
    const file = { ...kept("conf", content, { secret }), ...kept("large", "small") };
    assertEquals((await node.gcheck(`${ADD} -wait`, { file })).status, 0);
  }
  const shown = await replaced(node);
  assertMatch(shown, /large for a new version: no diff, because it is larger than 64 KiB\n/);
  assertEquals(shown.match(/conf for a new version: no diff, because it is secret\n/g).length, 2);
  assertNotMatch(shown, /first|second/);

  const names = Array.from({ length: 270 }, (_, index) => `f${index}`);
  for (const name of names) put(node, name, "old\n");
  await node.gcheck("check c.json", {
    file: Object.assign({}, ...names.map((n) => kept(n, "new\n"))),
  });
  assertEquals((await replaced(node)).match(/by a batch/g).length, 256);
  node.kill();
  node.setClock(31 * DAY);
  await node.start();
  await node.gcheck("schedule remove app");
  await world.pass(60_000);
  assertEquals(node.stored("run.replaced_files").records, 0);
});

Deno.test("a dropped check, a rollback and a removal name what stays on the hosts", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  const left = async (line, file?) =>
    /no longer manages (.*?);/.exec((await node.gcheck(line, { file })).stderr)?.[1];
  const [shop, blog] = [kept("shop", "a"), kept("blog", "a")];
  assertEquals(await left(ADD, { ...shop, ...check("up") }), undefined);
  assertEquals(await left(ADD, { renamed: shop.shop, ...blog }), undefined);
  assertEquals(await left("schedule rollback app"), "/srv/blog (check blog)");
  node.break("new");
  const bad = { ...shop, ...blog, ...check("new") };
  assertEquals(await left(`${ADD} -batch-size 1`, bad), undefined);
  assertEquals(await left(`${ADD} -dry-run`, blog), "/srv/shop (check shop)");
  assertEquals(await left("schedule remove app"), "/srv/shop (check shop)");
});

Deno.test("-wait ends after all repairs and what depends on them, and exits by the results", async () => {
  using world = await DaemonWorld.of(3);
  const [n0, n1, n2] = world.daemons;
  const file = { ...repaired("conf"), ...repaired("runs", { depends_on: "conf" }) };
  const add = (flags = "") => n0.gcheck(`${ADD} -wait -max-repairing 1${flags}`, { file });
  for (const each of world.daemons) {
    each.break("conf", "runs");
    each.machine.repairMs = () => 5_000;
  }
  const good = await add();
  assertMatch(good.stdout, /on 3 of 3 members\nschedule app passes on 3 members\n$/);
  assertEquals([good.status, world.repairs.filter((r) => r.endMs <= world.nowMs).length], [0, 6]);

  n1.break("runs");
  n1.machine.repairHelps = false;
  const bad = await add(" -alert-after 3");
  assertMatch(bad.stdout, /failed on n1: check runs: .*\n.* passes on 2 members, and fails on 1\n/);
  assertEquals(bad.status, 1);

  n1.fix("runs");
  n2.kill();
  await world.pass(60_000);
  const { status, stdout } = await add(" -alert-after 4 -output json");
  const results = { passed: ["n0", "n1"], failures: [], unanswered: ["n2"] };
  assertEquals([status, JSON.parse(stdout).results], [3, results]);
  assertEquals((await add(" -dry-run")).status, 2);
});

Deno.test("a rollback in stages changes one member at a time, and stops if it fails", async () => {
  using world = await DaemonWorld.of(3);
  const [n0] = world.daemons;
  await n0.gcheck(`${ADD} -wait`, { file: repaired("old") });
  await n0.gcheck(`${ADD} -wait`, { file: check("new") });
  for (const each of world.daemons) {
    each.break("old");
    each.machine.repairHelps = false;
  }
  const bad = await n0.gcheck("schedule rollback app -batch-size 1");
  assertMatch(bad.stdout, /rolling back schedule app/);
  assertEquals([bad.status, world.repairs.length], [1, 1]);
  assert((await n0.gcheck("schedule show app")).stdout.includes("check new"));
  for (const each of world.daemons) each.machine.repairHelps = true;
  await world.pass(10 * 60_000);
  const { status, stdout } = await n0.gcheck("schedule rollback app -batch-size 1");
  assertMatch(stdout, /stage 3 of app: [^]*\nschedule app deployed to 3 members/);
  assertEquals([status, world.repairs.length, mostAtOnce(world.repairs)], [0, 4, 1]);
});

Deno.test("accept keeps dependent checks watched but not repaired, and a silence warns of them", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  node.break("conf");
  await node.addSchedule("app", "-every 24h", {
    ...check("conf"),
    ...repaired("runs", { depends_on: "conf" }),
    ...check("answers", { depends_on: "runs" }),
  });
  await world.pass(5_000);
  const warning = async (name) => (await node.gcheck(`silence add ${name} -for 1s`)).stderr;
  assertMatch(await warning("app/conf"), /cannot alert: runs, answers;/);
  assertEquals([await warning("app/answers"), await warning("app")], ["", ""]);
  await world.pass(5_000);
  await node.gcheck("accept app/conf -for 2h -comment known");
  await world.pass(5_000);
  assertEquals((await node.gcheck("status")).status, 0);
  node.break("runs");
  await node.gcheck("schedule run app");
  await world.pass(5_000);
  const { status, stdout } = await node.gcheck("status -v");
  assertMatch(stdout, /it depends on "conf", which fails and is accepted/);
  assertEquals([status, world.repairs], [1, []]);
});

const SITE = {
  site: { type: "directory_equals", path: "/srv/site", source: "/site", repair: true },
};

Deno.test("apply -diff names the files of a folder, and history -diff has their lines", async () => {
  using world = await DaemonWorld.of(1);
  const [node] = world.daemons;
  const apply = async (every, flags) => {
    const input = { schedules: { app: { file: "c.json", every } } };
    return (await node.gcheck(`apply fleet.json ${flags}`, { file: SITE, input })).stdout;
  };
  assertMatch(await apply("1h", "-diff -wait"), /site of check site:\n {2}\| \+ page\n/);
  // The page of the simulated source holds the fleet file.
  assertMatch(await apply("2h", "-diff -dry-run"), /site:\n {2}\| ~ page \(content\)\n/);
  assertMatch(await apply("2h", "-wait"), /app passes on 1 member\n/);
  assertMatch(await replaced(node), /^\/srv\/site\/page on n0, .*\n.*\n.*-.*1h[^]*\+.*2h/);
});

Deno.test("schedule add returns when its folder would survive the daemon, or warns", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  const add = (input) => n0.gcheck(`${ADD} -nodes n0 -timeout 20s`, { file: SITE, input });
  const { chunks } = n1.machine.chunkFiles;
  const write = n1.machine.chunkFiles.write.bind(n1.machine.chunkFiles);
  let delayMs = 3_000;
  n1.machine.chunkFiles.write = async (...args) => {
    await new Promise((resolve) => world.network.schedule.after(delayMs, resolve));
    return write(...args);
  };
  const quick = await add({ version: 1 });
  assertEquals(
    [quick.status, quick.stderr, chunks.size],
    [0, "", n0.machine.chunkFiles.chunks.size],
  );
  delayMs = 15_000;
  const slow = await add({ version: 2 });
  assertMatch(slow.stderr, /may have the only copy .* n1 did not get them within -timeout 20s/);
  assertEquals(slow.status, 0);
  n1.kill();
  await world.pass(60_000);
  assertMatch((await add({ version: 3 })).stderr, /no other member that can store them is up/);
});

Deno.test("checks that hang starve no other schedule", async () => {
  using world = await DaemonWorld.of(1, { settings: { maxParallel: 2 } });
  const [node] = world.daemons;
  await node.addSchedule("web", "-every 5s", check("page"));
  const query = { type: "command", command: "hang" };
  await node.addSchedule("db", "-every 5m", { a: query, b: query, c: query, d: query });
  await world.pass(2_000);
  node.clearRecords();
  await world.pass(21_000);
  assertEquals(new Set(node.runs.map(({ schedule }) => schedule)), new Set(["web"]));
  assert(node.runs.length >= 4);
});

Deno.test("-wait ends when a service's change is rolled back everywhere, and the history says so", async () => {
  using world = await DaemonWorld.of(3);
  const [n0] = world.daemons;
  const shops = world.daemons.map((each) => new WorldService(each, world, { a: "one" }));
  const add = (a) => n0.gcheck(`${ADD} -wait -max-repairing 1`, { file: shopRole({ a }) });
  assertEquals(
    [(await add("two")).status, shops.map(({ loaded }) => loaded)],
    [0, [
      "two",
      "two",
      "two",
    ]],
  );
  for (const text of ["dies", "refused", "sick"]) {
    const { status, stdout } = await add(text);
    assertMatch(stdout, /passes on 0 members, and fails on 3\n$/);
    assertEquals([status, shops.map(({ loaded }) => loaded)], [1, ["two", "two", "two"]], stdout);
  }
  const shown = (await replaced(n0)).match(/rolled back(?=:$)|(?<=^ {2}\| )\+\w+/gm);
  assertEquals(shown.join(" "), "+two rolled back +dies rolled back +refused rolled back +sick");
});
