/**
 * Calls between nodes in one process and in virtual time, through the codecs of their methods.
 * @module
 */
import type { CallResult, Method, PeerCalls } from "../../../lib/gossip/transport/peer_calls.ts";
import { type Codec, decodeMessage, encodeMessage } from "../../../lib/base/msgpack_codec.ts";
import type { Timers } from "../../../lib/base/platform/runtime.ts";

type Handler = (request: unknown, from: string) => unknown;

/** A network of calls. Each direction takes 5 ms. */
export class MemoryCalls {
  readonly #timers: Timers;
  readonly #nodes = new Map<string, Map<string, Handler>>();
  /** Whether a message gets through; asked for the request and again for the response. */
  delivers: (from: string, to: string) => boolean = () => true;
  /** The names of the methods that were called, in order. */
  readonly called: string[] = [];

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** The calls of a new session of a node; those of its earlier session get no more requests. */
  of(self: string): PeerCalls {
    const handlers = new Map<string, Handler>();
    this.#nodes.set(self, handlers);
    return {
      serve: ({ name }, handler) => void handlers.set(name, handler as Handler),
      call: (to, method, request, timeoutMs = 5_000) =>
        this.#call({ from: self, to, timeoutMs }, method, request),
      supports: () => true,
    };
  }

  #call<Request, Response>(
    { from, to, timeoutMs }: { from: string; to: string; timeoutMs: number },
    method: Method<Request, Response>,
    request: Request,
  ): Promise<CallResult<Response>> {
    this.called.push(method.name);
    return new Promise((resolve) => {
      const cancel = this.#timers.after(
        timeoutMs,
        () => resolve({ ok: false, failure: "unanswered" }),
      );
      this.#timers.after(5, async () => {
        const handler = this.#nodes.get(to)?.get(method.name);
        if (handler === undefined || !this.delivers(from, to)) return;
        const response = await handler(copy(method.request, request), from) as Response;
        if (!this.delivers(to, from)) return;
        cancel();
        this.#timers.after(
          5,
          () => resolve({ ok: true, response: copy(method.response, response) }),
        );
      });
    });
  }
}

function copy<T>(codec: Codec<T>, value: T): T {
  return decodeMessage(encodeMessage(codec, value), { codec, what: "a call" });
}
