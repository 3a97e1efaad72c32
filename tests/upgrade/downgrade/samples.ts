/**
 * Watches the disks of simulated daemons, and copies a daemon's state when it has a new kind of record. A _kind_
 * is a table of the journal, or a collection in the table `record`.
 * @module
 */
import type { DaemonWorld, WorldDaemon } from "../../sim/simulator/daemons.ts";
import { MemoryDisk } from "../../sim/simulator/memory_disk.ts";

const TABLES = "SELECT name FROM sqlite_schema WHERE type = 'table'";

/** The state that a daemon would leave if it were killed at one moment. */
export interface StateSample {
  /** The kinds that no earlier sample has. */
  readonly kinds: readonly string[];
  readonly member: WorldDaemon;
  readonly atMs: number;
  readonly files: ReadonlyMap<string, string>;
  readonly secretFiles: ReadonlyMap<string, string>;
  /** Makes a disk with that state. */
  makeDisk(): MemoryDisk;
}

/** Calls back with the kind of each statement on a disk, from the next start of its daemon on. */
export function watchDisk(
  disk: MemoryDisk,
  onAccess: (kind: string, access: "read" | "missed" | "write") => void,
): void {
  const open = disk.open.bind(disk);
  const notice = (sql: string, [collection]: unknown[], access) => {
    for (const [, table] of sql.matchAll(/(?:FROM|INTO|JOIN) (\w+)/g)) {
      if (table !== "record") onAccess(table, access);
      else if (typeof collection === "string") onAccess(collection, access);
    }
  };
  disk.open = (schema, timers) => {
    const store = open(schema, timers);
    return {
      ...store,
      run(sql, ...parameters) {
        store.run(sql, ...parameters);
        if (sql.startsWith("INSERT")) notice(sql, parameters, "write");
      },
      query(sql, ...parameters) {
        const rows = store.query(sql, ...parameters);
        notice(sql, parameters, rows.length > 0 ? "read" : "missed");
        return rows;
      },
    };
  };
}

/** The samples of one world. */
export class StateSampler {
  readonly #world: DaemonWorld;
  readonly #schema: readonly string[];

  /** The tables, and all collections that a daemon has read or written. */
  readonly known = new Set<string>();
  readonly sampled = new Set<string>();
  readonly samples: StateSample[] = [];

  constructor(world: DaemonWorld, schema: readonly string[]) {
    this.#world = world;
    this.#schema = schema;
  }

  /** To be called before a daemon starts. */
  watch(member: WorldDaemon): void {
    // A record that is soon deleted is then there for a moment.
    member.disk.commitMs = 2;
    watchDisk(member.disk, (kind, access) => {
      this.known.add(kind);
      if (access !== "write" || this.sampled.has(kind)) return;
      this.#world.network.schedule.after(1, () => this.sampled.has(kind) || this.take(member));
    });
  }

  /** Copies the state of a daemon. */
  take(member: WorldDaemon): StateSample {
    const { disk, files, secretFiles } = member;
    const tables = new Map(
      disk.query(TABLES).map(({ name }) => [name, disk.query(`SELECT * FROM ${name}`)]),
    );
    const present = new Set(tables.get("record")!.map(({ collection }) => collection));
    for (const [name, rows] of tables) {
      if (name === "record") continue;
      this.known.add(name);
      if (rows.length > 0) present.add(name);
    }
    const kinds = [...present.difference(this.sampled)];
    for (const kind of kinds) this.sampled.add(kind);
    const makeDisk = () => {
      const copy = new MemoryDisk();
      const store = copy.open(this.#schema, this.#world.operator);
      for (const [name, rows] of tables) {
        for (const values of rows.map(Object.values)) {
          store.run(`INSERT OR REPLACE INTO ${name} VALUES (${values.map(() => "?")})`, ...values);
        }
      }
      return copy;
    };
    const sample = {
      kinds,
      member,
      atMs: this.#world.nowMs,
      files: new Map(files),
      secretFiles: new Map(secretFiles),
      makeDisk,
    };
    this.samples.push(sample);
    return sample;
  }
}
