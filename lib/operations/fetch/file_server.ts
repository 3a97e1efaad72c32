/**
 * A member's end of `gcheck fetch`. It reads only as far as the origin has asked, and buffers what the origin
 * has not acknowledged. A call may therefore be lost or repeated.
 * @module
 */
import { BoundedMap } from "../../base/bounded_map.ts";
import { GossipcheckError, HostError } from "../../base/errors.ts";
import { REASON_MAX_BYTES } from "../../base/limits.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { OwnFileError } from "../../checks/confined_host.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import type { Batch } from "../../model/batch.ts";
import {
  decodeWantedFile,
  FETCH_WINDOW_BYTES,
  type FetchEnd,
  type WantedFile,
} from "../../model/fetch.ts";
import { within } from "../../base/platform/on_abort.ts";
import type { Timers } from "../../base/platform/runtime.ts";
import type { FetchAudit } from "../security/audit.ts";
import type { FetchAccess } from "./fetch_access.ts";
import { FileReader } from "./file_reader.ts";
import { END_TRANSFER, type PartAnswer, type PartRequest, READ_PART } from "./methods.ts";
import { freeBytes } from "../../base/free_bytes.ts";
import type { BulkService } from "../../gossip/streams/bulk_streams.ts";
import { ArchiveReader } from "./archive_reader.ts";
import { answerParts, STREAM_PARTS } from "./part_stream.ts";

/** Transfers that a member serves at once; further ones wait. */
const SERVED_MAX = 8;
/** A call whose bytes are not read after this time is answered with `wait`. */
const ANSWER_WITHIN_MS = 2_000;
/** A transfer that gets no call for this time is ended. */
const IDLE_MS = 90_000;
/** Ended transfers that are remembered, so that a late call does not start one again. */
const ENDED_MAX = 1_000;

const WAIT = { type: "wait" } as const;
const UNKNOWN = failed(
  "error",
  "the transfer was cut off, perhaps by a restart of the member: try again",
);

export interface FileServerOptions {
  readonly calls: Pick<PeerCalls, "serve">;
  readonly bulk: Pick<BulkService, "serve">;
  readonly timers: Timers;
  readonly access: Pick<FetchAccess, "refusal" | "startReading">;
  readonly auditOf: (order: Batch, path: string) => FetchAudit;
}

/** Serves the files of one node. In its methods, `caller` is undefined for this node's own client. */
export class FileServer {
  readonly #options: FileServerOptions;
  readonly #transfers = new Map<string, { transfer: Transfer; cancelIdle: () => void }>();
  readonly #ended = new BoundedMap<string, PartAnswer>({ max: ENDED_MAX });
  #isClosed = false;

  constructor(options: FileServerOptions) {
    this.#options = options;
    options.calls.serve(READ_PART, (request, from, distrust) => this.read(request, from, distrust));
    options.bulk.serve(
      STREAM_PARTS,
      (_, from, distrust) =>
        Promise.resolve((channel) =>
          answerParts(channel, (request) => this.read(request, from, distrust))
        ),
    );
    options.calls.serve(END_TRANSFER, (id, from) => this.end(id, from));
  }

