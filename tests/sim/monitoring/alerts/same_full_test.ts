/** `same`: a check fails on the members that differ from the majority. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { DaemonWorld, notifying } from "../../simulator/daemons.ts";

const MINUTE = 60_000;
const PATH = "/etc/app.conf";

/** A member for each letter, which is the content of its file. */
async function fleet(letters, fields = {}, flags = "-every 10s") {
  const world = await DaemonWorld.of(letters.length, { settings: notifying() });
  const [n0] = world.daemons;
  const write = (index, text) => world.daemons[index].machine.files.set(PATH, text);
  [...letters].forEach((text, index) => write(index, text));
  const checks = { conf: { type: "file_exists", path: PATH, same: true, ...fields } };
  await n0.addSchedule("drift", flags, checks);
  const told = async (ms = MINUTE) => {
    await world.pass(ms);
    return world.web.notifications.splice(0).flatMap(({ alerts }) => alerts)
      .filter(({ kind }) => kind === "check")
      .map(({ state, reasons }) => [state, ...reasons.flatMap(({ nodes }) => nodes)].join(" "));
  };
  const failing = async (flags = "") => {
    const { nodes } = JSON.parse((await n0.gcheck(`status -output json ${flags}`.trim())).stdout);
    return Object.fromEntries(
      nodes.flatMap(({ node, results }) =>
        results.filter(({ status }) => status === "fail").map(({ reason }) => [node, reason])
      ),
    );
  };
  return Object.assign(world, { n0, write, told, failing });
}

Deno.test("a difference without a majority has begun with the last change", async () => {
  using world = await fleet("aa");
  await world.told(10 * MINUTE);
  const changedAtMs = world.n0.host.clock.wallMs();
  world.write(1, "b");
  await world.pass(MINUTE);
  const { members } = await world.n0.status();
  const starts = members.map(({ runs }) => runs[0].checks[0].sinceMs);
  starts.push(Date.parse(world.web.notifications[0].alerts[0].started_at));
  assertEquals(starts.map((ms) => ms >= changedAtMs - 1_000), [true, true, true]);
});

Deno.test("the odd member fails and alerts, without a repair, until it is like the others", async () => {
  using world = await fleet("aaa", { action: "repair conf" });
  assertEquals([await world.told(), await world.failing()], [[], {}]);
  world.write(2, "b");
  assertEquals(await world.told(), ["firing n2"]);
  const odd = { n2: "content differs from that on 2 of 3 members, such as n0" };
  assertEquals([await world.failing(), await world.failing("-nodes n2")], [odd, odd]);
  const { status, stdout } = await world.n0.gcheck("status -nodes n2 -v");
  assertEquals(status, 1);
  assertStringIncludes(stdout, odd.n2);
  assertEquals(world.repairs, []);
  assertEquals(world.daemons[2].daemon.fleet.own().runs[0].counts.pass, 1);
  const { members } = await world.n0.status();
  assertEquals(members.flatMap(({ runs }) => runs.flatMap((run) => run.compared ?? [])), []);
  await world.n0.addSchedule("drift", "-every 11s", {
    conf: { type: "file_exists", path: PATH, same: true },
  });
  assertEquals(await world.told(), []);
  world.write(2, "a");
  assertEquals([await world.told(), await world.failing()], [["resolved"], {}]);
});

Deno.test("a difference ends when the others follow", async () => {
  using world = await fleet("aab");
  assertEquals(await world.told(), ["firing n2"]);
  world.write(0, "b");
  world.write(1, "b");
  assertEquals(await world.told(), ["resolved"]);
});

Deno.test("without a majority all fail, and a tag divides the members", async () => {
  using world = await fleet("aabb", { same: "zone" });
  assertEquals(await world.told(), ["firing n0 n1 n2 n3"]);
  assertEquals(
    (await world.failing()).n0,
    "no content has a majority of the members without the tag zone: n0, n1 | n2, n3",
  );
  await world.n0.gcheck("tags set zone=b -nodes n2,n3");
  assertEquals([await world.told(), await world.failing()], [["resolved"], {}]);
});

const ABSENCES = {
  "is shut down": (member) => member.shutDown(),
  "crashes": (member) => member.kill(),
  "is changed in maintenance": async (member, world) => {
    await world.n0.gcheck(`maintenance start -for 1h -nodes ${member.name} -comment disk`);
    await world.pass(2_000);
    member.machine.files.set(PATH, "b");
  },
  "lacks the file in maintenance": async (member, world) => {
    await world.n0.gcheck(`maintenance start -for 1h -nodes ${member.name} -comment disk`);
    await world.pass(2_000);
    member.machine.files.delete(PATH);
  },
};

