/**
 * Records who has paused, resumed or cancelled a batch.
 * @module
 */
import type { BatchControl } from "../../model/views/fleet_model.ts";
import type { Caller } from "../../operations/security/tokens/caller.ts";
import type { Reply, Request } from "./protocol.ts";
import { RequestHandler, type RequestHandlerOptions } from "./request_handler.ts";

const CHANGES = { pause: "paused", resume: "resumed", cancel: "cancelled" } as const;

/** A `RequestHandler` that reports each pause, resumption and cancellation that has succeeded. */
export class ControlRecordingHandler extends RequestHandler {
  readonly #onControl: (control: BatchControl) => void;

  constructor(options: RequestHandlerOptions & { onControl: (control: BatchControl) => void }) {
    super(options);
    this.#onControl = options.onControl;
  }

  override handle(
    request: Request,
    signal: AbortSignal,
    caller: Caller,
  ): AsyncGenerator<Reply, void, undefined> {
    const replies = super.handle(request, signal, caller);
    if (request.type !== "pause" && request.type !== "resume" && request.type !== "cancel") {
      return replies;
    }
    const control = { batchId: request.batchId, change: CHANGES[request.type] };
    return this.#record(replies, { ...control, token: caller.token });
  }

  async *#record(
    replies: AsyncIterable<Reply>,
    control: BatchControl,
  ): AsyncGenerator<Reply, void, undefined> {
    for await (const reply of replies) {
      if (reply.type === "done") this.#onControl(control);
      yield reply;
    }
  }
}
