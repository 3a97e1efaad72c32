/** What an upgrade alone must not change: the repairs of a schedule that an earlier release has sent. */
import { assertEquals, assertMatch } from "@std/assert";
import { ApiClient } from "../../../../lib/daemon/api/api_client.ts";
import { EntryWriter } from "../../../../lib/daemon/api/entry_changes.ts";
import { packTemplate } from "../../../../lib/checks/templates/packed.ts";
import { renderFile } from "../../../../lib/checks/templates/render.ts";
import { DEFINITIONS } from "../../../../lib/operations/schedules/definition.ts";
import { decodeVersions, encodeVersions } from "../../../../lib/operations/schedules/versions.ts";
import { DaemonWorld, repaired } from "../../simulator/daemons.ts";

/** Changes the stored definition of `app`; by default to what a release without marks has written. */
async function rewrite(world, change = {}) {
  const [n0] = world.daemons;
  const api = new ApiClient((request) => n0.ask(request));
  const write = async () => {
    const current = await api.entry(DEFINITIONS, "app");
    const present = { ...decodeVersions(current.entry.value).present, mark: undefined, ...change };
    const writer = new EntryWriter(api, () => ({ user: "ada", atMs: 0 }));
    await writer.write(current, {
      collection: DEFINITIONS,
      key: "app",
      value: encodeVersions({ present }),
    });
  };
  await world.until(write(), 60_000);
}

/** Members in LXC with 1G on a host with 4G. With LXCFS, release 0.7.0 has corrected the fact `memory`. */
async function containers(size, { hasLxcfs = true } = {}) {
  const output =
    "virtualization=lxc\nblocks=32\nblock_size=8000000\nmemory=MemTotal: 1048576 kB\n" +
    (hasLxcfs ? "memory_is_own=1\n" : "");
  const world = await DaemonWorld.of(size);
  for (const each of world.daemons) {
    const inspect = each.machine.inspect.bind(each.machine);
    each.machine.inspect = (script, call) =>
      script.includes("virtualization=")
        ? Promise.resolve({ code: 0, output })
        : inspect(script, call);
    await each.start();
  }
  await world.pass(10_000);
  return world;
}

const SMALL = { ...repaired("small", { only_if: "memory<2G" }), ...repaired("plain") };

async function apply(world, file, keys, flags = "") {
  const input = { schedules: { app: { file: "c.json", ...keys } } };
  const { status, stdout } = await world.daemons[0].gcheck(`apply f.json -output json${flags}`, {
    input,
    file,
  });
  const [{ change, version }] = JSON.parse(stdout).schedules;
  return [status, change, version];
}

const listRepairs = (world) => world.repairs.map(({ node, check }) => `${node} ${check}`).sort();

Deno.test("a repair that only a correction wants waits until the schedule is sent again", async () => {
  using world = await containers(2);
  const [n0, n1] = world.daemons;
  await apply(world, SMALL, { every: "10s" });
  await rewrite(world);
  n1.break("small", "plain");
  await world.pass(60_000);
  assertEquals(listRepairs(world), ["n1 plain"]);
  const { stdout } = await n0.gcheck("status");
  assertMatch(
    stdout,
    /corrected the fact memory, so the repair waits until the schedule is sent again/,
  );
  assertMatch(stdout, /^WARNING/m);

  assertEquals(await apply(world, SMALL, { every: "10s" }, " -dry-run -strict"), [
    0,
    "unchanged",
    2,
  ]);
  await world.pass(30_000);
  assertEquals(listRepairs(world), ["n1 plain"]);
  // A member that is down gets the renewed mark when it returns.
  n1.kill();
  assertEquals((await apply(world, SMALL, { every: "10s" })).slice(1), ["unchanged", 2]);
  await n1.start();
  await world.pass(60_000);
  assertEquals(listRepairs(world), ["n1 plain", "n1 small"]);
});

