/**
 * The traffic of anti-entropy at rest, counted in the simulator.
 * @module
 */
import { ID_SUMS_BYTES } from "../../lib/batches/digests.ts";
import { idleRepairBytes } from "../sim/idle_anti_entropy.ts";
import type { Section } from "./figure.ts";

/** The section `repair`. */
export const REPAIR: Section = {
  name: "repair",
  measure: async (tell) =>
    tell({
      what: "anti-entropy of a node in a round, 2,000 batches remembered",
      value: await idleRepairBytes(),
      unit: "B",
      floor: { what: "the sums of the ids", value: ID_SUMS_BYTES },
    }),
};
