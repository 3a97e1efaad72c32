import { assert, assertEquals } from "@std/assert";
import {
  describeThreshold,
  describeValue,
  findValueAxis,
  labelValues,
  listGraphNotes,
  pickSample,
  toDrawnGraph,
} from "./graphs.ts";
import { assignColors, describeMarksAt, selectMarks } from "./graph_marks.ts";
import { valueText } from "./words.ts";

const SEGMENTS = [
  { times_ms: [0, 100, 101, 102], values: [10, 10, 50, 10] },
  { times_ms: [500], values: [20] },
];
const makeGraph = (...thresholds) => ({ lines: [{ node: "a", thresholds, segments: SEGMENTS }] });

Deno.test("the pointer selects a peak that is near, and nothing in a gap", () => {
  const pick = (timeMs: number, value: number) =>
    pickSample(makeGraph(), { timeMs, value, msPerPx: 1, valuePerPx: 1 })?.value;
  assertEquals([pick(95, 48), pick(40, 48), pick(300, 20), pick(496, 21)], [50, 10, undefined, 20]);
  assertEquals([pick(110, 10), pick(495, 0)], [undefined, undefined]);
});

Deno.test("the axis includes a threshold, unless that would flatten the lines", () => {
  const range = (high: number) => findValueAxis(makeGraph({ level: "critical", high })).range;
  assertEquals([range(110), range(1_000)], [[0, 120], [6, 54]]);
});

Deno.test("values are exact, and thresholds say on which side they fail", () => {
  assertEquals(
    [[1_610_612_737, "B"], [0.012345, "s"], [0.00001, ""]].map((each) => describeValue(...each)),
    ["1.5 GiB (1,610,612,737 B)", "12.345 ms", "0.00001"],
  );
  assertEquals(
    [{ high: 9 }, { low: 9 }, { low: 1, high: 9 }, { low: 9, high: 9 }, { low: 9, inverted: true }]
      .map((ends) => describeThreshold({ level: "warning", ...ends }, "%").replace("warning ", "")),
    ["above 9 %", "below 9 %", "outside 1 % to 9 %", "unless 9 %", "above 9 %"],
  );
});

Deno.test("extreme values are short, never 0, and have an axis", () => {
  const cases = [
    [1e308, "", "1e+308", "1e+308"],
    [-1.23456e-300, "", "-1.235e-300", "-1.23456e-300"],
    [1e308, "s", "1e+308 s", "1e+308 s"],
    [1e308, "B", "1e+308 B", "1e+308 B"],
    [9.99e-6, "s", "0.00000999 s", "0.00999 ms"],
    [0, "s", "0 s", "0 s"],
  ];
  for (const [value, unit, ...texts] of cases) {
    assertEquals([valueText({ value, unit }), describeValue(value, unit)], texts);
  }
  assertEquals(valueText({ value: null }), "out of range");
  for (const values of [[-1.7e308, 1.7e308], [1e-300, 2e-300], [0, Number.MIN_VALUE]]) {
    const lines = [{ thresholds: [], segments: [{ times_ms: [0, 1], values }] }];
    const { scale, range: [low, high] } = findValueAxis({ lines });
    assert(low <= values[0] / scale && values[1] / scale < high, `${values}`);
    assert(high - low > 1 && high - low < 30, `${values}`);
  }
});

Deno.test("the notes say that members are left out, and name those that are missing", () => {
  const lists = { no_values: [], full: [], long_labels: [], too_old: ["b"], not_stored: ["c"] };
  const record = { nodes: Array(10), left_out: 2, ...lists };
  assertEquals(listGraphNotes(record, { isLong: true }), [
    "Showing the 10 of 12 members that are nearest to failing.",
    "Too old for these graphs, upgrade: b.",
    "Not stored on disk, so at most 24 hours: c.",
  ]);
  assertEquals(listGraphNotes(record, { isLong: false }).length, 2);
});

Deno.test("a counter is drawn as its rate, with a gap where it was reset", () => {
  const segment = { times_ms: [0, 2_000, 4_000, 6_000, 8_000], values: [10, 30, 31, 0, 8] };
  const lines = [
    { node: "a", thresholds: [{ level: "critical", high: 99 }], segments: [segment] },
    { node: "new", thresholds: [], segments: [{ times_ms: [0], values: [1] }] },
  ];
  const segments = [
    { times_ms: [2_000, 4_000], values: [10, 0.5] },
    { times_ms: [8_000], values: [4] },
  ];
  assertEquals(toDrawnGraph({ unit: "c", lines }), {
    unit: "/s",
    lines: [{ node: "a", thresholds: [], segments }],
  });
});

Deno.test("a member keeps its colour when another goes down, and no two lines share one", () => {
  const all = Array.from({ length: 30 }, (_, at) => `n${at}`);
  const colorOfLast = (shown: string[]) => assignColors(shown, all, new Map()).get("n2");
  assertEquals(colorOfLast(["n1", "n2", "n0"]), colorOfLast(["n0", "n1", "n2"]));
  const shown = ["n0", "n10", "n20", "n1", "n11", "n21", "n2", "n12", "n22", "n3"];
  const before = assignColors(shown, all, new Map());
  const next = ["n29", ...shown.slice(1)];
  const after = assignColors([...next, "n0"], all, before);
  assertEquals(shown.map((node) => after.get(node)), [...before.values()]);
  assertEquals(new Set(next.map((node) => after.get(node))).size, 10);
});

Deno.test("the pointer names the marks near it, with the failures of other checks apart", () => {
  const at = (second: number) => new Date(2025, 0, 1, 12, 0, second).getTime();
  const mark = (node, kind, [from, to = from], rest = {}) => (
    { node, kind, from_ms: at(from), to_ms: at(to), schedule: "s", ...rest }
  );
  const marks = selectMarks([
    mark("a", "failure", [0, 30], { check: "c" }),
    mark("b", "failure", [0, 30], { check: "other" }),
    mark("a", "deploy", [19]),
    mark("b", "deploy", [21]),
    mark("a", "reboot", [40]),
  ], { schedule: "s", check: "c" });
  assertEquals(describeMarksAt(marks, { atMs: at(20), slackMs: 2_000, nowMs: at(50) }), [
    "2 deploys of s on a, b between 12:00:19 and 12:00:21",
    "c failing on a from 12:00:00 to 12:00:30",
    "other failing on b from 12:00:00 to 12:00:30",
  ]);
  const apart = [
    ...[["a", 0], ["b", 20], ["a", 40]].map(([node, from]) =>
      mark(node, "failure", [from, from + 1], { check: "c" })
    ),
    mark("a", "deploy", [5]),
    mark("a", "deploy", [30], { schedule: "t" }),
  ];
  assertEquals(describeMarksAt(apart, { atMs: at(20), slackMs: 30_000, nowMs: at(50) }), [
    "3 failures of c on a, b between 12:00:00 and 12:00:41",
    "Deploy of s on a at 12:00:05",
    "Deploy of t on a at 12:00:30",
  ]);
});

Deno.test("no two labels of an axis of sizes are equal", () => {
  const label = (step: number) => labelValues([2 ** 30, 2 ** 30 + step], "B");
  assertEquals([2 ** 29, 2 ** 24, 1].map(label), [
    ["1 GiB", "1.5 GiB"],
    ["1 GiB", "1.02 GiB"],
    ["1,073,741,824 B", "1,073,741,825 B"],
  ]);
});