for (const [what, leave] of Object.entries(ABSENCES)) {
  Deno.test(`a member that ${what} pages no right one, and ends no alert`, async () => {
    using world = await fleet("aab");
    assertEquals(await world.told(), ["firing n2"]);
    await leave(world.daemons[1], world);
    assertEquals(await world.told(3 * MINUTE), []);
    const { n0, n2 } = await world.failing();
    assertEquals([n0, n2], [undefined, "content differs from that on 2 of 3 members, such as n0"]);
  });
}

Deno.test("the maintenance of one member hides no change of another", async () => {
  using world = await fleet("aaaa");
  await world.n0.gcheck("maintenance start -for 1h -nodes n3 -comment disk");
  await world.told();
  world.write(1, "b");
  assertEquals(await world.told(), ["firing n1"]);
});

Deno.test("the alert of the odd member outlasts a restart of all the others", async () => {
  using world = await fleet("baa");
  assertEquals(await world.told(), ["firing n0"]);
  for (const member of world.daemons.slice(1)) await member.shutDown();
  assertEquals(await world.told(), []);
  for (const member of world.daemons.slice(1)) await member.start();
  assertEquals(await world.told(3 * MINUTE), []);
});

Deno.test("members that were down during a change page nobody until they are back", async () => {
  using world = await fleet("aaaaa");
  await world.told();
  for (const member of world.daemons.slice(3)) await member.shutDown();
  world.daemons[2].kill();
  await world.told();
  for (const index of [0, 1]) world.write(index, "b");
  assertEquals(await world.told(3 * MINUTE), []);
  await world.daemons[2].start();
  assertEquals(await world.told(), ["firing n0 n1"]);
});

const slow = (name) => (
  { [name]: { type: "file_exists", path: `/checks/${name}`, action: `repair ${name}` } }
);

for (const flags of ["-drain 5s", "-max-repairing 1", ""]) {
  for (const changed of [4, 3]) {
    Deno.test(`a job ${flags} that changes ${changed} of 4 alerts only of what it leaves`, async () => {
      using world = await fleet("aaaa");
      for (const [index, daemon] of world.daemons.entries()) {
        daemon.break("new");
        daemon.machine.repairMs = () => flags ? MINUTE : (index + 1) * MINUTE;
        daemon.machine.onRepaired = () => index < changed && world.write(index, "b");
      }
      await world.n0.addSchedule("patch", `-job -cron @weekly ${flags}`.trim(), slow("new"));
      await world.told();
      await world.n0.gcheck("schedule run patch");
      assertEquals(await world.told(4 * MINUTE - 5_000), []);
      assertEquals(await world.told(3 * MINUTE), changed === 4 ? [] : ["firing n3"]);
    });
  }
}

Deno.test("a job that always has work hides no difference", async () => {
  using world = await fleet("aaa");
  for (const daemon of world.daemons) {
    daemon.machine.repairMs = () => 40_000;
    daemon.machine.onRepaired = () =>
      world.network.schedule.after(5_000, () => daemon.break("dump"));
    daemon.break("dump");
  }
  await world.n0.addSchedule("backup", "-job -every 1m -max-repairs 1000", slow("dump"));
  await world.told(3 * MINUTE);
  world.write(2, "b");
  assertEquals(await world.told(5 * MINUTE), ["firing n2"]);
  assert(world.repairs.length > 15);
});