  /** Answers a request for a range, or refuses it for `distrust`. Rejects with `WireError` if its order is no fetch. */
  async read(request: PartRequest, caller?: string, distrust?: string): Promise<PartAnswer> {
    const { timers } = this.#options;
    const key = keyOf(request.transfer, caller);
    const known = this.#transfers.get(key);
    let transfer = known?.transfer;
    if (transfer === undefined) {
      const last = this.#ended.get(key);
      if (last || request.order === undefined || this.#isClosed) return last ?? UNKNOWN;
      if (this.#transfers.size >= SERVED_MAX) return WAIT;
      transfer = new Transfer(
        { ...request, order: request.order, distrust },
        caller,
        this.#options,
      );
    }
    known?.cancelIdle();
    this.#transfers.set(key, { transfer, cancelIdle: timers.after(IDLE_MS, () => this.#end(key)) });
    const reading = transfer.read(request);
    const answer = await within(reading, ANSWER_WITHIN_MS, timers) ? await reading : WAIT;
    // End a failed transfer at once, so that refused orders cannot use up the slots of other transfers.
    if (answer.type === "failed") this.#end(key, answer);
    return answer;
  }

  /** Ends a transfer. Returns whether it was known. */
  end(id: Uint8Array, caller?: string): boolean {
    return this.#end(keyOf(id, caller));
  }

  /** Ends all transfers, and starts no more. */
  close(): void {
    this.#isClosed = true;
    for (const key of this.#transfers.keys()) this.#end(key);
  }

  #end(key: string, lastAnswer: PartAnswer = UNKNOWN): boolean {
    const known = this.#transfers.get(key);
    known?.cancelIdle();
    known?.transfer.close();
    if (!this.#ended.has(key)) this.#ended.set(key, lastAnswer);
    return this.#transfers.delete(key);
  }
}

/** One file on its way to one origin. */
class Transfer {
  readonly #wanted: WantedFile;
  readonly #audit: FetchAudit;
  readonly #closing = new AbortController();
  /** Consecutive blocks that the origin may still ask for. */
  readonly #blocks: { readonly offset: number; readonly data: Uint8Array }[] = [];
  #received = 0;
  #reader: FileReader | ArchiveReader | undefined;
  #failure: PartAnswer | undefined;
  /** Whether the start of this transfer is in the audit log, and its end still has to be recorded. */
  #owesRecord = false;
  /** The most recent step. Steps run one at a time. */
  #turn: Promise<unknown>;

  /** Raises `WireError`. */
  constructor(
    { order, distrust }: PartRequest & {
      readonly order: Batch;
      readonly distrust: string | undefined;
    },
    caller: string | undefined,
    { access, auditOf }: FileServerOptions,
  ) {
    this.#wanted = decodeWantedFile(order.body);
    this.#audit = auditOf(order, this.#wanted.path);
    this.#turn = this.#open(order, caller, access, distrust).catch((error) => this.#fail(error));
  }

  read(request: PartRequest): Promise<PartAnswer> {
    const answer = this.#turn.then(() => this.#failure ?? this.#read(request))
      .catch((error) => this.#fail(error));
    this.#turn = answer;
    return answer;
  }

  close(): void {
    this.#closing.abort();
    this.#stop(failed("error", "the transfer was ended early"));
  }

  async #open(
    order: Batch,
    caller: string | undefined,
    access: FileServerOptions["access"],
    distrust: string | undefined,
  ): Promise<void> {
    const { path } = this.#wanted;
    const { signal } = this.#closing;
    const refusal = distrust ?? await access.refusal(order, path, caller);
    if (refusal !== undefined) {
      this.#audit.refused(refusal);
      return void this.#stop(failed("refused", refusal));
    }
    if (signal.aborted) return;
    this.#audit.starting();
    this.#owesRecord = true;
    const files = access.startReading();
    const host = files.hostFor(path);
    const { isPattern } = this.#wanted;
    const isArchive = isPattern || (await host.fileStatus(path, { signal }))?.type === "directory";
    this.#reader = isArchive
      ? await ArchiveReader.open(files, this.#wanted, { signal })
      : await FileReader.open(host, this.#wanted, { signal });
    const missing = isPattern ? `nothing matches ${path}` : `${path} does not exist`;
    if (this.#reader === undefined) this.#stop(failed("missing", missing));
    else if (signal.aborted) this.#reader.close();
  }

  async #read({ received, offset, length }: PartRequest): Promise<PartAnswer> {
    const reader = this.#reader!;
    const blocks = this.#blocks;
    // This is a late duplicate of an earlier call.
    if (offset < this.#received) return WAIT;
    if (received > reader.position || offset + length - received > FETCH_WINDOW_BYTES) {
      throw new HostError("the origin has asked for a range outside its window");
    }
    this.#received = Math.max(this.#received, received);
    while (blocks[0] && blocks[0].offset + blocks[0].data.length <= received) {
      freeBytes(blocks.shift()!.data);
    }
    while (reader.end === undefined && reader.position < offset + length) {
      blocks.push({ offset: reader.position, data: await reader.next() });
    }
    const { position, sizeBytes, end } = reader;
    if (end !== undefined) this.#recordEnd(end);
    const data = new Uint8Array(Math.max(0, Math.min(length, position - offset)));
    for (const block of blocks) {
      const at = block.offset - offset;
      if (at >= data.length) break;
      data.set(block.data.subarray(Math.max(0, -at), data.length - at), Math.max(0, at));
    }
    const isArchive = reader instanceof ArchiveReader || undefined;
    return {
      type: "part",
      sizeBytes,
      data,
      end: offset + length >= position ? end : undefined,
      isArchive,
    };
  }

  #fail(error: unknown): PartAnswer {
    if (error instanceof OwnFileError) {
      const what = "is among the daemon's own files, or belongs to a process or the kernel";
      return this.#stop(failed("refused", `${this.#wanted.path} ${what}`));
    }
    const reason = error instanceof GossipcheckError ? error.message : `internal error: ${error}`;
    return this.#stop(failed("error", reason));
  }

  #stop(failure: PartAnswer & { type: "failed" }): PartAnswer {
    this.#reader?.close();
    this.#blocks.length = 0;
    this.#recordEnd(failure.end);
    const first = this.#failure ?? failure;
    this.#failure = first;
    return first;
  }

  #recordEnd({ status, reason, sha256 }: FetchEnd): void {
    if (!this.#owesRecord) return;
    this.#owesRecord = false;
    this.#audit.ended({ outcome: status, reason, bytes: this.#reader?.position ?? 0, sha256 });
  }
}

function failed(status: FetchEnd["status"], reason: string): PartAnswer & { type: "failed" } {
  return { type: "failed", end: { status, reason: truncateUtf8(reason, REASON_MAX_BYTES).text } };
}

function keyOf(id: Uint8Array, caller: string | undefined): string {
  return `${id.toHex()} ${caller ?? ""}`;
}
