import { assertEquals } from "@std/assert";
import { countEnds } from "./workload.ts";
import { judgeChange, judgeEnds, rememberWorkload } from "./verdict.ts";

/** Reads `STATE START RESTARTS`. */
function run(text: string, more = {}) {
  const [state, start, restarts] = text.split(" ");
  return { kind: "service", name: "a", state, start, restarts: Number(restarts), ...more };
}

/** Reads one end for each letter: clean, signal, error or requested. Its time is its position. */
function readEnds(history: string) {
  return [...history].flatMap((letter, atMs) => {
    const how = { c: "clean", s: "signal", e: "error", r: "requested" }[letter];
    return how ? { atMs, how } : [];
  });
}

Deno.test("a change is credited with what has started, unless that has a reason of its own", () => {
  const [named, loop] = [{ role: { check: "runs" } }, { isLooping: true }];
  const container = (instance, isEnabled) => ({ kind: "container", instance, isEnabled });
  const rows = [
    [run("running a 0"), run("running a 0"), {}, "untouched"],
    [run("running a 0"), run("running a 0"), { role: { isChanged: true } }, "started"],
    [undefined, run("running a 0"), {}, "started"],
    [undefined, run("running a 0"), { hasRebooted: true }, "noise"],
    [run("running a 0"), run("running b 0"), { hasRebooted: true }, "started"],
    [run("running a 0", { load: "1" }), run("running a 0", { load: "1" }), {}, "untouched"],
    [run("running a 5", { load: "1" }), run("running a 5", { load: "2" }), loop, "started"],
    [run("running a 5", { load: "1" }), run("running b 6", { load: "2" }), loop, "looping"],
    [run("running a 1"), run("running b 2"), { ends: "e" }, "started"],
    [run("running a 5"), run("running b 6"), { ends: "e[e" }, "looping"],
    [run("running a 5"), run("running b 6"), { ends: "e[s" }, "started"],
    [run("running a 0"), run("restarting a 0"), {}, "started"],
    [run("running a 0"), run("stopping a 0"), {}, "started"],
    [undefined, run("failed b 0"), {}, "started"],
    [undefined, run("ended b 0", { mayFinish: true }), {}, "finished"],
    [undefined, run("running b 0", { trigger: "task" }), {}, "noise"],
    [undefined, run("running b 0", { trigger: "task" }), named, "started"],
    [undefined, run("running b 0", { trigger: "on demand" }), {}, "noise"],
    [run("running a 0"), run("running b 0", { trigger: "on demand" }), {}, "started"],
    [undefined, run("failed b 0", { trigger: "one-shot" }), {}, "neighbour"],
    [undefined, run("failed b 0", { trigger: "one-shot" }), named, "started"],
    [undefined, run("running b 0", container("new", false)), {}, "neighbour"],
    [undefined, run("running b 0", container("new", true)), {}, "started"],
    [run("running a 0", container("old")), run("running b 0", container("new")), {}, "started"],
    [run("running a 0", container("old")), run("running b 0", container("new")), loop, "looping"],
    [
      run("running a 5", container("old")),
      run("running b 0", container("new", true)),
      loop,
      "started",
    ],
    [run("running a 5"), run("running b 0"), { ...loop, ends: "e" }, "looping"],
    [run("running a 5"), run("running b 0"), { ...loop, ends: "r" }, "started"],
    [run("running a 5"), run("running b 0"), { ...loop, ends: "r", isShared: true }, "looping"],
    [run("failed a 4"), run("running b 0"), { isShared: true }, "looping"],
    [run("failed a 4"), run("running b 0"), {}, "started"],
    [run("failed a 4"), run("running b 0"), { ...named, isShared: true }, "started"],
    [run("running a 0"), run("running b 0"), { isShared: true }, "started"],
  ];
  for (const [index, [before, now, facts, effect]] of rows.entries()) {
    const earlier = before && rememberWorkload(before, !!facts.isLooping);
    const ends = readEnds(facts.ends ?? "");
    const beganAtMs = facts.ends?.indexOf("[") ?? 0;
    assertEquals(
      judgeChange(earlier, now, { role: {}, ...facts, ends, beganAtMs }),
      effect,
      `row ${index}`,
    );
  }
});

Deno.test("without a history, each end counts once, and a requested restart is none", () => {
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

Deno.test("an end is a crash unless it is requested, allowed, or as before the change", () => {
  const [old, enabled] = [{ wasLasting: true, mayEnd: true }, { isEnabled: true }];
  const [bystander, looping] = [{ ...old, reason: "bystander" }, { reason: "looping" }];
  // The change is between the brackets. The facts are those of the watch, the workload and its checks.
  const rows = [
    ["[r]e", "running", old, "crash"],
    ["[r]s", "running", old, "crash"],
    ["[r]r", "failed", { ...old, ...enabled }, "harmless"],
    ["[r]er", "running", old, "crash"],
    ["[r]e", "running", { allowsRestarts: true }, "harmless"],
    ["[re]", "running", old, "harmless"],
    ["[re]", "restarting", old, "crash"],
    ["[e]", "restarting", old, "harmless"],
    ["[e]", "failed", {}, "crash"],
    ["[]s", "running", old, "harmless"],
    ["[]s", "running", { wasLasting: true }, "crash"],
    ["[]ss", "running", old, "crash"],
    ["[]e", "running", old, "crash"],
    ["[]c", "ended", {}, "crash"],
    ["[]c", "ended", { mayFinish: true }, "harmless"],
    ["[r]c", "ended", { ...old, mayFinish: true }, "crash"],
    ["[r]c", "ended", { mayEnd: true, trigger: "on demand" }, "harmless"],
    ["[r]e", "running", { mayEnd: true, trigger: "on demand" }, "crash"],
    ["[rc]", "ended", bystander, "crash"],
    ["[r]", "ended", { ...bystander, ...enabled }, "left stopped"],
    ["[]s", "failed", { ...bystander, ...enabled }, "left stopped"],
    ["[r]", "ended", bystander, "harmless"],
    ["[r]", "ended", { ...bystander, ...enabled, mustStop: true }, "harmless"],
    ["[e]", "failed", { ...bystander, ...enabled }, "suspect"],
    ["cc[r]c", "running", {}, "harmless"],
    ["[]c", "running", { restartsBefore: 9 }, "harmless"],
    ["c[]c", "running", { restartsBefore: 1 }, "crash"],
    ["rr[]c", "running", {}, "crash"],
    ["cc[]ce", "running", looping, "crash"],
    ["ee[]e", "running", looping, "harmless"],
    ["e[e]e", "running", { ...looping, wasLasting: true }, "suspect"],
    ["ee[r]e", "running", {}, "crash"],
    ["[]e", "running", bystander, "suspect"],
    ["[]se", "running", bystander, "crash"],
    ["[]e", "running", { ...bystander, check: "runs" }, "crash"],
    ["[]cc", "running", { ...bystander, check: "runs" }, "harmless"],
  ];
  for (const [history, state, facts, verdict] of rows) {
    const watched = {
      reason: "started",
      restartsBefore: 0,
      sinceMs: history.indexOf("]"),
      ...facts,
    };
    const past = { ends: readEnds(history), beganAtMs: history.indexOf("["), role: facts };
    const row = `${history} ${state} ${JSON.stringify(facts)}`;
    assertEquals(judgeEnds(watched, { state, ...facts }, past), verdict, row);
  }
});
