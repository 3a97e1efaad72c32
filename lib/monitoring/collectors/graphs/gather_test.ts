import { assertEquals } from "@std/assert";
import { decodeMessage, encodeMessage } from "../../../base/msgpack_codec.ts";
import { serveValues } from "./calls.ts";
import { gatherGraphs, gatherMemberGraphs } from "./gather.ts";
import { MARKS_MAX } from "./marks.ts";
import { DAY_MS } from "./time_series.ts";
import { ValueArchive } from "./value_archive.ts";
import { VALUES_MAX } from "./value_index.ts";
import { ValueStore } from "./value_store.ts";

/** Members with real stores and codecs. A member without a store gives the failure that is its name. */
function makeFleet() {
  let nowMs = 0;
  const clock = { nowMs: () => nowMs, wallMs: () => 1_000_000 + nowMs };
  const stores = new Map<string, ValueStore>();
  const handlers = new Map();
  const call = (node, method, request) => {
    const handler = handlers.get(`${node} ${method.name}`);
    if (handler === undefined) return { ok: false, failure: node };
    const bytes = encodeMessage(method.response, handler(request));
    return { ok: true, response: decodeMessage(bytes, { codec: method.response, what: "test" }) };
  };
  return {
    stores,
    wait(durationMs: number) {
      nowMs += durationMs;
    },
    run(node: string, performance?: string, { status = "pass", check = "c" } = {}) {
      if (!stores.has(node)) {
        const store = new ValueStore(clock);
        stores.set(node, store);
        const serve = ({ name }, handler) => handlers.set(`${node} ${name}`, handler);
        serveValues(
          { serve },
          {
            store,
            archive: new ValueArchive({ store, clock }),
            listChecks: () => ["c", "other"].map((check) => ({ schedule: "s", check })),
            findMeanings: () => ({ thresholds }) => ({ thresholds }),
          },
        );
      }
      stores.get(node).record("s", { check, outcome: { status }, performance }, 2_500);
    },
    read({ others = [], offset = 0, check = "c" } = {}) {
      const members = [...stores.keys().map((name) => ({ name, state: "alive" })), ...others];
      const query = { schedule: "s", check, period: "day", offset };
      return gatherGraphs(query, { calls: { call }, clock, members });
    },
    readMember(name: string, offset = 0) {
      const members = [{ name, state: "alive" }];
      return gatherMemberGraphs({ period: "day", offset }, { calls: { call }, clock, members });
    },
  };
}

Deno.test("a line has one unit, and a gap for a run without a value and for missed runs", async () => {
  const fleet = makeFleet();
  for (const data of ["t=12ms", "t=1.5s", undefined, "t=3s", "t=U", "t=4s", "missed", "t=5s;;9"]) {
    if (data === "missed") fleet.wait(1_000);
    else fleet.run("a", data);
    fleet.wait(1_000);
  }
  const { graphs: [{ unit, lines: [{ segments, thresholds }] }], total } = await fleet.read();
  assertEquals([total, unit, thresholds[0].high], [1, "s", 9]);
  assertEquals(segments.map(({ values }) => values), [[0.012, 1.5], [3], [4], [5]]);
  assertEquals(segments[0].times_ms, [1_000_000, 1_001_000]);
  fleet.run("a", undefined);
  assertEquals((await fleet.read()).graphs[0].lines[0].current, false);
  fleet.wait(DAY_MS);
  assertEquals((await fleet.read()).no_values, ["a"]);
});

Deno.test("the ten members nearest to failing are shown, and the missing ones are named", async () => {
  const fleet = makeFleet();
  for (let free = 20; free < 32; free++) fleet.run(`n${free}`, `free=${free};;10:`);
  fleet.run("own-limit", "free=90;;89:");
  fleet.run("refusing", "free=99;;10:");
  fleet.run("refusing", undefined, { status: "fail" });
  fleet.run("new");
  const others = [
    ...["unanswered", "unsupported"].map((name) => ({ name, state: "alive" })),
    { name: "down", state: "dead" },
  ];
  const { nodes, left_out, no_values, unanswered, too_old } = await fleet.read({ others });
  assertEquals(nodes.join(" "), "n20 n21 n22 n23 n24 n25 n26 n27 own-limit refusing");
  assertEquals(
    [left_out, no_values, unanswered, too_old],
    [4, ["new"], ["down", "unanswered"], ["unsupported"]],
  );
});

Deno.test("a full store says so, and makes room only of values that are no longer measured", async () => {
  const fleet = makeFleet();
  const many = (length: number) => Array.from({ length }, (_, at) => `v${at}=1`).join(" ");
  const add = async (check: string) => {
    fleet.wait(1_000);
    fleet.run("a", "x=1", { check });
    const { total, full } = await fleet.read({ check });
    return [total, full];
  };
  fleet.run("a", many(VALUES_MAX));
  const { graphs, total } = await fleet.read({ offset: VALUES_MAX - 2 });
  assertEquals([total, graphs.map(({ label }) => label)], [VALUES_MAX, ["v248", "v249"]]);
  assertEquals(await add("late"), [0, ["a"]]);
  fleet.run("a", undefined, { status: "error" });
  assertEquals(await add("late"), [0, ["a"]]);
  fleet.run("a", many(VALUES_MAX - 1));
  assertEquals([await add("late"), await add("later")], [[1, []], [0, ["a"]]]);
  fleet.stores.get("a").review(({ check }) => check === "c" ? "removed" : "scheduled");
  assertEquals([await add("later"), (await fleet.read()).total], [[1, []], VALUES_MAX - 2]);
  fleet.stores.get("a").review(() => "secret");
  assertEquals((await fleet.read()).total, 0);
});

