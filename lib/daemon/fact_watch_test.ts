import { assertEquals } from "@std/assert";
import { FakeHost } from "../../tests/support/fakes/fake_host.ts";
import { VirtualTime } from "../../tests/support/fakes/virtual_time.ts";
import { HostError } from "../base/errors.ts";
import type { Inspection } from "../base/platform/host.ts";
import { FactWatch } from "./fact_watch.ts";

/** A watch on a host that prints what the test says. */
const DEBIAN = { os: "debian", os_family: "debian" };

function watchOn(inspect: () => Promise<Inspection>) {
  const time = new VirtualTime();
  const logged: string[] = [];
  const log = { write: (_level: unknown, event: string) => void logged.push(event) };
  const watch = new FactWatch({ host: { inspect }, timers: time, log });
  const changes: Record<string, string>[] = [];
  watch.onChange((facts) => changes.push(Object.fromEntries(facts)));
  return { time, watch, changes, logged };
}

Deno.test("facts that change are noticed within an hour, once", async () => {
  const host = new FakeHost();
  host.inspections.set("", "os=debian\nos_version=12");
  const { time, watch, changes } = watchOn(() => host.inspect(""));
  await watch.known;
  assertEquals(Object.fromEntries(watch.facts), {
    ...DEBIAN,
    os_version: "12",
    os_major_version: "12",
  });
  host.inspections.set("", "os=debian\nos_version=13");
  await time.pass(3_599_999);
  assertEquals(changes.length, 1);
  await time.pass(1);
  assertEquals(changes.at(-1), { ...DEBIAN, os_version: "13", os_major_version: "13" });
  await time.pass(2 * 3_600_000);
  assertEquals(changes.length, 2);
  watch.close();
  host.inspections.set("", "os=debian\nos_version=14");
  await time.pass(3 * 3_600_000);
  assertEquals(changes.length, 2);
});

Deno.test("a host that is slow or does not answer holds up no start, and is asked again", async () => {
  const late = Promise.withResolvers<Inspection>();
  const answers = [late.promise, Promise.resolve({ code: 0, output: "os=debian" })];
  const refused = () => Promise.reject<Inspection>(new HostError("no shell"));
  const { time, watch, changes, logged } = watchOn(() => answers.shift() ?? refused());
  const started = watch.known;
  await time.pass(3_000);
  await started;
  assertEquals([watch.facts.size, logged], [0, []]);
  late.reject(new HostError("timed out"));
  await time.pass(60_000);
  assertEquals([changes, logged], [[DEBIAN], ["facts_unknown"]]);
  await time.pass(24 * 3_600_000);
  assertEquals([changes, logged], [[DEBIAN], ["facts_unknown"]]);
});
