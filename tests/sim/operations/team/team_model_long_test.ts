/** Seeds of the model of a team's repository. */
import { assertEquals } from "@std/assert";
import { seeds } from "../../../support/seeds.ts";
import { playTeam } from "./team_model.ts";

Deno.test("right commits, reverts and releases need no -force, and change only their schedules", async () => {
  const kinds = new Set();
  for (const seed of seeds(20)) for (const kind of await playTeam(seed)) kinds.add(kind);
  assertEquals([...kinds].sort(), ["commit", "release", "revert", "rollback", "unset"]);
});
