/**
 * HTTP service discovery for Prometheus: the members that serve metrics, as target groups.
 * @module
 */
import { formatAddress, isLoopback } from "../../../base/address.ts";
import type { Peer, PeerView } from "../../../gossip/batches/types.ts";
import { compareNames } from "../../../model/views/name_list.ts";
import { tagLabels } from "../../../model/views/tag_labels.ts";
import { memberStateName } from "../../../model/progress.ts";

/** One member, in the format of `http_sd_configs`. */
export interface TargetGroup {
  readonly targets: readonly [string];
  readonly labels: Readonly<Record<string, string>>;
}

/**
 * The members that publish an HTTP address, sorted by name. A failed member stays in the list, so that `up`
 * is 0 for it. A member that has left is removed.
 *
 * A loopback address is listed only if both that member and the client are on this machine. `askedHost` is
 * the host in the client's URL, without brackets. It decides whether the client is local, because a remote
 * client behind a local proxy also has a local address.
 */
export function targetGroups(peers: PeerView, askedHost: string): TargetGroup[] {
  const isHere = (host: string) => isLoopback(host) || host === peers.self.address.host;
  const isLocalClient = askedHost === "localhost" || isLoopback(askedHost);
  const members = [peers.self, ...peers.peers()].filter(({ http, state }) =>
    http && state !== "left"
  );
  return members.sort((a, b) => compareNames(a.name, b.name)).flatMap((member) => {
    const { tls, hostname, port } = member.http!;
    const host = hostname || member.address.host;
    if (isLoopback(host) && !(isHere(member.address.host) && isLocalClient)) return [];
    const labels = { __scheme__: tls ? "https" : "http", ...labelsOf(member) };
    return [{ targets: [formatAddress({ hostname: host, port })], labels }];
  });
}

function labelsOf(
  { name, state, version = "", tags, facts = new Map() }: Peer,
): TargetGroup["labels"] {
  return {
    node: name,
    ...tagLabels(tags),
    // Another member may have taken over a failed member's address, and must not respond in its place.
    __param_node: name,
    __meta_gossipcheck_state: memberStateName(state),
    __meta_gossipcheck_version: version,
    ...Object.fromEntries(
      Array.from(facts, ([fact, value]) => [`__meta_gossipcheck_fact_${fact}`, value]),
    ),
  };
}
