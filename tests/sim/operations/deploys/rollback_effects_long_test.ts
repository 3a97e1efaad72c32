/** After the rollback of a deploy, systemd and the service use the restored files. */
import { assertEquals } from "@std/assert";
import { check } from "../../simulator/daemons.ts";
import { shopRole } from "../../simulator/service.ts";
import { managed, OLD, startHosts, states } from "./deploy_lab.ts";

Deno.test("systemd reloads a unit file that a rollback has restored", async () => {
  using lab = await startHosts(1);
  const { files, run, world: { daemons: [{ machine }] } } = lab;
  const path = "/srv/job.service";
  machine.folders.put(path, "old");
  const loaded = [];
  const runShell = machine.runShell.bind(machine);
  machine.runShell = (command, options) => {
    if (!command.includes("daemon-reload")) return runShell(command, options);
    loaded.push(machine.folders.text(path));
    return Promise.resolve({ end: { type: "exited", code: 0 }, output: "", droppedBytes: 0 });
  };
  files["job.json"] = { unit: managed(path, "old") };
  await run("deploy job.json -nodes n0");
  files["job.json"] = { unit: managed(path, "new"), ...check("late", { after: "unit" }) };
  const text = await run("deploy job.json", 1);
  assertEquals(loaded.at(-1), "old", text);
});

Deno.test("a rollback of a paused schedule restarts its service without waiting for a run", async () => {
  using lab = await startHosts(2);
  const { files, run, world } = lab;
  files["shop.json"] = shopRole(OLD);
  await run("deploy shop.json -nodes n* -stage-delay 0s");
  files["shop.json"] = shopRole({ a: "two", b: "one" });
  const interrupt = new AbortController();
  world.network.schedule.after(20_000, () => interrupt.abort());
  await run("deploy shop.json -stage-delay 1m", 130, {
    context: { interrupted: interrupt.signal },
  });
  assertEquals(states(lab).sort(), ["one one/one one", "two one/two one"]);
  await run("schedule pause shop");
  await run("schedule rollback shop");
  await world.pass(20_000);
  assertEquals(states(lab), ["one one/one one", "one one/one one"]);
});
