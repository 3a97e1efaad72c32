/**
 * Silences, stored in replicated maps that operators write.
 *
 * Invariants:
 * - An id is used only once. A removed silence keeps its entry until its time is over, so that it cannot come
 *   back. The entry is dropped `KEPT_MS` later, so that the map does not fill up.
 * - A silence has an effect only while this node trusts its signature.
 * - A silence ends by its age (`ages.ts`), not by a wall clock. The exceptions are listed at `Silences`.
 * - The members that have left a maintenance are in entries of their own (`member_ends.ts`).
 * - A daemon cannot sign, so it never rewrites a silence. It narrows acknowledgements in a separate map.
 * @module
 */
import type { Entry } from "../../gossip/replication/entry.ts";
import { KEYS_MAX, type ReplicatedMap } from "../../gossip/replication/replicated_map.ts";
import type { Replication } from "../../gossip/replication/replication.ts";
import type { PeerCalls } from "../../gossip/transport/peer_calls.ts";
import { matchesTarget, type Target, type TargetedMember } from "../../model/target.ts";
import type { OpenRecords } from "../../base/platform/records.ts";
import type { Runtime } from "../../base/platform/runtime.ts";
import { TimerSet } from "../../base/platform/timer_set.ts";
import {
  covers,
  type Effect,
  type Silenced,
  type SilenceInfo,
  withEffect,
} from "../../model/views/silence_model.ts";
import { openMap } from "../../gossip/replication/open_map.ts";
import {
  decodeOpenProblems,
  encodeOpenProblems,
  type OpenProblems,
  withSeverities,
} from "./acks.ts";
import { SilenceAges } from "./ages.ts";
import { periodAt, readSilenceEntry, SILENCE_COLLECTIONS, type StoredSilence } from "./entry.ts";
import { listCovered, listEnded } from "./member_ends.ts";

/** Maximum silences that have not ended. */
export const SILENCES_MAX = 1_000;
/** How long an entry is kept after its end. */
const KEPT_MS = 24 * 3_600_000;
/** The first and the longest delay between two requests for ages. The delay doubles. */
const ASK_FIRST_MS = 500;
const ASK_MAX_MS = 30_000;
/** The shortest delay before a silence that begins or ends by the wall clock is evaluated again. */
const BOUNDARY_MIN_MS = 500;
/** If this node's times for a silence differ from its author's by less than this, the author's are shown. */
const SAME_TIME_MS = 5_000;

export interface SilencesOptions extends Runtime {
  readonly replication: Pick<Replication, "map">;
  /** The names of the other members that are alive. */
  readonly alive: () => readonly string[];
  /** This node as targets see it. */
  readonly self: () => TargetedMember;
  /** The other members, in any state. */
  readonly others: () => readonly TargetedMember[];
  readonly calls: PeerCalls;
  readonly records: OpenRecords;
  /** Called with each new version of an entry. The silence lacks the members that have left it before. */
  readonly onEdit: (entry: Entry, silence: SilenceInfo & StoredSilence) => void;
  /** Called when a silence may have begun or ended, and at least every `ASK_MAX_MS` while one lasts. */
  readonly onChange: () => void;
}

/** The decoded form of a valid entry. */
interface Held {
  readonly silence: StoredSilence;
  /** Always the same object, so that its conditions are compiled once. */
  readonly target: Target;
  /** The cached result of `periodAt`, which is expensive, and the time range in which it is valid. */
  known?: { period: ReturnType<typeof periodAt>; fromMs: number; toMs: number };
}

/** A silence that is not removed, and whose age is below its duration. */
interface Counted {
  readonly entry: Entry;
  readonly map: ReplicatedMap;
  readonly held: Held;
  readonly ageMs: number;
  readonly leftMs: number;
  readonly isExact: boolean;
}

/**
 * The silences that one node stores. Each lasts until its age reaches its duration, provided that the node
 * trusts its signature. This node's wall clock is used instead for:
 * - a silence with a start time or with windows;
 * - a silence without an exact age.
 */
export class Silences {
  readonly #options: SilencesOptions;
  readonly #maps: readonly ReplicatedMap[];
  /** For each acknowledgement of which some problems are resolved, by id: what it still covers. */
  readonly #open: ReplicatedMap;
  readonly #ages: SilenceAges;
  readonly #timers: TimerSet;
  /** By entry: the silence, or why it is not valid. */
  readonly #decoded = new WeakMap<Entry, Held | string>();
  /** The ids of new silences whose writer is being asked for their age. */
  readonly #asking = new Set<string>();
  #disarm = () => {};

