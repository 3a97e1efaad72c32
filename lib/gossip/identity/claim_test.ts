import { assertEquals } from "@std/assert";
import { formatClaim, isForeign, nextClaim, parseClaim } from "./claim.ts";

/** `b5` is the id bbbb… in the state `native`. */
const claim = ([id, ...state]) => parseClaim(id.repeat(16) + state.join(""));
const YOUNG = { hasEntries: false, reached: "none", isOld: false };

Deno.test("a node adopts the strongest id that can merge with its own", () => {
  for (
    const [own, peers, expected, situation] of [
      ["a0", ["b3", "c5"], "c5"],
      ["a3", ["b4"], "b4"],
      ["b5", ["a5"], "a5"],
      ["a5", ["b5", "c3"], "a5"],
      ["b4", ["a5", "a4"], "b4"],
      ["b5", ["a4"], "b5"],
      ["a0", [], "a3", { reached: "all" }],
      ["a3", [], "a5", { hasEntries: true }],
      ["a0", [], "a0", { isOld: true }],
      // Members of 0.14.0: one that was moved here, and one that has a new key.
      ["a0", ["b5m"], "b5"],
      ["a0", ["b2"], "b4"],
      ["a3", ["b2"], "a3"],
    ]
  ) {
    const next = nextClaim(claim(own), peers.map(claim), { ...YOUNG, ...situation });
    assertEquals(formatClaim(next), formatClaim(claim(expected)), `${own} ${peers}`);
  }
});

Deno.test("a member of 0.14.0 with a new key is excluded unless it has this node's id", () => {
  const others = ["a2", "b2", "b1"].map((other) => isForeign(claim("a5"), claim(other)));
  assertEquals(others, [false, true, true]);
});
