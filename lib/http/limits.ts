/**
 * The bounds of the HTTP server.
 * @module
 */

/** Open connections; half as many may come from one IP address. */
export const CONNECTIONS_MAX = 512;
/** A connection takes three open files, with TLS five: at most a sixth of the daemon's in all. */
export const FILES_PER_CONNECTION = 30;
/** A connection is closed if nothing could be sent on it for this long. */
export const SEND_STALL_MAX_MS = 75_000;
/** A request with its headers. */
export const REQUEST_MAX_BYTES: number = 64 * 1024;
/** The body of a request. */
export const BODY_MAX_BYTES: number = 32 * 1024;
/** Requests with a token that are being answered at once, without event streams. */
export const REQUESTS_MAX = 128;
/** How long an answer waits for other members. */
export const ANSWER_TIMEOUT_MS = 30_000;
/** All large answers that clients have not read to their end. */
export const UNSENT_MAX_BYTES: number = 64 * 1024 * 1024;
/** Open event streams. */
export const EVENT_STREAMS_MAX = 128;
/** How long a link of `gcheck ui` can be used. */
export const LINK_MS: number = 5 * 60_000;
/** How long a session lasts. */
export const SESSION_MS: number = 12 * 3_600_000;
/** How long the session of a wall display lasts: browsers keep no cookie for longer. */
export const WALL_SESSION_MS: number = 400 * 24 * 3_600_000;
/** Sessions of one token, and also its wall displays and unused links; a further one evicts the oldest. */
export const SESSIONS_PER_TOKEN_MAX = 64;
