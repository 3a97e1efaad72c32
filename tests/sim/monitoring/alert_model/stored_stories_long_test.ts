/** The stories of seeds that once failed. */
import { assertPromises } from "./main.ts";
import { readStoredStories } from "./story_text.ts";

for (const { rule, story } of readStoredStories()) {
  Deno.test(rule, async () => void await assertPromises(story));
}
