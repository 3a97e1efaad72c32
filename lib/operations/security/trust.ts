/**
 * Authorization on one node: trusted keys, policy, audit log and the token of clients. It is opened before
 * the node accepts anything.
 *
 * Invariants:
 * - With trusted keys, a batch is accepted only if one of them has signed it, and the signature is currently
 *   valid. A refused batch is neither run nor forwarded.
 * - A limited key counts only for what its limit allows, and countersigns nothing.
 * - If the node keeps an audit log, a batch that cannot be recorded there does not run.
 * - Unless `-insecure` is given, a node that accepts unencrypted traffic trusts only its own account on its host.
 *   If it is reachable from the network, it also runs no actions from other nodes.
 * - If the trusted keys cannot be reloaded, the previous keys stay in effect.
 * - Errors about a key or token file name the file, and never quote its content.
 * @module
 */
import type { Batch } from "../../model/batch.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import { matchesTarget, type TargetedMember } from "../../model/target.ts";
import { formatAddress, isLoopback } from "../../base/address.ts";
import { GossipcheckError, HostError, UsageError } from "../../base/errors.ts";
import { FlagError } from "../../base/flag_errors.ts";
import type { BatchRefused, Refusal } from "../../gossip/batches/types.ts";
import { AUDIT_FILE_MAX_BYTES } from "../../base/limits.ts";
import type { RunContext } from "../../checks/runner/types.ts";
import type {
  Address,
  AppendFile,
  Clock,
  Log,
  Random,
  Timers,
} from "../../base/platform/runtime.ts";
import {
  type AuditedBatch,
  type AuditedRequest,
  type AuditedSchedule,
  type AuditedSecret,
  type AuditedSecretDeletion,
  type AuditedSecretMove,
  type AuditedSilence,
  type AuditedToken,
  AuditLog,
  type FetchAudit,
} from "./audit.ts";
import type { Policy } from "./policy.ts";
import { type AcceptedBatch, AuditTrail } from "./audit_trail.ts";
import { type ClientToken, clientToken } from "./tokens/client_token.ts";
import {
  type CheckTypeTraits,
  networkActionsRefusal,
  type NetworkFlags,
  nodePolicy,
  type PolicyFlags,
  strangerRefusal,
} from "./node_policy.ts";
import { type Admission, findBatchExcess, type Signed, told, TrustGate } from "./gate.ts";
import {
  type AllowedSigner,
  findSigner,
  fingerprint,
  formatAllowedSigners,
  hasKey,
  listUnlimited,
} from "./allowed_signers.ts";
import { Countersignatures } from "./countersignatures.ts";
import { TakenListFile } from "./taken_list_file.ts";

/** How to give a daemon a token. */
const TOKEN_REMEDY = "keep state (-state-dir) or give -token-file";

/** The operator's choices about who may do what. */
export interface TrustSettings extends PolicyFlags, NetworkFlags {
  /** The file of the keys whose batches run; absent if every batch is accepted. */
  readonly trustedKeysFile?: string;
  /** Whether templates may list members although there are trusted keys. */
  readonly allowsMemberLists?: boolean;
  /** The file of the token that clients must know; absent for the one in the state directory. */
  readonly tokenFile?: string;
}

/** The runtime interfaces that `Trust` needs. */
export interface TrustRuntime {
  /** Signed batches are valid for a time. */
  readonly clock: Clock;
  /** Bounds the rate of records. */
  readonly timers: Timers;
  /** For a new token. */
  readonly random: Random;
  /** Says who may do what. */
  readonly log: Log;
  /**
   * Reads a file that says what may run here, or whose signatures are trusted. Raises `UsageError` if it does
   * not exist, or if anyone but its owner can write it.
   */
  readonly readRulesFile: (path: string) => string;
  /** Replaces the text of such a file atomically, and keeps its permissions. Rejects with `HostError`. */
  readonly replaceRulesFile: (path: string, text: string) => Promise<void>;
  /**
   * Resolves when the file system responds for a file, which may never happen. It never rejects, and blocks
   * nothing else.
   */
  readonly untilAnswered: (path: string) => Promise<void>;
  /**
   * Reads a secret file; undefined if it does not exist. Raises `UsageError` if anyone but its owner can read
   * or write it.
   */
  readonly readSecretFile: (path: string) => string | undefined;
  /** Makes a secret's file, whole or not at all, for its owner alone. Raises `UsageError` if it exists. */
  readonly createSecretFile: (path: string, text: string) => void;
  /** Removes what a crash left of `createSecretFile`. Raises `UsageError`. */
  readonly removeUnfinishedSecretFile: (path: string) => void;
  /** The path of a file in the state directory of the node `name`; undefined if nothing is kept. */
  readonly stateFile: (options: { name: string; file: string }) => string | undefined;
  /**
   * Opens a file that is only ever appended to, and rotated. The file `reservePath` reserves disk space for it.
   * Raises `HostError`.
   */
  readonly openAppendFile: (path: string, reservePath?: string) => AppendFile;
}

