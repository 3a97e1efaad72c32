/**
 * Anti-entropy: in each round, a node sends a random member checksums of the ids of its batches. If the
 * member's checksums differ, the two exchange the ids in question, and each asks for the batches that it
 * lacks (Demers et al., "Epidemic algorithms for replicated database maintenance", 1987).
 * @module
 */
import type { NodeReference } from "../../../base/address.ts";
import type { BatchId } from "../../../model/id.ts";
import type { DigestMessage, SumsMessage } from "../messages.ts";
import { BoundedMap } from "../../../base/bounded_map.ts";
import { DIGEST_MAX_IDS } from "../../../base/limits.ts";
import { encodeGossip } from "../codec.ts";
import { findRequester, type GossipContext, selfReference } from "../context.ts";
import { differingBuckets, idsOf, idSums, isInBuckets } from "./digests.ts";
import type { BatchHistory, RememberedBatch } from "../history.ts";
import type { Downloads } from "../copies/downloads.ts";
import type { LocalRuns } from "../local_runs.ts";
import { choosePeers } from "../sample.ts";

/**
 * After a refusal, the same member is not asked for the batch for this long: it would send the same bytes.
 */
const REFUSED_RETRY_MS = 5 * 60_000;
/** Maximum refusals to remember. The oldest is evicted, which costs one more transfer. */
const MAX_REFUSED = 20_000;

/** The parts of the machine that `AntiEntropy` uses. */
export interface AntiEntropyParts {
  readonly history: BatchHistory;
  readonly downloads: Pick<Downloads, "isArriving">;
  readonly runs: Pick<LocalRuns, "listOutlived">;
}

/** Anti-entropy of one node. */
export class AntiEntropy {
  readonly #context: GossipContext;
  readonly #parts: AntiEntropyParts;
  readonly #history: BatchHistory;
  /** By id: until when no other member is asked for the batch. */
  readonly #askedUntilMs = new Map<BatchId, number>();
  /** By id, for batches that are still missing: when this node first asked for one, by the clock of the ages. */
  readonly #firstAskedMs = new BoundedMap<BatchId, number>({ max: DIGEST_MAX_IDS });
  /** By `refusalKey`: until when a member is not asked again for a batch. */
  readonly #refusedUntilMs = new BoundedMap<string, number>({ max: MAX_REFUSED });

  constructor(context: GossipContext, parts: AntiEntropyParts) {
    this.#context = context;
    this.#parts = parts;
    this.#history = parts.history;
  }

