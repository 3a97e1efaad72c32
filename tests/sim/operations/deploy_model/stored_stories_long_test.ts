/** The stories of seeds that once failed, written out before a change to the generator. */
import { assertHolds } from "./main.ts";
import { STORED_STORIES } from "./stored_stories.ts";

const FILE = new URL("../../../data/deploy_stories.jsonl", import.meta.url);

for (const line of Deno.readTextFileSync(FILE).trim().split("\n")) {
  const { name, ...story } = JSON.parse(line);
  if (!name) throw new Error(`the stored story ${story.seed} needs a "name" that says its fault`);
  Deno.test(name, () => assertHolds(story));
}

for (const [name, story] of Object.entries(STORED_STORIES)) {
  Deno.test(name, () => assertHolds(story));
}
