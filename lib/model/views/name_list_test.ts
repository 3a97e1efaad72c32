import { assertEquals } from "@std/assert";
import { parseNodePatterns } from "../node_patterns.ts";
import { describeNames, foldNames, sortNames } from "./name_list.ts";

function numbered(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${prefix}${index + 1}`);
}

Deno.test("names sort in natural order", () => {
  const sorted = ["10.0.0.9", "10.0.0.10", "db", "web", "web-01b", "web-1", "web-1a", "web-1b"];
  const more = ["web-2", "web-10", "web-10.x", "web-11.b", "web-100", "web-x", "webs", "é"];
  assertEquals(sortNames([...sorted, ...more].reverse()), [...sorted, ...more]);
});

Deno.test("many names are folded into ranges that contain every name", () => {
  const cases: [string[], string[]][] = [
    [[], []],
    [["b", "a", "a"], ["a", "b"]],
    [numbered("web-", 8), numbered("web-", 8)],
    [numbered("web-", 9), ["web-[1-9]"]],
    [[...numbered("web-", 12).filter((name) => name !== "web-7"), "db"], ["db", "web-[1-6,8-12]"]],
    [[...numbered("a", 7), "b1", "b2"], ["a[1-7]", "b1", "b2"]],
    [
      ["01", "02", "03", "04", "05", "06", "07", "08", "09", "10"].map((n) => `n${n}.example`),
      ["n[01-10].example"],
    ],
    [["x7y", "x8y", "x9y", ...numbered("k", 6)], ["k[1-6]", "x[7-9]y"]],
    [numbered("10.0.0.1:", 9), ["10.0.0.1:[1-9]"]],
    [["n0", ...numbered("n", 8)], ["n[0-8]"]],
    [["db-09", ...numbered("db-", 12).slice(9), ...numbered("w", 5)], ["db-[09-12]", "w[1-5]"]],
    [["db-099", "db-100", "db-101", ...numbered("w", 6)], ["db-[099-101]", "w[1-6]"]],
    [["db-9", "db-10", "db-010", ...numbered("w", 6)], ["db-[9-10,010]", "w[1-6]"]],
    [numbered("web-", 9).map((name) => `${name}.dc2.example.com`), ["web-[1-9].dc2.example.com"]],
    [
      ["dc1", "dc2"].flatMap((dc) =>
        numbered("web-", 5).map((name) => `${name}.${dc}.example.com`)
      ),
      ["web-[1-5].dc1.example.com", "web-[1-5].dc2.example.com"],
    ],
    [numbered("ip-10-0-0-", 9), ["ip-10-0-0-[1-9]"]],
    [numbered("日本-", 9), ["日本-[1-9]"]],
    [numbered("a[b]", 9), numbered("a[b]", 9)],
    [numbered("n-00000000000000000", 9), numbered("n-00000000000000000", 9)],
    [[...numbered("n", 8), "n007"], ["n[1-8,007]"]],
  ];
  for (const [names, expected] of cases) assertEquals(foldNames(names), expected);
});

Deno.test("-nodes accepts a folded list and finds every name in it", () => {
  const digits = ["1", "2", "3", "9", "09", "10", "010", "11", "099", "100", "7", "8"];
  for (const shape of ["n-X", "X.y", "a-X.r1.z", "a-X.rX.z", "r1-X-c9"]) {
    const names = new Set(
      digits.flatMap((one) =>
        digits.slice(0, 5).map((other) => shape.replace("X", one).replace("X", other))
      ),
    );
    const printed = foldNames(names).join(", ");
    assertEquals(parseNodePatterns(printed).sort(), [...names].sort(), printed);
  }
});

Deno.test("a list of names is cut to the maximum width", () => {
  const options = { maxColumns: 40 };
  assertEquals(describeNames(["a"], options), "a");
  assertEquals(describeNames(["a", "b", "c"], options), "a, b, c");
  assertEquals(describeNames(["a", "b", "c", "d"], options), "4 nodes: a, b, c, d");
  assertEquals(describeNames(numbered("web-", 5_000), options), "5000 nodes: web-[1-5000]");
  const odd = Array.from({ length: 100 }, (_, index) => `node-${"x".repeat(index)}`);
  assertEquals(describeNames(odd, options), "100 nodes: node-, node-x, node-xx, node…");
  assertEquals(describeNames(odd, {}), `100 nodes: ${odd.join(", ")}`);
  assertEquals(describeNames(["日本語".repeat(10)], { maxColumns: 12 }), "日本語日本…");
  assertEquals(describeNames(["👩🏽👩🏽👩🏽"], { maxColumns: 5 }), "👩🏽👩🏽…");
});
