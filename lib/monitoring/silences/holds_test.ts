import { assertEquals } from "@std/assert";
import { findHold, RECHECK_MS, SenderHolds } from "./holds.ts";

const DOWN = { node: "a", severity: "critical" };
const DISK = { ...DOWN, schedule: "base", check: "disk" };
const WARNING = { ...DISK, severity: "warning" };
const CHANGING = { drain: { isChanging: true } };

Deno.test("a hold applies to each incident by itself", () => {
  const ack = { kind: "ack", nodes: ["a"] };
  const ackOfWarning = { kind: "ack", problems: [{ ...WARNING, nodes: ["a"] }] };
  const ended = { id: "1", hasEnded: true };
  const rows = [
    [[], undefined, DISK, undefined],
    [[{ nodes: ["a"] }], undefined, DISK, "alerts"],
    [[{ nodes: ["a"] }], undefined, DOWN, "alerts"],
    [[{ nodes: ["b"], kind: "maintenance" }], {}, DISK, undefined],
    [[{ target: "role=db", matched: ["b"] }], {}, DISK, undefined],
    [[{ check: "d*" }], {}, DISK, "alerts"],
    [[{ check: "motd" }], {}, DISK, undefined],
    [[{ schedule: "*" }], {}, DOWN, undefined],
    [[{ hold: "repairs" }], {}, DISK, undefined],
    [[{ nextAtMs: 1 }], {}, DISK, undefined],
    [[ack], {}, DISK, "reminders"],
    [[ack, { kind: "accept" }], {}, DISK, "alerts"],
    [[ackOfWarning], {}, WARNING, "reminders"],
    [[ackOfWarning], {}, DISK, undefined],
    [[], CHANGING, DISK, "alerts"],
    [[], CHANGING, DOWN, undefined],
    [[], { drain: { isChanging: false, failure: "it broke" } }, DISK, undefined],
    [[ended], { heldBy: ["1"] }, DISK, "alerts"],
    [[ended], { heldBy: ["1"] }, DOWN, undefined],
    [[ended], { heldBy: ["2"] }, DISK, undefined],
    [[ended], {}, DISK, undefined],
    [[{ ...ended, check: "motd" }], { heldBy: ["1"] }, DISK, undefined],
    [[], { heldBy: ["1"] }, DISK, undefined],
  ];
  for (const row of rows) assertEquals(findHold(...row.slice(0, 3)), row[3], JSON.stringify(row));
});

Deno.test("a member that never reports after its hold is held only for a bounded time", () => {
  const rows = [
    ["a removed silence", "1", { silences: [{ id: "1" }] }, {}],
    ["a window", "1", { silences: [{ id: "1" }] }, { silences: [{ id: "1", nextAtMs: 9 }] }],
    ["a drain", "drain", { changing: ["a", "b"] }, { changing: ["b"] }],
  ];
  for (const [what, id, during, after] of rows) {
    let [nowMs, state] = [0, during];
    const holds = new SenderHolds({
      silences: { list: () => state.silences ?? [] },
      drains: { changing: () => state.changing ?? [] },
      clock: { nowMs: () => nowMs },
    });
    holds.list();
    state = after;
    const heldAt = (ms: number, member: object) => {
      nowMs = ms;
      return findHold(holds.list(), member, DISK);
    };
    const silent = { heldBy: [id] };
    assertEquals(
      [
        heldAt(1, silent),
        heldAt(2, {}),
        heldAt(RECHECK_MS, silent),
        heldAt(RECHECK_MS + 1, silent),
      ],
      ["alerts", undefined, "alerts", undefined],
      what,
    );
  }
});
