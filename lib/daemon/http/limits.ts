/**
 * The limits of the HTTP server.
 * @module
 */

/** Open connections; half as many may come from one IP address. */
export const CONNECTIONS_MAX = 512;
/**
 * One connection is allowed for each 30 files of the daemon's limit. A connection uses three files, or five
 * with TLS, so HTTP uses at most a sixth of the limit.
 */
export const FILES_PER_CONNECTION = 30;
/** A connection is closed if nothing could be sent on it for this long. */
export const SEND_STALL_MAX_MS = 75_000;
/** A request with its headers. */
export const REQUEST_MAX_BYTES: number = 64 * 1024;
/** The body of a request. */
export const BODY_MAX_BYTES: number = 32 * 1024;
/** Maximum number of authenticated requests in progress, not counting event streams. */
export const REQUESTS_MAX = 128;
/** How long an answer waits for other members. */
export const ANSWER_TIMEOUT_MS = 30_000;
/** Maximum total size of the large responses that clients have not finished reading. */
export const UNSENT_MAX_BYTES: number = 64 * 1024 * 1024;
/** Open event streams. */
export const EVENT_STREAMS_MAX = 128;
/** How long a link of `gcheck ui` can be used. */
export const LINK_MS: number = 5 * 60_000;
/** How long a session lasts. */
export const SESSION_MS: number = 12 * 3_600_000;
/** How long the session of a wall display lasts: browsers keep no cookie for longer. */
export const WALL_SESSION_MS: number = 400 * 24 * 3_600_000;
/**
 * Maximum number of sessions for one token. Wall displays and unused links each have the same limit. The
 * oldest is evicted.
 */
export const SESSIONS_PER_TOKEN_MAX = 64;
