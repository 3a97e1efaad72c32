/**
 * What the section `scale` and its processes of stand-ins share: the members, and the lines that they
 * exchange.
 * @module
 */
import { NODE_PROTOCOL, VERSION } from "../../../lib/base/version.ts";
import type { Peer } from "../../../lib/gossip/batches/types.ts";
import { encodeMeta } from "../../../lib/gossip/swim/meta.ts";
import type { PushPullNode } from "../../../lib/gossip/wire/messages.ts";
import { fixedClaim, formatClaim } from "../../../lib/gossip/identity/claim.ts";
import type { Address } from "../../../lib/base/platform/runtime.ts";
import type { ScheduleInfo } from "../../../lib/model/views/schedule_model.ts";

/** The setting `cluster-id` of the cluster. */
export const CLUSTER_ID = "5ca1e5ca1e5ca1e5";

const FACTS = new Map(Object.entries({
  os: "debian",
  os_version: "12",
  arch: "x86_64",
  kernel: "6.1.0-18-amd64",
  cores: "4",
  memory: "8G",
  virtualization: "kvm",
  package_manager: "dpkg",
  init: "systemd",
}));

/** The argument of one process of stand-ins. */
export interface StandInPlan {
  /** The stand-ins of all processes. */
  readonly size: number;
  /** This process runs those from `from` up to, but without, `to`. */
  readonly from: number;
  readonly to: number;
  /** The port of each stand-in, at a loopback address of its own. */
  readonly port: number;
  /** The cluster key. */
  readonly key: string;
}

/** A line to all processes. A process prints `daemon` and `batch` itself, for all to get. */
export type StandInOrder =
  | { readonly type: "daemon"; readonly name: string; readonly address: Address; meta: string }
  | { readonly type: "batch"; readonly message: string }
  | { readonly type: "run"; readonly schedule: ScheduleInfo; readonly failing: number }
  | { readonly type: "drain" }
  | { readonly type: "failed"; readonly from: number };

/** The name of a stand-in. */
export function standInName(index: number): string {
  return `web-${index}`;
}

/** The address of a stand-in. */
export function standInAddress(index: number, port: number): Address {
  return { host: `127.77.${Math.floor(index / 250)}.${index % 250 + 1}`, port };
}

function standInSession(index: number): string {
  return (index + 1).toString(16).padStart(16, "0");
}

/** A stand-in as the link sees it. */
export function standInPeer(index: number, port: number): Peer {
  return {
    name: standInName(index),
    address: standInAddress(index, port),
    session: standInSession(index),
    protocol: NODE_PROTOCOL.max,
    state: "alive",
    runsGossipcheck: true,
    tags: new Map(),
  };
}

/** A stand-in as a push/pull lists it, with two tags and the facts of a usual host. */
export function standInNode(index: number, port: number): PushPullNode {
  const meta = encodeMeta(new Map([["role", "web"], ["rack", `r${index % 100}`]]), {
    session: standInSession(index),
    protocol: NODE_PROTOCOL,
    version: VERSION,
    facts: FACTS,
    cluster: formatClaim(fixedClaim(CLUSTER_ID)),
  });
  const [name, address] = [standInName(index), standInAddress(index, port)];
  return { name, address, meta, incarnation: 1, state: "alive", versions: [1, 5, 2, 0, 5, 0] };
}
