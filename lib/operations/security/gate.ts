/**
 * Authorization of batches by their signature: if the node has trusted keys, a batch must be signed by
 * one of them and be valid by this node's clock.
 *
 * If that key is limited, also:
 * B1. The batch runs checks. So the key changes no tags, by which its limit selects, and no cluster key.
 * B2. This node is within the limit, or outside the batch's target. It then only passes the batch on. The node
 *     decides by its own tags and facts, when it accepts the batch and again before it runs it.
 * @module
 */
import { formatDuration } from "../../base/duration.ts";
import type { Batch } from "../../model/batch.ts";
import { readBody } from "../../model/body.ts";
import { matchesTarget, type TargetedMember } from "../../model/target.ts";
import { SIGNED_CLOCK_TOLERANCE_MS } from "../../base/limits.ts";
import { inFlag } from "../../base/flag_errors.ts";
import type { Refusal } from "../../gossip/batches/types.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import {
  type AllowedSigner,
  describeSshOption,
  findSigner,
  fingerprint,
  hasKey,
  parseAllowedSigners,
} from "./allowed_signers.ts";
import { readBatchSignature } from "./batch_signature.ts";
import { verifySignature } from "./signing.ts";

export interface TrustGateOptions {
  /** The file of `-trusted-keys`; undefined if every batch is accepted. */
  readonly file: string | undefined;
  /** Reads it; raises `UsageError`. */
  readonly readRulesFile: (path: string) => string;
  /** Signed batches are valid for a time. */
  readonly clock: Clock;
}

/** Content with its signature, which is empty if it is not signed. */
export type Signed = Pick<Batch, "content" | "signature">;

/** The decision about a batch. */
export interface Admission {
  /** Why it is refused; absent if it is accepted. */
  readonly refusal?: Refusal;
  /** The name of the trusted key that signed it, verified. */
  readonly signer?: string;
  /** The limit of that key. */
  readonly limit?: string;
}

/** Judges batches by the trusted keys as they were last read. */
export class TrustGate {
  readonly #options: TrustGateOptions;
  #file: string | undefined;
  #signers: readonly AllowedSigner[] | undefined;
  #skipped: readonly string[] = [];

  /** Reads the file. Raises `UsageError` that names it. */
  constructor(options: TrustGateOptions) {
    this.#options = options;
    this.#file = options.file;
    this.reload();
  }

  /** The file of the keys; undefined if every batch is accepted. */
  get file(): string | undefined {
    return this.#file;
  }

  /** The trusted keys with their names; undefined if every batch is accepted. */
  get signers(): readonly AllowedSigner[] | undefined {
    return this.#signers;
  }

  /** Describes each line of the file that has a key of another type. */
  get skipped(): readonly string[] {
    return this.#skipped;
  }

  /** How many keys are trusted; undefined if every batch is accepted. */
  get size(): number | undefined {
    return this.#signers?.length;
  }

  /** Describes a key that is trusted although its line seems to restrict it; undefined if there is none. */
  get warning(): string | undefined {
    return this.#signers && describeSshOption(this.#signers, this.#file!);
  }

