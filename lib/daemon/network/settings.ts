/**
 * What a node is given: the operator's choices and the machine that it runs on.
 * @module
 */
import type { HostPort } from "../../base/address.ts";
import type { PeerEntry, PeerList } from "../../base/peers.ts";
import type { Network, Runtime } from "../../base/platform/runtime.ts";

/** The operator's choices about a node among the others. */
export interface NodeSettings {
  /** Where to listen for other nodes; an empty host name means all interfaces. */
  readonly bind: HostPort;
  /** The address that others are told; absent to derive it from `bind`. */
  readonly advertise?: HostPort;
  /** Where `gcheck` connects; undefined for nowhere. */
  readonly clientBind: HostPort | undefined;
  /** Peers contacted in a round. */
  readonly gossipGroup: number;
  /** Members to join through, as typed: names are to be resolved. */
  readonly peers: readonly PeerEntry[];
  /** What is published to all members. */
  readonly tags: ReadonlyMap<string, string>;
  /** How long failed and left members are kept; may be `Infinity`. Default: as in `LAN_SETTINGS`. */
  readonly forgetAfterMs?: number;
  /** Whether the others forget this node soon after it has gone. */
  readonly ephemeral?: boolean;
  /** Period of anti-entropy. */
  readonly advertiseIntervalMs: number;
  /** The cluster's key in base64; absent if there is no key, or if the keys are in a file. */
  readonly encryptionKey?: string;
  /** The file of the cluster's keys; absent if there is none. */
  readonly keyringFile?: string;
  /** With keys: whether traffic without encryption is accepted, and also sent. Default `refuse`. */
  readonly plaintext?: "refuse" | "accept" | "send";
  /** What every packet and stream of the cluster starts with; empty for none. */
  readonly label: string;
}

/** The runtime interfaces that a node needs. */
export interface NodeRuntime extends Runtime {
  /** Sockets and names. */
  readonly network: Network;
  /**
   * Reads a secret file; undefined if it does not exist. Raises `UsageError` if anyone but its owner can read
   * or write it.
   */
  readonly readSecretFile: (path: string) => string | undefined;
  /**
   * Replaces the text of such a file; when it returns, the new text is on the disk whole. Raises
   * `HostError`.
   */
  readonly replaceSecretFile: (path: string, text: string) => Promise<void>;
  /** Reads a list of `-peers`; rejects with the reason if it cannot. Default: lists are empty. */
  readonly listPeers?: (list: PeerList) => Promise<readonly HostPort[]>;
  /** How many files the program may have open at once. Default: any number. */
  readonly openFilesMax?: number;
}
