import { assertEquals } from "@std/assert";
import { encodeSilence } from "../../monitoring/silences/entry.ts";
import { MaintenanceEnds } from "./maintenance_ends.ts";

const MEMBERS = [["a", "0.15.0"], ["b", "0.15.0"], ["c", "0.14.0"]].map(([name, version]) => (
  { name, version, tags: {}, runsGossipcheck: true, self: name === "a" }
));

/** Ends the maintenance of `a`, the last member in it. Returns the members of the ends that are written. */
async function endLast(nodes) {
  const times = { createdAtMs: 1, endsAtMs: 2 };
  const stored = { kind: "maintenance", nodes, ...times, author: "ada", comment: "" };
  const ends = [];
  const api = {
    silences: () => [{ ...stored, id: "0000000a", nodes: ["a"] }],
    narrowedSilences: () => [],
    status: () => ({ members: [] }),
    entry: () => ({ entry: { value: encodeSilence(stored) } }),
  };
  const writer = { addSilence: (end) => ends.push(end.nodes), settleSilence: () => ({}) };
  const random = { bytes: (count) => new Uint8Array(count) };
  await new MaintenanceEnds({ api, writer, random }, MEMBERS).end({ nodes: ["a"] });
  return ends;
}

Deno.test("beside an old member, the last to leave a shared maintenance also leaves a late copy", async () => {
  for (const nodes of [["*"], ["a", "b"]]) assertEquals(await endLast(nodes), [["a"]]);
  assertEquals(await endLast(["a"]), []);
});
