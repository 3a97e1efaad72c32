/**
 * Makes the requests of `gcheck` on behalf of an HTTP client, with the role of its token.
 * @module
 */
import type { Caller } from "../../access/caller.ts";
import type { Reply, ReplyErrorCode, Request } from "../../api/protocol.ts";
import { formatDuration } from "../../base/duration.ts";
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
export class Client {
  /** The daemon. */
  readonly context: HttpContext;
  /** Whose role applies. */
  readonly caller: Caller;

  constructor(context: HttpContext, caller: Caller) {
    this.context = context;
    this.caller = caller;
  }

  /** Why the caller may not make a request; undefined if it may. */
  denial(request: Request): string | undefined {
    return this.context.requests.denial(request, this.caller);
  }

  /** All replies to a request. */
  async replies(request: Request): Promise<Reply[]> {
    const { requests, timers } = this.context;
    const late = new AbortController();
    const cancel = timers.after(ANSWER_TIMEOUT_MS, () => late.abort());
    const replies = await Array.fromAsync(requests.handle(request, late.signal, this.caller))
      .finally(cancel);
    const [failure] = ofType(replies, "error");
    if (failure !== undefined) throw new HttpError(CODES[failure.code], failure.message);
    if (!late.signal.aborted) return replies;
    const effect = request.type === "put_entry" ? "the change is stored, but " : "";
    const time = formatDuration(ANSWER_TIMEOUT_MS);
    throw new HttpError("busy", `${effect}not all members have answered within ${time}`);
  }

  /** The replies of one type. */
  async all<T extends Reply["type"]>(request: Request, type: T): Promise<(Reply & { type: T })[]> {
    return ofType(await this.replies(request), type);
  }

  /** The reply to a request that has one. */
  async one<T extends Reply["type"]>(request: Request, type: T): Promise<Reply & { type: T }> {
    return (await this.all(request, type))[0]!;
  }

  /** Resolves after the daemon has had a turn, to divide a long computation. */
  pause(): Promise<void> {
    return new Promise((resolve) => this.context.timers.after(0, resolve));
  }
}

function ofType<T extends Reply["type"]>(replies: Reply[], type: T): (Reply & { type: T })[] {
  return replies.filter((reply): reply is Reply & { type: T } => reply.type === type);
}
