/** Runs with faults, of a hundred seeds. */
import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { seeds } from "../../../support/seeds.ts";
import { runChaos } from "../../chaos.ts";

const SEEDS = seeds(100);

Deno.test(`all conditions hold in ${SEEDS.length} runs with faults`, async () => {
  const bad: string[] = [];
  for (const seed of SEEDS) {
    const [violation] = (await runChaos(seed)).violations;
    if (violation !== undefined) bad.push(`${violation}; again with: deno task sim --seed ${seed}`);
  }
  assert(bad.length === 0, bad.join("\n"));
});

Deno.test("the same seed gives the same trace, another seed another", async () => {
  const [first, again, other] = [await runChaos(1), await runChaos(1), await runChaos(2)];
  assertEquals(again, first);
  assertNotEquals(other.trace, first.trace);
});
