/** Members that stay down for days: they are not forgotten, and commands no longer fail for them. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { formatKeyringFile } from "../../../../lib/gossip/wire/keyring.ts";
import { check, DaemonWorld, notifying, repaired, WorldDaemon } from "../../simulator/daemons.ts";

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

async function skip(world, ms) {
  for (const { host } of world.running) host.jumpClock({ monotonicMs: ms, wallMs: ms });
  await world.pass(2 * MINUTE);
}

for (const [stop, kind] of [["kill", "member_failed"], ["shutDown", "member_left"]]) {
  Deno.test(`the alert ${kind} and the status last until the member is forgotten`, async () => {
    using world = await DaemonWorld.of(3, {
      settings: { ...notifying(), alertLeftAfterMs: MINUTE },
    });
    const [n0, n1, n2] = world.daemons;
    const listStates = () =>
      world.web.notifications.flatMap(({ alerts }) => alerts).filter((it) => it.kind === kind)
        .map(({ state }) => state).filter((state) => state !== "reminder");
    await n0.addSchedule("base", "-every 10s", check("disk"));
    await world.pass(MINUTE);
    await n2[stop]();
    await world.pass(3 * MINUTE);
    await skip(world, 10 * 24 * HOUR);
    for (const daemon of [n0, n1]) await daemon.start();
    await skip(world, 25 * HOUR);
    assertEquals(
      [(await n0.gcheck("status")).status, listStates().includes("resolved")],
      [3, false],
    );
    await n0.gcheck("forget n2");
    await world.pass(2 * MINUTE);
    assertEquals([(await n0.gcheck("status")).status, listStates().at(-1)], [0, "resolved"]);
  });
}

Deno.test("after 24 hours, commands name a member that is down, and do not exit with 3", async () => {
  using world = new DaemonWorld({ settings: { keyringFile: "keys" } });
  for (const name of ["n0", "n1", "n2"]) {
    const daemon = new WorldDaemon(world, name);
    daemon.files.set("keys", formatKeyringFile([new Uint8Array(32).fill(1)]));
    world.daemons.push(daemon);
    await daemon.start();
  }
  await world.pass(MINUTE);
  const [n0, , n2] = world.daemons;
  n2.kill();
  const lines = (round) => [
    ["check c.json", { file: check("disk") }],
    ["check c.json -batch-size 1", { file: check("disk") }],
    [`schedule add s${round} -file c.json -every 1m -wait`, { file: check("disk") }],
    [`plan app${round}.json -nodes n*`, { file: repaired("motd") }],
    [`deploy app${round}.json -nodes n* -yes -stage-delay 1s`, { file: repaired("motd") }],
    [`silence add -schedule s${round} -check none -for 1m -comment work`],
    [`secret set db${round} -nodes n*`, { input: "a long password" }],
    ["history"],
  ];
  for (const [round, hours, expected] of [[0, 23, 3], [1, 2, 0]]) {
    await world.pass(MINUTE);
    await skip(world, hours * HOUR);
    for (const [line, input] of lines(round)) {
      const { status, stdout, stderr } = await n0.gcheck(line, input);
      assertEquals(status, expected, `${line}: ${stdout}${stderr}`);
      assertStringIncludes(stdout + stderr, "n2", line);
    }
  }
  const alone = await n0.gcheck("check c.json -nodes n2", { file: check("disk") });
  assertEquals(alone.status, 3, "a batch for only that member");
});