Deno.test("a comparison by run has failed for every later reader", async () => {
  using world = await DaemonWorld.of(3);
  for (const [index, { machine }] of world.daemons.entries()) {
    const output = index === 2 ? "odd\n" : "usual\n";
    machine.runShell = (_, { environment, onOutput }) => {
      onOutput(new TextEncoder().encode(output), "stdout");
      const errors = { output: `${environment.GOSSIPCHECK_COMMAND_ID}\n`, droppedBytes: 0 };
      return Promise.resolve({ end: { type: "exited", code: 0 }, output, droppedBytes: 0, errors });
    };
  }
  const [n0, n1] = world.daemons;
  const sent = await n0.gcheck("run -same -output json -expires 1m version");
  const { batch } = JSON.parse(sent.stdout);
  const read = async (member, line) => JSON.parse((await member.gcheck(line)).stdout);
  const expectFailed = async (member) => {
    const statuses = [];
    for (const flags of ["", "-nodes n2", "-nodes n1"]) {
      statuses.push((await member.gcheck(`results ${batch} ${flags}`.trim())).status);
    }
    assertEquals([sent.status, ...statuses], [1, 1, 1, 0]);
  };
  for (const member of [n0, n1]) {
    await expectFailed(member);
    assertEquals((await read(member, "results -output json")).batches[0].verdict, "fail");
    assertMatch((await member.gcheck("history")).stdout, /fail.*version/);
  }
  assertStringIncludes((await n0.gcheck(`run -failed-of ${batch} true`)).stderr, "target (1): n2");
  await world.pass(10 * MINUTE);
  await expectFailed(n0);
});

Deno.test("one odd run raises no alert, and a value that never rests does", async () => {
  using world = await fleet("aaa", {}, "-every 10s -alert-after 3");
  await world.told();
  world.write(1, "b");
  await world.pass(10_000);
  world.write(1, "a");
  assertEquals(await world.told(), []);
  for (let step = 0; step < 12; step++) {
    world.write(1, `${step}`);
    await world.pass(5_000);
  }
  assertEquals((await world.told(0))[0], "firing n1");
});

Deno.test("a change that reaches all within one interval raises no alert", async () => {
  using world = await fleet("aaaaa", {}, "-every 1m -alert-after 1");
  await world.told(3 * MINUTE);
  for (const index of world.daemons.keys()) world.write(index, "b");
  assertEquals(await world.told(5 * MINUTE), []);
});

for (const stages of [4, 3]) {
  Deno.test(`a slow roll-out to ${stages} of 4 members alerts only of what it leaves`, async () => {
    using world = await fleet("aaaa");
    await world.told();
    for (const [index, daemon] of world.daemons.entries()) {
      daemon.break("new");
      daemon.machine.repairMs = () => 2 * MINUTE;
      daemon.machine.onRepaired = () => index < stages && world.write(index, "b");
    }
    const file = { new: { type: "file_exists", path: "/checks/new", action: "repair new" } };
    await world.n0.gcheck("check -file c.json -batch-size 1 -no-wait", { file });
    assertEquals(await world.told(8 * MINUTE), []);
    assertEquals(await world.told(3 * MINUTE), stages === 4 ? [] : ["firing n3"]);
  });
}

Deno.test("a difference can be accepted, and stops no stage of its schedule", async () => {
  using world = await fleet("aab", {}, "-every 10s -batch-size 1");
  assertEquals(await world.told(), ["firing n2"]);
  await world.n0.gcheck("accept drift/conf -for 1h -nodes n2 -comment canary");
  assertEquals([await world.told(), await world.failing()], [["resolved"], {}]);
  assertEquals((await world.n0.gcheck("status")).status, 0);
});

Deno.test("a bad value and too many checks are refused, and a batch says that it compares nothing", async () => {
  using world = await fleet("a");
  const conf = { type: "file_exists", path: PATH, same: true };
  const add = (checks) => world.n0.addSchedule("bad", "-every 10s", checks);
  await assertRejects(() => add({ conf: { ...conf, same: "zone=a" } }), Error, "the name of a tag");
  const many = Object.fromEntries(Array.from({ length: 101 }, (_, n) => [`c${n}`, conf]));
  await assertRejects(() => add(many), Error, "maximum 100");
  const { stderr } = await world.n0.gcheck("check -file c.json", { file: { conf } });
  assertStringIncludes(stderr, "only a schedule compares members");
});

Deno.test("a difference began when the majority formed, or when the member left it", async () => {
  using world = await fleet("aaaaa");
  const change = async (index, text) => {
    await world.pass(10 * MINUTE);
    world.write(index, text);
    return world.n0.host.clock.wallMs();
  };
  const lateMinutes = async (index, ms) => {
    await world.pass(5 * MINUTE);
    const { members } = await world.n0.status();
    return Math.round(Math.abs(members[index].runs[0].checks[0].sinceMs - ms) / MINUTE);
  };
  const leftMs = await change(0, "b");
  await change(0, "c");
  assertEquals(await lateMinutes(0, leftMs), 0);
  await change(1, "c");
  assertEquals(await lateMinutes(4, await change(2, "c")), 0);
});
