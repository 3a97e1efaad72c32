/**
 * Compatibility of `gcheck` with daemons of other releases. The protocol changes only by additions, under the
 * same `CLIENT_PROTOCOL_VERSION`.
 *
 * A daemon silently ignores request fields that it does not know, so `gcheck` must not send them. The daemon
 * states its release in `welcome`, and `gcheck` compares that with the release that the request needs.
 *
 * A daemon may add fields and error codes to its replies. It may send a new reply type or state only in
 * response to a request or field that is at least as new.
 * @module
 */
import { isOlder, OLDEST_PEER } from "../../base/features.ts";
import type { Request } from "./protocol.ts";
import { REQUESTS } from "./requests.ts";

/** The oldest supported release whose daemon knows a request and all the fields that it sets. */
export function releaseNeededBy(request: Request): string {
  const { since = OLDEST_PEER, addedFields = {} } = REQUESTS[request.type];
  return Object.entries(request)
    .flatMap(([name, value]) => value === undefined ? [] : addedFields[name] ?? [])
    .reduce((needed, added) => isOlder(needed, added) ? added : needed, since);
}
