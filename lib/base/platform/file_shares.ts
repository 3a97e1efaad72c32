/**
 * Divides a daemon's file descriptors between its connections and its own work, so that unauthenticated
 * connections can never use up the descriptors that actions, checks, the journal and `gcheck` need.
 * @module
 */
import {
  CLIENT_UNAUTHENTICATED_MAX,
  SENDS_MAX,
  STREAMS_MAX,
  STREAMS_MAX_PER_HOST,
} from "../limits.ts";

/**
 * The descriptors that are reserved for one running check, with its action and their helpers. This is more
 * than was measured.
 */
const FILES_PER_CHECK = 16;

/** The maximum number of each kind of user of file descriptors. */
export interface FileShares {
  /** Connections from other nodes. */
  readonly streams: number;
  /** The part of `streams` that one IP address may use. */
  readonly streamsPerHost: number;
  /** Connections to other nodes. */
  readonly sends: number;
  /** Connections of clients that are not authenticated. */
  readonly unauthenticatedClients: number;
  /** Checks that run at once by default, each with its action. */
  readonly checks: number;
}

/**
 * Gives a quarter of `openFilesMax` each to incoming node connections, outgoing node connections and
 * unauthenticated clients. The last quarter is for everything else.
 *
 * @example
 *
 *     shareFiles(1_024).streams; // 256
 *     shareFiles(65_536).streams; // STREAMS_MAX
 */
export function shareFiles(openFilesMax = Infinity): FileShares {
  const quarter = Math.floor(openFilesMax / 4);
  return {
    streams: Math.min(STREAMS_MAX, quarter),
    streamsPerHost: Math.min(STREAMS_MAX_PER_HOST, Math.ceil(quarter / 4)),
    sends: Math.min(SENDS_MAX, quarter),
    unauthenticatedClients: Math.min(CLIENT_UNAUTHENTICATED_MAX, quarter),
    checks: Math.max(1, Math.floor(quarter / FILES_PER_CHECK)),
  };
}
