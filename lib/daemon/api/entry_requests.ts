/**
 * The daemon's answers to requests that read and write replicated entries.
 * @module
 */
import { isTooOld } from "../../base/features.ts";
import type { Caller } from "../../operations/security/tokens/caller.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import type { Replication } from "../../gossip/replication/replication.ts";
import { type ErrorKind, StoreError, UsageError } from "../../base/errors.ts";
import type { Peer, PeerView } from "../../gossip/batches/types.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { DEFINITIONS } from "../../operations/schedules/definition.ts";
import type { MemberReceipt } from "./message_parts.ts";
import type { ReplyOf, ReplyTo, Request } from "./protocol.ts";
import { listRankedControls } from "../../operations/schedules/controls.ts";
import type { Receipt } from "../../gossip/replication/methods.ts";

/** Members that are asked for their receipts at once. */
const PARALLEL_RECEIPTS = 128;

/** What the answers need of a node. */
export interface EntryService {
  readonly replication: Pick<
    Replication,
    "find" | "refresh" | "confirm" | "receipts" | "listOperatorEntries"
  >;
  readonly peers: PeerView;
  readonly calls: Pick<PeerCalls, "supports">;
}

/** Answers `entry`. */
export async function readEntry(
  { collection, key }: Request<"entry">,
  { replication, peers }: EntryService,
  { token }: Caller,
): Promise<ReplyTo<"entry">> {
  const map = replication.find(collection);
  if (!map?.byOperators) return noCollection(collection);
  await replication.refresh();
  return { type: "entry", node: peers.self.name, token, ...map.base(key) };
}

/** The entries that a request `schedules` asks for, beside the schedules that it lists. */
export function scheduleEntries(
  { entriesOf, allEntries }: Request<"schedules">,
  listed: readonly { readonly name: string }[],
  { replication, peers }: EntryService,
  { token }: Caller,
): ReplyOf<"entry">[] {
  if (entriesOf === undefined) return [];
  const map = replication.find(DEFINITIONS)!;
  const others = allEntries ? listed.map(({ name }) => name) : [];
  return [...entriesOf, ...others.filter((name) => !entriesOf.includes(name))]
    .map((name) => ({ type: "entry", node: peers.self.name, token, ...map.base(name) }));
}

/** Answers `operator_entries`. */
export async function listOperatorEntries(
  { replication, peers }: EntryService,
): Promise<ReplyOf<"entry">[]> {
  await replication.refresh();
  const all = [...listRankedControls(replication), ...replication.listOperatorEntries()];
  const distinct = new Map(all.map((entry) => [entry.hash, entry]));
  return Array.from(
    distinct.values(),
    (entry) => ({ type: "entry", node: peers.self.name, entry }),
  );
}

/** Answers `put_entry`; `signal` ends the collection of receipts. */
export async function putEntry(
  { entry, confirm }: Request<"put_entry">,
  service: EntryService,
  signal: AbortSignal,
  { token }: Caller,
): Promise<ReplyTo<"put_entry">> {
  const map = service.replication.find(entry.collection);
  if (!map?.byOperators) return noCollection(entry.collection);
  const node = service.peers.self.name;
  try {
    if (map.get(entry.key)?.hash !== entry.hash) {
      if (entry.writer !== node) return badRequest(`the entry was made for node ${entry.writer}`);
      if (entry.author !== undefined && entry.author.token !== token) {
        return badRequest("the entry names another token as its author");
      }
      await map.put(entry);
    }
  } catch (error) {
    if (error instanceof UsageError) return badRequest(error.message, error.kind);
    if (!(error instanceof StoreError)) throw error;
    return { type: "error", code: "busy", message: `it cannot store an entry: ${error.message}` };
  }
  return { type: "entry_put", receipts: confirm ? await receiptsOf(entry, service, signal) : [] };
}

/** Answers `confirm_entry`; `signal` ends the collection of receipts. */
export async function confirmEntry(
  { collection, key, hash }: Request<"confirm_entry">,
  service: EntryService,
  signal: AbortSignal,
): Promise<ReplyTo<"confirm_entry">> {
  const map = service.replication.find(collection);
  if (!map?.byOperators) return noCollection(collection);
  await service.replication.refresh();
  const entry = map.get(key);
  if (entry?.hash !== hash) return { type: "entry_confirmed" };
  return { type: "entry_confirmed", receipts: await receiptsOf(entry, service, signal) };
}

function noCollection(name: string): ReplyOf<"error"> {
  return badRequest(`this daemon has no collection ${JSON.stringify(name)} for clients`);
}

function badRequest(message: string, kind?: ErrorKind): ReplyOf<"error"> {
  return { type: "error", code: "bad_request", message, ...kind && { kind } };
}

async function receiptsOf(
  entry: Entry,
  service: EntryService,
  signal: AbortSignal,
): Promise<MemberReceipt[]> {
  const { peers } = service;
  const receipts: MemberReceipt[] = [{ node: peers.self.name, state: "held" }];
  const queue = [...peers.peers()].filter((peer) => peer.runsGossipcheck && peer.state !== "left");
  const asked = queue.filter(({ name, state }) => state !== "dead" && service.calls.supports(name));
  const known = await service.replication.receipts(asked.map(({ name }) => name), entry, signal);
  await Promise.all(Array.from({ length: PARALLEL_RECEIPTS }, async () => {
    while (!signal.aborted && queue.length > 0) {
      const peer = queue.pop()!;
      receipts.push({
        node: peer.name,
        ...await receiptOf(peer, entry, service, known.get(peer.name)),
      });
    }
  }));
  return receipts;
}

async function receiptOf(
  { name, state, version, isLongDown }: Peer,
  entry: Entry,
  { replication, calls }: EntryService,
  known: Receipt | undefined,
): Promise<Omit<MemberReceipt, "node">> {
  if (state === "dead") return { state: "unreached", ...isLongDown && { long_down: true } };
  if (!calls.supports(name)) return { state: "too_old" };
  const receipt = known ?? await replication.confirm(name, entry);
  if (receipt === undefined || receipt.state === "missing") return { state: "unreached" };
  if (receipt.state === "refused" && isTooOld({ version })) return { ...receipt, state: "too_old" };
  return { ...receipt, state: receipt.state };
}
