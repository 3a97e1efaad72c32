import { assert, assertEquals } from "@std/assert";
import { chooseVoters, quorumSize } from "./rosters.ts";

/** One member for each letter; a capital one is ephemeral. */
const members = (names) => [...names].map((name) => ({ name, ephemeral: name < "a" }));
const choose = (others, kept = "") => chooseVoters("base", members(others), members(kept)).join("");

Deno.test("a quorum is more than half of the seats", () => {
  assertEquals([1, 2, 3, 4, 5].map((length) => quorumSize(Array(length))), [1, 2, 2, 3, 3]);
});

Deno.test("a cluster gets one, three or five voters, whatever the order of its members", () => {
  for (const [size, arbiters] of [[0, 0], [1, 1], [2, 1], [3, 3], [4, 3], [5, 5], [9, 5]]) {
    const names = [..."abcdefghi".slice(0, size)];
    assertEquals(choose(names).length, arbiters);
    assertEquals(choose(names.toReversed()), choose(names));
  }
});

Deno.test("present voters stay, and ephemeral members are chosen last", () => {
  for (
    const [others, kept, chosen] of [
      ["abcdefghi", "vwxyz", "vwxyz"],
      ["a", "xyz", "xyz"],
      ["a", "z", "z"],
      ["abxyz", "xyz", "abxyz"],
      ["aBCDE", "", "a"],
      ["a", "XYZ", "a"],
      ["ABC", "", "ABC"],
    ]
  ) assertEquals(choose(others, kept), chosen, `${others} beside ${kept}`);
  assert(/^[a-i]wxyz$/.test(choose("abcdefghi", "wxyz")));
});
