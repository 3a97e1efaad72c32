import { assertEquals, assertThrows } from "@std/assert";
import { UsageError } from "../../base/errors.ts";
import { fromTimeMs, parseFrom, parseSince, sinceTimeMs } from "./since.ts";

Deno.test("a start at a time of day is the next one, in the local zone or at its offset", () => {
  for (
    const [text, now, expected] of [
      ["22:00", "2025-01-31T14:00", "2025-01-31T22:00"],
      ["3:30", "2025-01-31T14:00", "2025-02-01T03:30"],
      ["22:00", "2025-01-31T22:00:59", "2025-01-31T22:00:59"],
      ["22:00", "2025-01-31T22:01", "2025-02-01T22:00"],
      ["22:00Z", "2025-01-31T14:00Z", "2025-01-31T22:00Z"],
      ["22:00-08:00", "2025-02-01T01:00Z", "2025-01-31T22:00-08:00"],
      ["01:00+13:00", "2025-01-31T23:00Z", "2025-02-02T01:00+13:00"],
    ] as const
  ) assertEquals(fromTimeMs(parseFrom(text), Date.parse(now)), Date.parse(expected), text);
});

Deno.test("a start that is no time of day is refused", () => {
  for (const text of ["24:00", "22:60", "22", "22:0", "10pm", "22:00+25:00", "22:00 UTC"]) {
    assertThrows(() => parseFrom(text), UsageError, "a time such as 22:00");
  }
});

Deno.test("today and yesterday begin at local midnight", () => {
  const nowMs = Date.parse("2025-03-01T14:00");
  assertEquals(
    ["today", "yesterday"].map((text) => sinceTimeMs(parseSince(text), nowMs)),
    ["2025-03-01T00:00", "2025-02-28T00:00"].map(Date.parse),
  );
});
