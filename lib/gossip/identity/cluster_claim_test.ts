import { assertEquals } from "@std/assert";
import { CLAIM_STATES, decideClaim, formatClaim, isForeign, parseClaim } from "./cluster_claim.ts";

/** A claim from a text such as `a native`. */
function claim(text: string) {
  const [digit, state] = text.split(" ");
  return { id: digit.repeat(16), state };
}

/** A peer from its claim, or `none`, and the words `name`, `address` (both are known) and `moved`. */
function peer(text: string) {
  return {
    claim: text.startsWith("none") ? undefined : claim(text),
    wasMoved: text.includes("moved"),
    hasKnownName: /name|address/.test(text),
    hasKnownAddress: text.includes("address"),
  };
}

Deno.test("a claim is published as one word, which later releases may extend", () => {
  assertEquals(
    CLAIM_STATES.map((state) => formatClaim(claim(`a ${state}`)).slice(16) + state),
    ["0new", "1upgraded", "2rekeyed", "3empty", "4carried", "5native"],
  );
  const word = formatClaim(claim("a carried"), { wasMoved: true });
  for (const text of [word, `${word}x`]) {
    assertEquals(parseClaim(text), { claim: claim("a carried"), wasMoved: true });
  }
  for (const text of [undefined, "", "a".repeat(16), `${"a".repeat(16)}9`, `${"g".repeat(16)}5`]) {
    assertEquals(parseClaim(text).claim, undefined, text);
  }
});

Deno.test("a member is foreign if its id is another and cannot merge", () => {
  for (
    const [own, other, expected] of [
      ["a native", "a rekeyed", false],
      ["a native", "b native", false],
      ["a native", "b empty", false],
      ["a native", "b rekeyed", true],
      ["a native", "b carried", true],
      ["a carried", "b native", true],
      ["a carried", "b carried", true],
      ["a carried", "b new", false],
      ["a new", "b carried", false],
      ["a carried", "none", false],
      ["a upgraded", "none", true],
      ["a upgraded", "none address", false],
    ]
  ) assertEquals(isForeign(claim(own), peer(other)), expected, `${own} meets ${other}`);
});

const USUAL = {
  hasEntries: false,
  hasRetired: false,
  reached: "all",
  hasWaited: false,
  wasAlone: false,
  formerSize: 2,
};

/** Why, the node's claim, its peers, what else it knows, and its decision. */
const DECISIONS = [
  ["a new node adopts the strongest claim", "a new", ["b empty", "c native"], {}, "c native"],
  ["a new node adopts a configured id", "a new", ["b carried"], {}, "b carried"],
  ["of equal claims the lower id wins", "b native", ["a native", "c native"], {}, "a native"],
  ["a new node waits for all its peers", "a new", [], { reached: "some" }, "a new"],
  ["a new node has reached all its peers", "a new", [], {}, "a empty"],
  ["the first entry settles an id", "a empty", [], { hasEntries: true }, "a native"],
  ["an hour with a peer settles an id", "a empty", ["a empty"], { hasWaited: true }, "a native"],
  ["an hour alone settles nothing", "a empty", [], { hasWaited: true }, "a empty"],
  ["a native node ignores a configured id", "b native", ["a carried"], {}, "b native"],
  ["a carried node ignores an unknown member", "b carried", ["a native"], {}, "b carried"],
  ["parts of one upgrade merge", "b carried", ["a native address"], {}, "a native"],
  ["a missed key", "a rekeyed", ["a native"], {}, "a native"],
  ["a majority has the new key", "a rekeyed", ["a rekeyed name"], {}, "a carried"],
  ["half is no majority", "a rekeyed", ["a rekeyed name"], { formerSize: 3 }, "a rekeyed"],
  [
    "a majority has not reached its peers",
    "a rekeyed",
    ["a rekeyed name"],
    { reached: "none" },
    "a rekeyed",
  ],
  ["new nodes prove nothing", "a rekeyed", ["b new"], {}, "a rekeyed"],
  ["a member of another cluster", "a rekeyed", ["b native"], {}, "moved to b native"],
  ["a member with a configured id", "a rekeyed", ["b carried"], {}, "moved to b carried"],
  ["an unknown member without a claim", "a rekeyed", ["none"], {}, "moved"],
  ["a member that was installed anew", "a rekeyed", ["b empty address"], {}, "a carried"],
  [
    "hosts that were moved together",
    "a rekeyed",
    ["a rekeyed name", "b native"],
    {},
    "moved to b native",
  ],
  ["a node that has left", "a rekeyed", [], { hasRetired: true }, "moved"],
  ["an hour with entries", "a rekeyed", [], { hasWaited: true, hasEntries: true }, "a carried"],
  ["an upgrade among known members", "a upgraded", ["none address"], {}, "a native"],
  ["a later upgrade", "a upgraded", ["b native address"], {}, "b native"],
  ["an upgrade of a single node", "a upgraded", [], { wasAlone: true }, "a carried"],
  [
    "a known member was moved first",
    "a upgraded",
    ["b native address moved", "b native"],
    {},
    "moved to b native",
  ],
] as const;

Deno.test("a node without a configured id decides its claim by its peers", () => {
  for (const [why, own, peers, situation, expected] of DECISIONS) {
    const { isMoved, claim: next } = decideClaim(claim(own), peers.map(peer), {
      ...USUAL,
      ...situation,
    });
    const words = [isMoved && "moved", isMoved && next && "to", next?.id[0], next?.state];
    assertEquals(words.filter(Boolean).join(" "), expected, why);
  }
});
