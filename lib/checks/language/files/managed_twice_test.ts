import { assertEquals } from "@std/assert";
import { managedTwice } from "./managed_twice.ts";

Deno.test("two links at one path conflict if their targets differ", () => {
  const link = (name, target) => ({
    check: { name, type: "file_exists", fields: { path: "/a", linked_to: target, repair: true } },
  });
  const conflicts = managedTwice([link("one", "/x"), link("same", "/x"), link("other", "/y")]);
  assertEquals(conflicts.map(({ first, second }) => [first.check.name, second.check.name]), [
    ["one", "other"],
  ]);
});

Deno.test("two checks conflict if they manage a block with the same marker", () => {
  const block = (name: string, marker: string) => {
    const fields = { path: "/a", lines: ["a", { block: name, marker }], repair: true };
    return { check: { name, type: "file_lines", fields, action: ":" } };
  };
  const conflicts = managedTwice([
    block("a", "# {mark}"),
    block("b", "# {mark} b"),
    block("c", "# {mark}"),
  ]);
  assertEquals(conflicts.map(({ first, second }) => first.check.name + second.check.name), ["ac"]);
});
