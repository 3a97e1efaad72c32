/** What the origin shows of the members of a batch: their phases, and who has run it, on the shipped daemons. */
import { assertEquals, assertMatch } from "@std/assert";
import { check, DaemonWorld, repaired } from "../../simulator/daemons.ts";

Deno.test("any member shows the phases of a roll-out, each while it lasts", async () => {
  using world = await DaemonWorld.of(3);
  const [n0, n1, n2] = world.daemons;
  await n0.addSchedule("web", "-every 24h", check("nginx"));
  n1.break("patch");
  n1.machine.repairMs = () => 10_000;
  n1.machine.onRepaired = () => {
    n1.break("nginx");
    world.network.schedule.after(10_000, () => n1.fix("nginx"));
  };
  await world.pass(5_000);
  const sent = await n0.gcheck("-drain 10s -healthy web -nodes n1 -no-wait -file c.json check", {
    file: repaired("patch"),
  });
  const [id] = /\b[0-9A-Z]{26}\b/.exec(sent.stdout)!;
  const seen = new Set();
  for (let state; state !== "done" && seen.size < 9;) {
    await world.pass(3_000);
    const [member] = JSON.parse((await n2.gcheck(`results ${id} -output json`)).stdout).nodes;
    if (!member.phase) state = member.state;
    seen.add(member.phase ?? state);
    if (member.phase !== "draining") continue;
    assertMatch((await n0.gcheck(`results ${id}`)).stdout, /^not answered, running \(1\): n1$/m);
  }
  assertEquals([...seen], ["draining", "changing", "verifying", "returning", "done"]);
});

Deno.test("the history of any member names those on which a command ran, and its target", async () => {
  using world = await DaemonWorld.of(3);
  const [n0, , n2] = world.daemons;
  const { stdout } = await n0.gcheck("-nodes n1,n2 -limit 1 -output json run true");
  const [{ node }] = JSON.parse(stdout).nodes;
  await world.pass(5_000);
  for (const each of [n0, n2]) {
    const row = new RegExp(` ${node} \\(target: n1, n2\\) +\\w{26} .* through n0$`, "m");
    assertMatch((await each.gcheck("history")).stdout, row);
  }
});