export interface TrustOptions {
  /** This node. */
  readonly name: string;
  /** Where it listens for others. */
  readonly bound: Address;
  /** Where it listens for `gcheck`; undefined if it does not. */
  readonly clients: Address | undefined;
  /** What the operator chose. */
  readonly settings: TrustSettings;
  /** The check types of this version. */
  readonly checkTypes: readonly CheckTypeTraits[];
  /** Why a key with a limit may not sign an entry. */
  readonly findLimitExcess: (entry: Entry, limit: string) => string | undefined;
  /** What it runs on. */
  readonly runtime: TrustRuntime;
}

/** Time after which a reload says that it still waits. */
const RELOAD_LATE_MS = 5_000;

/** Authorization on one node, from start to `close`. */
export class Trust {
  readonly #options: TrustOptions;
  readonly #gate: TrustGate;
  readonly #auditLog: AuditLog | undefined;
  readonly #trail: AuditTrail;
  readonly #networkActionsRefusal: string | undefined;
  /** Whether a reload waits for the file of the trusted keys. */
  #reloading = false;
  #self: () => TargetedMember | undefined = () => undefined;

  /** The lists of `gcheck keys sign`. The owner of their replicated map adds them. */
  readonly countersignatures: Countersignatures = new Countersignatures([]);
  /** The record of the last list of `gcheck keys trust`, beside the trusted keys. */
  readonly takenFile: TakenListFile;
  /** The policy for batches. */
  readonly policy: Policy;
  /** Why members of other hosts and accounts are refused; undefined if they are not. */
  readonly strangerRefusal: string | undefined;
  /** The token of clients; undefined if this node has none. */
  readonly token: ClientToken | undefined;

