/**
 * Request and response between two nodes, for any module: a module defines a `Method`, serves it,
 * and calls it on other members.
 * @module
 */
import type { Codec } from "../../base/msgpack_codec.ts";

/** Maximum size of an encoded request, and of an encoded response. */
export const CALL_MAX_BYTES: number = 1024 * 1024;

/** A kind of request, with its response. A request may arrive twice, so it must be idempotent. */
export interface Method<Request, Response> {
  /** Unique, such as `replica.fetch`; part of the protocol between nodes. */
  readonly name: string;
  readonly request: Codec<Request>;
  readonly response: Codec<Response>;
  /** Whether membership or alerts depend on it. Its messages overtake others, and have reserved capacity. */
  readonly hasPriority?: boolean;
  /** Whether it runs even after its caller has given up, because its effect is still wanted. */
  readonly runsLate?: boolean;
  /**
   * The message that a node without a cluster key takes only from its own account. The receiver of that message
   * gets `distrust`, the reason to refuse it, if it comes from anybody else.
   */
  readonly needsTrust?: "request" | "response";
}

/**
 * Why a call has no response. `unsupported`: the member's release lacks the method. `unanswered`:
 * the member is unknown, its handler failed, or no valid response came in time; it may have handled the request.
 */
export type CallFailure = "unsupported" | "unanswered";

/** How a call ended. */
export type CallResult<Response> =
  | { readonly ok: true; readonly response: Response; readonly distrust?: string }
  | { readonly ok: false; readonly failure: CallFailure };

/** The calls of one node. */
export interface PeerCalls {
  /** Answers the requests of a method. `from` is the name of the calling member. */
  serve<Request, Response>(
    method: Method<Request, Response>,
    handler: (request: Request, from: string, distrust?: string) => Response | Promise<Response>,
  ): void;
  /** Calls a member, which may be this node. Never rejects. Default timeout: 5 s; longer on a slow node. */
  call<Request, Response>(
    to: string,
    method: Method<Request, Response>,
    request: Request,
    timeoutMs?: number,
  ): Promise<CallResult<Response>>;
  /** Whether a member answers calls, by the protocol that it publishes. Other memberlist nodes do not. */
  supports(name: string): boolean;
  /** Whether this node or that member lacks CPU time, so that a timeout says little about the network. */
  isSlow(name: string): boolean;
}
