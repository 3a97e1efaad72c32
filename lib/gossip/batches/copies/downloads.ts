/**
 * Downloads the large batches that members offer, part by part.
 *
 * The receiver drives the transfer, because only it knows of all offers. So it gets one copy, however many
 * members offer one. Each part is as large as the link has lately carried in `PART_TARGET_MS`, and a download
 * goes on for as long as parts arrive. If its source fails, another one continues at the same offset.
 *
 * The last part is empty, and fits in a packet. It has the batch's age and whether it was cancelled, so both
 * are current however long the transfer took.
 * @module
 */
import { WireError } from "../../../base/errors.ts";
import { WHOLE_COPY_MAX_BYTES } from "../../../base/limits.ts";
import { batchOf } from "../../../model/batch.ts";
import type { BatchId } from "../../../model/id.ts";
import { encodeGossip } from "../codec.ts";
import { currentReference, decodeOrDrop, type GossipContext, selfReference } from "../context.ts";
import type { BatchMessage, OfferMessage, PartMessage } from "../messages.ts";

/** Downloads that run at once. The others wait in the order of their offers. */
const RUNNING_MAX = 8;
/** Downloads that run or wait. A further offer is dropped, and anti-entropy repeats it later. */
const DOWNLOADS_MAX = 1_000;
/** Offers to remember for one batch. */
const OFFERS_MAX = 4;

/** The time that a part should take, which is well below the deadline of a connection. */
const PART_TARGET_MS = 3_000;
/** The link sends a part of this size on a connection, which copes best with a slow network. */
const PART_MIN_BYTES = 12 * 1024;
/** Maximum ratio of a part's size to that of the one before: a link may let a first burst pass at once. */
const PART_GROWTH_MAX = 8;
/** A part that has not arrived after this time is requested again, at a quarter of its size. */
const PART_TIMEOUT_MS = 12_000;
/** The delay after a request that the source has not acknowledged. */
const FAILED_DELAY_MS = 1_000;
/** A download ends if no part has arrived for this long. */
const STALL_MAX_MS = 60_000;

/** One batch that was offered and has not arrived. */
interface Download {
  /** The offer of the member that is asked. */
  source: OfferMessage;
  /** The latest offer of each member, by name. */
  readonly offers: Map<string, OfferMessage>;
  /** Allocated for the first part. */
  content?: Uint8Array | undefined;
  receivedBytes: number;
  /** The size of the next part. */
  partBytes: number;
  /** When it began or the last part arrived; absent while it waits for other downloads. */
  progressAtMs?: number;
  /** Whether a source has not acknowledged its request, and no part or offer has come since. */
  isStalled: boolean;
  request?: PartRequest | undefined;
  /** Why the sender of one of its parts is not trusted. */
  distrust?: string | undefined;
}

/** A `want_part` that is not answered yet. */
interface PartRequest {
  readonly sentAtMs: number;
  /** Whether an earlier request asked for the same offset. */
  readonly isRepeated: boolean;
  isAcknowledged: boolean;
  cancelTimer: () => void;
}

/** The downloads of one node. */
export class Downloads {
  readonly #context: GossipContext;
  /** In the order of their first offers; the first `RUNNING_MAX` run. */
  readonly #downloads = new Map<BatchId, Download>();
  /** When a part of any batch has last arrived. */
  #lastPartAtMs = -Infinity;

  constructor(context: GossipContext) {
    this.#context = context;
  }

  /** Whether a batch is on its way, so that no other member needs to be asked for it. */
  isArriving(batchId: BatchId): boolean {
    const download = this.#downloads.get(batchId);
    return download?.isStalled === false && !this.#isSuspected(download.source);
  }

