import { assertEquals } from "@std/assert";
import { COMMANDS as GCHECK } from "../../../../lib/cli/definitions/groups.ts";
import { seeds } from "../../../support/seeds.ts";
import { COMMANDS, UNRELATED } from "./commands.ts";
import { crossed } from "./main.ts";

Deno.test("the operator of the crossed simulation forgets no command of gcheck", () => {
  const all = Object.entries(GCHECK).flatMap(([name, { steps, flags }]) =>
    steps
      ? Object.entries(steps).map(([step, { flags = {} }]) => ({ name: `${name} ${step}`, flags }))
      : [{ name, flags }]
  );
  const drawn = new Set(Object.keys(COMMANDS).map((name) => name.split(" -")[0]));
  const hint =
    "add each command to COMMANDS or UNRELATED in tests/sim/operations/crossed/commands.ts";
  assertEquals([...drawn, ...UNRELATED].sort(), all.map(({ name }) => name).sort(), hint);
  const draining = all.filter(({ name, flags }) => "drain" in flags && !UNRELATED.includes(name))
    .map(({ name }) => `${name} -drain`);
  assertEquals(draining.filter((name) => !(name in COMMANDS)), [], hint);
});

Deno.test("no alert is lost or untrue while commands and faults cross", async (t) => {
  for (const seed of seeds(5)) await t.step(`seed ${seed}`, async () => void await crossed(seed));
});
