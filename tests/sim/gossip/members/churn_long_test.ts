/** A few seeds of `deno task sim:churn`. */
import { seeds } from "../../../support/seeds.ts";
import { churn } from "../../churn.ts";

Deno.test("a fleet that is replaced three times over keeps its limits, alerts and removals", async (t) => {
  for (const seed of seeds(10)) await t.step(`seed ${seed}`, async () => void await churn(seed));
});
