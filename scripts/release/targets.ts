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
    processorByte: { offset: 18, value: 62 },
  },
  {
    triple: "aarch64-unknown-linux-gnu",
    variable: "DENORT_BIN_AARCH64",
    deb: "arm64",
    rpm: "aarch64",
    processorByte: { offset: 18, value: 183 },
  },
];

/** The platforms that get only the executable, for its `gcheck`. */
export const CLIENT_TARGETS: readonly CrossTarget[] = [
  {
    triple: "x86_64-apple-darwin",
    variable: "DENORT_BIN_MACOS_X86_64",
    processorByte: { offset: 4, value: 7 },
  },
  {
    triple: "aarch64-apple-darwin",
    variable: "DENORT_BIN_MACOS_AARCH64",
    processorByte: { offset: 4, value: 12 },
  },
];
