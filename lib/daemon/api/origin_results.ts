/**
 * Reads results from the origin of a batch, so that a client can ask any member. The origin keeps no
 * state for a reader: each request names the position to continue at.
 * @module
 */
import { concat } from "@std/bytes";
import type { BatchId } from "../../model/id.ts";
import { BATCH_ID_TEXT } from "../../model/id_codec.ts";
import { NODE_PATTERNS } from "../../model/target.ts";
import type { Peer, PeerView } from "../../gossip/batches/types.ts";
import { REPORT_BODY_MAX_BYTES, RESULTS_IN_MEMORY_MAX } from "../../base/limits.ts";
import type { CallFailure, Method, PeerCalls } from "../../gossip/transport/peer_calls.ts";
import {
  boolean,
  bytes,
  count,
  type Decoded,
  encodeMessage,
  list,
  optional,
  record,
} from "../../base/msgpack_codec.ts";
import { pause } from "../../base/platform/on_abort.ts";
import type { Timers } from "../../base/platform/runtime.ts";
import {
  BATCH_COUNTS,
  BATCH_STATE,
  type BatchInfo,
  type BatchState,
  CAUSES,
  type NodeProgress,
  RAN_ON,
  STATE_FIELDS,
} from "../../model/views/read_model.ts";
import { PROGRESS } from "./message_parts.ts";
import type { ReplyTo } from "./protocol.ts";

/** A page is full at this number of members, or of bytes of reports: it fits in one response. */
const PAGE_FULL = { members: 200, bytes: 256 * 1024 };
/** Pause between two reads of a batch that is not settled. */
const POLL_MS = 500;
/** Timeout of a page, which may cross a slow link. */
const PAGE_TIMEOUT_MS = 10_000;
/** Timeout of the small requests that are sent to many members. */
const SURVEY_TIMEOUT_MS = 2_000;
/** Members that are asked at the same time. */
const SURVEY_PARALLEL = 64;
/** The size of the `causes` of all batches in one list. */
const CAUSES_MAX_BYTES = 64 * 1024;
/** Size of the bitmap of final results: for 524,288 members. */
const BITMAP_MAX_BYTES = 64 * 1024;

/**
 * A position in the results: the index of a member in the origin's order, and a byte offset in its report.
 */
export interface ResultsCursor {
  readonly position: number;
  readonly offset: number;
}

/** The parts of a row in the list of batches that only the origin knows. */
export type OriginCounts = Pick<
  BatchInfo,
  "batchId" | "counts" | "ranOn" | "causes" | "rollout" | "conflicts" | "unjoinedPeers"
>;

const CURSOR = { position: count(), offset: count(REPORT_BODY_MAX_BYTES) };

/** Asks for the results from a cursor on. */
export type PageRequest = Decoded<typeof PAGE_REQUEST>;
const PAGE_REQUEST = record({
  batchId: BATCH_ID_TEXT,
  ...CURSOR,
  /** A bit for each position whose final result the reader has; these are left out. */
  final: bytes({ max: BITMAP_MAX_BYTES }),
});

/** A part of the results of a batch. */
export type Page = Decoded<typeof PAGE>;
const PAGE = record({
  state: BATCH_STATE,
  /** Whether no member is awaited any more. */
  settled: boolean,
  /** The first member's report starts at the request's offset. The last member's report may be incomplete. */
  members: list(
    record({ position: count(), progress: PROGRESS }),
    PAGE_FULL.members,
  ),
  /** Absent on the last page. */
  next: optional(record<ResultsCursor>(CURSOR)),
});

/** One page of the results of a batch; none if the member has not collected them. */
export const RESULTS_PAGE: Method<PageRequest, { readonly page?: Page }> = {
  name: "results.page",
  request: PAGE_REQUEST,
  response: record<{ page?: Page }>({
    page: optional(PAGE),
  }),
};

/** Asks for the counts of some batches. */
export type CountsRequest = Decoded<typeof COUNTS_REQUEST>;
const COUNTS_REQUEST = record({
  batchIds: list(BATCH_ID_TEXT, RESULTS_IN_MEMORY_MAX),
  nodes: optional(NODE_PATTERNS),
});

/** The counts of those batches whose results the member has in memory, over `nodes` or all members. */
export const RESULTS_COUNTS: Method<CountsRequest, readonly OriginCounts[]> = {
  name: "results.counts",
  request: COUNTS_REQUEST,
  response: list(
    record<OriginCounts>({
      batchId: BATCH_ID_TEXT,
      counts: optional(BATCH_COUNTS),
      ranOn: RAN_ON,
      causes: CAUSES,
      rollout: STATE_FIELDS.rollout,
      conflicts: STATE_FIELDS.conflicts,
      unjoinedPeers: STATE_FIELDS.unjoinedPeers,
    }),
    RESULTS_IN_MEMORY_MAX,
  ),
};

