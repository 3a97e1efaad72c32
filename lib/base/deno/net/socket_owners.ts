/**
 * Finds the account at the other end of a TCP connection on this host, in the kernel's table of sockets.
 *
 * A packet has no such proof: any local program can choose its source address, and close its socket at once.
 * @module
 */
import { ipToBytes, isLoopback } from "../../address.ts";
import { HostError } from "../../errors.ts";
import type { Address, PeerAccount } from "../../platform/runtime.ts";
import { Batcher } from "../host/batcher.ts";
import { runHelper } from "../host/helper.ts";
import { readUserId } from "../startup/own_process.ts";
import type { ConnectionEnds, SocketLookup } from "./socket_lookup.ts";

/** Lists the established connections. Deno reads /proc only with all permissions. */
const LIST_CONNECTIONS = "exec grep -hs ' 01 ' /proc/net/tcp /proc/net/tcp6";
const TABLE_MAX_BYTES = 64 * 1024 * 1024;
/** The table is no snapshot: it may skip a row while other connections end. */
const ATTEMPTS = 3;
const IPV4_MAPPED = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff);

/**
 * Looks up connections. If the kernel does not name the one socket, a helper reads the whole table, for all that wait.
 * Nothing is cached.
 */
export class SocketOwners {
  readonly #lookup: SocketLookup | undefined;
  readonly #batcher = new Batcher<ConnectionEnds, number | undefined>({
    most: Infinity,
    answer: async (connections) => {
      const { stdout } = await runHelper(LIST_CONNECTIONS, { outputLimitBytes: TABLE_MAX_BYTES });
      const table = new TextDecoder().decode(stdout);
      return connections.map((ends) => findPeerUserId(table, ends));
    },
  });

  constructor(lookup: SocketLookup | undefined) {
    this.#lookup = lookup;
  }

  /** The account at the other end of an open connection. Never rejects. */
  async findAccount(ends: ConnectionEnds): Promise<PeerAccount> {
    // A connection to an address of its own host comes from that address.
    if (!isLoopback(ends.remote.host) && ends.remote.host !== ends.local.host) return "other";
    try {
      for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
        const userId = this.#lookup?.findPeerUserId(ends) ?? await this.#batcher.ask(ends);
        if (userId === undefined) continue;
        return userId === readUserId() ? "own" : userId === 0 ? "root" : "other";
      }
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
    }
    return "other";
  }
}

/** The owner of the socket at the other end, by the rows of `/proc/net/tcp` and `tcp6`. */
export function findPeerUserId(
  table: string,
  { local, remote }: ConnectionEnds,
): number | undefined {
  const [sources, destinations] = [formatEnd(remote), formatEnd(local)];
  for (const row of table.split("\n")) {
    const [, source = "", destination = "", state, , , , userId, , inode] = row.trim().split(/ +/);
    if (!sources.includes(source) || !destinations.includes(destination)) continue;
    // A socket that its program has closed has no inode, and may be listed as root's.
    if (state === "01" && inode !== "0") return Number(userId);
  }
  return undefined;
}

/** The forms of an address in the table. An IPv6 socket lists an IPv4 address as a mapped one. */
function formatEnd({ host, port }: Address): string[] {
  const bytes = ipToBytes(host);
  const forms = bytes.length === 4 ? [bytes, Uint8Array.of(...IPV4_MAPPED, ...bytes)] : [bytes];
  const hex = (value: number, digits: number) => value.toString(16).padStart(digits, "0");
  return forms.map((form) => {
    const words = Array.from(new Uint32Array(form.slice().buffer), (word) => hex(word, 8));
    return `${words.join("")}:${hex(port, 4)}`.toUpperCase();
  });
}
