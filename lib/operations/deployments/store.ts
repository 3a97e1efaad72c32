/**
 * The deployments that a node stores: their signed records, and the notes that daemons add to them.
 *
 * A _note_ is a renewal of the client's lease, or a member's abort. Notes are not signed, so they have only
 * one power: to withdraw the stages of a deployment whose record still says `running`. A commit therefore
 * wins against an abort that it races with.
 *
 * A third kind of note says that a member is being patched or rebooted, which it cannot report while it is down.
 * A fourth says how a rollback without a client has ended. Every token can read notes.
 * @module
 */
import {
  boolean,
  count,
  type Decoded,
  encodeMessage,
  list,
  optional,
  row,
  text,
  trailing,
  tryDecode,
} from "../../base/msgpack_codec.ts";
import type { Entry } from "../../gossip/replication/entry.ts";
import { KEYS_MAX, type ReplicatedMap } from "../../gossip/replication/replicated_map.ts";
import type { Replication } from "../../gossip/replication/replication.ts";
import { MEMBER, SCHEDULE_NAME } from "../../model/schedule_codec.ts";
import type { Clock } from "../../base/platform/runtime.ts";
import {
  CAUSE_MAX_BYTES,
  DEPLOYMENT,
  type Deployment,
  DEPLOYMENT_LEASE_MS,
  DEPLOYMENTS,
  findStepIndex,
  isDeployed,
  isWithdrawnFrom,
  joinAborts,
  type PartialAbort,
  VERSIONS_STORED,
} from "./record.ts";
import { createHash } from "node:crypto";
import { ROLLBACK_END, type RollbackEnd, withoutReasons } from "./recovery.ts";

/**
 * The collection of the notes. A lease has the key `ID`, an abort `ID/FIRST_SCHEDULE`, its end `ID/`, and a partial
 * abort `ID//`.
 */
export const DEPLOYMENT_NOTES = "deployment_notes";
/** This many of the newest records are always stored. */
export const RECENT = 100;
/** A note may arrive before its record, so it is stored for this long without one. */
const ORPHAN_MS = 3_600_000;
/** A renewal that seems younger than this by the wall clock is timed from its arrival. */
const SKEW_MS = 5 * 60_000;

type DeploymentNote = Decoded<typeof NOTE>;
const NOTE = row({
  /** A Unix time, by the writer's clock. */
  atMs: count(),
  /** Whether the client of a lease, or the upkeep of a member, has ended. */
  isReleased: optional(boolean),
  cause: optional(text({ max: CAUSE_MAX_BYTES })),
  rolledBack: optional(list(SCHEDULE_NAME)),
  rollbackEnd: optional(ROLLBACK_END),
  failing: optional(list(MEMBER)),
  hasReturned: trailing(boolean),
});

interface Lease {
  /** By the monotonic clock. */
  readonly renewedAtMs: number;
  /** The counter of the next renewal. */
  readonly next: number;
  /** How much older the renewal is by the wall clock, if this daemon has found it at its start. */
  readonly unseenMs: number;
}

/** Whether the signer of a record may commit or remove a schedule. */
export type MayDecide = (record: Entry, schedule: string, effect: "commit" | "removal") => boolean;

/** The name of the trusted key that has signed an entry, if that key has this fingerprint. */
export type NameSigner = (record: Entry, key: string) => string | undefined;

/** The deployments of one node. */
export class DeploymentStore {
  readonly #clock: Clock;
  readonly #self: string;
  readonly #mayDecide: MayDecide;
  readonly #nameSigner: NameSigner;
  readonly #records: ReplicatedMap;
  readonly #notes: ReplicatedMap;
  /** By id: the record, with the aborts of members applied. */
  readonly #deployments = new Map<string, Deployment>();
  /** By id. */
  readonly #leases = new Map<string, Lease>();
  /** By `SCHEDULE/COUNTER`: the answers of `findPruner`, until a record changes. */
  #pruners: Map<string, string> | undefined;
  readonly #listeners: ((deployment: Deployment) => void)[] = [];

