import { assert, assertEquals } from "@std/assert";
import { rendezvous } from "./rendezvous.ts";

const NAMES = Array.from({ length: 10 }, (_, index) => `web-${index}`);

Deno.test("ranks do not depend on the order of the names, or on a name that is gone", () => {
  const ranked = rendezvous("base", NAMES);
  assertEquals(rendezvous("base", NAMES.toReversed()), ranked);
  assertEquals(rendezvous("base", ranked.slice(1), 3), ranked.slice(1, 4));
});

Deno.test("each name is first for about its share of the keys", () => {
  const firsts = Array.from({ length: 2_000 }, (_, key) => rendezvous(`key ${key}`, NAMES)[0]);
  for (const name of NAMES) {
    const count = firsts.filter((first) => first === name).length;
    assert(count > 150 && count < 250, `${name}: ${count}`);
  }
});