Deno.test("a corrected fact postpones only the repairs whose result it changes on the member", async () => {
  const file = {
    ...repaired("either", { only_if: "memory<8G" }),
    ...repaired("value", {
      only_if: { type: "file_exists", path: "/{{facts.memory}}", absent: true },
    }),
  };
  for (
    const [hasLxcfs, target, repairs] of [
      [false, "memory<8G", ["n0 either", "n0 value"]],
      [true, "memory<8G", ["n0 either"]],
      [true, "memory<2G", []],
    ]
  ) {
    using world = await containers(1, { hasLxcfs });
    await apply(world, file, { every: "10s", target });
    await rewrite(world);
    world.daemons[0].break("either", "value");
    await world.pass(30_000);
    assertEquals(listRepairs(world), repairs);
  }
});

Deno.test("a check that passes only by a correction starts no repair that has it as a condition", async () => {
  using world = await DaemonWorld.of(1);
  const [n0] = world.daemons;
  const { machine } = n0;
  const space = (freeBytes) => ({ totalBytes: 100, freeBytes, availableBytes: freeBytes });
  machine.files.set("/dev/sda1", "");
  machine.statuses.set("/dev/sda1", { type: "block-device" });
  machine.fileSystems.set("/dev/sda1", { mountPoint: "/dev", ...space(100) });
  machine.fileSystems.set("/", { mountPoint: "/", ...space(0) });
  const disk = (used) => ({ type: "disk", path: "/dev/sda1", used });
  const file = {
    full: disk(">90%"),
    ...repaired("after", { depends_on: "full" }),
    ...repaired("if", { only_if: disk(">90%") }),
    ...repaired("always", { only_if: disk(">=0%") }),
  };
  await apply(world, file, { every: "10s" });
  await rewrite(world);
  n0.break("after", "if", "always");
  await world.pass(60_000);
  assertEquals(listRepairs(world), ["n0 always"]);
  assertMatch(
    (await n0.gcheck("status -v")).stdout,
    /app\/if +skipped +only_if: only release 0.7.0/,
  );
  await apply(world, file, { every: "10s" });
  await world.pass(60_000);
  assertEquals(listRepairs(world), ["n0 after", "n0 always", "n0 if"]);
});

Deno.test("a member that was older when the schedule was sent changes nothing by its upgrade", async () => {
  using world = await containers(2);
  await apply(world, SMALL, { every: "10s" });
  await rewrite(world, { mark: { release: "0.7.0", older: [{ name: "n1", version: "0.6.0" }] } });
  for (const each of world.daemons) each.break("small");
  await world.pass(60_000);
  assertEquals(listRepairs(world), ["n0 small"]);
  await apply(world, SMALL, { every: "10s" });
  await world.pass(30_000);
  assertEquals(listRepairs(world), ["n0 small", "n1 small"]);
});

Deno.test("a dry run names the repairs that wait, and a rollback lets them wait", async () => {
  using world = await containers(1);
  const [n0] = world.daemons;
  await apply(world, SMALL, { every: "10s" });
  await rewrite(world);
  n0.break("small");
  await world.pass(30_000);
  const input = { schedules: { app: { file: "c.json", every: "10s" } } };
  const { stderr } = await n0.gcheck("apply f.json -dry-run", { input, file: SMALL });
  assertMatch(stderr, /sending it allows the repair of "small" on n0/);
  await apply(world, repaired("plain"), { every: "10s" });
  await n0.gcheck("schedule rollback app");
  await world.pass(60_000);
  assertEquals(listRepairs(world), []);
  assertMatch((await n0.gcheck("status")).stdout, /app\/small +warning/);
});

Deno.test("a renewed mark starts no job out of its turn", async () => {
  using world = await containers(1);
  const keys = { every: "24h", job: true };
  await apply(world, SMALL, keys);
  await rewrite(world);
  await world.pass(60_000);
  world.daemons[0].break("plain");
  await apply(world, SMALL, keys);
  await world.pass(60_000);
  assertEquals(listRepairs(world), []);
});