  /** Opens the maps. Raises `StoreError` and `WireError`. */
  constructor(
    { replication, clock, self, mayDecide, nameSigner }: {
      mayDecide: MayDecide;
      nameSigner: NameSigner;
      replication: Pick<Replication, "map">;
      clock: Clock;
      self: string;
    },
  ) {
    this.#self = self;
    this.#mayDecide = mayDecide;
    this.#nameSigner = nameSigner;
    this.#clock = clock;
    this.#notes = replication.map({
      name: DEPLOYMENT_NOTES,
      maxKeys: KEYS_MAX,
      refusal: (entry) => readNote(entry) ? undefined : "it is not the note of a deployment",
      isObsolete: (entry) =>
        !this.get(readId(entry)) && clock.wallMs() - (readNote(entry)?.atMs ?? 0) > ORPHAN_MS,
    });
    this.#records = replication.map({
      name: DEPLOYMENTS,
      maxKeys: KEYS_MAX,
      byOperators: true,
      refusal: (entry) =>
        readDeployment(entry)?.id === entry.key ? undefined : "it is not a deployment",
      isObsolete: (entry) => this.#isObsolete(this.get(entry.key) ?? readDeployment(entry)),
    });
    for (const entry of this.#records.entries()) this.#update(entry);
    for (const map of [this.#notes, this.#records]) map.onChange((entry) => this.#update(entry));
  }

  /** Calls back when a record has changed or was aborted, and when its lease was renewed. */
  onChange(listener: (deployment: Deployment) => void): void {
    this.#listeners.push(listener);
  }

  /** A deployment by its id. */
  get(id: string): Deployment | undefined {
    if (this.#records.get(id) === undefined) this.#deployments.delete(id);
    return this.#deployments.get(id);
  }

  /** All deployments, the newest first. */
  all(): Deployment[] {
    return [...this.#deployments.keys()].flatMap((id) => this.get(id) ?? [])
      .sort((a, b) => b.number - a.number || (a.id < b.id ? 1 : -1));
  }

  /** The name of the key that has signed a deployment. Unknown once another key has ended it, and so signed its record. */
  findSigner({ id, key }: Deployment): string | undefined {
    const record = this.#records.get(id);
    return record && key && this.#nameSigner(record, key);
  }

  /** Whether an abort has withdrawn a deployment's version of a schedule from this member. */
  isRolledBack(id: string, schedule: string, node: string = this.#self): boolean {
    const deployment = this.get(id);
    if (deployment === undefined) return false;
    return deployment.rolledBack.includes(schedule) ||
      isWithdrawnFrom(deployment, schedule, node);
  }

  /**
   * Whether a deployment's version of a schedule is the current one for all members. An abort may spread to
   * earlier steps until its rollback has ended, and a member's abort is not signed.
   */
  isFinal(id: string, schedule: string): boolean {
    const deployment = this.get(id);
    if (deployment === undefined || !isDeployed(deployment, schedule)) return false;
    if (!this.#mayDecide(this.#records.get(id)!, schedule, "commit")) return false;
    if (deployment.state === "committed") return true;
    return deployment.rollbackEnd !== undefined && !this.isOpen(id);
  }

  /** The id of the committed deployment that removes this entry of a schedule. */
  findPruner({ key, counter }: Entry): string | undefined {
    this.#pruners ??= new Map(
      this.all().filter(({ state }) => state === "committed").flatMap(({ id, steps }) =>
        steps.filter(({ to }) => to === undefined)
          .map((step) => [`${step.schedule}/${step.counter}`, id] as const)
      ),
    );
    const id = this.#pruners.get(`${key}/${counter}`);
    const record = id && this.#records.get(id);
    return record && !this.#mayDecide(record, key, "removal") ? undefined : id;
  }

  /** A member's abort that has lost against the commit. */
  findOverruledAbort(id: string): { node: string; cause: string | undefined } | undefined {
    const { state, steps } = this.get(id)!;
    if (state !== "committed") return undefined;
    const [entry] = steps.flatMap(({ schedule }) => this.#notes.get(`${id}/${schedule}`) ?? []);
    return entry && { node: entry.writer, cause: readNote(entry)?.cause };
  }

  /** Whether no client has ended a deployment. A member may have aborted it. */
  isOpen(id: string): boolean {
    return readDeployment(this.#records.get(id))?.state === "running";
  }

  /** The time since the client of a deployment has last renewed or released its lease. */
  silentForMs(id: string): number {
    return this.#clock.nowMs() - (this.#leases.get(id)?.renewedAtMs ?? -Infinity);
  }

  /** As `silentForMs`, with the time before this daemon's start. It may be too long, so no abort depends on it. */
  abandonedForMs(id: string): number {
    return this.silentForMs(id) + (this.#leases.get(id)?.unseenMs ?? 0);
  }

  /** Whether the client of a deployment holds its lease. */
  isLive(id: string): boolean {
    return this.silentForMs(id) < DEPLOYMENT_LEASE_MS && !readNote(this.#notes.get(id))?.isReleased;
  }

  /** Renews or releases the lease of a client. */
  renew(id: string, { isReleased }: { readonly isReleased: boolean }): Promise<void> {
    return this.#announce(id, { isReleased });
  }

  /** Withdraws the stages of these schedules on all members. */
  abort(id: string, abort: Pick<Deployment, "cause" | "rolledBack" | "failing">): Promise<void> {
    return this.#announce(`${id}/${abort.rolledBack[0]}`, abort);
  }

  /** Stops a deployment, and withdraws its stages from some members. */
  abortPartly(
    id: string,
    { schedules, nodes }: PartialAbort,
    stop: Pick<Deployment, "cause" | "hasReturned">,
  ): Promise<void> {
    return this.#announce(`${id}//`, { ...stop, rolledBack: schedules, failing: nodes });
  }

  /** Records how the rollback of the schedules that are withdrawn so far has ended. */
  endRollback({ id, rolledBack }: Deployment, end: RollbackEnd): Promise<void> {
    return this.#announce(`${id}/`, { rolledBack, rollbackEnd: withoutReasons(end) });
  }

  /** Whether a member has announced a patch or a reboot, and not yet its end. */
  isInUpkeep(node: string): boolean {
    return readNote(this.#notes.get(upkeepKey(node)))?.isReleased === false;
  }

  /** Announces the start or the end of this member's patch or reboot. */
  async noteUpkeep(self: string, { isOver }: { readonly isOver: boolean }): Promise<void> {
    // The upkeep of a whole fleet must leave room for leases and aborts.
    if (!isOver && [...this.#notes.entries()].length >= KEYS_MAX * 0.8) return;
    await this.#announce(upkeepKey(self), { isReleased: isOver });
  }

  async #announce(key: string, note: Omit<DeploymentNote, "atMs">): Promise<void> {
    const value = encodeMessage(NOTE, { ...note, atMs: Math.floor(this.#clock.wallMs()) });
    // The note takes effect even if the disk refuses it, and the map tries the disk again.
    await this.#notes.announce(key, value).catch(() => {});
  }

  #update(changed: Entry): void {
    const id = readId(changed);
    const signed = readDeployment(this.#records.get(id));
    if (signed === undefined) return;
    const renewal = this.#notes.get(id);
    const lease = this.#leases.get(id);
    if (lease === undefined || changed === renewal) {
      const ageMs = this.#clock.wallMs() - (readNote(renewal) ?? signed.author).atMs;
      const counter = renewal?.counter ?? 0;
      // Only a series of renewals proves that a client is there, whatever its daemon's clock says.
      const isOld = ageMs > SKEW_MS && counter !== lease?.next;
      const renewedAtMs = this.#clock.nowMs() - (isOld ? ageMs : 0);
      const unseenMs = lease === undefined && renewal && !isOld ? Math.max(0, ageMs) : 0;
      this.#leases.set(id, { renewedAtMs, next: counter + 1, unseenMs });
    }
    const deployment = this.#withRollbackEnd(this.#withAborts(this.#withPartialAbort(signed)));
    this.#deployments.set(id, deployment);
    if (changed !== renewal) this.#pruners = undefined;
    for (const known of this.#leases.keys()) {
      if (this.get(known) === undefined) this.#leases.delete(known);
    }
    for (const listener of this.#listeners) listener(deployment);
  }

  #withRollbackEnd(deployment: Deployment): Deployment {
    const { rolledBack, rollbackEnd } = readNote(this.#notes.get(`${deployment.id}/`)) ?? {};
    const isCurrent = rolledBack?.join() === deployment.rolledBack.join();
    return isCurrent && !deployment.rollbackEnd ? { ...deployment, rollbackEnd } : deployment;
  }

  #withPartialAbort(signed: Deployment): Deployment {
    const note = readNote(this.#notes.get(`${signed.id}//`));
    if (note === undefined || signed.state !== "running") return signed;
    const { atMs, rolledBack: schedules = [], failing: nodes = [] } = note;
    const { cause = note.cause, endedAtMs = atMs } = signed;
    const hasReturned = note.hasReturned && (signed.cause === undefined || signed.hasReturned);
    const partialAbort = joinAborts(signed.partialAbort, { schedules, nodes });
    return { ...signed, cause, hasReturned, endedAtMs, partialAbort };
  }

  #withAborts(signed: Deployment): Deployment {
    if (signed.state !== "running") return signed;
    const names = signed.steps.map(({ schedule }) => schedule);
    const aborts = names.flatMap((name) => readNote(this.#notes.get(`${signed.id}/${name}`)) ?? []);
    if (aborts.length === 0) return signed;
    const rolledBack = names.filter((name) => aborts.some((it) => it.rolledBack?.includes(name)));
    return {
      ...signed,
      state: "aborted",
      cause: aborts.at(-1)!.cause,
      failing: aborts.at(-1)!.failing,
      endedAtMs: aborts.at(-1)!.atMs,
      rolledBack,
      // These are of an earlier return to an unfinished deployment.
      ...{ hasReturned: undefined, rollbackEnd: undefined },
    };
  }

  /**
   * An old record is still needed if it names a stored version, or is the last of a schedule: it then orders the
   * work of a new member.
   */
  #isObsolete(deployment: Deployment | undefined): boolean {
    if (deployment === undefined || this.#deployments.size < RECENT) return false;
    const newer = [...this.#deployments.values()].filter((it) => it.number > deployment.number);
    return newer.length >= KEYS_MAX / 3 || (newer.length >= RECENT &&
      deployment.steps.every(({ schedule, to, isChanged }) =>
        to === undefined ||
        newer.filter((it) =>
          isDeployed(it, schedule) &&
          (!isChanged || it.steps[findStepIndex(it, schedule)]!.isChanged)
        ).length >= (isChanged ? VERSIONS_STORED : 1)
      ));
  }
}

/** The key names no deployment, so the note expires after `ORPHAN_MS`. */
function upkeepKey(node: string): string {
  return `upkeep/${createHash("sha256").update(node).digest("hex").slice(0, 24)}`;
}

function readId({ key }: Entry): string {
  return key.split("/")[0]!;
}

function readNote(entry: Entry | undefined): DeploymentNote | undefined {
  return entry?.value && tryDecode(NOTE, entry.value);
}

function readDeployment(entry: Entry | undefined): Deployment | undefined {
  return entry?.value && tryDecode(DEPLOYMENT, entry.value);
}
