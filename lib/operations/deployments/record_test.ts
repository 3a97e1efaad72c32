import { assertEquals } from "@std/assert";
import { listRolledBack, promotesSecret } from "./record.ts";

const steps = Object.entries({ base: [], db: ["key"], cache: [], app: ["key"], lb: [] })
  .map(([schedule, secrets]) => ({ schedule, secrets }));

Deno.test("an abort takes along the steps that have not passed, and those that share a new secret", () => {
  const rows = [
    [{ turn: 4, from: 4 }, "lb", true],
    [{ turn: 4, from: 3 }, "db app lb", false],
    [{ turn: 2, from: 4 }, "db cache app lb", false],
  ];
  for (const [{ turn, from }, names, keepsSecret] of rows) {
    const rolledBack = listRolledBack({ steps, turn, rolledBack: [] }, from);
    assertEquals(rolledBack.join(" "), names);
    assertEquals(promotesSecret({ state: "aborted", steps, rolledBack }, "key"), keepsSecret);
  }
});
