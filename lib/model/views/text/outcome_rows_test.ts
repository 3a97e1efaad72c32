import { assertEquals } from "@std/assert";
import type { CheckResult } from "../../check.ts";
import type { NodeResults } from "../node_results.ts";
import { outcomeRows } from "./outcome_rows.ts";

function result(check: string, reason?: string): CheckResult {
  const outcome = reason === undefined
    ? { status: "pass" } as const
    : { status: "fail", reason } as const;
  return { check, outcome, durationMs: 0 };
}

function done(node: string, ...results: readonly CheckResult[]): NodeResults {
  return { node, state: "done", about: "checks", results };
}

/** The rows as texts, without the style of their cells. */
function texts(nodes: readonly NodeResults[], showPassing = true): string[][] {
  return outcomeRows(nodes, { showPassing }).map((row) => row.map(({ text }) => text));
}

Deno.test("nodes with one outcome share a row, the row of most nodes comes first", () => {
  const nodes = [
    done("a", result("x", "gone"), result("y")),
    done("b", result("x", "late"), result("y")),
    done("c", result("x", "late"), result("y")),
  ];
  assertEquals(texts(nodes), [
    ["b, c", "x", "fail", "late", ""],
    ["a", "x", "fail", "gone", ""],
    ["a, b, c", "y", "pass", "", ""],
  ]);
  assertEquals(texts(nodes, false).map(([names]) => names), ["b, c", "a"]);
});

Deno.test("on a terminal the names of a row have 60 characters at most", () => {
  const row = (first: number) => {
    const nodes = ["a".repeat(first), "b".repeat(29)].map((name) =>
      done(name, result("x", "gone"))
    );
    return outcomeRows(nodes, { showPassing: false, terminal: true })[0]?.[0]?.text ?? "";
  };
  const rest = (first: number) => `${"a".repeat(first)}, ${"b".repeat(29)}`;
  assertEquals(row(29), rest(29));
  assertEquals([row(30) === rest(30), row(30).length], [false, 60]);
});

Deno.test("twenty rows are shown of a check; of more the last one counts the rest", () => {
  const nodes = (count: number) =>
    Array.from({ length: count }, (_, number) => done(`n${number}`, result("x", `r${number}`)));
  assertEquals(texts(nodes(20)).map(([, , , reason]) => reason).at(-1), "r19");
  const more = texts(nodes(21));
  assertEquals(more.length, 20);
  assertEquals(more[18]![3], "r18");
  assertEquals(more[19], ["2 more nodes", "x", "…", "2 more reasons: -v shows all", ""]);
});

Deno.test("names and reasons are whole, but for a terminal, and with -v all rows are shown", () => {
  const names = Array.from({ length: 30 }, (_, number) => `node-${"x".repeat(number)}`);
  const many = names.map((name) => done(name, result("x", "late")));
  const shown = (options: { terminal?: boolean; verbose?: boolean }) =>
    outcomeRows(many, { showPassing: false, ...options })[0]?.[0]?.text ?? "";
  const all = `30 nodes: ${names.join(", ")}`;
  assertEquals(
    [shown({}), shown({ terminal: true, verbose: true })],
    [all, all.replace("nodes", "members")],
  );
  assertEquals(shown({ terminal: true }).length, 60);
  assertEquals(shown({ terminal: true }).at(-1), "…");

  const different = Array.from(
    { length: 30 },
    (_, number) => done(`n${number}`, result("x", `${number}${"r".repeat(300)}`)),
  );
  const rows = outcomeRows(different, { showPassing: false, verbose: true });
  assertEquals(rows.map((row) => row[3]?.text.length), [
    ...Array.from({ length: 10 }, () => 301),
    ...Array.from({ length: 20 }, () => 302),
  ]);
});