Deno.test("changing labels cost their own oldest values, and leave room for a new check", async () => {
  const fleet = makeFleet();
  const change = (from: number, to: number) => {
    for (let run = from; run < to; run++) {
      fleet.wait(1_000);
      fleet.run("a", `stay=1 pid${run}=1;5`);
    }
  };
  const readLabels = async (query) => (await fleet.read(query)).graphs.map(({ label }) => label);
  fleet.run("a", "up=1 lag=1s absent=1", { check: "other" });
  fleet.run("a", "up=1 lag=U", { check: "other" });
  change(0, 300);
  assertEquals((await readLabels({})).slice(0, 3), ["pid299", "stay", "pid54"]);
  // The changing labels also give way while their check measures nothing.
  fleet.run("a", undefined, { status: "error" });
  fleet.run("a", "x=1 y=1", { check: "new" });
  change(300, 310);
  assertEquals(await readLabels({ check: "new" }), ["x", "y"]);
  assertEquals(await readLabels({ check: "other" }), ["up", "lag", "absent"]);
  fleet.run("a", "up=1 lag=U added=1", { check: "other" });
  assertEquals(await readLabels({ check: "other" }), ["up", "added", "lag", "absent"]);
});

Deno.test("rare units are converted, and a label that is too long is not called a full store", async () => {
  const fleet = makeFleet();
  fleet.run("a", `size=2kB;3 time=5ns ${"x".repeat(256)}=1`);
  const { graphs, full, long_labels } = await fleet.read();
  assertEquals(
    graphs.map((
      { unit, lines: [line] },
    ) => [unit, line.segments[0].values, line.thresholds[0]?.high]),
    [["B", [2_000], 3_000], ["s", [5e-9], undefined]],
  );
  assertEquals([full, long_labels], [[], ["a"]]);
});

Deno.test("a failure is marked until the next good run, also without values, but not over missed runs", async () => {
  const fleet = makeFleet();
  for (const status of "pass fail error pass warning fail - - - pass fail".split(" ")) {
    if (status !== "-") fleet.run("a", status === "pass" ? "t=1" : undefined, { status });
    fleet.wait(1_000);
  }
  const { marks } = await fleet.read();
  assertEquals(
    marks.map(({ from_ms, to_ms }) => [from_ms, to_ms].map((ms) => ms / 1_000 - 1_000)),
    [[1, 3], [5, 5], [10, 11]],
  );
});

Deno.test("of more failures than fit, each is still inside a mark, and the latest are exact", async () => {
  const fleet = makeFleet();
  const failures = Array.from({ length: 3 * MARKS_MAX }, (_, index) => 1_000_000 + 3_000 * index);
  for (const status of failures.flatMap(() => ["fail", "pass", "pass"])) {
    fleet.run("a", "t=1", { status });
    fleet.wait(1_000);
  }
  const { marks } = await fleet.read();
  assertEquals(failures.filter((ms) => !marks.some((it) => it.from_ms <= ms && ms < it.to_ms)), []);
  assertEquals(marks.length, MARKS_MAX);
  assertEquals(marks.reduce((sum, { count = 1 }) => sum + count, 0), failures.length);
  assertEquals(marks.slice(-20).map(({ from_ms }) => from_ms), failures.slice(-20));
});

Deno.test("the graphs of a member are those of all its checks, page by page", async () => {
  const fleet = makeFleet();
  const many = Array.from({ length: 10 }, (_, at) => `v${at}=1`).join(" ");
  fleet.run("a", many, { status: "fail" });
  fleet.run("a", many, { check: "other" });
  fleet.stores.get("a").mark("reboot");
  const pages = [await fleet.readMember("a"), await fleet.readMember("a", 12)];
  assertEquals(pages.map(({ graphs, total }) => [graphs.length, total]), [[12, 20], [8, 20]]);
  assertEquals(
    pages.flatMap(({ graphs }) => graphs.map(({ check, label }) => `${check} ${label}=1`)),
    ["c", "other"].flatMap((check) => many.split(" ").map((value) => `${check} ${value}`)),
  );
  assertEquals(
    pages.map(({ marks }) => marks.map(({ kind, check }) => check ?? kind)),
    [["c", "reboot"], ["reboot"]],
  );
  assertEquals((await fleet.readMember("unanswered")).unanswered, ["unanswered"]);
  assertEquals((await fleet.readMember("unsupported")).too_old, ["unsupported"]);
});