/** Removes `causes` from the later rows of a list, so that the list fits in one message. */
export function boundCauses<Row extends Pick<BatchInfo, "causes">>(rows: readonly Row[]): Row[] {
  let bytes = 0;
  return rows.map((row) => {
    if (row.causes === undefined) return row;
    bytes += encodeMessage(CAUSES, row.causes).length;
    return bytes <= CAUSES_MAX_BYTES ? row : { ...row, causes: undefined };
  });
}

/** Whether the member has collected the results of a batch. */
export const RESULTS_HELD: Method<BatchId, boolean> = {
  name: "results.held",
  request: BATCH_ID_TEXT,
  response: boolean,
};

/** Why an origin gave no results. `gone`: it has deleted them. */
export type OriginFailure = CallFailure | "gone";

/** The results of a batch at its origin. */
export interface CollectedResults {
  readonly state: BatchState;
  readonly settled: boolean;
  /** In an order that only grows at its end. */
  readonly members: Iterable<NodeProgress>;
}

export interface OriginResultsOptions {
  readonly calls: PeerCalls;
  readonly timers: Timers;
  readonly peers: Pick<PeerView, "peer" | "peers">;
  /** The results of a batch of which this node is the origin; undefined for any other. */
  readonly collected: (batchId: BatchId) => CollectedResults | undefined;
  /** The counts of such a batch, over the members that `nodes` selects. */
  readonly counts: (batchId: BatchId, nodes?: readonly string[]) => OriginCounts | undefined;
}

/** Serves the results that this node has collected, and reads those of other origins. */
export class OriginResults {
  readonly #options: OriginResultsOptions;

  constructor(options: OriginResultsOptions) {
    this.#options = options;
    const { calls, collected, counts } = options;
    calls.serve(RESULTS_PAGE, (request) => {
      const results = collected(request.batchId);
      return results === undefined ? {} : { page: pageOf(results, request) };
    });
    calls.serve(
      RESULTS_COUNTS,
      ({ batchIds, nodes }) =>
        boundCauses([...new Set(batchIds)].flatMap((id) => counts(id, nodes) ?? [])),
    );
    calls.serve(RESULTS_HELD, (batchId) => collected(batchId) !== undefined);
  }

  /** Asks the alive members for the origin of a batch that this node does not know (any more). */
  async findOrigin(batchId: BatchId, signal: AbortSignal): Promise<string | undefined> {
    const { calls, peers } = this.#options;
    const names = [...peers.peers()].filter((peer) => this.#mayAnswer(peer)).map(({ name }) =>
      name
    );
    for (let start = 0; start < names.length && !signal.aborted; start += SURVEY_PARALLEL) {
      const answers = await Promise.all(
        names.slice(start, start + SURVEY_PARALLEL).map(async (name) => {
          const result = await calls.call(name, RESULTS_HELD, batchId, SURVEY_TIMEOUT_MS);
          return result.ok && result.response ? [name] : [];
        }),
      );
      const [origin] = answers.flat();
      if (origin !== undefined) return origin;
    }
    return undefined;
  }

