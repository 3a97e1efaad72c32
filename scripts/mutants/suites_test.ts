import { assertEquals } from "@std/assert";
import { reachable } from "./module_graph.ts";
import { exampleImports, stagesFor, suiteOf, testFiles } from "./suites.ts";

/** Who imports whom, in a small tree. */
const GRAPH = new Map(
  Object.entries({
    "lib/a.ts": ["lib/b.ts"],
    "lib/b.ts": ["lib/a.ts"],
    "lib/a_test.ts": ["lib/a.ts"],
    "lib/c_test.ts": ["lib/b.ts"],
    "lib/module/d.ts": ["lib/a.ts"],
    "lib/module/d_test.ts": ["lib/module/d.ts"],
    "lib/module/inner/e_test.ts": ["lib/module/d.ts"],
    "tests/golden/golden_test.ts": ["lib/module/d.ts"],
    "tests/sim/f_test.ts": ["lib/a.ts"],
    "tests/sim/g_test.ts": ["lib/module/d.ts"],
    "tests/e2e/h_test.ts": ["lib/a.ts"],
  }).map(([path, imports]) => [path, new Set(imports)] as const),
);
const EXAMPLE = '/**\n * ```ts\n * import { d } from "./module/d.ts";\n * ```\n */\n';
const TESTS = testFiles([...GRAPH.keys()], {
  graph: GRAPH,
  read: (path) => path === "lib/b.ts" ? EXAMPLE : "",
});

function stages(source: string): [string, ...string[]][] {
  return stagesFor(source, TESTS).map(({ name, files }) => [name, ...files]);
}

Deno.test("what a module loads holds itself and ends at circles", () => {
  assertEquals([...reachable(GRAPH, ["lib/a.ts"])].sort(), ["lib/a.ts", "lib/b.ts"]);
  assertEquals([...reachable(GRAPH, ["lib/none.ts"])], ["lib/none.ts"]);
});

Deno.test("own test, module and unit tests come first, then the suites, those that load less before", () => {
  assertEquals(stages("lib/a.ts"), [
    ["own test", "lib/a_test.ts"],
    ["module", "lib/b.ts", "lib/c_test.ts"],
    ["unit", "lib/module/d_test.ts", "lib/module/inner/e_test.ts"],
    ["golden", "tests/golden/golden_test.ts"],
    ["sim", "tests/sim/f_test.ts", "tests/sim/g_test.ts"],
  ]);
});

Deno.test("only tests that load the source are run, also examples in comments", () => {
  assertEquals(stages("lib/module/d.ts"), [
    ["own test", "lib/module/d_test.ts"],
    ["module", "lib/module/inner/e_test.ts"],
    ["unit", "lib/b.ts"],
    ["golden", "tests/golden/golden_test.ts"],
    ["sim", "tests/sim/g_test.ts"],
  ]);
  assertEquals(stages("lib/lonely.ts"), []);
});

Deno.test("tests that start real programs belong to no suite", () => {
  const suites = {
    "lib/a_test.ts": "unit",
    "scripts/lint/plugin_test.ts": "unit",
    "tests/project/architecture_test.ts": "unit",
    "tests/golden/golden_test.ts": "golden",
    "tests/sim/day_test.ts": "sim",
    "tests/fuzz/cost_test.ts": "fuzz",
    "tests/e2e/a_test.ts": undefined,
    "tests/sim/a_long_test.ts": undefined,
    "tests/oracles/a_test.ts": undefined,
    "tests/support/a_test.ts": undefined,
    "tests/sim/day.ts": undefined,
    "lib/a.ts": undefined,
  };
  for (const [path, suite] of Object.entries(suites)) assertEquals(suiteOf(path), suite, path);
});

Deno.test("an example's imports are found; an ignored example and other comments have none", () => {
  assertEquals(exampleImports("lib/b.ts", EXAMPLE), ["lib/module/d.ts"]);
  const ignored = EXAMPLE.replace("```ts", "```ts ignore");
  assertEquals(exampleImports("lib/b.ts", ignored), undefined);
  assertEquals(exampleImports("lib/b.ts", '// import { d } from "./module/d.ts"\n'), undefined);
});
