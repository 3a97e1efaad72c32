/** Drawn stories, and the stored ones. */
import { assertPromises } from "./main.ts";
import { drawStory } from "./story.ts";
import { readStoredStories } from "./story_text.ts";

Deno.test("the alerts of drawn stories keep the promises", async (t) => {
  for (let seed = 1; seed <= 6; seed++) {
    await t.step(`seed ${seed}`, async () => void await assertPromises(drawStory(seed)));
  }
  for (const size of [1, 101, 1_000]) {
    await t.step(`${size} members`, async () => void await assertPromises(drawStory(2, { size })));
  }
});

for (const { rule, story } of readStoredStories()) {
  Deno.test(rule, async () => void await assertPromises(story));
}
