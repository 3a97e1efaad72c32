/**
 * Kills a daemon at a given step of a batch. Preloaded into its process: counts the writes of a
 * batch, the flushes after them and the starts of actions, and sends the process SIGKILL right before or
 * after one of them.
 * @module
 */
import {
  DatabaseSync,
  type SQLInputValue,
  type StatementResultingChanges,
  StatementSync,
} from "node:sqlite";

/** A step at which the daemon is killed. */
export interface CrashPoint {
  /** The number of the step, from 1, or a regular expression: the first step whose text matches. */
  readonly step: number | string;
  /** Whether the process is killed before or after the step. */
  readonly side: "before" | "after";
}

/** When a daemon is killed. */
export interface CrashPlan {
  /** A file. Steps of batches that the daemon first sees while it does not exist are not counted. */
  readonly marker: string;
  /** The step; without it the daemon only logs its steps. */
  readonly point?: CrashPoint;
}

/** Events that a daemon with a plan adds to its JSON log. */
export const CRASH_EVENTS = { step: "crash_step", dying: "crash_dying" } as const;

/** Tables with the state of batches. Other tables, such as that of members, are written at any time. */
const TABLES = /\b(seen|batch|run|started_action|ended_check|outcome|collection|collected)\b/;
const BATCH_ID = /^[0-9A-HJKMNP-TV-Z]{26}$/;

/** Installs the plan in this process. Call it once, before the daemon's program is loaded. */
export function armCrash(plan: CrashPlan): void {
  new CrashCounter(plan).patch();
}

class CrashCounter {
  readonly #plan: CrashPlan;
  /** Batches first seen before the marker existed. */
  readonly #old = new Set<string>();
  #steps = 0;
  #writes: string[] | undefined;
  #unflushed = false;

  constructor(plan: CrashPlan) {
    this.#plan = plan;
  }

  patch(): void {
    this.#patchDatabase();
    this.#patchStatements();
    this.#patchFlush();
    this.#patchCommand();
  }

  /** Makes each transaction one step. */
  #patchDatabase(): void {
    const { exec } = DatabaseSync.prototype;
    const begin = () => {
      this.#writes = [];
    };
    const end = () => {
      const writes = this.#writes;
      this.#writes = undefined;
      return writes ?? [];
    };
    const step = (what: string, action: () => void) => this.#step(what, action);
    const written = () => {
      this.#unflushed = true;
    };
    DatabaseSync.prototype.exec = function (this: DatabaseSync, sql: string): void {
      if (/^BEGIN/.test(sql)) begin();
      const writes = /^(COMMIT|ROLLBACK)/.test(sql) ? end() : [];
      if (!sql.startsWith("COMMIT") || writes.length === 0) return exec.call(this, sql);
      step(writes.join(", "), () => exec.call(this, sql));
      written();
    };
  }

  /** Makes each flush of what a batch has written one step. */
  #patchFlush(): void {
    const { syncData } = Deno.FsFile.prototype;
    const flush = (action: () => Promise<void>) => {
      const counts = this.#unflushed;
      this.#unflushed = false;
      return counts ? this.#asyncStep("flush", action) : action();
    };
    Deno.FsFile.prototype.syncData = function (this: Deno.FsFile): Promise<void> {
      return flush(() => syncData.call(this));
    };
  }

  async #asyncStep(what: string, action: () => Promise<void>): Promise<void> {
    const dies = this.#begin(what);
    await action();
    this.#end({ what, dies });
  }

  /** Makes each write outside of a transaction one step. */
  #patchStatements(): void {
    const run: (this: StatementSync, ...parameters: SQLInputValue[]) => StatementResultingChanges =
      StatementSync.prototype.run;
    const counted = (sql: string, parameters: readonly unknown[]) => {
      if (!TABLES.test(sql)) return undefined;
      const id = parameters.find((value) => typeof value === "string" && BATCH_ID.test(value));
      return typeof id === "string" && this.#counts(id) ? sql : undefined;
    };
    const write = <T>(sql: string, action: () => T): T => {
      const name = sql.replaceAll(/\s+/g, " ").trim().slice(0, 60);
      if (this.#writes === undefined) return this.#step(name, action);
      this.#writes.push(name);
      return action();
    };
    const patched = function (this: StatementSync, ...parameters: SQLInputValue[]) {
      const sql = counted(this.sourceSQL, parameters);
      return sql === undefined
        ? run.apply(this, parameters)
        : write(sql, () => run.apply(this, parameters));
    };
    StatementSync.prototype.run = patched as StatementSync["run"];
  }

  /** Makes it one step that a shell gets the command of an action, which outlives the daemon. */
  #patchCommand(): void {
    const { write } = WritableStreamDefaultWriter.prototype;
    const step = (chunk: Uint8Array, action: () => Promise<void>) => {
      const id = /GOSSIPCHECK_BATCH='(\w+)'/.exec(new TextDecoder().decode(chunk))?.[1] ?? "";
      return this.#counts(id) ? this.#asyncStep("start of the action", action) : action();
    };
    WritableStreamDefaultWriter.prototype.write = function (chunk: Uint8Array): Promise<void> {
      return step(chunk, () => write.call(this, chunk));
    };
  }

  #counts(id: string): boolean {
    if (this.#old.has(id)) return false;
    if (id !== "" && exists(this.#plan.marker)) return true;
    this.#old.add(id);
    return false;
  }

  #step<T>(what: string, action: () => T): T {
    const dies = this.#begin(what);
    const result = action();
    this.#end({ what, dies });
    return result;
  }

  /** Counts a step. Returns whether the process is to die after it. */
  #begin(what: string): boolean {
    this.#steps++;
    const { step, side } = this.#plan.point ?? {};
    const hit = typeof step === "string" ? new RegExp(step).test(what) : step === this.#steps;
    if (hit && side === "before") this.#die(what);
    return hit;
  }

  /** Logs a step that the process survives: a test may take it for the last one of the batch. */
  #end({ what, dies }: { what: string; dies: boolean }): void {
    if (dies) this.#die(what);
    tell({ event: CRASH_EVENTS.step, what });
  }

  /** Blocks until the process is dead. `/bin/sh` is the only program that the daemon may run. */
  #die(what: string): never {
    tell({ event: CRASH_EVENTS.dying, ...this.#plan.point, what });
    const args = ["-c", "kill -s KILL $PPID; sleep 10"];
    new Deno.Command("/bin/sh", { args, stdout: "null", stderr: "null" }).outputSync();
    throw new Error("the daemon survived SIGKILL");
  }
}

function exists(path: string): boolean {
  try {
    return Deno.statSync(path).isFile;
  } catch {
    return false;
  }
}

function tell(fields: Record<string, unknown>): void {
  const line = JSON.stringify({ time: new Date().toISOString(), ...fields }) + "\n";
  Deno.stderr.writeSync(new TextEncoder().encode(line));
}