  /** Adds the counts of their origins to batches that have none, as far as the origins answer. */
  async withCounts(batches: readonly BatchInfo[], nodes?: readonly string[]): Promise<BatchInfo[]> {
    const { calls, peers } = this.#options;
    const byOrigin = Map.groupBy(batches.filter(({ counts }) => !counts), ({ origin }) => origin);
    const asked = [...byOrigin].filter(([origin]) => this.#mayAnswer(peers.peer(origin)));
    const found = new Map<BatchId, OriginCounts>();
    await Promise.all(
      asked.slice(0, SURVEY_PARALLEL).map(async ([origin, own]) => {
        const batchIds = own.map(({ batchId }) => batchId);
        const request = { batchIds, nodes };
        const result = await calls.call(origin, RESULTS_COUNTS, request, SURVEY_TIMEOUT_MS);
        for (const each of result.ok ? result.response : []) {
          if (batchIds.includes(each.batchId)) found.set(each.batchId, each);
        }
      }),
    );
    return batches.map((batch) => {
      const counts = found.get(batch.batchId);
      return counts === undefined ? batch : { ...batch, ...counts, partial: false };
    });
  }

  /**
   * Yields the replies to a `results` request from the origin's results. If the origin gives none,
   * it yields nothing and returns why.
   */
  async *replies(
    origin: string,
    { batchId, wait }: { readonly batchId: BatchId; readonly wait: boolean },
    signal: AbortSignal,
  ): AsyncGenerator<ReplyTo<"results">, OriginFailure | undefined, undefined> {
    const { calls, peers, timers } = this.#options;
    const peer = peers.peer(origin);
    if (peer === undefined || peer.state === "dead" || peer.state === "left") return "unanswered";
    if (!calls.supports(origin)) return "unsupported";
    const reader = new PageReader(batchId);
    let state: BatchState | undefined;
    // Members that were read before the batch settled may have changed since.
    let settled = true;
    while (!signal.aborted) {
      const result = await calls.call(origin, RESULTS_PAGE, reader.request(), PAGE_TIMEOUT_MS);
      const page = result.ok ? result.response.page : undefined;
      const members = page && reader.add(page);
      if (page === undefined || members === undefined) {
        if (state === undefined) return result.ok ? "gone" : result.failure;
        yield { type: "state", state: { ...state, partial: true, originUnreached: true } };
        break;
      }
      if (state === undefined) {
        yield { type: "accepted", batchId, nodes: [] };
        // Mark the state as partial until the last page, in case the client stops waiting between two pages.
        yield { type: "state", state: { ...page.state, partial: true } };
      }
      state = page.state;
      settled &&= page.settled;
      yield { type: "progress", members };
      if (page.next !== undefined) continue;
      yield { type: "state", state };
      if (settled || !wait) break;
      settled = true;
      await pause(POLL_MS, timers, signal);
    }
    yield { type: "settled" };
    return undefined;
  }

  #mayAnswer(peer: Peer | undefined): boolean {
    return peer?.state === "alive" && this.#options.calls.supports(peer.name);
  }
}

function pageOf({ members: all, ...batch }: CollectedResults, request: PageRequest): Page {
  const members: Page["members"][number][] = [];
  let freeBytes = PAGE_FULL.bytes;
  let position = -1;
  for (const progress of all) {
    position++;
    const isFinal = ((request.final[position >> 3] ?? 0) >> (position & 7)) & 1;
    if (position < request.position || isFinal) continue;
    if (members.length === PAGE_FULL.members || freeBytes === 0) {
      return { ...batch, members, next: { position, offset: 0 } };
    }
    if (progress.state !== "done") {
      members.push({ position, progress });
      continue;
    }
    const start = position === request.position ? request.offset : 0;
    const report = progress.report.subarray(start, start + freeBytes);
    members.push({ position, progress: { ...progress, report } });
    freeBytes -= report.length;
    const offset = start + report.length;
    if (offset < progress.report.length) return { ...batch, members, next: { position, offset } };
  }
  return { ...batch, members };
}

/** Reads the pages of one batch in a loop, and reassembles reports that span pages. */
class PageReader {
  readonly #batchId: BatchId;
  readonly #final: number[] = [];
  #cursor: ResultsCursor = { position: 0, offset: 0 };
  /** The start of the report at the cursor. */
  #start: Uint8Array = new Uint8Array(0);

  constructor(batchId: BatchId) {
    this.#batchId = batchId;
  }

  request(): PageRequest {
    const final = Uint8Array.from(this.#final, (byte = 0) => byte);
    return { batchId: this.#batchId, ...this.#cursor, final };
  }

  /** The members that are complete with this page; undefined if the page does not follow the last. */
  add({ members, next }: Page): NodeProgress[] | undefined {
    const { position: from, offset } = this.#cursor;
    const start = this.#start;
    const complete: NodeProgress[] = [];
    this.#start = new Uint8Array(0);
    for (const { position, progress } of members) {
      if (position >> 3 >= BITMAP_MAX_BYTES) return undefined;
      if (progress.state !== "done") {
        complete.push(progress);
        continue;
      }
      const report = position === from ? concat([start, progress.report]) : progress.report;
      if (report.length > REPORT_BODY_MAX_BYTES) return undefined;
      if (position === next?.position) {
        this.#start = report;
        continue;
      }
      complete.push({ ...progress, report });
      if (progress.provisional) continue;
      this.#final[position >> 3] = (this.#final[position >> 3] ?? 0) | 1 << (position & 7);
    }
    this.#cursor = next ?? { position: 0, offset: 0 };
    const advances = next === undefined || next.position > from ||
      (next.position === from && next.offset > offset);
    return advances && this.#cursor.offset === this.#start.length ? complete : undefined;
  }
}
