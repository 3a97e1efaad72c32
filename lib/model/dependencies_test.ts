import { assertEquals } from "@std/assert";
import { CHECKS_MAX } from "../base/limits.ts";
import { dependencyOrder, type Dependent, unknownDependencies } from "./dependencies.ts";

/** `a: b c` is the check `a`, which depends on `b` and `c`. */
function checks(...lines: readonly string[]): Dependent[] {
  return lines.map((line) => {
    const [name = "", rest = ""] = line.split(":");
    return { name, dependsOn: rest.split(" ").filter((each) => each !== "") };
  });
}

Deno.test("a check comes after all that it depends on, and others keep their order", () => {
  const cases: [Dependent[], number[]][] = [
    [[{ name: "a" }, { name: "b" }], [0, 1]],
    [checks("a: c", "b", "c: b", "d"), [1, 2, 0, 3]],
    [checks("a: b c", "b: c", "c"), [2, 1, 0]],
    [checks("a: a2 nowhere", "a2"), [1, 0]],
  ];
  for (const [list, order] of cases) assertEquals(dependencyOrder(list), { order });
});

Deno.test("a cycle is named, from a check to itself", () => {
  assertEquals(dependencyOrder(checks("a: a")).cycle, ["a", "a"]);
  assertEquals(dependencyOrder(checks("x", "a: b", "b: c", "c: b")).cycle, ["b", "c", "b"]);
});

Deno.test("all checks of a batch in one chain, the last one first", () => {
  const chain = Array.from({ length: CHECKS_MAX }, (_, index) => ({
    name: `c${index}`,
    dependsOn: index === CHECKS_MAX - 1 ? [] : [`c${index + 1}`],
  }));
  assertEquals(dependencyOrder(chain).order[0], CHECKS_MAX - 1);
});

Deno.test("names that no check has", () => {
  const [check] = checks("a: b c d");
  assertEquals(unknownDependencies(check!, new Set(["a", "c"])), ["b", "d"]);
});
