import { assertEquals } from "@std/assert";
import { VirtualTime } from "../../../../tests/support/fakes/virtual_time.ts";
import { listDependents } from "../../probes/unit_relations.ts";
import { sortForRestart, Units } from "./units.ts";

Deno.test("what has stopped with the restart of a socket runs again", async () => {
  const properties = {
    "shop.socket": "Triggers=shop.service",
    "shop.service":
      "TriggeredBy=shop.socket\nRequiredBy=worker.service backup.service idle.service",
    "backup.service": "TriggeredBy=backup.timer",
  };
  const down = new Set(["idle.service"]);
  const show = (unit) =>
    `Id=${unit}\nLoadState=loaded\nActiveState=${down.has(unit) ? "inactive" : "active"}\n` +
    `${properties[unit] ?? "Wants="}\n`;
  const inspect = (_, { args }) => Promise.resolve({ code: 0, output: args.map(show).join("\n") });
  const units = new Units({ host: { inspect }, timers: new VirtualTime() });
  const commands = [];
  const run = (command, unit) => {
    commands.push(`${command} ${unit}`);
    if (command === "restart") {
      for (const it of ["shop", "worker", "backup"]) down.add(`${it}.service`);
    }
    return Promise.resolve();
  };
  const dependents = await units.ask((context) => listDependents("shop.socket", context));
  const [socket] = sortForRestart([
    { unit: "shop.service" },
    { unit: "shop.socket", verb: "restart", dependents },
  ]);
  await units.restart(socket, run);
  await units.startDependents([socket], run);
  assertEquals(commands, [
    "restart shop.socket",
    "start shop.service",
    "start worker.service",
  ]);
});
