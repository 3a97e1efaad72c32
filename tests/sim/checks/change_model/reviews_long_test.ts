/** Writes that systemd rejects, in schedules and across a crash. */
import { assertEquals, assertLess, assertMatch } from "@std/assert";
import { DaemonWorld } from "../../simulator/daemons.ts";
import { UNIT_FOLDER } from "../../simulator/linux/systemd.ts";
import { ShopHost } from "./shop.ts";

const TIMER = `${UNIT_FOLDER}/backup.timer`;
const timer = (calendar) => ({
  type: "file_equals",
  path: TIMER,
  content: `[Timer]\nOnCalendar=${calendar}\n`,
  mode: "0644",
  repair: true,
});

/** `writes` counts the repairs of each host. */
async function startHosts(world: DaemonWorld) {
  const hosts = world.daemons.map((each) => new ShopHost(each, world, { hasTimer: true }));
  const writes = hosts.map(() => 0);
  for (const [index, host] of hosts.entries()) {
    host.member.machine.writerPrograms.run = async (command) => (
      { status: await host.linux.run(command), isStopped: false }
    );
    host.onMoment = (moment) => {
      if (moment === "write") writes[index]++;
    };
  }
  await world.pass(1_000);
  return { hosts, writes };
}

function listSaved({ linux }: ShopHost): string[] {
  return [...linux.folders.entries.keys()].filter((path) => path.includes(".gcheck-staged."));
}

Deno.test("a rejected change of a service is blocked on the other members", async () => {
  using world = await DaemonWorld.of(2);
  const { hosts, writes } = await startHosts(world);
  const role = (calendar) => ({
    timer: timer(calendar),
    runs: { type: "service", name: "shop", repair: true, restart_after: "timer" },
  });
  const [member] = world.daemons;
  await member.addSchedule("shop", "-every 1m -max-repairing 1", role("daily"));
  await world.pass(600_000);
  writes.fill(0);
  await member.addSchedule("shop", "-every 1m -max-repairing 1", role("dialy"));
  await world.pass(600_000);
  assertEquals(writes.toSorted(), [0, 1]);
  assertMatch((await member.gcheck("status")).stdout, /undone: systemd cannot load backup.timer/);
  for (const host of hosts) {
    assertEquals([host.state.hasCompanions, listSaved(host)], [true, []]);
    assertMatch(host.linux.read(TIMER), /daily/);
  }
});

Deno.test("a schedule backs off after a rejected write", async () => {
  using world = await DaemonWorld.of(1);
  const { hosts: [host], writes } = await startHosts(world);
  await host.member.addSchedule("backup", "-every 10s", { timer: timer("dialy") });
  await world.pass(600_000);
  assertLess(writes[0], 10);
  assertMatch((await host.member.gcheck("history")).stdout, /systemd cannot load backup.timer/);
  assertMatch(host.linux.read(TIMER), /daily/);
  assertEquals(host.state.hasCompanions, true);
});

for (const end of ["cancel", "crash"]) {
  Deno.test(`a write that waits for a later action leaves no saved file after a ${end}`, async () => {
    using world = await DaemonWorld.of(1);
    const { hosts: [host] } = await startHosts(world);
    const { member, linux } = host;
    const slow = { type: "command", command: "false", action: "sleep 60", depends_on: "timer" };
    const sent = await member.gcheck("check role.json -nodes n0 -no-wait", {
      file: { timer: timer("dialy"), slow },
    });
    await world.pass(10_000);
    assertMatch(linux.read(TIMER), /dialy/);
    if (end === "cancel") await member.gcheck(`cancel ${/\w{26}/.exec(sent.stdout + sent.stderr)}`);
    else {
      member.kill();
      await member.start();
    }
    await world.pass(60_000);
    assertMatch(linux.read(TIMER), end === "cancel" ? /daily/ : /dialy/);
    assertEquals(listSaved(host), []);
  });
}
