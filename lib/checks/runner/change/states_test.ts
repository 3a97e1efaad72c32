import { assertEquals } from "@std/assert";
import { hasCrashedSince, listRollbackRestarts, nextChange } from "./states.ts";

const BEFORE = { unit: "shop.service", verb: "restart", invocation: "a", changedAt: "1" };
const OPEN = { id: "c", state: "open", services: [BEFORE], restarts: [], boot: "b1" };
const RUNNING = { state: "running", invocation: "a", changedAt: "1", restarts: 0 };

Deno.test("a rollback restarts the services that may have read the new files, and no others", () => {
  const told = (verb) => ({ restarts: [{ ...BEFORE, verb }] });
  const rows = [
    ["untouched", {}, {}, false],
    ["restarted by somebody else", {}, { invocation: "b" }, true],
    ["reloaded by somebody else", {}, { changedAt: "2" }, true],
    ["restarted by the change", told("restart"), { invocation: "b" }, true],
    ["reloaded by the change", told("reload"), {}, true],
    ["systemd has refused the restart", told("restart"), {}, false],
    ["dead after its restart", told("restart"), { state: "crashed" }, true],
    ["crashed meanwhile", {}, { state: "crashed" }, true],
    ["stopped by hand", {}, { state: "stopped", invocation: undefined }, false],
    ["down before, and still", { services: [{ ...BEFORE, wasDown: true }] }, { state: "crashed" }],
    ["down after a boot", { boot: "b0" }, { state: "stopped", invocation: undefined }, true],
  ];
  for (const [name, record, now, isDue = false] of rows) {
    const units = new Map([[BEFORE.unit, { ...RUNNING, ...now }]]);
    const restarts = listRollbackRestarts({ ...OPEN, ...record }, units, "b1");
    assertEquals(restarts.length, Number(isDue), name);
  }
});

Deno.test("a rollback rearms a timer or socket whose new file systemd has refused", () => {
  for (const unit of ["shop.timer", "shop.socket", "shop.path"]) {
    const services = [{ ...BEFORE, unit }];
    const units = new Map([[unit, RUNNING]]);
    const count = (restarts) =>
      listRollbackRestarts({ ...OPEN, services, restarts, changesUnits: true }, units, "b1").length;
    assertEquals([count(services), count([])], [1, 0], unit);
  }
});

Deno.test("only an automatic restart counts as a crash", () => {
  const crashes = (now) =>
    hasCrashedSince(RUNNING, { ...RUNNING, isAwaitingRestart: false, ...now });
  assertEquals(
    [
      { invocation: "b" },
      { restarts: 4 },
      { invocation: "b", restarts: 1 },
      { isAwaitingRestart: true },
    ].map(crashes),
    [false, false, true, true],
  );
});

Deno.test("only a verified change ends the rollbacks that it supersedes", () => {
  const open = { ...OPEN, supersedes: ["earlier"] };
  const after = (...types) =>
    types.reduce((record, type) => nextChange(record, { type, cause: "x", restarts: [] }), open);
  assertEquals(
    [after("verified"), after("kept"), after("failed", "restored", "restarted")]
      .map(({ state, supersedes }) => [state, supersedes]),
    [["ended", ["earlier"]], ["ended", []], ["ended", []]],
  );
});

Deno.test("a new container may not crash, and a kept one may be restarted once", () => {
  const part = (more) => ({ parts: [{ id: "a", invocation: "1", restarts: 0, ...more }] });
  const again = (more) => ({ invocation: "2", ...more });
  const rows = [
    ["new", {}, { id: "b" }, false],
    ["new, and restarted", {}, { id: "b", restarts: 1 }, true],
    ["new, and ended", {}, { id: "b", isDown: true }, true],
    ["kept, with old restarts", { restarts: 7 }, { restarts: 7 }, false],
    ["kept, and restarted once", { restarts: 7 }, again({ restarts: 8 }), false],
    ["kept, and restarted twice", { restarts: 7 }, again({ restarts: 9 }), true],
    ["kept, and ended", {}, { isDown: true }, true],
    ["looping as before", { restarts: 7, isLooping: true }, again({ restarts: 12 }), false],
    ["looping after its restart", { restarts: 7, isLooping: true }, again({ restarts: 2 }), true],
    ["started, and ended again", { isDown: true }, again({ isDown: true }), true],
  ];
  for (const [name, before, now, hasCrashed] of rows) {
    assertEquals(hasCrashedSince(part(before), part(now)), hasCrashed, name);
  }
});
