/**
 * The secrets of one member: decides which values it accepts, passes on and deletes.
 *
 * A member gets a value from the origin of `gcheck secret set`, or else pulls it from another member. Until
 * then, its checks use the earlier version. It keeps the last replaced value for `PREVIOUS_MS`, and a staged
 * value until that is promoted or dropped. If an entry makes one of these current, nothing has to be sent.
 *
 * Invariants:
 * - Between nodes, values travel only in encrypted calls. They are never in a replicated map or the journal.
 * - A member accepts a value only if it is in the target of the entry, and the value matches the entry's
 *   commitment.
 * - A value is sent only to a member of the target, and only after the transfer is in the audit log.
 * - A member with trusted keys passes a value on only for an operator's grant (`grant.ts`).
 * - A member deletes its values when the secret is removed, and when it leaves the cluster.
 * - A member outside the target deletes its values only after `OUTSIDE_MS`, so that a mistake in a tag or a
 *   target can be corrected without harm.
 * @module
 */
import { equals } from "@std/bytes";
import { formatAddress } from "../../base/address.ts";
import { HostError } from "../../base/errors.ts";
import { REASON_MAX_BYTES } from "../../base/limits.ts";
import { count, encodeMessage, row, text, tryDecode } from "../../base/msgpack_codec.ts";
import { keepLatestValues } from "../../base/secret_text.ts";
import { truncateUtf8 } from "../../base/utf8.ts";
import { type Entry, ENTRY_NAME, type Version } from "../../gossip/replication/entry.ts";
import type { Peer } from "../../gossip/batches/types.ts";
import type { ReplicatedMap } from "../../gossip/replication/replicated_map.ts";
import type { Replication } from "../../gossip/replication/replication.ts";
import { serveAsDelegate } from "../../gossip/transport/delegated_calls.ts";
import { askEach } from "../../gossip/transport/parallel_calls.ts";
import {
  type AwaitedSecret,
  findVersion,
  type NamedVersion,
  type ScheduleSecretNeeds,
} from "../../model/secret_versions.ts";
import { matchesTarget, type TargetedMember } from "../../model/target.ts";
import type { ReadSecrets, SecretFiles } from "../../base/platform/host.ts";
import { within } from "../../base/platform/on_abort.ts";
import type { Records } from "../../base/platform/records.ts";
import type { Runtime } from "../../base/platform/runtime.ts";
import type { SecretStore } from "../../base/platform/secret_store.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";
import { authorRecord } from "../../model/views/author.ts";
import { OUTSIDE_MS, PREVIOUS_MS } from "../../model/views/secret_model.ts";
import type { Trust } from "../security/trust.ts";
import { findAwaited } from "./awaited.ts";
import {
  labelSecret,
  matchesCommitment,
  readComparison,
  readSecretDefinition,
  RECEIVERS,
  type SaltedValue,
  type SignedComparison,
  valueVersion,
} from "./entry.ts";
import { explainUntimely, listGrantees, readGrant, type SignedGrant } from "./grant.ts";
import { type HeldSecret, HeldSecrets, SLOTS } from "./held_secrets.ts";
import type { Holding } from "./methods.ts";
import { type LackingValue, type PullerOptions, SecretPuller } from "./puller.ts";

/** The interval of `review` while a value is due to expire, or its file cannot be removed. */
const REVIEW_MS = 60_000;
/** How long a check waits for a secret of which this node has no version yet. */
const FIRST_VALUE_MS = 3_000;

/** The field of a definition that has the commitment to each value. */
const COMMITMENTS = { current: "commitment", previous: "previous", staged: "staged" } as const;

/** Records that the entry with `hash` has replaced a concurrent version, which `origin` wrote. */
const LOSS = row<{ readonly hash: string; readonly origin: string }>({
  hash: text({ max: 64 }),
  origin: ENTRY_NAME,
});

/** Why a node without encryption neither accepts nor sends secrets. */
export const NEEDS_CLUSTER_KEY =
  "secrets need a cluster key: give every member -keyring-file, without -plaintext";

