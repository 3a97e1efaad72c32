/** An acknowledged alert outlasts a single good run, but not a lasting improvement. */
import { assertEquals } from "@std/assert";
import { HostError } from "../../../../lib/base/errors.ts";
import { parseReceivers } from "../../../../lib/monitoring/alerts/receiver_settings.ts";
import { ALERTMANAGER, Alertmanager } from "../../simulator/alertmanager.ts";
import { check, DaemonWorld } from "../../simulator/daemons.ts";
import { WEBHOOK } from "../../simulator/web_server.ts";

const MINUTE = 60_000;
const RECEIVERS = parseReceivers(JSON.stringify([
  { name: "ops", webhook: WEBHOOK, per_member: 20, repeat: "2m" },
  { name: "am", alertmanager: ALERTMANAGER },
]));

/** `base/disk` fails on `n1`, and its alert is sent. Only `n0` sends. */
async function failing(flags, { ack = "base/disk", failsOnBoth = false } = {}) {
  const world = await DaemonWorld.of(2);
  const alertmanager = new Alertmanager(world);
  const [n0, n1] = world.daemons;
  await n0.reload({ receivers: RECEIVERS });
  n1.break("disk");
  if (failsOnBoth) n0.break("disk");
  await n0.addSchedule("base", flags, check("disk"));
  await world.passUntil(() => world.web.notifications.length > 0, 3 * MINUTE);
  await world.pass(failsOnBoth ? MINUTE : 0);
  if (ack) await n0.gcheck(`ack ${ack}`);
  await world.pass(5_000);
  world.web.take();
  const posted = alertmanager.changes.length;
  return Object.assign(world, {
    /** Lets `n1` pass or fail in its next runs, a letter each. */
    async run(outcomes) {
      for (const outcome of outcomes) {
        n1[outcome === "p" ? "fix" : "break"]("disk");
        const { length } = n1.runs;
        if (flags.includes("1h")) await n0.gcheck("schedule run base");
        await world.passUntil(() => n1.runs.length > length, 2 * MINUTE);
      }
      await world.pass(25_000);
    },
    /** What the receivers have got about the check since the acknowledgement. */
    listSent: () => [
      ...world.web.notifications.flatMap(({ alerts }) => alerts)
        .filter(({ kind }) => kind === "check").map(({ state }) => state),
      ...alertmanager.changes.slice(posted).filter(({ alert }) => alert.labels.check)
        .map(({ fires }) => fires ? "am fires" : "am ends"),
    ],
    countAcks: async () =>
      JSON.parse((await n0.gcheck("-json silence list")).stdout).silences.length,
  });
}

const ENDED = ["resolved", "am ends"];

for (const ack of ["base/disk", "-nodes n1"]) {
  Deno.test(`"ack ${ack}" outlasts single passes, and ends with two in a row`, async () => {
    using world = await failing("-every 1m", { ack });
    await world.run("pfffpfp");
    assertEquals([world.listSent(), await world.countAcks()], [[], 1]);
    await world.run("p");
    assertEquals([world.listSent(), await world.countAcks()], [ENDED, 0]);
  });
}

Deno.test("without an acknowledgement, one pass resolves an alert", async () => {
  using world = await failing("-every 1m", { ack: "" });
  await world.run("p");
  assertEquals(world.listSent(), ENDED);
});

for (const isDown of [false, true]) {
  Deno.test(`one pass is enough after 10 minutes${isDown ? ", also on a member that is down" : ""}`, async () => {
    using world = await failing("-every 1h");
    await world.run("p");
    if (isDown) world.daemons[1].kill();
    await world.pass(9 * MINUTE);
    assertEquals(world.listSent(), []);
    await world.pass(1.5 * MINUTE);
    assertEquals(world.listSent(), ENDED);
  });
}

for (const flag of ["-alert-when", "-fail-when"]) {
  Deno.test(`with ${flag}, a lucky pass does not end the incident of another member`, async () => {
    using world = await failing(`-every 1m ${flag} 2`, { failsOnBoth: true });
    await world.run("pfffff");
    assertEquals(world.listSent(), []);
  });
}

