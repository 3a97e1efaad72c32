/** What follows when the abort of a deployment restores a file, and when a member cannot read a schedule. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { decodeMessage, encodeMessage } from "../../../../lib/base/msgpack_codec.ts";
import { encodeContent, ENTRY, entryOf } from "../../../../lib/gossip/replication/entry.ts";
import { managed, startHosts } from "./deploy_lab.ts";
import { app, startSite } from "./deploy_site.ts";

const keys = (...lines) => ({
  keys: { type: "file_lines", path: "/srv/keys", lines, repair: true },
});

for (
  const { name, flags = "", hold, warning } of [
    { name: "runs at once" },
    { name: "is named if it is paused", hold: "schedule pause base", warning: "it is paused" },
    {
      name: "is named if it is silenced",
      hold: "silence add -schedule base -for 1h -comment test",
      warning: "a silence blocks its repair",
    },
    { name: "is named if it is a job", flags: "-job", warning: "it runs only at its own times" },
  ]
) {
  Deno.test(`another schedule that manages a restored file ${name}`, async () => {
    using site = await startSite(1);
    const { world, run, webs: [member] } = site;
    member.machine.folders.put("/srv/keys", "alice\nrevoked\n");
    await site.install({ app: app("one") });
    const deploy = await site.deploy({ app: { ...app("two"), ...keys("app") } }, "-stage-delay 1m");
    await world.passUntil(() => site.read(member, "keys").includes("app"), 60_000);
    await member.addSchedule("base", `-every 1h -nodes n1 ${flags}`, keys({ absent: "revoked" }));
    await world.passUntil(() => site.read(member, "keys") === "alice\napp\n", 20_000);
    if (hold) await run(hold);
    site.programs.health = () => site.read(member) === "one";
    const text = await deploy.end(1);
    assertEquals(site.read(member, "keys"), warning ? "alice\nrevoked\n" : "alice\n");
    assertEquals(/restored \/srv\/keys may lack .* schedule base: (.*)/.exec(text)?.[1], warning);
  });
}

Deno.test("history lists a restored file, and marks only the diff that was rolled back", async () => {
  using site = await startSite(1);
  await site.install({ app: app("one") });
  await (await site.deploy({ app: app("two") })).end(0);
  await (await site.deploy({ app: app("bad") })).end(1);
  assertMatch(await site.run("history"), /app\/conf +restored +restored \/srv\/app, since deploy/);
  const diffs = await site.run("history -diff");
  assertMatch(diffs, /then rolled back:\n[^/]*-two\n/);
  assertNotMatch(diffs, /then rolled back:\n[^/]*-one\n/);
});

Deno.test("a schedule that a member cannot read is an error, and nothing is purged", async () => {
  using lab = await startHosts(1);
  const { world, run, texts, world: { daemons: [member] } } = lab;
  await member.addSchedule("site", "-every 10s", { conf: managed("/srv/shop/site.conf", "site") });
  await member.addSchedule("web", "-every 10s", {
    conf: managed("/srv/shop/web.conf", "web"),
    folder: { type: "file_exists", path: "/srv/shop", purge: "*.conf", repair: true },
  });
  await world.pass(15_000);
  member.kill();
  const where = "WHERE collection = 'replica.schedules' AND key = 'site'";
  const [{ value }] = member.disk.query(`SELECT value FROM record ${where}`);
  const entry = decodeMessage(value, { codec: ENTRY, what: "entry" });
  const later = entryOf(encodeContent({ ...entry, value: Uint8Array.of(0xc1, 0xff) }));
  member.disk.query(`UPDATE record SET value = x'${encodeMessage(ENTRY, later).toHex()}' ${where}`);
  await member.start();
  await world.pass(70_000);
  assertEquals(texts("/srv/shop/site.conf"), ["site"]);
  const status = await run("status", 1);
  assertMatch(status, /site.*error.*this member cannot read the stored schedule/);
  assertStringIncludes(status, "purge removes nothing while this member cannot read schedule site");
  lab.files["other.json"] = { conf: managed("/srv/other", "other") };
  await run("deploy other.json -nodes n0");
  await run("schedule remove site");
  await world.pass(30_000);
  assertEquals(texts("/srv/shop/site.conf"), [undefined]);
});
