/**
 * The version of the programs.
 * @module
 */
import configuration from "../deno.json" with { type: "json" };

/** The version, as in deno.json. */
export const VERSION: string = configuration.version;

/** The commit of the build, which `scripts/bundle.ts` sets; undefined if the sources are run. */
export const COMMIT: string | undefined =
  (globalThis as { gossipcheckCommit?: string }).gossipcheckCommit;

/** The versions of a protocol that a node reads, and the one that it writes. */
export interface ProtocolVersions {
  readonly min: number;
  readonly max: number;
  readonly current: number;
}

/**
 * The versions of the protocol between nodes, which each node publishes in its metadata. A version is
 * new if an older node would misread what is sent; values that are appended to a message make none. The
 * release that brings a version reads it, and writes it one release later, so that a cluster can be
 * upgraded node by node.
 */
export const NODE_PROTOCOL: ProtocolVersions = { min: 3, max: 3, current: 3 };
