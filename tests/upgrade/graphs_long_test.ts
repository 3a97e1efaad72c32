/** The graphs of a check beside a member of the last release. */
import { assertEquals } from "@std/assert";
import { freePort } from "../support/free_port.ts";
import { eventually } from "../support/process.ts";
import { PATIENCE_MS } from "../support/cluster.ts";
import { Fleet } from "./fleet.ts";
import { CURRENT, testLastRelease } from "./programs.ts";

testLastRelease("a member of %s has its line in a graph", async (release) => {
  await using fleet = await Fleet.create(release);
  const address = `127.0.0.1:${freePort()}`;
  await fleet.add("old", release);
  await fleet.add("new", CURRENT, {}, [`-http=${address}`]);
  await fleet.converged();
  const file = fleet.file("queue", { queue: { type: "command", command: "echo 7", value: "<9" } });
  await fleet.change("old", `schedule add base ${file} -every=1s`);
  await fleet.json("new", ["token", "create", "wall", "-role=view", `-out=${fleet.path("wall")}`]);
  const headers = { authorization: `Bearer ${Deno.readTextFileSync(fleet.path("wall")).trim()}` };
  const url = `http://${address}/api/v1/graphs?schedule=base&check=queue`;
  await eventually(async () => {
    const { nodes, too_old, unanswered } = await (await fetch(url, { headers })).json();
    assertEquals([nodes, too_old, unanswered], [["new", "old"], [], []]);
  }, { timeoutMs: PATIENCE_MS });
});
