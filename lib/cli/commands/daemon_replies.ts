/**
 * Sends a request to the daemon and reads its replies, until the last one, `-timeout` or Control-C.
 * @module
 */
import { ApiClient } from "../../daemon/api/api_client.ts";
import type { RequestSource } from "../../daemon/api/client.ts";
import type { Reply } from "../../daemon/api/protocol.ts";
import { REQUESTS } from "../../daemon/api/requests.ts";
import { formatAddress } from "../../base/address.ts";
import { formatDuration } from "../../base/duration.ts";
import { ERROR_KINDS, UnreachableError, UsageError } from "../../base/errors.ts";
import { formatServer } from "../flag_values.ts";
import type { CommandContext } from "./context.ts";
import { Interrupted } from "./interrupted.ts";

/** A daemon stores an entry, and answers when the members have confirmed it. */
const UNCONFIRMED_WRITE =
  "it may have made the change, and be waiting for a member that hangs; give a longer -timeout";

/** The daemon knows the token, but the token's permissions do not allow the request. */
export class Forbidden extends UnreachableError {}

/**
 * Sends a request and calls `onReply` with each reply. Returns false if `-timeout` ended the wait;
 * with `patienceMs`, it gives up that long after the last reply instead. Raises `Interrupted`, the
 * client's errors, and an `error` reply as an error.
 */
export async function follow(
  context: CommandContext,
  request: RequestSource,
  onReply: (reply: Reply) => void,
  patienceMs?: () => number,
): Promise<boolean> {
  const ending = new AbortController();
  const stop = () => ending.abort();
  const { interrupted, timers, settings, client } = context;
  if (interrupted.aborted) throw new Interrupted();
  interrupted.addEventListener("abort", stop);
  let cancelTimer = timers.after(settings.timeoutMs, stop);
  let hasReply = false;
  // The time in the daemon's queue does not count.
  const onQueued = (isQueued: boolean) => {
    cancelTimer();
    if (isQueued) return;
    cancelTimer = timers.after(hasReply && patienceMs ? patienceMs() : settings.timeoutMs, stop);
  };
  const options = { signal: ending.signal, onQueued };
  try {
    for await (const reply of client.request(request, options)) {
      hasReply = true;
      if (reply.type === "error") throw errorOf(reply, context);
      onReply(reply);
      if (patienceMs === undefined) continue;
      cancelTimer();
      cancelTimer = timers.after(patienceMs(), stop);
    }
  } catch (error) {
    if (!ending.signal.aborted) throw error;
  } finally {
    cancelTimer();
    interrupted.removeEventListener("abort", stop);
  }
  if (interrupted.aborted) throw new Interrupted();
  return !ending.signal.aborted;
}

/** Sends a request and returns all its replies. Raises as `follow` does, and after `-timeout`. */
export async function repliesTo(
  context: CommandContext,
  request: RequestSource,
  timeoutCause?: string,
): Promise<Reply[]> {
  const replies: Reply[] = [];
  if (await follow(context, request, (reply) => replies.push(reply))) return replies;
  const isWrite = typeof request !== "function" && REQUESTS[request.type].writes;
  throw makeTimeoutError(context, isWrite ? UNCONFIRMED_WRITE : timeoutCause);
}

/** The typed client of the daemon. Its requests raise as `repliesTo` does. */
export function apiOf(context: CommandContext, timeoutCause?: string): ApiClient {
  return new ApiClient((request) => repliesTo(context, request, timeoutCause));
}

/** The address of the daemon that is asked. */
export function describeServer({ findServer, settings }: CommandContext): string {
  const server = findServer?.() ?? settings.server;
  return server.ssh ? formatServer(server) : formatAddress(server);
}

/** The error if the daemon did not reply within `-timeout`, with the likely `cause`. */
export function makeTimeoutError(context: CommandContext, cause = "it may hang"): UnreachableError {
  const { settings } = context;
  const where = describeServer(context);
  const time = formatDuration(settings.timeoutMs);
  return new UnreachableError(
    `the gossipcheckd at ${where} did not answer within -timeout ${time}: ${cause}`,
    { reason: "lost" },
  );
}

function errorOf(reply: Reply & { type: "error" }, context: CommandContext): Error {
  const kind = ERROR_KINDS.find((each) => each === reply.kind);
  switch (reply.code) {
    case "unknown_batch":
    case "bad_request":
      return new UsageError(reply.message, { kind });
    case "forbidden":
      return new Forbidden(reply.message, { reason: "unauthorised" });
    case "busy":
    case "refused":
    case "too_large":
    case "internal": {
      const where = describeServer(context);
      return new UnreachableError(`the gossipcheckd at ${where} says: ${reply.message}`, {
        reason: "lost",
        kind,
      });
    }
    default:
      return reply.code satisfies never;
  }
}
