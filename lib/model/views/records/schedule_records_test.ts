import { assertMatch } from "@std/assert";
import { stageNotes } from "./schedule_records.ts";

Deno.test("the note on a stage names its members, or says that it has none", () => {
  const describe = (nodes) => stageNotes({ name: "shop", stage: { nodes } })[0];
  assertMatch(describe(["web-1"]), /^a new version of shop runs only on web-1: if/);
  assertMatch(describe([]), /^a new version of shop is assigned to no member, as during a/);
});
