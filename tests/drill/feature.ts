/**
 * A feature of the product that the drill switches on and uses. A new one is a file in `features/`
 * and a line in `features/registry.ts`.
 * @module
 */
import type { SeededRandom } from "../sim/simulator/time.ts";
import type { StatusView } from "./judge/evidence.ts";

/** The steps of a feature. It writes what it does and sees to the evidence of the lab. */
export interface Feature {
  /** Before the first daemon starts: adds to the settings and to the files of hosts. */
  prepare?(): void | Promise<void>;
  /** When the cluster has formed. */
  start?(): void | Promise<void>;
  /** After a calm, right before the faults of a round. Rounds count from 1. */
  disturb?(round: number, random: SeededRandom): void | Promise<void>;
  /** In the last round: ends the failures that it has caused. */
  fix?(): void | Promise<void>;
  /** What must hold at a calm, beyond the assertions of the judge, and does not hold yet. */
  lacks?(): string[] | Promise<string[]>;
  /** The status that the last call of `lacks` has read. */
  views?(): readonly StatusView[];
}