export interface KeeperOptions extends Runtime, Pick<PullerOptions, "calls" | "methods"> {
  /** The name of `map`. */
  readonly collection: string;
  readonly map: ReplicatedMap;
  readonly replication: Pick<Replication, "isCurrent">;
  readonly members: {
    readonly alive: () => readonly string[];
    readonly member: (name: string) => Peer | undefined;
    readonly asTarget: () => TargetedMember;
  };
  /** Since when this node is outside targets, and which versions have replaced concurrent ones. */
  readonly records: { readonly outside: Records; readonly lost: Records };
  /** Undefined without a state directory. */
  readonly store: SecretStore | undefined;
  /** Reads the files that an operator has put on this node. */
  readonly readOwnFiles: ReadSecrets | undefined;
  /** Why this node cannot use a value. Default: it accepts any. */
  readonly findFault?: (name: string, value: string) => string | undefined;
  readonly trust: Pick<
    Trust,
    | "secretRefusal"
    | "handsOnSecrets"
    | "judgeEntry"
    | "judgeRequest"
    | "requiresSignatures"
    | "mayAnswer"
    | "secretMoving"
    | "secretDeleted"
  >;
  /** Whether this node sends and accepts only encrypted traffic. */
  readonly isEncrypted: () => boolean;
  /** Whether this node has run `gcheck leave`. */
  readonly isLeaving: () => boolean;
  /** Whether the stored values belong to a cluster that this node was moved out of. */
  readonly wasMoved: boolean;
}

/** Keeps the values of one node in line with the replicated map. */
export class SecretKeeper {
  readonly #options: KeeperOptions;
  readonly #timers: TimerSet;
  readonly #held: HeldSecrets;
  readonly #puller: SecretPuller;
  readonly #records: Records;
  /**
   * By name: since when this node has been outside the secret's target, in Unix milliseconds. Also in
   * `#records`.
   */
  readonly #outsideSinceMs = new Map<string, number>();
  /** By name: why the last value could not be stored. */
  readonly #failures = new Map<string, string>();
  /** By name: when this session last received or lost a version, in Unix milliseconds. */
  readonly #changedAtMs = new Map<string, number>();
  /** By name: the last `LOSS`. Also in `#lossRecords`. */
  readonly #losses: Map<string, Uint8Array>;
  readonly #lossRecords: Records;
  /** The names of the secrets whose previous or staged value is being stored as the current one. */
  readonly #adopting = new Set<string>();
  /** The names of the files of `-secrets-dir` at the last read. */
  #ownNames: ReadonlySet<string> = new Set();
  /** By name: the last values that were replaced or dropped. They stay in memory only, for redaction. */
  readonly #former = new Map<string, readonly string[]>();
  readonly #listeners: ((name: string) => void)[] = [];
  readonly #reviewListeners: (() => void)[] = [];
  #cancelReview = () => {};

