/** Seeds of the model of `gcheck rollback`. */
import { seeds } from "../../support/seeds.ts";
import { playHistory } from "./history_model.ts";

for (const seed of seeds(30)) {
  Deno.test(`rollbacks do what the operator means, seed ${seed}`, () => playHistory(seed));
}
