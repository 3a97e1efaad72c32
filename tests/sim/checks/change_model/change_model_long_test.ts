import { assertHolds } from "./main.ts";
import { drawStory } from "./story.ts";

Deno.test("changes keep the five assertions amid faults, and leak nothing", async (t) => {
  for (let seed = 1; seed <= 10; seed++) {
    await t.step(`seed ${seed}`, async () => void await assertHolds(drawStory(seed)));
  }
});
