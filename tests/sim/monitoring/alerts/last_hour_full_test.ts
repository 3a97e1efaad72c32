/** The copy of a member's last hour, over more than an hour. */
import { assert, assertEquals } from "@std/assert";
import { KEEP } from "../../../../lib/monitoring/collectors/last_hour/methods.ts";
import { HOST, measuring } from "./measuring_world.ts";

const MINUTE = 60_000;

Deno.test("a copy has the last hour, is at most 90 s behind, and costs at most two calls a minute", async () => {
  using world = await measuring(4, HOST, "30s");
  const [n0, n1] = world.daemons;
  const calls = n1.watchCalls();
  await world.pass(100 * MINUTE);
  const sent = calls.filter((method) => method === KEEP.name).length;
  assert(sent >= 100 && sent <= 200, `${sent} calls`);
  n1.cutPower();
  const diedAtMs = n0.host.clock.wallMs();
  const { segments } = (await world.get("members/n1/graphs")).graphs[0].lines[0];
  const ages = segments[0].times_ms.map((atMs) => diedAtMs - atMs);
  assertEquals([segments.length, new Set(ages).size], [1, ages.length]);
  assert(
    ages[0] >= 60 * MINUTE && ages[0] < 93 * MINUTE && ages.at(-1) < 90_000 + 30_000,
    `${ages}`,
  );
});
