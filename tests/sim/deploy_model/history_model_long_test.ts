/** Seeds of the model of `gcheck rollback`. */
import { seeds } from "../../support/seeds.ts";
import { playHistory } from "./history_model.ts";

/** A restored version equals the one before it. */
const FAILED_SEED = 19;

for (const seed of new Set([...seeds(30), FAILED_SEED])) {
  Deno.test(`rollbacks do what the operator means, seed ${seed}`, () => playHistory(seed));
}
