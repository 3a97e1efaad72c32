import { assert, assertEquals } from "@std/assert";
import { matchesTarget } from "./target.ts";
import { isLimit, isWithinLimit, joinLimits } from "./target_limit.ts";

Deno.test("a target is within a limit only if its conditions say so", () => {
  for (
    const [where, limit, expected] of [
      ["role=web", "role!=db", true],
      ["role=web or role=app", "not role=db", true],
      ["env=test, role=web", "role~^w, env=test", true],
      ["role!=db", "role!=db", true],
      ["role=web", "role=web or role=app", true],
      ["role=web", "env=test", false],
      ["role=web or env=test", "role!=db", false],
      ["role~web", "role!=db", false],
      ["role~(", "role~(", false],
      [undefined, "role!=db", false],
    ]
  ) {
    assertEquals(isWithinLimit({ where, nodes: ["a"] }, limit), expected, `${where} in ${limit}`);
  }
});

Deno.test("no target within a limit selects a member outside it", () => {
  const atoms = ["a=1", "a=2", "a!=1", "a<2", "a~1", "b=1", "b!=1", "not a=1"];
  const all = atoms.flatMap((
    x,
  ) => [x, ...atoms.slice(4).flatMap((y) => [`${x}, ${y}`, `${x} or ${y}`])]);
  const values = [undefined, "1", "2", "11"];
  const members = values.flatMap((a) =>
    values.map((b) => ({
      name: "n",
      tags: new Map(Object.entries({ a, b }).filter(([, it]) => it)),
    }))
  );
  for (const where of all) {
    for (const limit of all.filter((limit) => isWithinLimit({ where }, limit))) {
      const selected = members.filter((member) => matchesTarget({ where }, member));
      assert(selected.every((it) => matchesTarget({ where: limit }, it)), `${where} in ${limit}`);
    }
  }
});

Deno.test("a limit fits in a line, and joined limits allow no more than each", () => {
  assertEquals(['a="x y"', "a=1\nb", 'a=x" ssh-ed25519 AAAA', ""].map(isLimit), [
    true,
    false,
    false,
    false,
  ]);
  assertEquals(joinLimits(["b=1 or b=2", undefined, "a=1", "a=1"]), "a=1, b=1 or b=2");
  const tooMany = joinLimits(Array.from({ length: 500 }, (_, index) => `a!=${index}`));
  assertEquals(matchesTarget({ where: tooMany }, { name: "n", tags: new Map() }), false);
});
