/**
 * The join token: one secret line with all that a host needs to join a cluster.
 * @module
 */
import { Buffer } from "node:buffer";
import { formatAddress } from "../base/address.ts";
import { CLUSTER_ID } from "../daemon/config/settings_table.ts";
import { LABEL, NODE_NAME_SETTING } from "../base/flags/value_kinds.ts";
import { UsageError } from "../base/errors.ts";
import { parsePeerAddress } from "../base/peers.ts";
import { formatKeyringFile, parseKeyringFile } from "../gossip/wire/keyring.ts";

const PREFIX = "gossipcheck-join-1.";

/** The content of a join token. */
export interface JoinToken {
  /** `HOST:PORT` of members. */
  readonly peers: readonly string[];
  readonly label: string;
  /** The cluster keys, the primary one first. */
  readonly keys: readonly Uint8Array[];
  /** The setting `cluster-id` of the member that made the token. A `gcheck` without that setting ignores it. */
  readonly id?: string | undefined;
  /** The name that `init` has given to the cluster. */
  readonly name?: string | undefined;
  /** Set if a member requires signatures. */
  readonly isSigned?: true | undefined;
}

/** The line of a token, without a line feed. */
export function formatJoinToken({ peers, label, keys, id, name, isSigned }: JoinToken): string {
  const json = JSON.stringify({
    peers,
    label,
    keys: JSON.parse(formatKeyringFile(keys)),
    id,
    name,
    isSigned,
  });
  return PREFIX + Buffer.from(json).toString("base64url");
}

/** Finds the token among other lines, such as an SSH banner. Raises a `UsageError` that quotes no input. */
export function parseJoinToken(text: string): JoinToken {
  const expected = "expected the line that gcheck join-token prints on a member";
  const line = text.split("\n").map((each) => each.trim()).find((each) => each.startsWith(PREFIX));
  if (line === undefined) throw new UsageError(`stdin contains no join token: ${expected}`);
  try {
    const json = Buffer.from(line.slice(PREFIX.length), "base64url").toString();
    const { peers, label, keys, id, name, isSigned } = JSON.parse(json);
    if (peers.length > 0 && typeof label === "string") {
      return {
        peers: peers.map((peer: string) => formatAddress(parsePeerAddress(peer, 0))),
        label: LABEL.parse(label, undefined as never),
        keys: parseKeyringFile(JSON.stringify(keys)),
        ...(id !== undefined && { id: CLUSTER_ID.parse(`${id}`, undefined as never) }),
        ...(name !== undefined && { name: NODE_NAME_SETTING.parse(`${name}`, undefined as never) }),
        ...(isSigned === true && { isSigned }),
      };
    }
  } catch {
    // The error may repeat a part of a key.
  }
  throw new UsageError(`the join token is damaged or incomplete: ${expected}`);
}
