/**
 * Sends requests before a command needs their replies, so that they share one round trip.
 * @module
 */
import { equals } from "@std/bytes";
import { ApiClient } from "../../daemon/api/api_client.ts";
import type { RequestSource } from "../../daemon/api/client.ts";
import { encodeRequest } from "../../daemon/api/codec.ts";
import type { Reply, Request } from "../../daemon/api/protocol.ts";
import { onAbort } from "../../base/platform/on_abort.ts";
import type { CommandContext, Requester } from "./context.ts";
import { deriveContext } from "./derived_context.ts";

/** A request that was sent ahead. */
interface EarlyRequest {
  readonly request: Request;
  readonly replies: Promise<readonly Reply[]>;
  readonly ending: AbortController;
  /** The encoded request, once it was compared. */
  bytes?: Uint8Array;
}

/**
 * Sends at once the requests that `ask` makes. In the context that it returns, an equal request gets
 * their replies, however often it is made: so a command must not poll with it. Errors and `-timeout`
 * take effect only there. The requests must be harmless if the command ends before it needs them.
 *
 * ```ts ignore
 * context = sendAhead(context, (api) => [api.members(), isGuarded && api.schedules()]);
 * const members = await apiOf(context).members();
 * ```
 */
export function sendAhead<Context extends CommandContext>(
  context: Context,
  ask: (api: ApiClient) => unknown,
): Context {
  const early: EarlyRequest[] = [];
  const api = new ApiClient((request) => {
    const ending = new AbortController();
    const replies = Array.fromAsync(context.client.request(request, { signal: ending.signal }));
    replies.catch(() => {});
    early.push({ request, replies, ending });
    // Never resolves: the replies go to the equal request that the command makes later.
    return new Promise(() => {});
  });
  ask(api);
  return answering(context, early);
}

/** A context in which a request has these replies, and is not sent. */
export function withReplies<Context extends CommandContext>(
  context: Context,
  request: Request,
  replies: readonly Reply[],
): Context {
  const ending = new AbortController();
  return answering(context, [{ request, replies: Promise.resolve(replies), ending }]);
}

function answering<Context extends CommandContext>(
  context: Context,
  early: readonly EarlyRequest[],
): Context {
  const client: Requester = {
    request(source, options) {
      const found = findEqual(source, early);
      return found ? replay(found, options.signal) : context.client.request(source, options);
    },
  };
  return deriveContext(context, { client });
}

function findEqual(source: RequestSource, early: readonly EarlyRequest[]) {
  if (typeof source === "function") return undefined;
  const candidates = early.filter(({ request }) => request.type === source.type);
  if (candidates.length === 0) return undefined;
  const bytes = encodeRequest(source);
  return candidates.find((each) => {
    each.bytes ??= encodeRequest(each.request);
    return equals(each.bytes, bytes);
  });
}

async function* replay({ replies, ending }: EarlyRequest, signal: AbortSignal) {
  const removeListener = onAbort(signal, () => ending.abort(signal.reason));
  yield* await replies.finally(removeListener);
}
