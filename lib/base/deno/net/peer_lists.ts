/**
 * Reads the lists of `-peers`: SRV records and files.
 * @module
 */
import type { HostPort } from "../../address.ts";
import { UsageError } from "../../errors.ts";
import { parsePeerAddress, type PeerList } from "../../peers.ts";
import { contentLines } from "../../text_encoding.ts";
import { untilAnswered } from "../host/until_answered.ts";
import { readRulesFile } from "../storage/secret_file.ts";

/** Maximum number of peers of one list; a node needs only one that answers. */
const LISTED_MAX = 256;

/** The peers in a list. Rejects if it cannot be read, or has a bad line. */
export async function listPeers({ list, name, defaultPort }: PeerList): Promise<HostPort[]> {
  if (list === "srv") {
    // The target "." says that there is no such service (RFC 2782).
    return (await Deno.resolveDns(name, "SRV"))
      .filter(({ target, port }) => target !== "." && port !== 0)
      .sort((a, b) => a.priority - b.priority || a.target.localeCompare(b.target))
      .slice(0, LISTED_MAX)
      .map(({ target, port }) => ({ hostname: target.replace(/\.$/, ""), port }));
  }
  await untilAnswered(name);
  const lines = contentLines(readRulesFile(name));
  if (lines.length > LISTED_MAX) {
    throw new UsageError(`the file has ${lines.length} peers; maximum ${LISTED_MAX}`);
  }
  return lines.map((line) => parsePeerAddress(line.trim(), defaultPort));
}
