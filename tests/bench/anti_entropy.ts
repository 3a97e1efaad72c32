/**
 * The traffic of anti-entropy at rest, counted in the simulator.
 * @module
 */
import { ID_SUMS_BYTES } from "../../lib/gossip/batches/second_phase/digests.ts";
import { idleAntiEntropyBytes } from "../sim/idle_anti_entropy.ts";
import type { Section } from "./figure.ts";

/** The section `anti-entropy`. */
export const ANTI_ENTROPY: Section = {
  name: "anti-entropy",
  measure: async (tell) =>
    tell({
      what: "anti-entropy of a node in a round, 2,000 batches remembered",
      value: await idleAntiEntropyBytes(),
      unit: "B",
      floor: { what: "the sums of the ids", value: ID_SUMS_BYTES },
    }),
};
