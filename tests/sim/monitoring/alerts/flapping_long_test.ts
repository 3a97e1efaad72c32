/** What receivers get if a check begins to flap, or different members fail in turn. */
import { assertEquals } from "@std/assert";
import { HostError } from "../../../../lib/base/errors.ts";
import { parseReceivers } from "../../../../lib/monitoring/alerts/receiver_settings.ts";
import { ALERTMANAGER, Alertmanager } from "../../simulator/alertmanager.ts";
import { check, DaemonWorld, notifying } from "../../simulator/daemons.ts";
import { WEBHOOK } from "../../simulator/web_server.ts";

const MINUTE = 60_000;

const RECEIVERS = parseReceivers(JSON.stringify([
  { name: "chat", webhook: WEBHOOK },
  { name: "pager", webhook: WEBHOOK, severity: "critical", per_member: 20 },
  { name: "alertmanager", alertmanager: ALERTMANAGER },
]));

Deno.test("an open alert whose check begins to flap has one update, whoever sends", async () => {
  using world = await DaemonWorld.of(3, { settings: { ...notifying(), receivers: RECEIVERS } });
  const alertmanager = new Alertmanager(world);
  const n3 = await world.add("n3", { receivers: [] });
  await n3.addSchedule("base", "-every 5s -nodes n3", check("disk"));
  const listSent = (name) =>
    world.web.notifications.filter(({ receiver }) => receiver === name)
      .filter(({ alerts }) => alerts.some(({ kind }) => kind === "check"));
  n3.break("disk");
  await world.pass(2 * MINUTE);
  // One passing run is too short to resolve the alert.
  let runs = 0;
  n3.machine.onChecked = () => n3[++runs % 2 === 0 ? "break" : "fix"]("disk");
  await world.pass(2 * MINUTE);
  const update = listSent("chat").at(-1);
  assertEquals(
    update.text.replace(/ \(cluster \w+\)/, ""),
    "[CRITICAL, UPDATE] base/disk fails on n3: /checks/disk does not exist; " +
      "it is flapping, so the alert stays open until it is stable, which can take 20 runs",
  );

  const sender = world.daemons.find(({ name }) => name === update.sender);
  await sender.shutDown();
  await world.pass(2 * MINUTE);
  for (const daemon of world.daemons.slice(0, 3)) await daemon.start();
  await world.pass(2 * MINUTE);
  n3.machine.onChecked = () => {};
  n3.fix("disk");
  await world.pass(5 * MINUTE);

  for (const [name, node] of [["chat", undefined], ["pager", "n3"]]) {
    const alerts = listSent(name).flatMap(({ alerts }) => alerts);
    const startedAt = alerts[0].started_at;
    assertEquals(alerts.map((it) => [it.state, it.node, it.severity, it.started_at, it.flapping]), [
      ["firing", node, "critical", startedAt, undefined],
      ["update", node, "critical", startedAt, true],
      ["resolved", node, "critical", startedAt, undefined],
    ]);
  }
  const changes = alertmanager.changes.filter(({ alert }) => alert.labels.check === "disk");
  assertEquals(changes.map(({ fires }) => fires), [true, false]);
});

Deno.test("three members that crash in turn are three alerts, and none flaps", async () => {
  using world = await DaemonWorld.of(4, { settings: notifying() });
  await world.pass(MINUTE);
  for (const daemon of world.daemons.slice(1)) {
    daemon.kill();
    await world.pass(MINUTE);
    await daemon.start();
    await world.pass(MINUTE);
  }
  const states = world.web.notifications.flatMap(({ alerts }) => alerts).map(({ state }) => state);
  assertEquals(states, Array(3).fill(["firing", "resolved"]).flat());
});

Deno.test("each message about a check that flaps has its latest failure, whoever sends", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  const sizes = { size: "<100", warn: { size: "<50" } };
  await n0.addSchedule("base", "-every 1m -nodes n1", check("disk", sizes));
  // 0 passes, 60 is a warning, and each failure has another size.
  let sizeBytes = 0;
  n1.machine.survey.status = () => Promise.reject(new HostError("timed out"));
  n1.machine.fileStatus = () =>
    Promise.resolve({ type: "file", mode: 0o644, userId: 0, groupId: 0, sizeBytes });
  const run = async (size) => {
    sizeBytes = size;
    const { length } = n1.runs;
    await world.passUntil(() => n1.runs.length > length, 2 * MINUTE);
  };
  for (const size of [0, 101, 0, 102, 0, 103, 0, 104, 0, 60]) await run(size);
  // This sender has seen none of the failures.
  await n0.reload(notifying({ repeat: "1m" }));
  for (const size of [0, 0]) await run(size);
  await run(105);
  for (const size of [60, 0]) await run(size);
  const alerts = world.web.notifications.flatMap(({ alerts }) => alerts);
  assertEquals([alerts[0].state, alerts.every(({ flapping }) => flapping)], ["flapping", true]);
  const causes = alerts.map(({ reasons }) => /size is (\d+)/.exec(reasons[0].reason)?.[1]);
  assertEquals([...new Set(causes)], ["104", "105"]);
});