  /** Opens the maps. Raises `StoreError` and `WireError`. */
  constructor(options: SilencesOptions) {
    this.#options = options;
    this.#timers = new TimerSet(options.timers);
    const ages = new SilenceAges(options);
    this.#ages = ages;
    this.#maps = SILENCE_COLLECTIONS.map((name) =>
      options.replication.map({
        name,
        maxKeys: KEYS_MAX,
        byOperators: true,
        refusal: (entry) => {
          const held = this.#read(entry);
          return typeof held === "string" ? held : undefined;
        },
        writeRefusal: (entry) => this.#writeRefusal(entry),
        isObsolete: (entry) => {
          const held = this.#read(entry);
          const { ageMs = 0, endMs } = ages.get(entry.key) ?? {};
          return typeof held !== "string" && ageMs > (endMs ?? durationOf(held)) + KEPT_MS;
        },
      })
    );
    this.#open = openMap(options.replication, "acks.open", decodeOpenProblems, {
      needs: (id) => this.#maps.some((map) => map.get(id) !== undefined),
    });
    for (const map of this.#maps) {
      for (const { key: id } of map.entries()) ages.learn({ id, ageMs: 0, isExact: false });
      map.onChange((entry, isLocal) => this.#changed(entry, isLocal));
    }
    for (const entry of this.#open.entries()) this.#noteEnd(entry);
    this.#open.onChange((entry) => {
      this.#noteEnd(entry);
      options.onChange();
    });
    this.#scheduleAgeSync(ASK_FIRST_MS);
  }

  /** Lists the silences that have not ended, sorted by their end. Times are by this node's clock. */
  list(): SilenceInfo[] {
    return this.#listed(() => this.#members()).filter(hasMembers);
  }

  /** The maintenances that some members have left, also those that all have left. */
  listNarrowed(): SilenceInfo[] {
    const ends = this.#ends();
    const narrowed = this.#counted()
      .filter(({ entry, held }) => listEnded(entry.key, held.silence, ends).length > 0);
    return this.#listed(() => this.#members(), narrowed);
  }

  /** The silences that have this effect now. Their `matched` can list only this node. */
  own(effect: Effect): SilenceInfo[] {
    return withEffect(this.#listed(() => [this.#options.self()]).filter(hasMembers), effect);
  }

  /** Whether a silence has an effect now on this node, or on one of its checks. */
  matches(subject: Silenced, effect: Effect = "repairs"): boolean {
    return this.own(effect).some((silence) => covers(silence, subject));
  }

  /** Whether a member, which need not be this node, is in maintenance now. */
  isInMaintenance(node: string): boolean {
    return withEffect(this.list(), "drain").some((silence) => covers(silence, { node }));
  }

  /** Whether this node was in a maintenance at a Unix time. One that an operator has ended does not count. */
  wasInMaintenance(wallMs: number): boolean {
    const self = this.#options.self();
    const ends = this.#ends();
    return this.#maps.some((map) =>
      map.entries().some((entry) => {
        const held = this.#read(entry);
        if (typeof held === "string" || !map.trusts(entry)) return false;
        const { kind, removed, createdAtMs, endsAtMs } = held.silence;
        if (
          kind !== "maintenance" || removed || wallMs < createdAtMs || wallMs >= endsAtMs
        ) return false;
        const period = periodAt(held.silence, wallMs);
        return period !== undefined && period.nextAtMs === undefined &&
          matchesTarget(held.target, self) &&
          !listEnded(entry.key, held.silence, ends).includes(self.name);
      })
    );
  }

  /** The acknowledgements that have not ended, and have at least this age. */
  acks(minAgeMs = 0): SilenceInfo[] {
    const acks = this.#counted()
      .filter(({ held, ageMs }) => held.silence.kind === "ack" && ageMs >= minAgeMs);
    return this.#listed(() => this.#members(), acks);
  }

  /**
   * Publishes what an acknowledgement still covers, which may be nothing. This is a separate map, because a
   * daemon cannot sign a removal. Rejects as `ReplicatedMap.announce`.
   */
  async narrow(id: string, open: OpenProblems): Promise<void> {
    await this.#open.announce(id, encodeOpenProblems(open));
  }

  /** Call it after the trusted keys have changed: silences may have gained or lost their effect. */
  reconsider(): void {
    if (this.#counted().length > 0) this.#options.onChange();
  }

  /** Stores the ages, and stops asking peers for them. */
  close(): void {
    this.#timers.close();
    if (this.#maps.some((map) => map.entries().length > 0)) this.#ages.save();
  }

  #listed(candidates: () => readonly TargetedMember[], counted = this.#counted()): SilenceInfo[] {
    const wallMs = Math.floor(this.#options.clock.wallMs());
    const ends = counted.some(({ held }) => held.silence.kind === "maintenance")
      ? this.#ends()
      : new Map();
    return counted.flatMap(({ entry, map, held, leftMs, isExact }) => {
      const { removed: _, createdAtMs, endsAtMs, ...fields } = held.silence;
      const isByAge = (isExact || this.#asking.has(entry.key)) &&
        (fields.startsAtMs ?? fields.windows) === undefined;
      const period = periodOf(held, wallMs);
      const isPastEnd = !isByAge && endsAtMs <= wallMs;
      if (isPastEnd || !period || !map.trusts(entry)) return [];
      const errorMs = isByAge ? wallMs + leftMs - endsAtMs : 0;
      const shiftMs = Math.abs(errorMs) < SAME_TIME_MS ? 0 : Math.round(errorMs / 1_000) * 1_000;
      const times = {
        createdAtMs: Math.max(0, createdAtMs + shiftMs),
        endsAtMs: endsAtMs + shiftMs,
      };
      const members = findMembers(held, listEnded(entry.key, held.silence, ends), candidates);
      const value = fields.kind === "ack" ? this.#open.get(entry.key)?.value : undefined;
      const open = value && withSeverities(decodeOpenProblems(value), fields);
      return [{ id: entry.key, ...fields, ...open, ...times, ...period, ...members }];
    }).sort((a, b) => a.endsAtMs - b.endsAtMs);
  }

  #changed(entry: Entry, isLocal: boolean): void {
    const { key: id, writer: origin } = entry;
    const { log, onEdit, onChange } = this.#options;
    const isNew = this.#ages.get(id) === undefined;
    if (isNew) this.#ages.learn({ id, ageMs: 0, isExact: isLocal });
    if (isNew && !isLocal) void this.#askWriter(entry);
    this.#scheduleAgeSync(ASK_FIRST_MS);
    const held = this.#read(entry) as Held;
    const { silence } = held;
    const { kind, hold, nodes, target, schedule, check, author, comment, endsAtMs } = silence;
    const [name, change] = [silence.ends ?? id, silence.removed ? "removed" : "added"];
    log.write("info", `silence_${change}`, `silence ${name} was ${change}`, {
      ...{ kind, hold, nodes: nodes?.join(","), target, schedule, check },
      ...{ until: new Date(endsAtMs).toISOString(), author, comment, origin },
    });
    const ended = silence.removed && !silence.isReplaced
      ? listEnded(id, silence, this.#ends())
      : [];
    const staying = ended.length > 0 && findMembers(held, ended, () => this.#members());
    // These edits name their members. The target of an end only proves that a limited key may sign it.
    const scope = (silence.ends || staying) && { ...staying, target: undefined };
    onEdit(entry, { id: name, ...silence, ...periodAt(silence, silence.createdAtMs), ...scope });
    onChange();
  }

  /** The ends for some members, by the id of their maintenance. Like a removal, an end outlasts its key. */
  #ends(): Map<string | undefined, StoredSilence[]> {
    const ends = this.#maps.flatMap((map) => map.entries()).flatMap((entry) => {
      const held = this.#read(entry);
      return typeof held !== "string" && held.silence.removed && held.silence.ends
        ? held.silence
        : [];
    });
    return Map.groupBy(ends, (end) => end.ends);
  }

  #members(): TargetedMember[] {
    return [this.#options.self(), ...this.#options.others()];
  }

  #noteEnd({ key: id, value }: Entry): void {
    if (value === undefined || decodeOpenProblems(value).problems?.length !== 0) return;
    if (!this.#ages.end(id)) return;
    const message = `the problems of silence ${id} are resolved, or have become more severe`;
    this.#options.log.write("info", "silence_ended", message);
  }

  #counted(): Counted[] {
    return this.#maps.flatMap((map) =>
      map.entries().flatMap((entry) => {
        const held = this.#read(entry);
        if (typeof held === "string" || held.silence.removed) return [];
        const { ageMs = 0, isExact = false, endMs } = this.#ages.get(entry.key) ?? {};
        const leftMs = endMs === undefined ? durationOf(held) - ageMs : 0;
        return leftMs > 0 ? [{ entry, map, held, ageMs, leftMs, isExact }] : [];
      })
    );
  }

  async #askWriter({ key, writer }: Entry): Promise<void> {
    const peers = this.#peers();
    const peer = peers.includes(writer) ? writer : this.#anyOf(peers);
    if (peer === undefined) return;
    this.#asking.add(key);
    await this.#ages.ask(peer, [key]);
    this.#asking.delete(key);
  }

  /** While a silence lasts, stores the ages and compares them with those of a random peer. */
  #scheduleAgeSync(delayMs: number): void {
    this.#disarm();
    const left = this.#counted().map(({ leftMs }) => leftMs);
    if (left.length === 0) return;
    const wallMs = this.#options.clock.wallMs();
    const untilChanges = this.#listed(() => []).map(({ nextAtMs, untilMs, endsAtMs }) =>
      Math.max(BOUNDARY_MIN_MS, (nextAtMs ?? untilMs ?? endsAtMs) - wallMs)
    );
    this.#disarm = this.#timers.after(Math.min(delayMs, ...left, ...untilChanges), () => {
      this.#ages.save();
      const ids = this.#counted().map(({ entry }) => entry.key).slice(0, KEYS_MAX);
      const peer = this.#anyOf(this.#peers());
      if (peer !== undefined && ids.length > 0) {
        void this.#ages.ask(peer, ids).then(this.#options.onChange);
      }
      this.#scheduleAgeSync(Math.min(2 * delayMs, ASK_MAX_MS));
      this.#options.onChange();
    });
  }

  #peers(): string[] {
    return this.#options.alive().filter((name) => this.#options.calls.supports(name));
  }

  #anyOf(peers: readonly string[]): string | undefined {
    return peers[Math.floor(this.#options.random.next() * peers.length)];
  }

  #writeRefusal(entry: Entry): string | undefined {
    if ((this.#read(entry) as Held).silence.removed) return undefined;
    if (this.list().length < SILENCES_MAX) return undefined;
    return `there are ${SILENCES_MAX} silences, which is the maximum: remove one`;
  }

  #read(entry: Entry): Held | string {
    const known = this.#decoded.get(entry);
    if (known !== undefined) return known;
    const silence = readSilenceEntry(entry);
    const held = typeof silence === "string"
      ? silence
      : { silence, target: { where: silence.target, nodes: silence.nodes } };
    this.#decoded.set(entry, held);
    return held;
  }
}

