/** Fixed seeds of the model of a steady stream. `deno task sim:stream` plays more. */
import { seeds } from "../../../support/seeds.ts";
import { assertGuarantees } from "./main.ts";
import { drawStory } from "./story.ts";

Deno.test("batches keep their guarantees in a steady stream with faults", async (t) => {
  for (const seed of seeds(40)) {
    await t.step(`seed ${seed}`, async () => void await assertGuarantees(drawStory(seed)));
  }
});
