/**
 * The watches of one member, by schedule. They are stored, follow the events of its runs, and read their workloads
 * at an interval while a deployment may be judged.
 * @module
 */
import { encodeMessage, tryDecode } from "../../../../base/msgpack_codec.ts";
import type { Records } from "../../../../base/platform/records.ts";
import type { WatchedWorkload } from "../../../../checks/probes/workloads/watched.ts";
import type { CheckResult } from "../../../../model/check.ts";
import type { Schedule } from "../../../schedules/catalog.ts";
import { digestVersion } from "../../../schedules/version_digest.ts";
import type { Deployment } from "../../record.ts";
import type { DeploymentHost } from "../host.ts";
import type { WatchedPeriods } from "./periods.ts";
import { WATCH_RECORD, WATCH_RECORDS, type WatchRecord } from "./record.ts";
import { Watch } from "./watch.ts";

/** The pause between two readings of the watched workloads. */
const POLL_MS = 3_000;

/** What the watches need beside their node. */
export interface WatchesParts {
  /** As in `WatchParts`. */
  listRepaired(schedule: string): ReadonlySet<string>;
  isRegular(schedule: string, check: string): boolean;
  /** Whether a client or the members may still judge a deployment. */
  isDeploying(): boolean;
  readonly periods: Pick<WatchedPeriods, "note">;
}

/** The watches of one member. */
export class Watches {
  readonly #host: DeploymentHost;
  readonly #parts: WatchesParts;
  readonly #records: Records;
  /** By schedule: its watch, or the record of an earlier session that nobody has asked for yet. */
  readonly #watches = new Map<string, Watch | WatchRecord>();
  #isPolling = false;

  /** Raises `StoreError`. */
  constructor(host: DeploymentHost, parts: WatchesParts) {
    this.#host = host;
    this.#parts = parts;
    this.#records = host.records(WATCH_RECORDS);
    for (const [name, bytes] of this.#records.list()) {
      const record = tryDecode(WATCH_RECORD, bytes);
      if (record === undefined) continue;
      this.#watches.set(name, record);
      parts.periods.note(name, record);
    }
    host.store.onChange(() => this.#startPolling());
    this.#startPolling();
  }

  /** Resolves when the readings that are due have ended. */
  get idle(): Promise<unknown> {
    return Promise.all(this.#listCurrent().map((watch) => watch.idle));
  }

  /** The watch of the version that a schedule has now. One that an interrupted deployment has begun goes on. */
  find(name: string, { id, continues }: Deployment): Watch | undefined {
    const watch = this.#findCurrent(name);
    return watch && [id, ...continues].includes(watch.record.deployment) ? watch : undefined;
  }

  /** The services that the last watched version of a schedule has started, although they ran before. */
  listRestarted(name: string): WatchedWorkload[] {
    const known = this.#watches.get(name);
    return (known ? readRecord(known).workloads : [])
      .filter(({ kind, reason, wasLasting }) =>
        kind !== "container" && reason === "started" && wasLasting
      );
  }

  /** As `find`, but begins a watch if there is none. */
  open(schedule: Schedule, deployment: Deployment): Watch {
    const version = digestVersion(schedule.definition);
    const empty = { workloads: [], actions: [], failures: [], warnings: [] };
    const watch = this.find(schedule.name, deployment) ??
      this.#make(schedule, { deployment: deployment.id, version, ...empty });
    this.#startPolling();
    return watch;
  }

  /** To be awaited before each repair on this member. `own` is the watch of the repairing schedule, if it has one. */
  beforeRepair(own: Watch | undefined, found: CheckResult): Promise<unknown> | undefined {
    const others = this.#listCurrent()
      .filter((it) => it !== own && (it.record.change || it.record.workloads.length > 0));
    if (own === undefined && others.length === 0) return undefined;
    return Promise.all([own?.beforeRepair(found), ...others.map((it) => it.beforeRepair())]);
  }

  /** Reads all watched workloads. To be called when a repair or an absence has ended. */
  async poll(): Promise<void> {
    await Promise.all(this.#listWithWorkloads().map((watch) => watch.poll()));
  }

  /** Ends the watch of a schedule if that runs another version now. */
  dropOutdated(name: string): void {
    const isOutdated = this.#watches.has(name) && this.#findCurrent(name) === undefined;
    if (isOutdated && this.#host.schedules.findActive(name) !== undefined) this.#drop(name);
  }

  /** Ends the watches of all other deployments. */
  keepOnly(ids: ReadonlySet<string>): void {
    for (const [name, known] of this.#watches) {
      if (!ids.has(readRecord(known).deployment)) this.#drop(name);
    }
  }

  #startPolling(): void {
    if (this.#isPolling || this.#watches.size === 0) return;
    this.#isPolling = true;
    this.#host.timers.after(POLL_MS, async () => {
      await this.poll();
      this.#isPolling = false;
      if (this.#parts.isDeploying()) this.#startPolling();
    });
  }

  #listCurrent(): Watch[] {
    return [...this.#watches.keys()].flatMap((name) => this.#findCurrent(name) ?? []);
  }

  #listWithWorkloads(): Watch[] {
    return this.#listCurrent().filter(({ record }) => record.workloads.length > 0);
  }

  #findCurrent(name: string): Watch | undefined {
    const known = this.#watches.get(name);
    const schedule = known && this.#host.schedules.findActive(name);
    if (!schedule || readRecord(known).version !== digestVersion(schedule.definition)) return;
    return known instanceof Watch ? known : this.#make(schedule, known);
  }

  #make(schedule: Schedule, record: WatchRecord): Watch {
    const { name } = schedule;
    const watch: Watch = new Watch(this.#host, schedule, record, {
      listRepaired: () => this.#parts.listRepaired(name),
      isRegular: (check) => this.#parts.isRegular(name, check),
      // A reboot resets what the supervisors count, so the write need not survive a loss of power.
      store: async (now) => {
        this.#parts.periods.note(name, now);
        if (this.#watches.get(name) !== watch) return;
        await this.#records.put(name, encodeMessage(WATCH_RECORD, now), { lazy: true });
      },
    });
    this.#watches.set(name, watch);
    return watch;
  }

  #drop(name: string): void {
    this.#watches.delete(name);
    void this.#records.put(name, undefined, { lazy: true });
  }
}

function readRecord(known: Watch | WatchRecord): WatchRecord {
  return known instanceof Watch ? known.record : known;
}
