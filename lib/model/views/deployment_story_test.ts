import { assertEquals } from "@std/assert";
import { selectNoteworthy } from "./deployment_story.ts";

Deno.test("a failure is news for a day or until the next deployment, and an unfinished one until it ends", () => {
  const make = (outcome, schedule, state) => (
    { outcome, started_at: new Date(0).toISOString(), schedules: [{ schedule, state }] }
  );
  const all = [
    make("aborted", "app", "skipped"),
    make("deployed", "db", "deployed"),
    make("aborted", "app", "rolled_back"),
    make("aborted", "db", "rolled_back"),
    make("abandoned", "proxy", "staged"),
  ];
  assertEquals(selectNoteworthy(all, 1_000), [all[2], all[4]]);
  assertEquals(selectNoteworthy(all, 25 * 3_600_000), [all[4]]);
});
