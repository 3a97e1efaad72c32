/** A cluster of the last release is upgraded, and then requires signatures as the guide says. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { bearer, httpUrlOf } from "../support/http_client.ts";
import { eventually, mustRun } from "../support/process.ts";
import { NAMES, operate } from "./deploying.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, testLastRelease } from "./programs.ts";
import { Inbox } from "./watching.ts";

testLastRelease(
  "a cluster of %s is signed and requires signatures, and nothing stops",
  async (release) => {
    await using inbox = new Inbox();
    await using fleet = await Fleet.create(release);
    const write = (name: string, text: string) => {
      Deno.writeTextFileSync(fleet.path(name), text, { mode: 0o600 });
      return fleet.path(name);
    };
    const flags = [`-config=${write("config.yaml", "{}")}`, ...inbox.flags({ ops: "webhook" })];
    for (const name of NAMES) await fleet.add(name, release, {}, flags);
    await fleet.converged();
    const { deploy, run, texts, upgrade } = operate(fleet);
    const old = (...args: string[]) => run(args, 0, release);
    await old("secret", "set", "db", "-nodes=*", `-file=${write("value", "first")}`);
    const line = [...deploy("good {{secrets.db}}"), "-every=10s", "-batch-size=100%"];
    await old(...line);
    await old("schedule", "add", "paused", fleet.repair("never"), "-cron=0 0 1 1 *");
    await old("schedule", "pause", "paused");
    await old("maintenance", "start", "-nodes=b", "-for=2h");
    await old("token", "create", "prometheus", "-role=metrics", `-out=${fleet.path("token")}`);

    const key = fleet.path("ada.key");
    const keygen = ["keygen", "-sign", "-name=ada", `-out=${key}`];
    const trusted = write("trusted", await mustRun(CURRENT.command("gcheck", keygen)));
    const sign = ["keys", "sign", `-sign=${key}`, "-force"];
    await upgrade("a");
    assertStringIncludes(await run(sign), "0 not signed: on 2 of 2 members");
    assertStringIncludes(await run(["silence", "list"], 0, CURRENT, "b"), "maintenance");
    await upgrade("b");
    write("config.yaml", `trusted-keys: ${trusted}`);
    for (const name of NAMES) fleet.node(name).signal("SIGHUP");

    const headers = bearer(Deno.readTextFileSync(fleet.path("token")).trim());
    const get = (name: string, path: string) =>
      fetch(new URL(path, httpUrlOf(fleet.node(name))), { headers });
    for (const name of NAMES) {
      await eventually(async () => {
        assertMatch(await (await get(name, "/metrics")).text(), /signatures_required\S* 1$/m);
      });
    }
    const drained = await get("b", "/readyz");
    assertEquals(drained.status, 503, await drained.text());
    assertStringIncludes(await run(["run", "true"], 4), "not signed");
    Deno.writeTextFileSync(fleet.path("conf-a"), "drifted");
    // If this is the first run since the upgrade, it would otherwise hold the check.
    await run(["schedule", "run", "app", "-retry", `-sign=${key}`]);
    await eventually(async () => {
      assertEquals(texts(), ["good first", "good first"]);
      const status = await fleet.json("a", ["status"]);
      assertEquals([status.exit_status, status.notices], [0, undefined]);
      assertEquals(status.schedules.map(({ state }) => state), ["active", "paused"]);
    });
    await run(["status"], 0, release);
    const notified = Object.keys(inbox.states("ops"));
    assertEquals(notified.filter((subject) => !/^repair(ed)? conf$/.test(subject)), []);

    write("config.yaml", `trusted-keys: ${trusted}\ngossip-group: 7`);
    fleet.node("b").signal("SIGHUP");
    await eventually(async () => {
      assertStringIncludes(await run(["status"]), "wait for a restart: gossip-group (1): b");
    });
    write("config.yaml", "trusted-keys: absent");
    fleet.node("a").signal("SIGHUP");
    await fleet.node("a").events.wait(({ event }) => event === "reload_failed", { what: "reload" });
    assertStringIncludes(await run(["run", "true"], 4), "not signed");
    fleet.assertAllRead();
  },
);

testLastRelease("a deploy sends nothing if a member of %s will refuse its key", async (release) => {
  await using fleet = await Fleet.create(release, { signed: true });
  const [key, both] = [fleet.path("bea.key"), fleet.path("both")];
  const line = await mustRun(CURRENT.command("gcheck", ["keygen", "-sign", `-out=${key}`]));
  Deno.writeTextFileSync(both, Deno.readTextFileSync(fleet.path("trusted")) + line);
  await fleet.add("old", release);
  fleet.settings.flags.splice(0, 1, `-trusted-keys=${both}`);
  await fleet.add("a", CURRENT);
  await fleet.converged();
  const { deploy, run } = operate(fleet);
  const [command, file] = deploy("good");
  for (const nodes of ["a", "*"]) {
    const text = await run([command, file, `-nodes=${nodes}`, `-sign=${key}`], 1);
    assertMatch(text, /gcheck: the key .* is not trusted on old.* nothing was sent/);
  }
  assertEquals((await fleet.json("a", ["deployments"])).deployments, []);
});

testLastRelease(
  "a removal reaches a member of %s, and a list of its gcheck restores no key and lifts no limit",
  async (release) => {
    await using fleet = await Fleet.create(release, { signed: true });
    const keygen = (name) => {
      const args = ["keygen", "-sign", `-name=${name}`, `-out=${fleet.path(`${name}.key`)}`];
      return mustRun(CURRENT.command("gcheck", args));
    };
    const alice = Deno.readTextFileSync(fleet.path("trusted"));
    const [bea, cy, ci] = await Promise.all(["bea", "cy", "ci"].map(keygen));
    // Each member has a file of its own.
    fleet.settings.flags.shift();
    for (const [name, programs] of [["a", CURRENT], ["b", release]]) {
      Deno.writeTextFileSync(fleet.path(`keys-${name}`), alice + bea, { mode: 0o644 });
      await fleet.add(name, programs, {}, [`-trusted-keys=${fleet.path(`keys-${name}`)}`]);
    }
    await fleet.converged();
    const { run } = operate(fleet);
    const trust = (text, status, client, ...flags) => {
      Deno.writeTextFileSync(fleet.path("team"), text);
      const args = ["keys", "trust", fleet.path("team"), ...fleet.signing, "-yes", ...flags];
      return run(args, status, client);
    };
    const assertTrusted = (text) => {
      for (const name of NAMES) {
        assertEquals(Deno.readTextFileSync(fleet.path(`keys-${name}`)), text);
      }
    };
    await trust(alice, 0, CURRENT, "-stolen");
    assertTrusted(alice);
    assertEquals(Deno.statSync(fleet.path("keys-a")).mode & 0o777, 0o644);
    const limited = ci.replace(" ", ' target="role=web" ');
    await trust(alice + limited, 0, CURRENT);
    await trust(alice + bea + cy + ci, 2, release);
    await trust(alice + cy + limited, 0, release);
    const names = (name) => Deno.readTextFileSync(fleet.path(`keys-${name}`)).split("\n").sort();
    for (const name of NAMES) assertEquals(names(name), (alice + cy + limited).split("\n").sort());
    await trust(alice + cy, 0, CURRENT);
    await fleet.node("b").leave();
    await fleet.restart("b", release);
    await fleet.converged();
    await run(["run", `-sign=${fleet.path("cy.key")}`, "true"]);
  },
);
