import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { check, DaemonWorld, notifying } from "../../simulator/daemons.ts";

const DB = { tags: new Map([["role", "db"]]) };

async function started() {
  const http = { hostname: "127.0.0.1", port: 3507 };
  const world = new DaemonWorld({ settings: { ...notifying({}), http } });
  for (let count = 0; count < 4; count++) await world.add(undefined, DB);
  await world.pass(5_000);
  const json = async (line: string) =>
    JSON.parse((await world.daemons[3].gcheck(`${line} -output json`)).stdout);
  return Object.assign(world, {
    json,
    /** The members in maintenance, on which all must agree. */
    inMaintenance() {
      const names = world.running.map(({ name }) => name);
      const own = world.running.filter(({ name, daemon }) =>
        daemon.silences.matches({ node: name }, "drain")
      ).map(({ name }) => name);
      for (const { daemon } of world.running) {
        assertEquals(names.filter((name) => daemon.silences.isInMaintenance(name)), own);
      }
      return own;
    },
    async history() {
      const { events } = await json("history -timeline");
      return events.filter(({ silence }) => silence)
        .map(({ change, silence }) => `${change} ${silence.kind} ${silence.subject}`).sort();
    },
  });
}

for (const scope of ["-nodes n0,n1,n2,n3", "-nodes n*", "-target role=db"]) {
  Deno.test(`members leave the maintenance of ${scope} at the same time`, async () => {
    using world = await started();
    const [n0, n1, n2] = world.daemons;
    const end = async (...orders) => {
      const ends = orders.map(([through, name]) =>
        through.gcheck(`maintenance end -nodes ${name}`)
      );
      for (const { status, stderr } of await Promise.all(ends)) {
        assertEquals([status, stderr], [0, ""]);
      }
      await world.pass(2_000);
    };
    await n0.gcheck(`maintenance start ${scope}`);
    const [{ id }] = (await world.json("silence list")).silences;
    await end([n0, "n0"], [n1, "n1"]);
    await n1.start();
    await world.pass(5_000);
    assertEquals(world.inMaintenance(), ["n2", "n3"]);
    const { silences } = await world.json("silence list");
    assertEquals(silences.map((each) => [each.id, each.nodes]), [[id, ["n2", "n3"]]]);

    await end([n2, "n2"], [n2, "n3"]);
    await world.add(undefined, DB);
    await world.pass(30_000);
    assertEquals(world.inMaintenance(), []);
    const [start, ...ends] = await world.history();
    assertMatch(start, /^added/);
    assertEquals(
      ends.map((line) => line.replace(" with role=db", "")),
      ["n0", "n1", "n2", "n3"].map((name) => `removed maintenance ${name}`),
    );
  });
}

Deno.test("two operators end one maintenance at the same time, and neither fails", async () => {
  using world = await started();
  const [n0] = world.daemons;
  await n0.gcheck("maintenance start");
  const ends = await Promise.all([1, 2].map(() => n0.gcheck("maintenance end")));
  assertEquals(ends.map(({ status }) => status), [0, 0]);
  assertEquals(await world.history(), ["added maintenance n0", "removed maintenance n0"]);

  const headers = {
    authorization: `Bearer ${n0.token.toHex()}`,
    "content-type": "application/json",
  };
  const late = await world.until(
    n0.http("/api/v1/maintenance/end", { method: "POST", headers, body: "{}" }),
    10_000,
  );
  assertEquals(await late.json(), { silences: [], warnings: ["there is no maintenance of n0"] });
});

Deno.test("the removal of a maintenance concerns only the members that are still in it", async () => {
  using world = await started();
  const [n0] = world.daemons;
  await n0.gcheck("maintenance start -nodes n1,n2");
  const { stdout } = await n0.gcheck("maintenance end -nodes n1");
  const [{ id }] = (await world.json("silence list")).silences;
  assertStringIncludes(stdout, `maintenance ${id} ended for n1`);
  await n0.gcheck(`silence remove ${id}`);
  assertEquals((await world.history()).slice(1), [
    "removed maintenance n1",
    "removed maintenance n2",
  ]);
});

Deno.test("a failure that was fixed before a member left a shared maintenance pages nobody", async () => {
  using world = await started();
  const [n0, n1] = world.daemons;
  await n0.gcheck("maintenance start -nodes n1,n2 -for 3h");
  n1.break("disk");
  await n0.addSchedule("base", "-every 1h", check("disk"));
  await n0.gcheck("schedule run base");
  await world.pass(60_000);
  n1.machine.broken.delete("disk");
  await n0.gcheck("maintenance end -nodes n1");
  await world.pass(5 * 60_000);
  assertEquals(world.web.take(), []);
});

Deno.test("no comment makes a maintenance the end of a drain", async () => {
  using world = await started();
  await world.daemons[0].gcheck(["maintenance", "start", "-for=1m", "-comment=ends a drain"]);
  await world.daemons[0].gcheck("maintenance end");
  assertEquals(await world.history(), ["added maintenance n0", "removed maintenance n0"]);
});
