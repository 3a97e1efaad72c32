import { assertEquals } from "@std/assert";
import { countEnds, judgeChange, judgeEnd, rememberWorkload } from "./verdict.ts";

/** Reads `STATE START RESTARTS`. */
function run(text: string, more = {}) {
  const [state, start, restarts] = text.split(" ");
  return { kind: "service", name: "a", state, start, restarts: Number(restarts), ...more };
}

Deno.test("a change is credited with what has started, unless that has a reason of its own", () => {
  const recent = { uptimeMs: 5_000 };
  const rows = [
    [run("running a 0"), run("running a 0"), {}, "untouched"],
    [run("running a 0"), run("running a 0"), { isChanged: true }, "started"],
    [undefined, run("running a 0"), {}, "started"],
    [run("running a 0", { load: "1" }), run("running a 0", { load: "1" }), {}, "untouched"],
    [run("running a 0", { load: "1" }), run("running a 0", { load: "2" }), {}, "started"],
    [run("running a 5", recent), run("running a 5", { load: "2" }), {}, "untouched"],
    [
      run("running a 5", { ...recent, load: "1" }),
      run("running a 5", { load: "2" }),
      {},
      "started",
    ],
    [
      run("running a 5", { ...recent, load: "1" }),
      run("running b 6", { load: "2" }),
      {},
      "looping",
    ],
    [run("running a 1", recent), run("running b 2"), {}, "started"],
    [run("running a 0"), run("restarting a 0"), {}, "started"],
    [run("running a 0"), run("stopping a 0"), {}, "started"],
    [run("running a 0"), run("failed b 0"), {}, "down"],
    [undefined, run("failed b 0"), {}, "never ran"],
    [undefined, run("ended b 0"), {}, "finished"],
    [run("running a 0"), run("running b 0", { trigger: "task" }), {}, "noise"],
    [undefined, run("running b 0", { trigger: "task" }), { check: "runs" }, "started"],
    [undefined, run("running b 0", { trigger: "on demand" }), {}, "noise"],
    [run("running a 0"), run("running b 0", { trigger: "on demand" }), {}, "started"],
    [run("running a 5", recent), run("running b 6"), {}, "looping"],
    [run("restarting a 5"), run("failed b 6"), {}, "looping"],
    [run("running a 5", { uptimeMs: 3_600_000 }), run("running b 6"), {}, "started"],
    [run("running a 5", recent), run("running b 0"), {}, "started"],
    [run("running a 5", recent), run("running b 6", { instance: "new" }), {}, "started"],
    [run("running a 5", recent), run("running b 6"), { isChanged: true }, "started"],
  ];
  for (const [index, [before, now, role, effect]] of rows.entries()) {
    assertEquals(
      judgeChange(before && rememberWorkload(before), now, role),
      effect,
      `row ${index}`,
    );
  }
});

Deno.test("a broken service that another schedule may have started is none of the change's", () => {
  const judge = (before, role, isShared) =>
    judgeChange(rememberWorkload(run(before)), run("running b 0"), role, { isShared });
  assertEquals(judge("failed a 4", {}, true), "looping");
  assertEquals(judge("failed a 4", {}, false), "started");
  assertEquals(judge("failed a 4", { check: "runs" }, true), "started");
  assertEquals(judge("running a 0", {}, true), "started");
});

Deno.test("a service that a repair has just started again is still in its crash loop", () => {
  const role = { wasRepairedElsewhere: true };
  const judge = (uptimeMs, now) =>
    judgeChange(rememberWorkload(run("running a 0", { uptimeMs }), role), run(now), role);
  assertEquals(judge(400, "failed b 5"), "looping");
  assertEquals(judge(400, "running b 0"), "started");
  assertEquals(judge(1_800_000, "failed b 5"), "down");
});

Deno.test("each end counts once, and a requested restart is none", () => {
  const rows = [
    ["running a 1", "running a 1", 0],
    ["running a 0", "restarting a 0", 1],
    ["running a 0", "failed a 0", 1],
    ["failed a 0", "failed a 0", 0],
    ["running a 0", "ended a 0", 0],
    ["restarting a 0", "running b 1", 0],
    ["restarting a 0", "restarting b 1", 1],
    ["restarting a 0", "running c 2", 1],
    ["running a 1", "running d 4", 3],
    ["running a 3", "running b 0", 0],
    ["running a 3", "running c 1", 1],
    ["failed a 0", "failed b 0", 1],
  ];
  for (const [before, now, count] of rows) {
    assertEquals(countEnds(run(before), run(now)), count, `${before}, ${now}`);
  }
});

Deno.test("an end is a crash unless it is allowed, requested, or as before the change", () => {
  // The ends before the change and after it: c for clean, e for an error, r for requested.
  const judge = (history: string, watched = {}, role = {}) => {
    const beganAtMs = history.indexOf("|");
    const ends = [...history].flatMap((letter, atMs) => {
      const how = { c: "clean", e: "error", r: "requested" }[letter];
      return how ? { atMs, how } : [];
    });
    const last = { ...run("running b 1"), restartsBefore: 0, ...watched };
    return judgeEnd(last, { ends, beganAtMs, role });
  };
  assertEquals(judge("|"), "crash");
  assertEquals(judge("e|re", { restartsBefore: 1 }), "crash");
  assertEquals(judge("|e", {}, { allowsRestarts: true }), "allowed");
  assertEquals(judge("|r", { state: "failed" }), "requested");
  assertEquals(judge("|er"), "crash");
  assertEquals(judge("cc|rc"), "routine");
  assertEquals(judge("|c", { restartsBefore: 9 }), "routine");
  assertEquals(judge("c|c", { restartsBefore: 1 }), "crash");
  assertEquals(judge("rr|c"), "crash");
  assertEquals(judge("cc|ce", { reason: "looping" }), "crash");
  assertEquals(judge("ee|e", { reason: "looping" }), "old crash loop");
  assertEquals(judge("|e", { reason: "bystander" }), "suspect");
  assertEquals(judge("|e", { reason: "bystander" }, { check: "runs" }), "crash");
  assertEquals(judge("|c", { reason: "bystander" }, { check: "runs" }), "routine");
  assertEquals(judge("ee|re"), "crash");
});