Deno.test("a file with the rendering of 0.5.0 stays until its schedule is sent again", async () => {
  using world = await DaemonWorld.of(3);
  for (const { machine } of world.daemons) {
    machine.compute = (_, input) => Promise.resolve(renderFile(input));
  }
  const template = (text) =>
    packTemplate({
      file: "t",
      text,
      variables: [{ target: {}, values: { on: "false", size: "big" } }],
    });
  const file = (name) => ({
    type: "file_equals",
    path: `/srv/${name}`,
    content: "",
    mode: "0644",
    repair: true,
  });
  await apply(world, { conf: file("conf"), sum: file("sum") }, { every: "10s", nodes: "none" });
  const put = ({ machine }, name, text) =>
    machine.folders.put(`/srv/${name}`, {
      type: "file",
      mode: 0o644,
      bytes: new TextEncoder().encode(text),
    });
  const read = (name) =>
    world.daemons.map(({ machine }) =>
      new TextDecoder().decode(machine.folders.entries.get(`/srv/${name}`).bytes)
    );
  for (const [index, text] of ["a on=false", "a", "edited"].entries()) {
    put(world.daemons[index], "conf", text);
    put(world.daemons[index], "sum", "1");
  }
  const texts = { conf: "a{{with vars.on}} on={{.}}{{end}}", sum: "{{add 1 vars.size}}" };
  const checks = Object.entries(texts).map(([name, text]) => {
    const { type, ...fields } = { ...file(name), content: template(text) };
    return { name, type, fields, action: ":", actionTimeoutMs: 60_000, recheckMs: 1_000 };
  });
  await rewrite(world, { checks, target: {} });
  await world.pass(60_000);
  assertEquals([read("conf"), read("sum")], [["a on=false", "a", "a"], ["1", "1", "1"]]);
  const { status, stdout } = await world.daemons[0].gcheck("status -v -nodes n0");
  assertEquals(status, 0, stdout);
  assertMatch(stdout, /as release 0.5.0 rendered it/);

  await rewrite(world, { mark: { release: "0.7.0", older: [] } });
  await world.pass(60_000);
  assertEquals(read("conf"), ["a", "a", "a"]);
});

Deno.test("a tag that changes to false still changes the file of a schedule without a mark", async () => {
  using world = await DaemonWorld.of(1, { settings: { tags: new Map([["debug", "true"]]) } });
  const [n0] = world.daemons;
  n0.machine.compute = (_, input) => Promise.resolve(renderFile(input));
  await apply(world, repaired("plain"), { every: "10s" });
  const content = packTemplate({
    file: "t",
    text: "a{{if tags.debug}} debug{{end}}",
    variables: [],
  });
  const fields = { path: "/srv/conf", content, mode: "0644", repair: true };
  const conf = { name: "conf", type: "file_equals", fields, action: ":", actionTimeoutMs: 60_000 };
  await rewrite(world, { checks: [conf] });
  await world.pass(30_000);
  assertEquals(n0.machine.folders.text("/srv/conf"), "a debug");
  await n0.start({ tags: new Map([["debug", "false"]]) });
  await world.pass(30_000);
  assertEquals(n0.machine.folders.text("/srv/conf"), "a");
});

Deno.test("an alert-after that 0.5.0 has stored like the default is no difference, and apply restores it", async () => {
  using world = await DaemonWorld.of(1);
  const file = { errors: { type: "log", path: "/var/log/app.log", regex: "ERROR" } };
  const given = { "every": "1m", "alert-after": 2 };
  await apply(world, file, given);
  await rewrite(world, { isAlertAfterGiven: false });
  assertEquals(await apply(world, file, given, " -dry-run -strict"), [0, "unchanged", 2]);
  assertEquals(await apply(world, file, given), [0, "unchanged", 3]);
  assertEquals(await apply(world, file, given), [0, "unchanged", 3]);
  assertEquals(await apply(world, file, { every: "1m" }), [0, "replaced", 4]);
  assertEquals(await apply(world, file, given, " -dry-run -strict"), [1, "replaced", 5]);
});
