/**
 * The part of a daemon for `gcheck fetch`: it serves its own files, and pulls the files of other members.
 * @module
 */
import type { FetchService } from "./api/fetch_requests.ts";
import { formatPeer } from "../base/peers.ts";
import { FetchAccess } from "../operations/fetch/fetch_access.ts";
import { FilePuller } from "../operations/fetch/file_puller.ts";
import { FileServer } from "../operations/fetch/file_server.ts";
import { PRIVATE_LOG_FILE } from "../base/platform/folders.ts";
import type { Core } from "./core.ts";

/** Starts to serve files. `close` ends all transfers of this node's files. */
export function startFetching({ node, common, resources }: Core): FetchService & { close(): void } {
  const { name, trust, runtime: { host, stateFile, ownPaths = () => [], readSmallFiles } } =
    resources;
  const { clock, random, members, records } = common;
  const { peers } = node;
  const served = records("fetch.served");
  const access = new FetchAccess({
    trust,
    host,
    ownPaths,
    logs: [trust.auditPath, stateFile({ name, file: PRIVATE_LOG_FILE })],
    self: members.asTarget,
    served,
    clock,
    readSmallFiles,
  });
  const server = new FileServer({
    ...common,
    access,
    bulk: node.bulk,
    auditOf: (order, path) => trust.auditOfFetch(order, path),
  });
  return {
    peers,
    clock,
    random,
    puller: new FilePuller({ ...common, peers, server, bulk: node.bulk }),
    members: node.membership,
    unjoinedPeers: () => node.unjoinedPeers().map(formatPeer),
    admit(order, path) {
      const refusal = trust.admit(order);
      const audit = trust.auditOfFetch(order, path);
      if (refusal === undefined) audit.requested();
      else audit.refused(refusal.reason);
      return refusal;
    },
    close: () => server.close(),
  };
}
