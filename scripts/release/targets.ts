/**
 * The platforms of a release.
 * @module
 */
import type { CrossTarget } from "../build/compile.ts";

/** A platform, with the names that the package formats have for its processor. */
export interface Target extends CrossTarget {
  readonly deb: string;
  readonly rpm: string;
}

/** The Linux platforms for which Deno has a runtime. */
export const TARGETS: readonly Target[] = [
  {
    triple: "x86_64-unknown-linux-gnu",
    variable: "DENORT_BIN_X86_64",
    deb: "amd64",
    rpm: "x86_64",
    elfMachine: 62,
  },
  {
    triple: "aarch64-unknown-linux-gnu",
    variable: "DENORT_BIN_AARCH64",
    deb: "arm64",
    rpm: "aarch64",
    elfMachine: 183,
  },
];
