/** A receiver gets nothing from an old result, and nothing that its `match` has dropped. */
import { assertEquals } from "@std/assert";
import { HostError } from "../../../../lib/base/errors.ts";
import { parseReceivers } from "../../../../lib/monitoring/alerts/receiver_settings.ts";
import { ALERTMANAGER, Alertmanager } from "../../simulator/alertmanager.ts";
import { check, DaemonWorld, notifying } from "../../simulator/daemons.ts";
import { WEBHOOK } from "../../simulator/web_server.ts";

const MINUTE = 60_000;

function takeNews(world): string[] {
  return world.web.notifications.splice(0).flatMap(({ alerts }) => alerts ?? [])
    .filter(({ kind }) => kind === "check").map(({ state, severity }) => `${state} ${severity}`);
}

const WAKINGS = [
  [40_000, 0, "resolved warning"],
  [40_000, 200, "update critical"],
  [3 * MINUTE, 0, "resolved warning"],
];

for (const [freezeMs, later, expected] of WAKINGS) {
  Deno.test(`a member that wakes after ${freezeMs} ms causes only "${expected}"`, async () => {
    using world = new DaemonWorld();
    const n0 = await world.add("n0", notifying());
    const n1 = await world.add("n1");
    await world.add("n2");
    let [sizeBytes, delayMs] = [50, 0];
    n1.machine.survey.status = () => Promise.reject(new HostError("timed out"));
    n1.machine.fileStatus = async () => {
      await new Promise((done) => world.network.schedule.after(delayMs, done));
      return { type: "file", mode: 0o644, userId: 0, groupId: 0, sizeBytes };
    };
    await world.pass(5_000);
    const file = check("disk", { size: "<100", warn: { size: "<50" }, timeout: "20s" });
    await n0.addSchedule("base", "-every 30s -alert-after 1 -nodes n1", file);
    await world.pass(MINUTE);
    assertEquals(takeNews(world), ["firing warning"]);

    // The collectors get the failure, but the sender reads it only after the member has stopped answering.
    sizeBytes = 200;
    const { fleet } = n0.daemon;
    const [status, before] = [fleet.status, await world.until(fleet.status(), 1_000)];
    fleet.status = () => Promise.resolve(before);
    const { length } = n1.runs;
    await world.passUntil(() => n1.runs.length > length, MINUTE);
    await world.pass(2_000);
    n1.host.pause(freezeMs);
    await world.pass(20_000);
    fleet.status = status;
    [sizeBytes, delayMs] = [later, 15_000];
    await world.pass(freezeMs - 10_000);
    assertEquals(takeNews(world), []);
    await world.pass(90_000);
    assertEquals(takeNews(world), [expected]);
  });
}

for (
  const [when, outage] of [
    ["still fails", "cannot be reached"],
    ["has passed again", "answers 503"],
  ]
) {
  Deno.test(`a dropped check that ${when} does not fire after the receiver ${outage}`, async () => {
    const matching = (check: string) => ({
      receivers: parseReceivers(JSON.stringify([
        { name: "ops", webhook: WEBHOOK, match: { check } },
        { name: "am", alertmanager: ALERTMANAGER, match: { check } },
      ])),
    });
    using world = await DaemonWorld.of(2, { settings: matching("*") });
    const alertmanager = new Alertmanager(world);
    const [n0, n1] = world.daemons;
    const { respond, reachable } = world.web;
    if (outage === "answers 503") world.web.respond = () => ({ status: 503 });
    else world.web.reachable = () => false;
    n1.break("cert", "disk");
    await n0.addSchedule("base", "-every 10s", { ...check("cert"), ...check("disk") });
    await world.pass(40_000);
    if (when === "has passed again") n1.fix("cert");
    await world.pass(30_000);
    // The other sender has the old match, and adopts the new one.
    await n1.reload(matching("disk"));
    await world.pass(5_000);
    Object.assign(world.web, { respond, reachable });
    world.web.notifications.length = 0;
    await world.pass(2 * MINUTE);
    const firing = world.web.notifications.flatMap(({ alerts }) => alerts)
      .filter(({ state }) => state !== "resolved");
    assertEquals(firing.map(({ check }) => check), ["disk"]);
    assertEquals(alertmanager.changes.map(({ alert }) => alert.labels.check), ["disk"]);
  });
}
