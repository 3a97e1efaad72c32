/** Seeds of the model of `keys trust`. */
import { assert } from "@std/assert";
import { seeds } from "../../../support/seeds.ts";
import { assertPromises } from "./key_list_model.ts";

Deno.test("members trust only what a trusted operator has listed, and end with the last list", async () => {
  let changes = 0;
  for (const seed of seeds(50)) changes += await assertPromises(seed);
  assert(changes > 0);
});
