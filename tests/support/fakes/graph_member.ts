/**
 * The measured values of one member on a real SQLite file, in virtual time, over several sessions.
 * @module
 */
import { join } from "@std/path";
import { openGraphStore } from "../../../lib/base/deno/storage/state_directory.ts";
import { ValueArchive } from "../../../lib/monitoring/collectors/graphs/value_archive.ts";
import { ValueStore } from "../../../lib/monitoring/collectors/graphs/value_store.ts";
import { VirtualTime } from "./virtual_time.ts";

/** The check whose values a `GraphMember` records by default. */
export const GRAPHED = { schedule: "base", check: "plugin" };

/** A member's store with its archive. Call `start` first. */
export class GraphMember {
  readonly #place: { root: string; name: string };
  #database;
  #commits: Promise<unknown> = Promise.resolve();
  #isAlive = { now: false };

  readonly time: VirtualTime;
  /** The names of the events that it has logged. */
  readonly logged: string[] = [];
  /** The number of its commits. */
  writes = 0;
  /** How far its system clock is ahead. */
  clockErrorMs = 0;
  /** While this is set, each commit fails with it. */
  writeError: Error | undefined;
  store: ValueStore;
  archive: ValueArchive;

  /** `root` and `name` are those of a state directory. */
  constructor(place: { root: string; name: string; wallStartMs?: number }) {
    this.#place = place;
    Deno.mkdirSync(join(place.root, place.name), { recursive: true, mode: 0o700 });
    this.time = new VirtualTime({ wallStartMs: place.wallStartMs, settle: () => this.#settle() });
  }

  /** The path of its database. */
  get path(): string {
    return join(this.#place.root, this.#place.name, "graphs.db");
  }

  /** Begins a session. */
  start(bootId?: string): void {
    const { time } = this;
    const isAlive = { now: true };
    this.#isAlive = isAlive;
    const clock = { nowMs: () => time.nowMs(), wallMs: () => time.wallMs() + this.clockErrorMs };
    this.store = new ValueStore(clock, bootId);
    this.archive = new ValueArchive({
      store: this.store,
      clock,
      timers: { after: (ms, callback) => time.after(ms, () => isAlive.now && callback()) },
      log: { write: (_, event) => void this.logged.push(event) },
      open: (options) => this.#open(options),
    });
  }

  /** Ends the session without its last write. */
  async crash(): Promise<void> {
    await this.#settle();
    this.#isAlive.now = false;
    await this.#database.close();
  }

  /** Records a run, after which the next one is due within `gapMs`. */
  run(
    performance?: string,
    { status = "pass", check = GRAPHED.check, gapMs = 150_000 } = {},
  ): void {
    this.store.record(GRAPHED.schedule, { check, outcome: { status }, performance }, gapMs);
  }

  /** The samples of each value of the last `spanMs`, by label. */
  read(spanMs: number) {
    const { values = [] } = this.store.read(GRAPHED, this.store.clock.read() - spanMs) ?? {};
    return Object.fromEntries(values.map((it) => [it.label, this.archive.listSamples(it, spanMs)]));
  }

  #open(options) {
    const database = openGraphStore(this.#place, options);
    const [commit, close] = [database.commit.bind(database), database.close.bind(database)];
    database.commit = (writes) => {
      this.writes++;
      this.#commits = this.writeError ? Promise.resolve([this.writeError]) : commit(writes);
      return this.#commits;
    };
    database.close = () => {
      this.#commits = close();
      return this.#commits;
    };
    this.#database = database;
    return database;
  }

  /** Waits until no write is under way. */
  async #settle(): Promise<void> {
    let awaited;
    while (awaited !== this.#commits) {
      awaited = this.#commits;
      for (let turn = 0; turn < 10; turn++) await awaited;
    }
  }
}