  /** Reads the stored values. Raises `StoreError`. */
  constructor(options: KeeperOptions) {
    const { calls, methods, map, log } = options;
    this.#options = options;
    const timers = new TimerSet(options.timers);
    this.#timers = timers;
    this.#held = new HeldSecrets(options.store, log);
    this.#records = options.records.outside;
    this.#lossRecords = options.records.lost;
    this.#losses = new Map(this.#lossRecords.list());
    for (const [name, since] of this.#records.list()) {
      this.#outsideSinceMs.set(name, tryDecode(count(), since) ?? Infinity);
    }
    this.#puller = new SecretPuller({
      ...options,
      timers,
      lacking: () => map.entries().flatMap((entry) => this.#listLacking(entry)),
      accept: (entry, salted, from) => this.#accept(entry, salted, from),
    });
    calls.serve(methods.holdings, (versions) => this.#holdings(versions));
    serveAsDelegate(calls, methods.holdings);
    calls.serve(methods.give, async ({ version, salted }, from) => {
      await this.#accept(version, salted, from);
      return (await this.#holdings([version]))[0]!;
    });
    calls.serve(methods.pull, (version, from) => this.#handOn(version, "current", from));
    calls.serve(methods.pullStaged, (version, from) => this.#handOn(version, "staged", from));
    calls.serve(methods.compare, (comparison) => this.#compare(comparison));
    calls.serve(methods.passOn, async ({ grant, key }) => {
      const problem = await this.#passOn(grant, key);
      return problem && truncateUtf8(problem, REASON_MAX_BYTES).text;
    });
    map.onChange((entry, _, lost) => {
      if (lost !== undefined) this.#noteLoss(entry, lost);
      this.review();
    });
    for (const secret of options.wasMoved ? this.#held.all() : []) {
      this.#delete(secret, "this node was moved to another cluster");
    }
    this.review();
  }

  /** Calls back when this node has received or lost a version of a secret. */
  onChange(listener: (name: string) => void): void {
    this.#listeners.push(listener);
  }

  /** Calls back whenever the result of `listTargeted` may have changed. */
  onReview(listener: () => void): void {
    this.#reviewListeners.push(listener);
  }

  /** The current values whose targets select this node, and whether each is the one that its entry commits to. */
  listTargeted(): { readonly name: string; readonly value: string; readonly isNewest: boolean }[] {
    return this.#options.map.entries().flatMap((entry) => {
      const held = this.#isTargeted(entry) && this.#held.get(entry.key);
      const isNewest = this.#findCommitted(entry, "current") !== undefined;
      return held ? { name: entry.key, value: held.value, isNewest } : [];
    });
  }

  /** By name: the versions that this node uses for a schedule that was sent with the versions in `named`. */
  versions(named?: readonly NamedVersion[]): ReadonlyMap<string, number> {
    return new Map(this.#listUsed(named).map(({ key, counter }) => [key, counter]));
  }

  /** Whether this version of a secret is its staged value. */
  isStaged({ name, version }: NamedVersion): boolean {
    const entry = this.#options.map.get(name);
    return entry?.counter === version && readSecretDefinition(entry)?.staged !== undefined;
  }

  /** The secrets that a schedule must not use yet. */
  findAwaited(schedule: ScheduleSecretNeeds): AwaitedSecret[] {
    const used = this.versions(schedule.secrets);
    return findAwaited(schedule, used.keys(), (name) => {
      const entry = this.#options.map.get(name);
      const hasOwnFile = this.#ownNames.has(name);
      return { entry, used: used.get(name), isTargeted: this.#isTargeted(entry), hasOwnFile };
    });
  }

  /**
   * Deletes the values that must go, and pulls the missing ones. Call it after a change of this node's tags,
   * facts or policy.
   */
  review(): void {
    if (this.#timers.closed) return;
    this.#held.retryDeletions();
    for (const secret of this.#held.all()) {
      if (this.#held.get(secret.key, secret.slot) !== secret) continue;
      const reason = this.#whyDelete(secret);
      if (reason !== undefined) this.#delete(secret, reason);
      else if (secret.slot !== "current") this.#reviewSpare(secret);
    }
    for (const name of this.#former.keys()) {
      // If a staged value was the only value, `#delete` has not run for this secret, so clean up here.
      if (!this.#options.map.get(name)?.value || this.#options.isLeaving()) {
        this.#former.delete(name);
      }
    }
    this.#puller.start();
    for (const listener of this.#reviewListeners) listener();
    void this.#held.settled.then(() => {
      this.#cancelReview();
      const hasSpare = this.#held.all().some(({ slot }) => slot !== "current");
      if (!hasSpare && this.#outsideSinceMs.size === 0 && !this.#held.hasUndeleted) return;
      this.#cancelReview = this.#timers.after(REVIEW_MS, () => this.review());
    });
  }

  /** Implements `ReadSecrets`. An operator's file on this node takes precedence over the cluster's value. */
  async read(names: readonly string[], named?: readonly NamedVersion[]): Promise<SecretFiles> {
    const { map, readOwnFiles, timers } = this.#options;
    const own = await readOwnFiles?.(names) ?? { directories: [], files: new Map() };
    this.#ownNames = new Set(own.files.keys());
    const listMissing = () =>
      names.filter((name) => !own.files.has(name) && this.#findUsed(name, named) === undefined)
        .flatMap((name) => map.get(name) ?? []).filter((entry) => this.#isTargeted(entry));
    if (listMissing().some((entry) => this.#listLacking(entry).length > 0)) {
      await within(this.#puller.pullNow(), FIRST_VALUE_MS, timers);
    }
    // Return an error, so that a default value does not replace a secret that is only late.
    const errors = listMissing().map((entry) => {
      const why = this.#refusal(entry) ?? this.#failures.get(entry.key) ??
        'this member has not received it yet; see "gcheck secret list"';
      return [entry.key, new HostError(why)] as const;
    });
    const values = this.#listUsed(named).map(({ key, value }) => [key, value] as const);
    const files = new Map([...errors, ...values, ...own.files]);
    const others = this.#held.all().map(({ key: name, value }) => ({ name, value }));
    const digest = (text: string) => this.digest(text);
    return { ...own, files, former: new Map(this.#former), others, digest };
  }

  /** A keyed hash of a string that contains secrets. The journal may store it. */
  digest(text: string): string {
    return this.#held.digest(text);
  }

  /** Ends its timers. The values stay. */
  close(): void {
    this.#timers.close();
  }

  #isTargeted(entry: Entry | undefined): boolean {
    const { members, isLeaving } = this.#options;
    const target = readSecretDefinition(entry)?.target;
    return target !== undefined && !isLeaving() && matchesTarget(target, members.asTarget());
  }

  #listUsed(named: readonly NamedVersion[] | undefined): HeldSecret[] {
    const names = new Set(this.#held.all().map(({ key }) => key));
    return [...names].flatMap((name) => this.#findUsed(name, named) ?? []);
  }

  /**
   * Returns the staged value if the schedule names it, or if it has just been promoted. Otherwise returns the
   * current value.
   */
  #findUsed(name: string, named: readonly NamedVersion[] | undefined): HeldSecret | undefined {
    const staged = this.#held.get(name, "staged");
    if (staged === undefined) return this.#held.get(name);
    const definition = readSecretDefinition(this.#options.map.get(name));
    const isNamed = findVersion(named, name) === staged.counter;
    const isUsed = matchesCommitment(staged, definition?.commitment) ||
      (isNamed && matchesCommitment(staged, definition?.staged));
    return isUsed ? staged : this.#held.get(name);
  }

  /** The value in a slot, if it is the one that an entry commits to. */
  #findCommitted(entry: Entry | undefined, slot: HeldSecret["slot"]): HeldSecret | undefined {
    const held = entry && this.#held.get(entry.key, slot);
    const commitment = held && readSecretDefinition(entry)?.[COMMITMENTS[slot]];
    return held && matchesCommitment(held, commitment) ? held : undefined;
  }

  #listLacking(entry: Entry): LackingValue[] {
    if (!this.#isTargeted(entry)) return [];
    const isStaged = readSecretDefinition(entry)!.staged !== undefined;
    const slots = (isStaged ? ["current", "staged"] as const : ["current"] as const)
      .filter((slot) => this.#findCommitted(entry, slot) === undefined);
    return slots.length === 0 || this.#refusal(entry) ? [] : slots.map((slot) => ({ entry, slot }));
  }

  /** Makes a previous or a staged value the current one if the entry says so, or deletes it when it is due. */
  #reviewSpare(spare: HeldSecret): void {
    const { key, slot, replacedAtMs = 0 } = spare;
    const { map, clock, members } = this.#options;
    const entry = map.get(key);
    const isWanted = entry && matchesCommitment(spare, readSecretDefinition(entry)?.commitment) &&
      this.#listLacking(entry).some(({ slot }) => slot === "current");
    if (this.#adopting.has(key)) return;
    if (isWanted) {
      this.#adopting.add(key);
      void this.#accept(entry, spare, members.asTarget().name).then(() => {
        this.#adopting.delete(key);
        if (!this.#failures.has(key)) this.review();
      });
    } else if (slot === "staged") {
      if (!this.#findCommitted(entry, slot)) this.#discard(spare, "it is no longer staged");
    } else if (Math.abs(clock.wallMs() - replacedAtMs) >= PREVIOUS_MS) {
      this.#discard(spare, "it was replaced a day ago");
    }
  }

  /** Returns why this node refuses every value for an entry; undefined if it accepts one. */
  #refusal(entry: Entry): string | undefined {
    const { trust, map, collection, isEncrypted } = this.#options;
    if (!isEncrypted()) return NEEDS_CLUSTER_KEY;
    return map.trusts(entry)
      ? trust.secretRefusal(entry.key, collection === RECEIVERS ? "notify set" : "secret set")
      : trust.judgeEntry(entry).refusal?.toOrigin ?? "its signature is not valid";
  }

  /** Stores a value if this node lacks it. Resolves with false if the value does not match that version. */
  async #accept(version: Version, { salt, value }: SaltedValue, from: string): Promise<boolean> {
    const { map, trust, log, findFault } = this.#options;
    const entry = map.get(version.key);
    if (entry?.hash !== version.hash || this.#timers.closed) return true;
    const lacking = this.#listLacking(entry);
    if (lacking.length === 0) return true;
    const { commitment, staged } = readSecretDefinition(entry)!;
    const salted = { salt, value };
    const slot = matchesCommitment(salted, staged) ? "staged" : "current";
    const counter = slot === "staged" ? entry.counter : valueVersion(entry);
    const secret = entry.key;
    const fields = { secret: this.#label(secret), version: counter, from };
    if (slot === "current" && !matchesCommitment(salted, commitment)) {
      log.write(
        "warn",
        "secret_mismatch",
        "dropped a value that does not match the entry of its secret",
        fields,
      );
      return false;
    }
    if (!lacking.some((each) => each.slot === slot)) return true;
    const fault = findFault?.(secret, value);
    if (fault !== undefined) {
      this.#failures.set(secret, fault);
      return true;
    }
    try {
      trust.secretMoving({ event: "secret_received", ...fields });
      const before = this.#held.get(secret, slot);
      await this.#held.put({ ...entry, counter, slot, ...salted });
      if (before !== undefined && before.value !== value) await this.#keepReplaced(before);
      this.#noteChange(secret);
      this.#failures.delete(secret);
      log.write("info", "secret_received", "stored the value of a secret", fields);
      this.review();
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      this.#failures.set(secret, error.message);
      log.write("error", "secret_store_failed", error.message, fields);
    }
    return true;
  }

  /** Keeps a replaced value as the previous one. If that fails, only the rollback to it is lost. */
  async #keepReplaced(replaced: HeldSecret): Promise<void> {
    const { clock, log } = this.#options;
    this.#noteFormer(replaced);
    if (replaced.slot !== "current") return;
    const replacedAtMs = Math.floor(clock.wallMs());
    await this.#held.put({ ...replaced, slot: "previous", replacedAtMs }).catch((error) => {
      if (!(error instanceof HostError)) throw error;
      log.write("error", "secret_store_failed", error.message, {
        secret: this.#label(replaced.key),
      });
    });
  }

  /** Answers a pull. Returns the value only for the newest version, and only to a member of its target. */
  #handOn({ key, hash }: Version, slot: LackingValue["slot"], to: string): SaltedValue | undefined {
    const { map, trust, members, replication, isEncrypted, log } = this.#options;
    if (!trust.handsOnSecrets || !isEncrypted()) return undefined;
    const entry = map.get(key);
    const held = this.#findCommitted(entry, slot);
    const member = members.member(to);
    const target = readSecretDefinition(entry)?.target;
    if (entry?.hash !== hash || !held || !target || !member) return undefined;
    // A node that has just started may have missed a narrower target.
    if (!replication.isCurrent(entry) || !matchesTarget(target, member)) return undefined;
    try {
      const secret = this.#label(key);
      trust.secretMoving({ event: "secret_given", secret, version: held.counter, to });
      return { salt: held.salt, value: held.value };
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      log.write("error", "audit_failed", error.message);
      return undefined;
    }
  }

  /** Gives the values of a secret to the members of a grant. Resolves with the reason if it has not. */
  async #passOn(signed: SignedGrant, key: string): Promise<string | undefined> {
    const { map, trust, members, calls, methods, replication, clock, isEncrypted } = this.#options;
    const [grant, entry] = [readGrant(signed), map.get(key)];
    const target = readSecretDefinition(entry)?.target;
    const grantees = grant && entry ? listGrantees(grant, entry) : [];
    if (!grant || !entry || !target || grantees.length === 0) return "it has another version";
    if (!isEncrypted()) return NEEDS_CLUSTER_KEY;
    if (!trust.requiresSignatures && !trust.handsOnSecrets) {
      return "it restricts what runs on it, and has no trusted keys to verify the request";
    }
    const { refusal, signer } = trust.judgeRequest(signed, entry);
    if (refusal !== undefined) return refusal.toOrigin ?? "the signature is not valid";
    const obstacle = explainUntimely(grant, clock.wallMs()) ??
      trust.secretRefusal(this.#label(key), "secret send");
    if (obstacle !== undefined) return obstacle;
    if (!map.trusts(entry)) return "it no longer trusts the key that has set the value";
    // A node that has just started may have missed a narrower target.
    if (!replication.isCurrent(entry)) return "it has not caught up since its start";
    const values = [this.#findCommitted(entry, "current"), this.#findCommitted(entry, "staged")]
      .filter((held) => held !== undefined);
    let problem = values.length === 0 ? "it lacks the value" : undefined;
    const given = { event: "secret_given", secret: this.#label(key), signer } as const;
    await askEach(grantees, async ({ name: to, address }) => {
      const member = members.member(to);
      if (!member || formatAddress(member.address) !== address || !matchesTarget(target, member)) {
        problem = `it knows no member ${to} at ${address} in the target`;
        return;
      }
      for (const { counter: version, salt, value } of values) {
        try {
          trust.secretMoving({ ...given, version, to, author: authorRecord(grant.author) });
        } catch (error) {
          if (!(error instanceof HostError)) throw error;
          problem = "it cannot write its audit log";
          return;
        }
        const sent = await calls.call(to, methods.give, {
          version: entry,
          salted: { salt, value },
        });
        if (!sent.ok) problem = `it does not reach ${to}`;
      }
    });
    return problem;
  }

  #label(name: string): string {
    return labelSecret(this.#options.collection, name);
  }

  /**
   * Answers a comparison. Each answer lets the caller test a guess, so the request must be authorized like a
   * new value.
   */
  #compare(signed: SignedComparison): boolean | undefined {
    const { map, trust } = this.#options;
    const comparison = readComparison(signed);
    if (comparison === undefined || !trust.mayAnswer(signed)) return undefined;
    const { name, salt, commitment, isOfStaged } = comparison;
    const entry = map.get(name);
    const held = this.#findCommitted(entry, isOfStaged ? "staged" : "current");
    if (!entry || !held || this.#refusal(entry)) return undefined;
    if (entry.collection === RECEIVERS && trust.judgeRequest(signed, entry).refusal) {
      return undefined;
    }
    return matchesCommitment({ salt, value: held.value }, commitment);
  }

  async #holdings(versions: readonly Version[]): Promise<Holding[]> {
    const { clock, map, readOwnFiles } = this.#options;
    const targeted = versions.filter(({ key }) => this.#isTargeted(map.get(key)));
    const own = targeted.length > 0 ? await readOwnFiles?.([]) : undefined;
    await this.#held.settled;
    return versions.map((version) => {
      const { reason, ...holding } = this.#holding(version);
      const changedAtMs = this.#changedAtMs.get(version.key);
      return {
        ...holding,
        version: this.#held.get(version.key)?.counter,
        reason: reason && truncateUtf8(reason, REASON_MAX_BYTES).text,
        hasOwnFile: (targeted.includes(version) && own?.files.has(version.key)) || undefined,
        changedAtMs: changedAtMs && Math.min(changedAtMs, Math.floor(clock.wallMs())),
        isUndeleted: this.#held.whyUndeleted(version.key) !== undefined || undefined,
        hasPrevious: this.#findCommitted(map.get(version.key), "previous") && true,
        lostOrigin: this.#findLoss(version),
      };
    });
  }

  #holding(version: Version): Holding {
    const { map } = this.#options;
    const { state, reason } = map.receipt(version);
    if (state !== "held") return { state: state === "missing" ? "behind" : state, reason };
    const { key } = version;
    const entry = map.get(key)!;
    const held = this.#held.get(key);
    const targeted = this.#isTargeted(entry);
    const hasStaged = !readSecretDefinition(entry)?.staged || this.#findCommitted(entry, "staged");
    if (targeted && hasStaged && this.#findCommitted(entry, "current")) return { state: "held" };
    const refusal = targeted ? this.#refusal(entry) : this.#held.whyUndeleted(key);
    if (refusal !== undefined) return { state: "refused", reason: refusal };
    if (targeted) return { state: "lacking", reason: this.#failures.get(key) };
    const sinceMs = this.#outsideSinceMs.get(key);
    return held
      ? { state: "outside", untilMs: sinceMs && sinceMs + OUTSIDE_MS }
      : { state: "none" };
  }

  /**
   * Returns why a value must be deleted now, if it must. Also records since when this node is outside the
   * target.
   */
  #whyDelete(secret: HeldSecret): string | undefined {
    const { key, removals } = secret;
    const { map, clock, isLeaving } = this.#options;
    const entry = map.get(key);
    if (isLeaving()) return "this node leaves the cluster";
    if (isAltered(secret, entry)) return "its file was altered";
    // Compare the removals, because the secret may have been set again since it was removed.
    if (entry !== undefined && entry.removals > removals) return "it was removed";
    const nowMs = Math.floor(clock.wallMs());
    const sinceMs = this.#isTargeted(entry)
      ? undefined
      : Math.min(this.#outsideSinceMs.get(key) ?? nowMs, nowMs);
    this.#noteOutside(key, sinceMs);
    return nowMs - (sinceMs ?? nowMs) >= OUTSIDE_MS
      ? "this node has been outside its target for a day"
      : undefined;
  }

  /** Records that an entry has replaced a concurrent entry with a different value. */
  #noteLoss(entry: Entry, lost: Entry): void {
    const [kept, other] = [entry, lost].map((each) => readSecretDefinition(each)?.commitment);
    if (!kept || !other || equals(kept, other)) return;
    const loss = encodeMessage(LOSS, { hash: entry.hash, origin: lost.writer });
    this.#losses.set(entry.key, loss);
    void this.#lossRecords.put(entry.key, loss);
  }

  #findLoss({ key, hash }: Version): string | undefined {
    const stored = this.#losses.get(key);
    const loss = stored && tryDecode(LOSS, stored);
    return loss?.hash === hash ? loss.origin : undefined;
  }

  #noteChange(name: string): void {
    this.#changedAtMs.set(name, Math.floor(this.#options.clock.wallMs()));
    for (const listener of this.#listeners) listener(name);
  }

  #noteFormer({ key, value }: HeldSecret): void {
    this.#former.set(key, keepLatestValues([...this.#former.get(key) ?? [], value]));
  }

  #noteOutside(name: string, sinceMs: number | undefined): void {
    if (this.#outsideSinceMs.get(name) === sinceMs) return;
    if (sinceMs === undefined) this.#outsideSinceMs.delete(name);
    else this.#outsideSinceMs.set(name, sinceMs);
    void this.#records.put(
      name,
      sinceMs === undefined ? undefined : encodeMessage(count(), sinceMs),
    );
  }

  /** Deletes a previous or a staged value. */
  #discard(spare: HeldSecret, reason: string): void {
    const { key: secret, counter: version, value } = spare;
    this.#held.delete(spare);
    if (value === this.#held.get(secret)?.value) return;
    this.#noteFormer(spare);
    this.#options.trust.secretDeleted({ secret: this.#label(secret), version, reason });
  }

  /** Deletes all values of a secret. */
  #delete({ key: secret, counter: version }: HeldSecret, reason: string): void {
    const { trust, log } = this.#options;
    const values = SLOTS.flatMap((slot) => this.#held.get(secret, slot) ?? []);
    if (values.length === 0) return;
    for (const each of values) this.#held.delete(each);
    this.#former.delete(secret);
    this.#noteOutside(secret, undefined);
    this.#noteChange(secret);
    const fields = { secret: this.#label(secret), version };
    trust.secretDeleted({ ...fields, reason });
    log.write("info", "secret_deleted", `deleted a secret: ${reason}`, fields);
  }
}

/** Whether a stored value no longer matches the entry that its file names. */
function isAltered(secret: HeldSecret, entry: Entry | undefined): boolean {
  const isOfEntry = secret.slot === "current" && entry?.hash === secret.hash;
  const definition = isOfEntry ? readSecretDefinition(entry) : undefined;
  return definition !== undefined && !matchesCommitment(secret, definition.commitment);
}