  /** Reads the file again. Raises `UsageError` that names it; the keys then stay as they were. */
  reload(): void {
    this.prepare(this.#file)();
  }

  /** Reads another file, or none. Returns the function that puts it in force. Raises as `reload`. */
  prepare(file: string | undefined): () => void {
    const { readRulesFile } = this.#options;
    const skipped: string[] = [];
    const onSkipped = (problem: string) => skipped.push(problem);
    const signers = file === undefined ? undefined : inFlag(
      "-trusted-keys",
      () => parseAllowedSigners(readRulesFile(file), { source: file, onSkipped }),
    );
    return () => {
      this.#file = file;
      this.#signers = signers;
      this.#skipped = skipped;
    };
  }

  /** Whether a batch is accepted, and which key signed it. Without `self`, a limited key signs nothing. */
  judge(batch: Batch, self?: TargetedMember): Admission {
    const verdict = this.judgeSignature(batch);
    if (verdict.signer === undefined) return verdict;
    const problem = this.#untimely(batch) ?? findBatchExcess(batch, verdict.limit, self);
    return problem === undefined ? verdict : { ...verdict, ...told(problem) };
  }

  /**
   * Whether a trusted key has signed a batch or a replicated entry. Its time and its limit are not checked.
   */
  judgeSignature(batch: Signed): Admission {
    const signers = this.#signers;
    if (signers === undefined) return {};
    const keys = `a key in this node's trusted keys (${this.#file})`;
    const trusted = "a key that this node trusts";
    if (batch.signature.length === 0) {
      const reason = `it is not signed by ${keys}`;
      return { refusal: { reason, toOrigin: `it is not signed by ${trusted}`, kind: "unsigned" } };
    }
    const read = readBatchSignature(batch.signature);
    if (read === undefined) return told("its signature has a format that this node does not know");
    const signer = findSigner(signers, read.publicKey);
    if (signer === undefined) {
      const claimed = `its signer, ${fingerprint(read.publicKey)}, is not`;
      return { refusal: { reason: `${claimed} ${keys}`, toOrigin: `${claimed} ${trusted}` } };
    }
    if (!verifySignature(batch.content, read)) {
      const claimed = JSON.stringify(signer.name);
      const reason = `invalid signature for key ${claimed}`;
      // A forged batch was not sent by the origin that it names, so the origin is not notified.
      return { refusal: { reason } };
    }
    return { signer: signer.name, ...signer.limit !== undefined && { limit: signer.limit } };
  }

  /** The name of the key that an accepted batch is signed by. */
  signerOf(batch: Pick<Batch, "signature">): string | undefined {
    const read = readBatchSignature(batch.signature);
    return read && this.findName([read.publicKey]);
  }

  /** The name of the first trusted key among some public keys. */
  findName(keys: readonly Uint8Array[]): string | undefined {
    return this.#signers?.find(({ publicKey }) => hasKey(keys, publicKey))?.name;
  }

  /**
   * Returns why a signature is not currently valid by this node's clock. The time limit prevents later
   * replays.
   */
  #untimely({ issuedAtMs, expiresAtMs }: Batch): string | undefined {
    const nowMs = this.#options.clock.wallMs();
    const aheadMs = issuedAtMs - nowMs;
    if (aheadMs > SIGNED_CLOCK_TOLERANCE_MS) {
      return `by this node's clock it was signed ${seconds(aheadMs)} from now: ` +
        `this clock and the signer's differ by that; maximum ` +
        formatDuration(SIGNED_CLOCK_TOLERANCE_MS);
    }
    if (expiresAtMs === 0 || nowMs < expiresAtMs) return undefined;
    return `by this node's clock its signature expired ${seconds(nowMs - expiresAtMs)} ago: ` +
      `it was signed ${seconds(nowMs - issuedAtMs)} ago to be valid for ` +
      `${
        formatDuration(expiresAtMs - issuedAtMs)
      }; send it again, or correct the clock that is wrong`;
  }
}

/** Rules B1 and B2: why a key with this limit may not sign a batch. */
export function findBatchExcess(
  { body, target }: Pick<Batch, "body" | "target">,
  limit: string | undefined,
  self: TargetedMember | undefined,
): string | undefined {
  if (limit === undefined) return undefined;
  const problem = `its key is limited to ${JSON.stringify(limit)}`;
  if (
    self === undefined || (matchesTarget(target, self) && !matchesTarget({ where: limit }, self))
  ) {
    return `${problem}, which does not select this node`;
  }
  const { type } = readBody(body);
  return type === "tags" || type === "keys"
    ? `${problem}, and a limited key may not change ${type}`
    : undefined;
}

/** A refusal whose reason is the same for the origin. */
export function told(reason: string): Pick<Admission, "refusal"> {
  return { refusal: { reason, toOrigin: reason } };
}

function seconds(durationMs: number): string {
  return formatDuration(Math.ceil(durationMs / 1000) * 1000);
}