  /**
   * The time since the download of a batch has last made progress; `undefined` if there is none. Downloads
   * compete for one link, so the progress of the others counts too, unless its source does not answer.
   */
  findIdleMs(batchId: BatchId): number | undefined {
    const download = this.#downloads.get(batchId);
    if (download === undefined) return undefined;
    const running = this.#downloads.values().take(RUNNING_MAX);
    const progressAtMs = download.progressAtMs ??
      Math.max(...running.map((other) => other.progressAtMs!));
    const sharedAtMs = download.isStalled ? -Infinity : this.#lastPartAtMs;
    return this.#context.clock.nowMs() - Math.max(progressAtMs, sharedAtMs);
  }

  /** Handles the offer of a batch that this node lacks. */
  takeOffer(message: OfferMessage): void {
    // A copy: the signature is a view of the whole message.
    const offer = { ...message, signature: message.signature.slice() };
    const { batchId, from: { name } } = offer;
    const download = this.#downloads.get(batchId);
    if (download === undefined) return this.#add(offer);
    const earlier = download.offers.get(name);
    // An offer of the burst is kept, because this node must push the batch on.
    const isKept = earlier === undefined ? download.offers.size < OFFERS_MAX : earlier.asked;
    if (isKept) download.offers.set(name, offer);
    const isBetter = download.request !== undefined && this.#isSuspected(download.source) &&
      !this.#isSuspected(offer);
    if (!download.isStalled && !isBetter) return;
    changeSource(download, offer);
    download.isStalled = false;
    this.#request(download, { isRepeated: true });
  }

  /** Handles a part. After the last one, returns the batch as the message that would have carried it whole. */
  takePart(part: PartMessage, distrust?: string): BatchMessage | undefined {
    const download = this.#downloads.get(part.batchId);
    if (download?.request === undefined || download.source.from.name !== part.from.name) return;
    const missingBytes = download.source.contentBytes - download.receivedBytes;
    if (part.offset !== download.receivedBytes || part.bytes.length > missingBytes) return;
    download.distrust ??= distrust;
    if (missingBytes === 0) return this.#complete(download, part);
    // No request is for less. Smaller parts could keep a download running for ever.
    if (part.bytes.length < Math.min(PART_MIN_BYTES, missingBytes)) return;

    const nowMs = this.#context.clock.nowMs();
    const tookMs = nowMs - download.request.sentAtMs;
    const growth = Math.min(PART_GROWTH_MAX, PART_TARGET_MS / Math.max(1, tookMs));
    // After a retry, the part may answer an earlier request, and its time says nothing (Karn's rule).
    if (!download.request.isRepeated) {
      download.partBytes = Math.max(PART_MIN_BYTES, Math.floor(part.bytes.length * growth));
    }
    download.content ??= new Uint8Array(download.source.contentBytes);
    download.content.set(part.bytes, part.offset);
    download.receivedBytes += part.bytes.length;
    download.progressAtMs = nowMs;
    this.#lastPartAtMs = nowMs;
    download.isStalled = false;
    this.#request(download);
    return undefined;
  }

  /** Why the sender of any part of a download is not trusted. */
  findDistrust(batchId: BatchId): string | undefined {
    return this.#downloads.get(batchId)?.distrust;
  }

  /** Ends the download of a batch, if there is one. Returns its offers. */
  end(batchId: BatchId): OfferMessage[] {
    const download = this.#downloads.get(batchId);
    if (download === undefined) return [];
    download.request?.cancelTimer();
    download.request = undefined;
    this.#downloads.delete(batchId);
    this.#startWaiting();
    return [...download.offers.values()];
  }

  /** The membership notices a source that has died before a request that it has acknowledged times out. */
  #isSuspected({ from }: OfferMessage): boolean {
    return (this.#context.peers.peer(from.name)?.state ?? "alive") !== "alive";
  }

