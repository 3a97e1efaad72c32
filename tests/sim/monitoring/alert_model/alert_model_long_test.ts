/** Drawn stories. */
import { isFullRun } from "../../../support/seeds.ts";
import { assertPromises } from "./main.ts";
import { drawStory } from "./story.ts";

const SIZES = isFullRun() ? [1, 101, 1_000] : [1, 101];

Deno.test("the alerts of drawn stories keep the promises", async (t) => {
  for (let seed = 1; seed <= 8; seed++) {
    await t.step(`seed ${seed}`, async () => void await assertPromises(drawStory(seed)));
  }
  for (const size of SIZES) {
    await t.step(`${size} members`, async () => void await assertPromises(drawStory(2, { size })));
  }
});
