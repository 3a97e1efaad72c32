/**
 * Adds to the status what is last known of the members that are down.
 * @module
 */
import { PERFORMANCE_MAX_BYTES } from "../../../base/limits.ts";
import type { Clock, Timers } from "../../../base/platform/runtime.ts";
import { formatPerformance, truncatePerformance } from "../../../model/performance.ts";
import type { MemberStatus } from "../../../model/views/fleet_model.ts";
import type { LastKnown } from "../../../model/views/last_known.ts";
import { isUp } from "../../../model/views/read_model.ts";
import type { FleetPeers } from "../members.ts";
import type { CopiedCheck, CopiedValue, LastHour } from "./last_hour.ts";
import { type CopyReader, findDownSinceMs, READ_MEMBERS_MAX } from "./reader.ts";

/** A status waits this long for a copy. One that arrives later appears in the next status. */
const WAIT_MS = 1_000;
/** If no copy was found, the keepers are asked again after this time at the earliest. */
const RETRY_MS = 30_000;

export interface LastKnownStatesOptions {
  readonly peers: FleetPeers;
  readonly reader: Pick<CopyReader, "readOne">;
  /** When a member has last answered a ping of this node, by the monotonic clock. */
  readonly findLastAckMs: (member: string) => number;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** The search for the copy of one member. */
interface Search {
  /** Resolves with the first result, and after `WAIT_MS` at the latest. */
  readonly ready: Promise<void>;
  retryAtMs: number;
  known?: LastKnown | undefined;
  /** The member with `known`, by the member without. Later steps cache by object identity. */
  members: WeakMap<MemberStatus, MemberStatus>;
}

/** The last known states, which are cached while their members stay down. */
export class LastKnownStates {
  readonly #options: LastKnownStatesOptions;
  readonly #searches = new Map<string, Search>();

  constructor(options: LastKnownStatesOptions) {
    this.#options = options;
  }

  /** Drops what is cached of one member, or of all. */
  invalidate(member?: string): void {
    if (member === undefined) this.#searches.clear();
    else this.#searches.delete(member);
  }

  /** A member with its last known state, if that was read before. */
  addCached(member: MemberStatus): MemberStatus {
    const search = this.#searches.get(member.name);
    if (search?.known === undefined || isUp(member) || member.lastKnown === search.known) {
      return member;
    }
    const whole = search.members.get(member) ?? { ...member, lastKnown: search.known };
    search.members.set(member, whole);
    return whole;
  }

  /** Reads the states of the members that went down last. Failed members come before those that have left. */
  async add(members: readonly MemberStatus[]): Promise<readonly MemberStatus[]> {
    const { peers } = this.#options;
    const down = members.flatMap((member) => {
      const peer = isUp(member) ? undefined : peers.peer(member.name);
      return peer
        ? { member, isLeft: member.state === "left", sinceMs: findDownSinceMs(peer) }
        : [];
    });
    if (down.length === 0) return members;
    down.sort((a, b) => Number(a.isLeft) - Number(b.isLeft) || b.sinceMs - a.sinceMs || 0);
    const chosen = down.slice(0, READ_MEMBERS_MAX).map(({ member }) => member);
    await Promise.all(chosen.map((member) => this.#search(member)));
    return members.map((member) => this.addCached(member));
  }

  #search({ name, heardAtMs = 0 }: MemberStatus): Promise<void> {
    const { reader, findLastAckMs, clock, timers } = this.#options;
    const { promise: ready, resolve } = Promise.withResolvers<void>();
    const search = this.#searches.get(name) ??
      { ready, retryAtMs: -Infinity, members: new WeakMap() };
    if (clock.nowMs() < search.retryAtMs) return search.ready;
    this.#searches.set(name, search);
    search.retryAtMs = Infinity;
    const cancel = timers.after(WAIT_MS, resolve);
    void reader.readOne(name).then((hour) => {
      const ackedAtMs = Math.floor(clock.wallMs() - (clock.nowMs() - findLastAckMs(name)));
      const lastMs = Math.max(heardAtMs, ackedAtMs, hour?.atMs ?? 0);
      if (hour === undefined) search.retryAtMs = clock.nowMs() + RETRY_MS;
      if (lastMs > 0 && (hour !== undefined || search.known === undefined)) {
        search.known = { heardAtMs: lastMs, values: [], ...hour && summarizeHour(hour) };
        search.members = new WeakMap();
      }
      cancel();
      resolve();
    });
    return search.ready;
  }
}

/** The last values of a member, with its fullest disk, its memory and its load. */
export function summarizeHour({ atMs, checks }: LastHour): Omit<LastKnown, "heardAtMs"> {
  const gauges = checks.flatMap(listLastValues).flatMap(({ gauge, label, value }) =>
    gauge ? { ...gauge, label, value: gauge.isFree ? 100 - value : value } : []
  );
  const select = (...kinds: string[]) => gauges.filter(({ kind }) => kinds.includes(kind));
  const [disk] = select("disk", "inodes").sort((a, b) => b.value - a.value);
  const [memory] = select("memory").sort((a, b) => b.value - a.value);
  // `load1` comes before `load5`, and that before `load15`.
  const [load] = select("load", "load_per_core")
    .sort((a, b) => a.label.length - b.label.length || (a.label < b.label ? -1 : 1));
  const round = (value: number, digits: number) => Number(value.toFixed(digits));
  return {
    copiedAtMs: atMs,
    disk: disk &&
      { path: disk.path, usedPercent: round(disk.value, 1), isInodes: disk.kind === "inodes" },
    memoryUsedPercent: memory && round(memory.value, 1),
    load: load &&
      { label: load.label, value: round(load.value, 2), isPerCore: load.kind === "load_per_core" },
    values: checks.flatMap((each) => {
      const text = formatPerformance(listLastValues(each).filter(({ isCurrent }) => isCurrent));
      const performance = truncatePerformance(text, PERFORMANCE_MAX_BYTES);
      return performance ? { schedule: each.schedule, check: each.check, performance } : [];
    }),
  };
}

/** The values of the last run that has measured anything. */
function listLastValues({ values }: CopiedCheck): (CopiedValue & { readonly value: number })[] {
  const current = values.filter(({ isCurrent }) => isCurrent);
  const lastMs = Math.max(...values.map(({ samples }) => samples.at(-1)!.atMs));
  return (current.length > 0 ? current : values.filter((it) => it.samples.at(-1)!.atMs === lastMs))
    .map((each) => ({ ...each, value: each.samples.at(-1)!.value }));
}
