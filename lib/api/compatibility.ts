/**
 * Compatibility of `gcheck` with daemons of other releases.
 *
 * The protocol grows by additions, under the same `CLIENT_PROTOCOL_VERSION`. A daemon ignores the
 * fields of a request that it does not know, so `gcheck` must not send them: the daemon names its
 * release in `welcome`, and `gcheck` compares it with the release that its request needs. In the other
 * direction, a daemon may add fields and error codes to its replies, but may send a new type of reply
 * or a new state only in answer to a request or a field that is as new.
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

/** The first release of an object, and those of the fields that it sets. */
function releasesOf(
  values: Readonly<Record<string, unknown>>,
  fields: Readonly<Record<string, Codecs>>,
): string[] {
  return Object.keys(fields).filter((release, index) =>
    index === 0 || Object.keys(fields[release]!).some((name) => values[name] !== undefined)
  );
}