/** The members that a target matches; and the members that stay, if others have left. */
function findMembers(
  { silence, target }: Held,
  ended: readonly string[],
  candidates: () => readonly TargetedMember[],
): Pick<SilenceInfo, "nodes" | "matched"> {
  const matched = silence.target === undefined ? undefined : candidates()
    .filter((each) => matchesTarget(target, each)).map(({ name }) => name).sort();
  if (ended.length === 0) return matched ? { matched } : {};
  const covered = new Set(listCovered({ ...silence, matched }, candidates()));
  const nodes = [...covered.difference(new Set(ended))].sort();
  return { nodes, ...(matched && { matched: nodes }) };
}

function hasMembers({ nodes, kind }: SilenceInfo): boolean {
  return kind !== "maintenance" || nodes?.length !== 0;
}

function durationOf({ silence }: Held): number {
  return silence.endsAtMs - silence.createdAtMs;
}

function periodOf(held: Held, wallMs: number): ReturnType<typeof periodAt> {
  const { known } = held;
  if (known && known.fromMs <= wallMs && wallMs < known.toMs) return known.period;
  const period = periodAt(held.silence, wallMs);
  held.known = { period, fromMs: wallMs, toMs: period?.nextAtMs ?? period?.untilMs ?? Infinity };
  return period;
}
