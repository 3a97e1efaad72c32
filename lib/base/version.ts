/**
 * The version of the programs.
 * @module
 */
import configuration from "../../deno.json" with { type: "json" };

/** The version, as in deno.json. */
export const VERSION: string = configuration.version;

/** The commit of the build, which `scripts/build/bundle.ts` sets; undefined if the sources are run. */
export const COMMIT: string | undefined =
  (globalThis as { gossipcheckCommit?: string }).gossipcheckCommit;

/** The versions of a protocol that a node reads, and the one that it writes. */
export interface ProtocolVersions {
  readonly min: number;
  readonly max: number;
  readonly current: number;
}

/**
 * The versions of the protocol between nodes, which each node publishes in its metadata.
 *
 * A new kind of message raises `max`, and is sent only to members that can read it. Appending values to a
 * message needs no new version. Every member must be able to read `current`, so raise it at least one release
 * after `max`. A cluster can then be upgraded node by node.
 *
 * - 3: the oldest.
 * - 4: adds `call` and `answer`.
 * - 5: adds `offer`, `want_part` and `part`, and the flag `cancelled` of a copy.
 */
export const NODE_PROTOCOL: ProtocolVersions = { min: 3, max: 5, current: 3 };
