import { assertEquals } from "@std/assert";
import { memberColumns, progressOf } from "./columns.ts";

Deno.test("a report that is missing in the database is one without content", () => {
  const row = { state: "done", detail: null, passed: 1, report: null };
  assertEquals(progressOf(row), { state: "done", passed: true, report: new Uint8Array(0) });
});

Deno.test("a provisional report is one also after a restart", () => {
  const report = Uint8Array.of(1);
  for (const part of [{}, { provisional: true }]) {
    const progress = { state: "done", passed: false, report, ...part } as const;
    const [state = null, detail = null, passed = null, bytes = null] = memberColumns(progress);
    assertEquals(progressOf({ state, detail, passed, report: bytes }), progress);
  }
});
