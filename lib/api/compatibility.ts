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
import type { RolloutOptions } from "../model/progress.ts";
import { compareValues } from "../model/target_values.ts";
import type { Request } from "./protocol.ts";

/** The release of a daemon that names none. */
export const FIRST_RELEASE = "0.1.0";

/**
 * The first release whose daemon knows each request (`type`) and each of its fields. A new request
 * or field fails the type check until it is listed here.
 */
const SINCE: { readonly [R in Request as R["type"]]: Readonly<Record<keyof R, string>> } = {
  check: {
    type: "0.1.0",
    order: "0.1.0",
    limit: "0.1.0",
    rollout: "0.1.0",
    aliveOnly: "0.1.0",
    wait: "0.1.0",
    follow: "0.2.0",
  },
  put_input: { type: "0.2.0", sha256: "0.2.0", index: "0.2.0", part: "0.2.0" },
  status: { type: "0.2.0", target: "0.2.0" },
  member_status: { type: "0.2.0", node: "0.2.0" },
  login_link: { type: "0.2.0" },
  history: { type: "0.2.0", query: "0.2.0" },
  entry: { type: "0.2.0", collection: "0.2.0", key: "0.2.0" },
  put_entry: { type: "0.2.0", entry: "0.2.0", confirm: "0.2.0" },
  schedules: { type: "0.2.0" },
  tokens: { type: "0.2.0" },
  silences: { type: "0.2.0" },
  notify_test: { type: "0.2.0", name: "0.2.0" },
  precedence: { type: "0.2.0" },
  pause: { type: "0.2.0", batchId: "0.2.0" },
  resume: { type: "0.2.0", batchId: "0.2.0" },
  members: { type: "0.1.0" },
  batches: { type: "0.1.0", sinceMs: "0.2.0", nodes: "0.2.0" },
  results: { type: "0.1.0", batchId: "0.1.0", wait: "0.1.0" },
  cancel: { type: "0.1.0", batchId: "0.1.0" },
};

/** The same for the fields of a roll-out. */
const ROLLOUT_SINCE: Readonly<Record<keyof RolloutOptions, string>> = {
  size: "0.1.0",
  maxFailures: "0.1.0",
  firstSizes: "0.2.0",
  maxFailuresPercent: "0.2.0",
  delayMs: "0.2.0",
};

/** The oldest release whose daemon knows a request and all the fields that it sets. */
export function releaseNeededBy(request: Request): string {
  const rollout = request.type === "check" ? request.rollout : undefined;
  return [...releasesOf(request, SINCE[request.type]), ...releasesOf(rollout ?? {}, ROLLOUT_SINCE)]
    .reduce((needed, since) => isOlder(needed, since) ? since : needed, FIRST_RELEASE);
}

/** The releases of the fields that are set. */
function releasesOf(fields: object, since: Readonly<Record<string, string>>): string[] {
  return Object.entries(fields).flatMap(([name, value]) =>
    value === undefined ? [] : since[name] ?? []
  );
}

/** Whether `release` precedes `other`. A release that is no version number precedes all. */
export function isOlder(release: string, other: string): boolean {
  return (compareValues(release, other) ?? -1) < 0;
}