/** One daemon that has just started. `base/disk` warns from 50 bytes, fails from 100, and its alert is acknowledged. */
async function acknowledgedAlone({ ack = "base/disk", every = "10s", pager = {} } = {}) {
  const receivers = parseReceivers(JSON.stringify([
    { name: "pager", webhook: WEBHOOK, severity: "critical", repeat: "2m", ...pager },
    { name: "am", alertmanager: ALERTMANAGER, severity: "critical" },
  ]));
  const world = await DaemonWorld.of(1, { settings: { receivers } });
  const alertmanager = new Alertmanager(world);
  const [n0] = world.daemons;
  let sizeBytes = 100;
  n0.machine.survey.status = () => Promise.reject(new HostError("timed out"));
  n0.machine.fileStatus = () =>
    Promise.resolve({ type: "file", mode: 0o644, userId: 0, groupId: 0, sizeBytes });
  await n0.addSchedule(
    "base",
    `-every ${every}`,
    check("disk", { size: "<100", warn: { size: "<50" } }),
  );
  await world.pass(MINUTE);
  await n0.gcheck(`ack ${ack}`);
  return Object.assign(world, {
    /** What the receivers get while the file has a size. With `runsOnce`, the check runs by hand. */
    async listSent(size, ms = MINUTE, { runsOnce = every !== "10s" } = {}) {
      const posted = alertmanager.changes.length;
      world.web.take();
      sizeBytes = size;
      if (runsOnce) await n0.gcheck("schedule run base");
      await world.pass(ms);
      return [
        ...world.web.notifications.flatMap(({ alerts }) => alerts).map((it) =>
          it.ended ?? it.state
        ),
        ...alertmanager.changes.slice(posted).map(({ fires }) => fires ? "am fires" : "am ends"),
      ];
    },
  });
}

const WARNS = ["it is still a warning", "am ends"];
const FIRES = ["firing", "am fires"];

for (const ack of ["base/disk", "-nodes n0"]) {
  Deno.test(`after "ack ${ack}", a pager is called again only after two better runs`, async () => {
    using world = await acknowledgedAlone({ ack, every: "24h" });
    for (const size of [60, 100, 60]) assertEquals(await world.listSent(size), []);
    assertEquals(await world.listSent(60), WARNS);
    assertEquals(await world.listSent(100), FIRES);
  });
}

Deno.test("one warning ends an acknowledged critical incident after 10 minutes", async () => {
  using world = await acknowledgedAlone({ every: "24h" });
  assertEquals(await world.listSent(60, 9 * MINUTE), []);
  assertEquals(await world.listSent(60, 2 * MINUTE, { runsOnce: false }), WARNS);
  assertEquals(await world.listSent(100), FIRES);
});

Deno.test("a warning and a pass end an acknowledged critical incident too", async () => {
  using world = await acknowledgedAlone({ every: "24h" });
  assertEquals(await world.listSent(60), []);
  assertEquals(await world.listSent(0), ENDED);
  assertEquals(await world.listSent(100), FIRES);
});

for (const second of [60, 0]) {
  Deno.test(`a receiver of warnings gets a relapse after the sizes 60 and ${second}`, async () => {
    using world = await acknowledgedAlone({
      every: "24h",
      pager: { severity: "warning", repeat: "never" },
    });
    const listSent = async (...given) =>
      (await world.listSent(...given)).filter((it) => !it.startsWith("am "));
    for (const size of [60, 100, 60, second]) assertEquals(await listSent(size), []);
    assertEquals(await listSent(100), ["update"]);
  });
}

Deno.test("the warning that is left of an acknowledged failure has no reminders", async () => {
  using world = await acknowledgedAlone({ pager: { severity: "warning" } });
  assertEquals(await world.listSent(60, 10 * MINUTE), ["am ends"]);
});

Deno.test("a first warning ends the alert of a pager when its acknowledgement expires", async () => {
  using world = await acknowledgedAlone({ ack: "base/disk -for 2m", every: "24h" });
  assertEquals(await world.listSent(60), []);
  assertEquals(await world.listSent(60, 2 * MINUTE, { runsOnce: false }), WARNS);
});

Deno.test("a single daemon ends an acknowledgement in the first minutes after its start", async () => {
  using world = await acknowledgedAlone();
  assertEquals(await world.listSent(0), ENDED);
  assertEquals(await world.listSent(100, 3 * MINUTE), ["firing", "reminder", "am fires"]);
});
