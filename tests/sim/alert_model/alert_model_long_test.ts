import { fixedSeeds } from "../../support/seeds.ts";
import { assertAgrees } from "./main.ts";
import { drawStory } from "./story.ts";
import { readStoredStories } from "./story_text.ts";

Deno.test("the receivers get what the model says, and nothing else", async (t) => {
  for (const seed of fixedSeeds("alerts", 1)) {
    await t.step(`seed ${seed}`, async () => void await assertAgrees(drawStory(seed)));
  }
  for (const size of [1, 101, 1_000]) {
    await t.step(`${size} members`, async () => void await assertAgrees(drawStory(2, { size })));
  }
});

for (const { rule, story } of readStoredStories()) {
  Deno.test(rule, async () => void await assertAgrees(story));
}
