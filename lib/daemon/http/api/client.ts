/**
 * Makes the requests of `gcheck` on behalf of an HTTP client, with the role of its token.
 * @module
 */
import type { Caller } from "../../../operations/security/tokens/caller.ts";
import { ApiClient } from "../../api/api_client.ts";
import type { Reply, ReplyErrorCode, Request } from "../../api/protocol.ts";
import { REQUESTS } from "../../api/requests.ts";
import { formatDuration } from "../../../base/duration.ts";
import type { HttpContext } from "../context.ts";
import { type ErrorRecord, HttpError } from "../errors.ts";
import { ANSWER_TIMEOUT_MS } from "../limits.ts";

const CODES: Readonly<Record<ReplyErrorCode, ErrorRecord["code"]>> = {
  unknown_batch: "not_found",
  bad_request: "bad_request",
  busy: "busy",
  refused: "forbidden",
  forbidden: "forbidden",
  too_large: "too_large",
  internal: "internal",
};

/** The daemon as one caller sees it. An `error` reply is raised as `HttpError`. */
export class CallerClient extends ApiClient {
  readonly context: HttpContext;
  /** Whose role applies. */
  readonly caller: Caller;

  constructor(context: HttpContext, caller: Caller) {
    super((request) => handleAsCaller(request, context, caller));
    this.context = context;
    this.caller = caller;
  }

  /** Why the caller may not make a request; undefined if it may. */
  denial(request: Request): string | undefined {
    return this.context.requests.denial(request, this.caller);
  }

  /** Yields to the event loop, so that a long computation does not block the daemon. */
  pause(): Promise<void> {
    return new Promise((resolve) => this.context.timers.after(0, resolve));
  }
}

async function handleAsCaller(
  request: Request,
  { requests, timers }: HttpContext,
  caller: Caller,
): Promise<Reply[]> {
  const late = new AbortController();
  const cancel = timers.after(ANSWER_TIMEOUT_MS, () => late.abort());
  const replies = await Array.fromAsync(requests.handle(request, late.signal, caller))
    .finally(cancel);
  const failure = replies.find((reply) => reply.type === "error");
  if (failure !== undefined) throw new HttpError(CODES[failure.code], failure.message);
  if (!late.signal.aborted) return replies;
  const effect = REQUESTS[request.type].writes ? "the change is stored, but " : "";
  const time = formatDuration(ANSWER_TIMEOUT_MS);
  throw new HttpError("busy", `${effect}not all members have answered within ${time}`);
}
