/**
 * What the readers of Docker on one host share, so that they start fewer programs: a connection to the engine, and
 * the files of Compose projects as Compose has resolved them.
 *
 * Invariants:
 * - No reading of the engine is kept. Each one is a new request.
 * - The connection ends around each repair or action, which may change any file, or Docker itself. A `compose` check
 *   takes it over only if it is idle, and Docker's client is unchanged.
 * - A check reuses resolved files only if it has just read all that Compose would, and found them and Compose
 *   unchanged. The steps of a change also reuse those that may refer to further files, up to the next write.
 * - Resolved files have the values of env files, so none stay for more than `RESOLVED_MS`.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import type { Host } from "../../../base/platform/host.ts";
import { onAbort } from "../../../base/platform/on_abort.ts";
import type { Timers } from "../../../base/platform/runtime.ts";
import { type EngineAnswer, EngineConnection } from "./engine_connection.ts";

/** How long an unused connection stays: longer than the pauses of a change and of the watch after it. */
const IDLE_MS = 6_000;
const RESOLVED_MS = { complete: 10 * 60_000, incomplete: 30_000 };

/** What Compose is asked. */
export interface ComposeQuestion {
  readonly key: string;
  /** Whether the key covers Compose itself, and each file that it reads. */
  readonly isComplete: boolean;
}

/** What Compose has answered. */
export interface ComposeOutput {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** An answer of Compose that is kept. */
interface KeptOutput extends ComposeQuestion {
  readonly output: ComposeOutput;
  readonly cancelExpiry: () => void;
}

/** How the engine is asked. */
export interface EngineCall {
  /** The shell script that connects its stdin and stdout to the engine. */
  readonly script: string;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** A connection, and the number of requests that wait for it. */
interface SharedConnection {
  readonly connection: EngineConnection;
  users: number;
}

/** The shared state of the readers of Docker. It starts nothing until it is used. */
export class DockerSession {
  readonly #host: Pick<Host, "openPipes">;
  readonly #timers: Timers;
  #shared: SharedConnection | undefined;
  readonly #resolved = new Map<string, KeptOutput>();
  /** The client at the last check. */
  #client: string | undefined;
  #writes = 0;
  #cancelIdleTimer = () => {};

  constructor({ host, timers }: { host: Pick<Host, "openPipes">; timers: Timers }) {
    this.#host = host;
    this.#timers = timers;
  }

  /** Asks the engine for a path. Resolves with `undefined` if there is no connection, and with `late` after a timeout. */
  async get(path: string, call: EngineCall): Promise<EngineAnswer | "late" | undefined> {
    const shared = call.signal.aborted ? undefined : this.#connect(call.script);
    if (shared === undefined) return undefined;
    const late = Promise.withResolvers<"late">();
    const cancelTimer = this.#timers.after(call.timeoutMs, () => late.resolve("late"));
    const stopListening = onAbort(call.signal, () => late.resolve("late"));
    shared.users++;
    try {
      const answer = await Promise.race([shared.connection.get(path), late.promise]);
      const isBroken = answer === "late" || shared.connection.isLost;
      if (isBroken && shared === this.#shared) this.#shared = undefined;
      return answer;
    } finally {
      cancelTimer();
      stopListening();
      if (--shared.users === 0) this.#release(shared);
    }
  }

  /** Calls `resolve`, unless a successful answer to the question is kept. */
  async resolveOnce(
    question: ComposeQuestion,
    resolve: () => Promise<ComposeOutput>,
  ): Promise<ComposeOutput> {
    const { key } = question;
    const kept = this.#resolved.get(key);
    if (kept) return kept.output;
    const writes = this.#writes;
    const output = await resolve();
    if (output.code !== 0 || writes !== this.#writes) return output;
    this.#drop(key);
    const keptMs = RESOLVED_MS[question.isComplete ? "complete" : "incomplete"];
    const cancelExpiry = this.#timers.after(keptMs, () => this.#drop(key));
    this.#resolved.set(key, { ...question, output, cancelExpiry });
    return output;
  }

  /** To be called before a check reads a project, with the result of `identifyClient`. */
  beginCheck(client: string | undefined): void {
    this.#dropIncomplete();
    // A request about another project may hang.
    const isFree = this.#shared?.users === 0 && !this.#shared.connection.isClosed;
    if (!isFree || client === undefined || client !== this.#client) this.#disconnect();
    this.#client = client;
  }

  /** Runs something that may write a file. */
  async whileWriting<T>(write: () => Promise<T>): Promise<T> {
    this.#noteWrite();
    try {
      return await write();
    } finally {
      this.#noteWrite();
    }
  }

  /** Makes the next reader resolve the files and connect anew. Requests that have been sent get their answers. */
  forget(): void {
    this.#noteWrite();
    for (const key of this.#resolved.keys()) this.#drop(key);
  }

  #noteWrite(): void {
    this.#writes++;
    this.#dropIncomplete();
    this.#disconnect();
  }

  #dropIncomplete(): void {
    for (const { key, isComplete } of this.#resolved.values()) if (!isComplete) this.#drop(key);
  }

  #drop(key: string): void {
    this.#resolved.get(key)?.cancelExpiry();
    this.#resolved.delete(key);
  }

  /** A connection that has never worked stays, so that it is not tried again for each reading. */
  #connect(script: string): SharedConnection | undefined {
    this.#cancelIdleTimer();
    try {
      const pipes = this.#shared ? undefined : this.#host.openPipes?.(script);
      if (pipes) this.#shared = { connection: new EngineConnection(pipes), users: 0 };
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
    }
    return this.#shared;
  }

  #release(shared: SharedConnection): void {
    if (shared !== this.#shared) return shared.connection.close();
    this.#cancelIdleTimer = this.#timers.after(IDLE_MS, () => this.#disconnect());
  }

  #disconnect(): void {
    this.#cancelIdleTimer();
    if (this.#shared?.users === 0) this.#shared.connection.close();
    this.#shared = undefined;
  }
}