  #add(offer: OfferMessage): void {
    const { batchId, from: { name } } = offer;
    if (this.#downloads.size >= DOWNLOADS_MAX) {
      const detail = `the offer of batch ${batchId}: ${DOWNLOADS_MAX} downloads are waiting`;
      return this.#context.effects.emit({
        type: "dropped",
        reason: "too_many",
        from: name,
        detail,
      });
    }
    this.#downloads.set(batchId, {
      source: offer,
      offers: new Map([[name, offer]]),
      receivedBytes: 0,
      // Several large first parts would share a slow link until all of them have timed out.
      partBytes: this.#downloads.size === 0 ? WHOLE_COPY_MAX_BYTES : PART_MIN_BYTES,
      isStalled: false,
    });
    this.#startWaiting();
  }

  #startWaiting(): void {
    for (const download of this.#downloads.values().take(RUNNING_MAX)) {
      if (download.progressAtMs !== undefined) continue;
      download.progressAtMs = this.#context.clock.nowMs();
      this.#request(download);
    }
  }

  /** Asks the source for the next part. */
  #request(download: Download, { isRepeated = false } = {}): void {
    const { clock, effects, peers, transport } = this.#context;
    const { source, receivedBytes: offset, partBytes } = download;
    const { batchId } = source;
    download.request?.cancelTimer();
    const retry = () => this.#retry(download, request);
    const request: PartRequest = {
      sentAtMs: clock.nowMs(),
      isRepeated,
      isAcknowledged: false,
      cancelTimer: effects.setTimer("download", PART_TIMEOUT_MS, retry),
    };
    download.request = request;
    const length = Math.min(partBytes, source.contentBytes - offset);
    const from = selfReference(peers);
    transport.send({
      to: currentReference(peers, source.from),
      message: encodeGossip({ type: "want_part", from, batchId, offset, length }),
      isAbandoned: () => download.request !== request,
      done: (ok) => {
        request.isAcknowledged = ok;
        if (ok || download.request !== request) return;
        request.cancelTimer();
        request.cancelTimer = effects.setTimer("download", FAILED_DELAY_MS, retry);
      },
    });
  }

  #retry(download: Download, { isAcknowledged }: PartRequest): void {
    const { clock, effects } = this.#context;
    const { batchId, from: { name }, contentBytes } = download.source;
    if (clock.nowMs() - download.progressAtMs! >= STALL_MAX_MS) {
      this.end(batchId);
      const detail =
        `only ${download.receivedBytes} of ${contentBytes} bytes of batch ${batchId} arrived`;
      return effects.emit({ type: "dropped", reason: "timed_out", from: name, detail });
    }
    if (isAcknowledged) {
      // The source works, so the link is slow. A second source would only compete for it.
      download.partBytes = Math.max(PART_MIN_BYTES, Math.floor(download.partBytes / 4));
    } else {
      const offers = [...download.offers.values()];
      const index = offers.findIndex(({ from }) => from.name === name);
      changeSource(download, offers[(index + 1) % offers.length]!);
      download.isStalled = true;
    }
    this.#request(download, { isRepeated: true });
  }

  #complete(download: Download, last: PartMessage): BatchMessage | undefined {
    const { source, offers, content = new Uint8Array(0) } = download;
    const { batchId, from, address, signature } = source;
    const batch = decodeOrDrop(this.#context, from.name, () => {
      const decoded = batchOf({ content, address, signature });
      if (decoded.id === batchId) return decoded;
      throw new WireError("unexpected", `batch ${decoded.id} was offered as ${batchId}`);
    });
    if (batch === undefined) {
      this.end(batchId);
      return undefined;
    }
    const { asked, heads } = offers.get(from.name) ?? source;
    const copy = { batch, ageMs: last.ageMs, cancelled: last.cancelled };
    return { type: "batch", from, asked, heads, copies: [copy] };
  }
}

/** Copies of the same size have the same content, unless one is forged. Its signature then fails. */
function changeSource(download: Download, offer: OfferMessage): void {
  if (offer.contentBytes !== download.source.contentBytes) {
    download.content = undefined;
    download.receivedBytes = 0;
  }
  download.source = offer;
}
