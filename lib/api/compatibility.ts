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
import { FIRST_RELEASE, isOlder } from "../base/features.ts";
import { ROLLOUT_FIELDS } from "./message_parts.ts";
import type { Request } from "./protocol.ts";
import { type Codecs, REQUESTS } from "./requests.ts";

/** The oldest release whose daemon knows a request and all the fields that it sets. */
export function releaseNeededBy(request: Request): string {
  const rollout = request.type === "check" ? request.rollout : undefined;
  return [
    ...releasesOf(request, REQUESTS[request.type].fields),
    ...releasesOf({ ...rollout }, ROLLOUT_FIELDS),
  ]
    .reduce((needed, since) => isOlder(needed, since) ? since : needed, FIRST_RELEASE);
}

/** The release that introduced an object, and the releases that introduced the fields that it sets. */
function releasesOf(
  values: Readonly<Record<string, unknown>>,
  fields: Readonly<Record<string, Codecs>>,
): string[] {
  return Object.keys(fields).filter((release, index) =>
    index === 0 || Object.keys(fields[release]!).some((name) => values[name] !== undefined)
  );
}
