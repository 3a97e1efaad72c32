/** A member that returns is judged by its new runs. */
import { assertEquals } from "@std/assert";
import { HostError } from "../../../../lib/base/errors.ts";
import { parseReceivers } from "../../../../lib/monitoring/alerts/receiver_settings.ts";
import { check, DaemonWorld } from "../../simulator/daemons.ts";
import { WEBHOOK } from "../../simulator/web_server.ts";

const MINUTE = 60_000;
const receivers = parseReceivers(JSON.stringify([{ name: "ops", webhook: WEBHOOK, repeat: "5m" }]));

async function listSent(world, ms) {
  world.web.take();
  await world.pass(ms);
  return world.web.notifications.flatMap(({ alerts }) => alerts)
    .filter(({ kind }) => kind === "check").map(({ state }) => state);
}

/** The daemon of `n1` stops with an open alert until a reminder is due. Its next runs take `runMs`. */
async function returning({ runMs, isFixed }) {
  const world = await DaemonWorld.of(2, { settings: { receivers } });
  const [n0, n1] = world.daemons;
  n1.break("disk");
  await n0.addSchedule("base", "-every 1m -nodes n1", check("disk", { timeout: "10m" }));
  assertEquals(await listSent(world, 3 * MINUTE), ["firing"]);
  await world.until(n1.stop({ graceMs: 0 }), MINUTE);
  n1.kill();
  assertEquals(await listSent(world, 6 * MINUTE), []);
  if (isFixed) n1.fix("disk");
  const fileStatus = n1.machine.fileStatus.bind(n1.machine);
  n1.machine.survey.status = () => Promise.reject(new HostError("timed out"));
  n1.machine.fileStatus = async (path, call) => {
    await new Promise((resolve) => world.network.schedule.after(runMs, resolve));
    return fileStatus(path, call);
  };
  await n1.start();
  return world;
}

Deno.test("a repaired member has no reminder from its old result", async () => {
  using world = await returning({ runMs: 30_000, isFixed: true });
  assertEquals(await listSent(world, 3 * MINUTE), ["resolved"]);
});

Deno.test("the reminder follows the first run that fails", async () => {
  using world = await returning({ runMs: 1_000, isFixed: false });
  assertEquals(await listSent(world, 1.5 * MINUTE), ["reminder"]);
});

Deno.test("a reminder waits at most two minutes for the first run", async () => {
  using world = await returning({ runMs: 5 * MINUTE, isFixed: true });
  assertEquals(await listSent(world, 1.9 * MINUTE), []);
  assertEquals(await listSent(world, 0.4 * MINUTE), ["reminder"]);
});

const ABSENCES = [
  ["20s", 1, ["flapping"]],
  ["20s", 8, []],
  ["2m", 5, ["flapping"]],
  ["2m", 12, []],
];

for (const [every, minutes, expected] of ABSENCES) {
  Deno.test(`with -every ${every}, the sixth change after ${minutes}m away sends [${expected}]`, async () => {
    using world = await DaemonWorld.of(1, { settings: { receivers } });
    const [n0] = world.daemons;
    await n0.addSchedule("base", `-every ${every}`, check("disk"));
    await world.pass(5_000);
    for (const step of ["break", "fix", "break", "fix", "break"]) {
      n0[step]("disk");
      const { length } = n0.runs;
      await world.passUntil(() => n0.runs.length > length, 3 * MINUTE);
    }
    await n0.shutDown();
    await world.pass(minutes * MINUTE);
    n0.fix("disk");
    await n0.start();
    assertEquals(await listSent(world, 3 * MINUTE), expected);
  });
}
