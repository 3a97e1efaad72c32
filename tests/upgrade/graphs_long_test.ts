/** The graphs of a check beside a member of the last release, and over a downgrade. */
import { assert, assertEquals } from "@std/assert";
import { freePort } from "../support/free_port.ts";
import { eventually } from "../support/process.ts";
import { PATIENCE_MS } from "../support/cluster.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, testLastRelease } from "./programs.ts";

testLastRelease("graphs work beside %s, and outlast a downgrade to it", async (release) => {
  await using fleet = await Fleet.create(release);
  const addresses = { old: `127.0.0.1:${freePort()}`, new: `127.0.0.1:${freePort()}` };
  await fleet.add("old", release, {}, [`-http=${addresses.old}`]);
  await fleet.add("new", CURRENT, {}, [`-http=${addresses.new}`]);
  await fleet.converged();
  const print = (number: number) => Deno.writeTextFileSync(fleet.path("number"), `${number}`);
  print(1);
  const command = `cat ${fleet.path("number")}`;
  const file = fleet.file("queue", { queue: { type: "command", command, value: "<9" } });
  await fleet.change("old", `schedule add base ${file} -every=1s`);
  await fleet.json("new", ["token", "create", "wall", "-role=view", `-out=${fleet.path("wall")}`]);
  const headers = { authorization: `Bearer ${Deno.readTextFileSync(fleet.path("wall")).trim()}` };
  const get = async (name: string, path: string) =>
    await (await fetch(`http://${addresses[name]}/api/v1/${path}`, { headers })).json();
  const expectLines = (name: string, expected: Record<string, number[]>, query = "") =>
    eventually(async () => {
      const record = await get(name, `graphs?schedule=base&check=queue${query}`);
      const lines = record.graphs[0].lines.map((
        { node, segments },
      ) => [node, [...new Set(segments.flatMap(({ values }) => values))]]);
      assertEquals(Object.fromEntries(lines), expected);
      return record;
    }, { timeoutMs: PATIENCE_MS });

  await expectLines("old", { new: [1], old: [1] });
  const { not_stored } = await expectLines("new", { new: [1], old: [1] }, "&period=month");
  assertEquals(not_stored ?? [], []);
  fleet.assertAllRead();

  await fleet.node("new").leave();
  print(2);
  await fleet.restart("new", release);
  await expectLines("new", { new: [1, 2], old: [1, 2] });
  await fleet.node("new").leave();
  print(3);
  await fleet.restart("new", CURRENT);
  await expectLines("old", { new: [1, 2, 3], old: [1, 2, 3] });
  assert(fleet.node("new").events.all.every(({ event }) => !event.startsWith("graphs_")));
});
