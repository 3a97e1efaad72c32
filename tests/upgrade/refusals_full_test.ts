/** An upgrade pages nobody for a schedule that a member has refused before it. */
import { assertEquals, assertMatch } from "@std/assert";
import { eventually, mustRun } from "../support/process.ts";
import { operate } from "./deploying.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, testRelease } from "./programs.ts";
import { Inbox } from "./watching.ts";

testRelease("0.12.0", "a refusal of %s gives a notice, and a later one alerts", async (release) => {
  await using inbox = new Inbox();
  await using fleet = await Fleet.create(release, { signed: true });
  const key = fleet.path("bea.key");
  const line = await mustRun(release.command("gcheck", ["keygen", "-sign", `-out=${key}`]));
  Deno.writeTextFileSync(fleet.path("both"), Deno.readTextFileSync(fleet.path("trusted")) + line);
  fleet.settings.flags.shift();
  const trusting = (file) => `-trusted-keys=${fleet.path(file)}`;
  await fleet.add("a", release, {}, [trusting("both"), ...inbox.flags({ ops: "webhook" })]);
  await fleet.add("b", release, {}, [trusting("trusted")]);
  await fleet.converged();
  const { run, upgrade } = operate(fleet);
  const add = (name, client, { sign = `-sign=${key}`, status = 1 } = {}) => {
    const file = fleet.file(name, { root: { type: "file_exists", path: "/" } });
    return run(["schedule", "add", name, file, "-every=10s", sign], status, client);
  };
  // A member without any schedule publishes no status, which has always raised the alert.
  await add("base", release, { sign: fleet.signing[0], status: 0 });
  await add("early", release);
  await upgrade("a");
  await upgrade("b");
  await eventually(async () => {
    const { stdout } = await fleet.gcheck("a", ["status"], CURRENT);
    assertMatch(stdout, /schedule early is not accepted, because its signer is not trusted.*: b;/);
  });

  // The alert for the early schedule would be due first.
  await add("late", CURRENT);
  const listAlerts = () =>
    inbox.bodies("ops").flatMap(({ alerts }) => alerts).map(({ schedule }) => schedule);
  await eventually(() => assertEquals(listAlerts().length > 0, true), { timeoutMs: 240_000 });
  assertEquals(listAlerts(), ["late"]);
});