  /**
   * Reads the files that the flags name, creates the token if there is none and opens the audit log. Raises
   * `UsageError` and `HostError`; then nothing is left open.
   */
  constructor(options: TrustOptions) {
    const { name, bound, clients, settings, runtime } = options;
    const { clock, timers, random, log, readRulesFile } = runtime;
    this.#options = options;
    this.policy = nodePolicy(settings, { readRulesFile, knownTypes: options.checkTypes });
    this.#gate = new TrustGate({ file: settings.trustedKeysFile, readRulesFile, clock });
    this.takenFile = new TakenListFile(() => this.#gate.file, runtime);
    this.strangerRefusal = strangerRefusal(settings);
    this.#networkActionsRefusal = networkActionsRefusal(settings, bound);
    this.token = clients && clientToken({
      named: settings.tokenFile,
      own: runtime.stateFile({ name, file: "token" }),
      files: {
        read: runtime.readSecretFile,
        create: runtime.createSecretFile,
        removeUnfinished: runtime.removeUnfinishedSecretFile,
      },
      random,
    });
    this.#mustNotBeOpen();
    this.#auditLog = this.#openAudit();
    this.#trail = new AuditTrail({
      file: this.#auditLog,
      signerOf: (batch) => this.#gate.signerOf(batch),
      log,
      clock,
      timers,
    });
  }

  /** Whether this node has trusted keys. */
  get requiresSignatures(): boolean {
    return this.#gate.file !== undefined;
  }

  /** Whether one of them has a limit. */
  get hasLimitedKeys(): boolean {
    return this.#gate.signers?.some(({ limit }) => limit !== undefined) ?? false;
  }

  /** Sets the source of this node's tags and facts. Until then, a limited key signs no batch. */
  describeMember(self: () => TargetedMember): void {
    this.#self = self;
  }

  /** The trusted keys; undefined if this node requires no signatures. */
  get trustedSigners(): readonly AllowedSigner[] | undefined {
    return this.#gate.signers;
  }

  /** Describes each line of the trusted keys that is skipped, because it has a key of another type. */
  get skippedKeys(): readonly string[] {
    return this.#gate.skipped;
  }

  /** Why clients of other accounts than this node's own and root are refused; undefined if they are not. */
  get clientRefusal(): string | undefined {
    if (this.token !== undefined || this.#options.settings.insecure) return undefined;
    return `this daemon has no token, so it serves only its own account and root: ${TOKEN_REMEDY}, ` +
      "or start it with -insecure";
  }

  /** Whether other nodes may change this node: either outsiders cannot reach it, or `-insecure` is given. */
  get trustsPeers(): boolean {
    return this.#networkActionsRefusal === undefined;
  }

  /**
   * Call it before anything of an accepted batch runs. Raises `HostError` if nothing may run: the
   * batch is not in the audit log, its signer is no longer trusted, this node is outside the limit of its key by
   * now, or it was held and has expired.
   */
  authorize(batch: Batch): void {
    const verdict = batch.held
      ? this.#gate.judge(batch, this.#self())
      : this.#gate.judgeSignature(batch);
    const refusal = verdict.refusal?.reason ??
      findBatchExcess({ ...batch, target: {} }, verdict.limit, this.#self());
    if (refusal !== undefined) throw new HostError(`this node refuses the batch: ${refusal}`);
    this.#trail.starting(batch);
  }

  /**
   * The restrictions and the audit log of a batch's run.
   *
   * @param isOwn whether this node's own client sent the batch; the origin that it names is no proof
   */
  contextOf(batch: Batch, isOwn: boolean): Pick<RunContext, "refusal" | "audit"> {
    const refusal = isOwn ? undefined : this.#networkActionsRefusal;
    return { refusal, audit: this.#trail.ofRun(batch) };
  }

  /** The name of the trusted key that an accepted batch is signed by; undefined if all are accepted. */
  signerOf(batch: Pick<Batch, "signature">): string | undefined {
    return this.#gate.signerOf(batch);
  }

  /** Why a batch is refused: neither run nor forwarded; undefined if it is accepted. */
  admit(batch: Batch): Refusal | undefined {
    return this.#gate.judge(batch, this.#self()).refusal;
  }

  /** Whether a replicated entry of an operator is accepted, and which key signed or countersigned it. */
  judgeEntry(entry: Entry): Admission {
    const admission = this.#gate.judgeSignature(entry);
    const { refusal, limit } = admission;
    if (refusal === undefined && limit === undefined) return admission;
    const unlimited = listUnlimited(this.#gate.signers!);
    const keys = this.countersignatures.findKeys(entry).filter((key) => hasKey(unlimited, key));
    const signer = this.#gate.findName(keys);
    if (signer !== undefined) return { signer };
    const excess = limit && this.#options.findLimitExcess(entry, limit);
    return excess ? told(excess) : admission;
  }

  /** Whether a signed question about this node may be answered. */
  mayAnswer(question: Signed): boolean {
    const { refusal, limit: where } = this.#gate.judgeSignature(question);
    if (where === undefined) return refusal === undefined;
    const self = this.#self();
    return self !== undefined && matchesTarget({ where }, self);
  }

  /** As `contextOf`, for one run of a schedule. */
  contextOfSchedule(run: AuditedBatch, isOwn: boolean): Pick<RunContext, "refusal" | "audit"> {
    const refusal = isOwn ? undefined : this.#networkActionsRefusal;
    return { refusal, audit: this.#trail.ofScheduledRun(run) };
  }

  /** Records that a schedule was changed. */
  scheduleChanged(change: AuditedSchedule): void {
    this.#trail.scheduleChanged(change);
  }

  /** Records a change of a silence. If that fails it is logged. */
  silenceChanged(change: AuditedSilence): void {
    this.#trail.silenceChanged(change);
  }

  /** Records that a token was created or revoked. */
  tokenChanged(change: AuditedToken): void {
    this.#trail.tokenChanged(change);
  }

  /** Why this node accepts no value of a secret, or refuses another `command` about it. */
  secretRefusal(name: string, command?: string): string | undefined {
    return this.policy.secretRefusal(name, command);
  }

  /** Whether a signed request about a stored entry is accepted: its key must be able to write that entry. */
  judgeRequest(request: Signed, entry: Entry): Admission {
    const admission = this.#gate.judgeSignature(request);
    const { limit } = admission;
    if (!limit || !this.#options.findLimitExcess(entry, limit)) return admission;
    return told(
      `the signing key is limited to ${JSON.stringify(limit)}, and could not have set it`,
    );
  }

  /**
   * Whether this node passes its secrets on to members that ask for them. Tags are not signed, so anyone with
   * the cluster key can join a target. That is acceptable only on a node without trusted keys and without a
   * policy, where they could run any command anyway.
   */
  get handsOnSecrets(): boolean {
    return this.#gate.size === undefined && !this.policy.isRestrictive;
  }

  /** Records that a secret was set or removed. */
  secretChanged(change: AuditedSecret): void {
    this.#trail.secretChanged(change);
  }

  /**
   * Records that a value is about to be stored or sent. Raises `HostError`, in which case the caller must not
   * go ahead.
   */
  secretMoving(move: AuditedSecretMove): void {
    this.#trail.secretMoving(move);
  }

  /** Records that a value was deleted. */
  secretDeleted(deletion: AuditedSecretDeletion): void {
    this.#trail.secretDeleted(deletion);
  }

  /** Records an entry of `gcheck forget`, whose key is the member. */
  memberForgotten(
    entry: Signed & { readonly key: string; readonly writer: string },
    user: string,
  ): void {
    const signer = this.signerOf(entry);
    const { key: member, writer: origin } = entry;
    this.#trail.memberForgotten({ member, origin, user, ...(signer !== undefined && { signer }) });
  }

  /** Why a batch may not change this node's tags; `isOwn` as for `contextOf`. */
  tagsRefusal(isOwn: boolean): string | undefined {
    return this.policy.tagsRefusal() ?? (isOwn ? undefined : this.#networkActionsRefusal);
  }

  /**
   * Returns why a file may not be fetched. `line` is the fetch as a command for the policy. See `contextOf`
   * for `isOwn`.
   */
  fetchRefusal(line: string, isOwn: boolean): string | undefined {
    return this.policy.fetchRefusal(line) ?? (isOwn ? undefined : this.#networkActionsRefusal);
  }

  /** The audit log of a fetch. */
  auditOfFetch(order: Batch, path: string): FetchAudit {
    return this.#trail.ofFetch(order, path);
  }

  /** Records the tags that a batch is about to give this node. Raises `HostError`. */
  tagsChanging(batch: Batch, tags: Readonly<Record<string, string>>): void {
    this.#trail.tagsChanging(batch, tags);
  }

  /** Records that a named token has requested a change other than a batch. */
  changeRequested(request: AuditedRequest): void {
    this.#trail.changeRequested(request);
  }

  /** Records that a batch was accepted. */
  accepted(batch: Batch, details: AcceptedBatch): void {
    this.#trail.accepted(batch, details);
  }

  /** Records that a batch was refused. */
  refused(event: BatchRefused): void {
    this.#trail.refused(event);
  }

  /**
   * Opens the audit log and reads the trusted keys again, as soon as their file system answers.
   * Never rejects.
   */
  async reload(): Promise<void> {
    const { log, timers, untilAnswered } = this.#options.runtime;
    const trustedKeysFile = this.#gate.file;
    this.#trail.reopen();
    if (trustedKeysFile === undefined || this.#reloading) return;
    this.#reloading = true;
    const disarm = timers.after(RELOAD_LATE_MS, () => {
      const message = `the file system of ${trustedKeysFile} does not answer; until it does, the ` +
        "previous keys stay trusted";
      log.write("warn", "trusted_keys_late", message);
    });
    await untilAnswered(trustedKeysFile);
    disarm();
    this.#reloading = false;
    if (this.#gate.file === trustedKeysFile) this.#readKeysAgain();
  }

  /**
   * Reads the keys of a changed `-trusted-keys`, and returns the function that puts them in force. Returns
   * undefined if the setting is the same. Raises `UsageError`.
   */
  prepareKeys(file: string | undefined): (() => void) | undefined {
    if (file === this.#gate.file) return undefined;
    const apply = this.#gate.prepare(file);
    return () => {
      apply();
      if (file !== undefined) return this.#logKeys();
      const message = "this node no longer requires signatures: trusted-keys was removed";
      this.#options.runtime.log.write("warn", "trusted_keys_removed", message);
    };
  }

  /** Reads the trusted keys again, as soon as their file system answers. Rejects with `UsageError`. */
  async readKeysFile(): Promise<void> {
    const { file } = this.#gate;
    if (file === undefined) return;
    await this.#options.runtime.untilAnswered(file);
    try {
      this.#gate.reload();
    } catch (error) {
      throw error instanceof FlagError ? new UsageError(error.problem) : error;
    }
  }

  /**
   * Replaces the trusted keys and their file for a list of `gcheck keys trust`, and records that. A file that
   * has exactly these keys stays as it is. Rejects with `HostError` and `UsageError`.
   */
  async writeKeysFile(
    signers: readonly AllowedSigner[],
    { signedBy, origin }: { readonly signedBy: Uint8Array; readonly origin: string },
  ): Promise<void> {
    const { replaceRulesFile, log } = this.#options.runtime;
    const before = this.#gate.signers!;
    const text = formatAllowedSigners(signers);
    if (text === formatAllowedSigners(before) && this.#gate.skipped.length === 0) return;
    const signer = this.#gate.findName([signedBy]);
    await replaceRulesFile(this.#gate.file!, text);
    await this.readKeysFile();
    const [added, removed] = [listMissing(signers, before), listMissing(before, signers)];
    this.#trail.trustedKeysChanged({ origin, signer, added, removed });
    const fields = { signer, origin, added: added.join(", "), removed: removed.join(", ") };
    log.write("info", "trusted_keys_changed", "took a list of trusted keys", fields);
  }

  #logKeys(): void {
    const text = `batches run only if one of these keys signed them: ${this.#gate.file}`;
    const { log } = this.#options.runtime;
    log.write("info", "trusted_keys", text, { keys: this.#gate.size });
    const { warning } = this.#gate;
    if (warning !== undefined) log.write("warn", "trusted_keys_option", warning);
    for (const problem of this.#gate.skipped) {
      log.write("warn", "trusted_key_skipped", `${problem}; the line is skipped`);
    }
  }

  #readKeysAgain(): void {
    const { log } = this.#options.runtime;
    try {
      this.#gate.reload();
    } catch (error) {
      if (!(error instanceof GossipcheckError)) throw error;
      const problem = error instanceof FlagError ? error.problem : error.message;
      const kept = `${problem}; the previous keys stay trusted`;
      return log.write("error", "trusted_keys_failed", kept);
    }
    this.#logKeys();
  }

  /** Logs, at the start, what the flags mean for authorization. */
  logStart(): void {
    const { runtime: { log }, settings } = this.#options;
    if (this.#options.clients !== undefined && this.token === undefined && settings.insecure) {
      const who = isLoopback(this.#options.clients.host)
        ? "any local user"
        : "anyone who can reach it";
      const text = `${who} can control this daemon: it has no token; ${TOKEN_REMEDY}`;
      log.write("warn", "clients_unchecked", text);
    }
    if (this.#networkActionsRefusal !== undefined) {
      log.write("warn", "network_actions_refused", this.strangerRefusal!);
    } else if (this.strangerRefusal !== undefined) {
      log.write("info", "own_account_only", this.strangerRefusal);
    }
    if ((settings.plaintext ?? "refuse") !== "refuse") {
      const text =
        `this node accepts traffic that is not encrypted (-plaintext ${settings.plaintext})`;
      log.write("warn", "plaintext_accepted", text);
    }
    if (this.requiresSignatures) this.#logKeys();
    if (this.auditPath === undefined) {
      const text = "no audit log is kept of what runs here (-state-dir none)";
      log.write("warn", "audit_not_kept", text);
    }
  }

  /** Records the refusals that were only counted and closes the audit log. */
  close(): void {
    this.#trail.close();
  }

  /**
   * Raises `UsageError` if other machines can reach the client port and there is no token, unless `-insecure`
   * is given.
   */
  #mustNotBeOpen(): void {
    const { clients, settings } = this.#options;
    if (clients === undefined || this.token !== undefined || settings.insecure) return;
    if (isLoopback(clients.host)) return;
    throw new FlagError(
      "-cli-bind",
      `${formatAddress(clients)} is reachable from other machines, and without a ` +
        `token anyone who can reach it can control this daemon: ${TOKEN_REMEDY}, or give -insecure`,
    );
  }

  /** The path of the audit log; undefined if none is kept. */
  get auditPath(): string | undefined {
    const { name, runtime } = this.#options;
    return runtime.stateFile({ name, file: "audit.log" });
  }

  /** As `AuditLog.testWritable`; true if no audit log is kept. */
  testAuditLog(): boolean {
    return this.#auditLog?.testWritable() ?? true;
  }

  #openAudit(): AuditLog | undefined {
    const { name, runtime } = this.#options;
    const path = this.auditPath;
    return path === undefined ? undefined : new AuditLog({
      file: runtime.openAppendFile(path, runtime.stateFile({ name, file: "audit.reserve" })),
      clock: runtime.clock,
      maxBytes: AUDIT_FILE_MAX_BYTES,
    });
  }
}

/** The names, fingerprints and limits of the signers that `others` lacks, or has with another limit. */
function listMissing(
  signers: readonly AllowedSigner[],
  others: readonly AllowedSigner[],
): string[] {
  return signers.filter(({ publicKey, limit }) => {
    const other = findSigner(others, publicKey);
    return other === undefined || other.limit !== limit;
  }).map(({ name, publicKey, limit }) =>
    `${name} ${fingerprint(publicKey)}${limit ? ` limited to ${limit}` : ""}`
  );
}
