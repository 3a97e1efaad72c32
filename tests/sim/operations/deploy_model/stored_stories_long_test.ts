/** The stories of seeds that once failed, written out before a change to the generator. */
import { sample } from "../../../support/seeds.ts";
import { assertHolds } from "./main.ts";
import { STORED_STORIES } from "./stored_stories.ts";

const FILE = new URL("../../../data/deploy_stories.jsonl", import.meta.url);

const stories = Object.entries(STORED_STORIES);
for (const line of Deno.readTextFileSync(FILE).trim().split("\n")) {
  const { name, ...story } = JSON.parse(line);
  if (!name) throw new Error(`the stored story ${story.seed} needs a "name" that says its fault`);
  stories.push([name, story]);
}

Deno.test("stored stories hold", async (t) => {
  for (const [name, story] of sample(stories, 30)) await t.step(name, () => assertHolds(story));
});
