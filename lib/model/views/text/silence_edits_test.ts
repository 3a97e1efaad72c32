import { assertEquals } from "@std/assert";
import { findSilenceEdit } from "../author.ts";
import { describeSilenceEdit, spanFrom } from "./silence_edits.ts";
import { summarizeSilence } from "./silences.ts";

const HOUR = 3_600_000;
const windows = { cron: "0 3 * * 0", zone: "UTC", durationMs: 2 * HOUR };

Deno.test("the edit of a silence is described from its data", () => {
  for (
    const [fields, expected] of [
      [{ nodes: ["*"] }, "all members for 1h"],
      [{ nodes: ["a"], hold: "alerts" }, "only alerts on a for 1h"],
      [{ nodes: ["a"], hold: "repairs", schedule: "web" }, "only repairs of web/* on a for 1h"],
      [{ target: "role=db", check: "disk" }, "*/disk on role=db for 1h"],
      [{ kind: "maintenance", nodes: ["*"] }, "all members for 1h"],
      [{ kind: "maintenance", nodes: ["a"], nextAtMs: HOUR / 2 }, "a in 30m, for 30m"],
      [
        { kind: "maintenance", nodes: ["a"], windows, nextAtMs: HOUR, untilMs: 3 * HOUR },
        'a for 2h at "0 3 * * 0" (UTC), next in 1h, for 2h',
      ],
      [{ kind: "ack", nodes: ["a"], schedule: "web" }, "web/* on a until it is resolved"],
      [
        { kind: "accept", nodes: ["*"], schedule: "web", check: "x" },
        "web/x on all members for 1h",
      ],
    ]
  ) {
    const info = { id: "1", createdAtMs: 0, endsAtMs: HOUR, author: "", comment: "", ...fields };
    const silence = summarizeSilence(info);
    const format = spanFrom(0, "", { isPast: true });
    const text = describeSilenceEdit(silence, { change: "added", comment: "why" }, format);
    assertEquals([silence.kind, text], [fields.kind ?? "silence", `${expected}: why`]);
  }
});

Deno.test("a stored edit without data shows its text", () => {
  const silence = findSilenceEdit({ kind: "silence", detail: "holds alerts on a" });
  assertEquals(
    describeSilenceEdit(silence, { change: "added" }, spanFrom(0, "")),
    "holds alerts on a",
  );
});