  /**
   * Compares the batches of this node with those of a random member. If that member does not answer,
   * another takes its place, `gossipGroup` times at most.
   */
  advertise(): void {
    this.#forgetUnanswered();
    const { transport, settings } = this.#context;
    const message = this.#sums();
    const tried = new Set<string>();
    const send = (): void => {
      const [to] = tried.size > settings.gossipGroup ? [] : choosePeers(this.#context, 1, tried);
      if (to === undefined) return;
      tried.add(to.name);
      transport.send({ to, message, done: (ok) => ok || send() });
      this.#askForCancellations(to);
    };
    send();
  }

  /**
   * Called when a member becomes alive. A few random nodes compare their batches with that member, so that it
   * learns at once what it has missed. A node without batches has nothing to offer, so it does this only with
   * the first members that it sees.
   */
  greet(member: NodeReference, aliveMembers: number): void {
    const { settings, random } = this.#context;
    if (this.#history.batchCount === 0 && aliveMembers > settings.gossipGroup) return;
    if (random.next() * aliveMembers >= settings.gossipGroup) return;
    this.#context.transport.send({ to: member, message: this.#sums() });
  }

  /** Sends the ids in the buckets that differ, if there are any, and asks for the member's own. */
  takeSums({ from, sums }: SumsMessage): void {
    const known = findRequester(this.#context, from);
    if (known === undefined) return;
    this.#askForCancellations(known);
    const compare = differingBuckets(sums, idSums(this.#listOffered()));
    if (compare !== 0) this.#sendDigest(known, this.#digest(compare, compare));
  }

  /** Asks for the batches that are missing here, and answers with ids if that was asked for. */
  takeDigest(message: DigestMessage): void {
    const known = findRequester(this.#context, message.from);
    if (known === undefined) return;
    const nowMs = this.#context.clock.nowMs();
    const lacking = [...message.ids, ...message.cancelled].filter((id) =>
      !this.#history.hasSeen(id) && nowMs >= (this.#askedUntilMs.get(id) ?? -Infinity) &&
      nowMs >= (this.#refusedUntilMs.get(refusalKey(id, known)) ?? -Infinity)
    );
    this.ask(known, lacking);
    if (message.compare === 0) return;
    const mine = this.#digest(message.compare);
    const cancelled = new Set(message.cancelled);
    const theirs = new Set([...message.ids, ...message.cancelled]);
    if (
      mine.ids.some((id) => !theirs.has(id)) || mine.cancelled.some((id) => !cancelled.has(id))
    ) this.#sendDigest(known, mine);
  }

  /**
   * Asks a member for batches, except those that are being downloaded. No digest leads to another request for
   * them until `wantTimeoutMs` has passed.
   */
  ask(member: NodeReference, lacking: readonly BatchId[]): void {
    const ids = lacking.filter((id) => !this.#parts.downloads.isArriving(id));
    if (ids.length === 0) return;
    const untilMs = this.#context.clock.nowMs() + this.#context.settings.wantTimeoutMs;
    if (this.#askedUntilMs.size + ids.length > DIGEST_MAX_IDS) this.#forgetUnanswered();
    const asked = ids.slice(0, DIGEST_MAX_IDS - this.#askedUntilMs.size);
    if (asked.length === 0) return;
    for (const id of asked) {
      this.#askedUntilMs.set(id, untilMs);
      if (!this.#firstAskedMs.has(id)) this.#firstAskedMs.set(id, this.#context.ages.nowMs());
    }
    this.#context.transport.send({
      to: member,
      message: encodeGossip({ type: "want", from: selfReference(this.#context.peers), ids: asked }),
      done: (ok) => ok || asked.forEach((id) => this.came(id)),
    });
  }

  /** The longest time for which an answer with this batch can have been on its way; `Infinity` if none was asked for. */
  findLongestDelayMs(id: BatchId): number {
    return this.#context.ages.nowMs() - (this.#firstAskedMs.get(id) ?? -Infinity);
  }

  /** To be called when a batch has come, or will not come from the member that was asked. */
  came(id: BatchId): void {
    this.#askedUntilMs.delete(id);
    if (this.#firstAskedMs.has(id) && this.#history.hasSeen(id)) this.#firstAskedMs.delete(id);
  }

  /**
   * Call this when a member's copy of a batch was refused. Other members are still asked, because their copy
   * may be genuine.
   */
  refused(id: BatchId, from: NodeReference): void {
    const untilMs = this.#context.clock.nowMs() + REFUSED_RETRY_MS;
    this.#refusedUntilMs.set(refusalKey(id, from), untilMs);
  }

  /** Asks for the expired batches that still run here. The member answers with those that were cancelled. */
  #askForCancellations(to: NodeReference): void {
    const ids = this.#parts.runs.listOutlived().slice(0, DIGEST_MAX_IDS);
    if (ids.length === 0) return;
    const message = encodeGossip({ type: "want", from: selfReference(this.#context.peers), ids });
    this.#context.transport.send({ to, message, key: `outlived ${to.name}` });
  }

  #listOffered(): RememberedBatch[] {
    return this.#history.newestFirst().filter(({ isNarrow }) => !isNarrow);
  }

  #sums(): Uint8Array {
    const from = selfReference(this.#context.peers);
    return encodeGossip({ type: "sums", from, sums: idSums(this.#listOffered()) });
  }

  #digest(buckets: number, compare = 0): DigestMessage {
    const batches = this.#listOffered()
      .filter(({ hash }) => isInBuckets(hash, buckets)).slice(0, DIGEST_MAX_IDS);
    const from = selfReference(this.#context.peers);
    return { type: "digest", from, compare, ...idsOf(batches) };
  }

  /**
   * Sends a digest, unless one is already queued for the member. Otherwise cheap requests could pile up
   * expensive answers.
   */
  #sendDigest(to: NodeReference, digest: DigestMessage): void {
    const key = `digest ${digest.compare === 0 ? "answer" : "question"} ${to.name}`;
    this.#context.transport.send({ to, message: encodeGossip(digest), key });
  }

  #forgetUnanswered(): void {
    const nowMs = this.#context.clock.nowMs();
    for (const [id, untilMs] of this.#askedUntilMs) {
      if (untilMs <= nowMs) this.#askedUntilMs.delete(id);
    }
  }
}

function refusalKey(id: BatchId, { name }: NodeReference): string {
  return `${id} ${name}`;
}
