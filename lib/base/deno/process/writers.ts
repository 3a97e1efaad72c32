/**
 * Manages the writers of a daemon, which are the processes that change files.
 *
 * A writer runs one order at a time, and exits when it has been idle for a while or its daemon is gone.
 * Usually there is only one. If it stalls, a waiting order starts another writer, so a hanging disk or a long
 * action does not delay other orders. If an order times out, its writer is killed with all the processes that
 * it has started.
 * @module
 */
import { concat } from "@std/bytes";
import { quoteWord } from "../../quote.ts";
import { encodeUtf8 } from "../../utf8.ts";
import {
  LAST_OUTPUT_BYTES,
  type OrderResult,
  type ShellOptions,
  type ShellResult,
} from "../../platform/host.ts";
import type { OrderRequest, StepEnd, WriterAnswer, WriterMessage } from "../../platform/writer.ts";
import { killQuietly, settledWithin, spawnSession } from "../host/helper.ts";
import { startTimer } from "../runtime.ts";
import { type Environment, splitLinkerVariables, WRITER_SHELL } from "./action_shells.ts";
import { BoundedOutput } from "./bounded_output.ts";
import { readJsonLines } from "./json_lines.ts";
import { endMarked, markOf } from "./marked_processes.ts";
import { RESET_OOM_SCORE } from "./oom_score.ts";

/** Waiting orders start writers of their own if the others make no progress for this time. */
const STALL_MS = 250;
const FOLLOW_UP_TIMEOUT_MS = 600_000;
/** A writer ends after this time without an order. */
const IDLE_MS = 5_000;
/** Maximum wait for the end of a writer that was killed. */
const KILL_GRACE_MS = 1_000;
/** How much of a writer's stderr is kept, which explains why it could not start. */
const ERRORS_MAX_BYTES = 2_000;
/** The exit code for a step whose shell was ended by a signal. It is what a shell reports for SIGTERM. */
const SIGNALED_STATUS = 143;
const KILLED = "the helper process gcheck-writer was killed: repeat the change\n";

export interface WritersOptions {
  /** Starts a writer that reads lines of JSON. */
  readonly command: readonly string[];
  /** The environment of all actions. */
  readonly environment: Environment;
  /** Runs the shell steps of orders. */
  readonly runShell: (command: string, options: ShellOptions) => Promise<ShellResult>;
}

/** Gives each order a writer. */
export class Writers {
  readonly #options: WritersOptions;
  /** The idle writers, each with the function that cancels its end. */
  readonly #idle = new Map<WriterChild, () => void>();
  readonly #waiting = new Set<(writer: WriterChild) => void>();
  readonly #busy = new Set<WriterChild>();
  #endedCount = 0;

  /** Starts no process before `run`. */
  constructor(options: WritersOptions) {
    this.#options = options;
  }

  /** As `Host.runWriter`. */
  async run(order: object, options: ShellOptions): Promise<OrderResult> {
    const untilMs = performance.now() + options.timeoutMs;
    const mustWait = this.#idle.size === 0 && this.#busy.size > 0;
    let writer = mustWait ? await this.#awaitWriter(untilMs, options.signal) : this.#takeIdle();
    try {
      if (options.signal?.aborted) return { end: { type: "aborted" }, output: "", droppedBytes: 0 };
      writer ??= new WriterChild(this.#options);
      this.#busy.add(writer);
      const { runShell } = this.#options;
      const result = await new OrderRun(writer, { ...options, runShell, untilMs, order }).finish();
      if (result.answer?.followUp) this.#followUp(result.answer.followUp);
      return result;
    } finally {
      if (writer !== undefined) this.#release(writer);
    }
  }

  #followUp({ order, delayMs }: Required<WriterAnswer>["followUp"]): void {
    const limits = { timeoutMs: FOLLOW_UP_TIMEOUT_MS, outputLimitBytes: 0 };
    const options = { id: crypto.randomUUID(), environment: {}, ...limits };
    startTimer(delayMs, () => void this.run(order, options).catch(() => {}));
  }

  /** Takes the most recently used writer, so that the others reach their idle timeout. */
  #takeIdle(): WriterChild | undefined {
    for (const [writer, cancelEnd] of [...this.#idle].reverse()) {
      cancelEnd();
      this.#idle.delete(writer);
      if (writer.isUsable) return writer;
    }
    return undefined;
  }

  /** Resolves with `undefined` if the busy writers stall, or the order can wait no longer. */
  async #awaitWriter(untilMs: number, signal?: AbortSignal): Promise<WriterChild | undefined> {
    const { promise, resolve } = Promise.withResolvers<WriterChild>();
    this.#waiting.add(resolve);
    for (;;) {
      const endedCount = this.#endedCount;
      const wasStarting = this.#busy.values().some(({ isStarting }) => isStarting);
      await settledWithin(promise, STALL_MS);
      if (!this.#waiting.has(resolve)) return await promise;
      const hasProgress = wasStarting || this.#endedCount > endedCount;
      if (hasProgress && performance.now() < untilMs && !signal?.aborted) continue;
      this.#waiting.delete(resolve);
      return undefined;
    }
  }

  #release(writer: WriterChild): void {
    this.#endedCount++;
    const [next] = this.#waiting;
    if (writer.isUsable && next !== undefined) {
      this.#waiting.delete(next);
      return next(writer);
    }
    this.#busy.delete(writer);
    if (!writer.isUsable) return;
    const end = () => {
      this.#idle.delete(writer);
      writer.close();
    };
    this.#idle.set(writer, startTimer(IDLE_MS, end));
  }
}

/** The process of one writer, below a shell that leads its session. */
class WriterChild {
  readonly #child: Deno.ChildProcess;
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;
  readonly #messages: AsyncGenerator<unknown>;
  readonly #errors: BoundedOutput;
  #isUsable = true;
  #isStarting = true;
  /** Resolves when it has started, or has failed to. */
  readonly started: Promise<unknown>;

  /** Raises `HostError`. */
  constructor({ command, environment }: WritersOptions) {
    const { others, ofLinker } = splitLinkerVariables(environment);
    const exports = ofLinker.map(([name, value]) => `export ${name}=${quoteWord(value)}; `);
    this.#child = spawnSession(["-c", ...WRITER_SHELL, ...command], {
      cwd: "/",
      env: { ...others, GOSSIPCHECK_START: RESET_OOM_SCORE + exports.join("") },
      stdin: "piped",
      stderr: "piped",
    });
    this.#input = this.#child.stdin.getWriter();
    this.#messages = readJsonLines(this.#child.stdout);
    this.#errors = new BoundedOutput(this.#child.stderr, { limitBytes: ERRORS_MAX_BYTES });
    this.started = this.receive().then(() => {
      this.#isStarting = false;
    });
    void this.#child.status.then(() => this.close());
  }

  get isStarting(): boolean {
    return this.#isStarting;
  }

  get isUsable(): boolean {
    return this.#isUsable;
  }

  /** If the writer has ended, `receive` says so. */
  send(message: OrderRequest | StepEnd): void {
    this.#input.write(encodeUtf8(`${JSON.stringify(message)}\n`)).catch(() => {});
  }

  /** Resolves with `undefined` if the writer has ended, or writes anything else. */
  async receive(): Promise<WriterMessage | undefined> {
    const next = await this.#messages.next().catch(() => undefined);
    return next?.value as WriterMessage | undefined;
  }

  /** The writer ends by itself when it finds its stdin closed. */
  close(): void {
    this.#isUsable = false;
    this.#input.close().catch(() => {});
  }

  /** Ends it and all processes with a mark. Resolves with what still runs. */
  async kill(mark: string): Promise<string | undefined> {
    this.close();
    const survivors = await endMarked({ mark, group: String(this.#child.pid) });
    if (!await settledWithin(this.#child.status, KILL_GRACE_MS)) killQuietly(this.#child);
    return survivors;
  }

  /** Waits for the end of a writer that has stopped answering. */
  async readEnd(): Promise<{ readonly end: ShellResult["end"]; readonly errors: Uint8Array }> {
    this.close();
    const { code, signal } = await this.#child.status;
    await settledWithin(this.#errors.ended, KILL_GRACE_MS);
    await this.#errors.close();
    return {
      end: signal === null ? { type: "exited", code: code || 1 } : { type: "signaled", signal },
      errors: this.#errors.bytes(),
    };
  }
}

interface OrderOptions extends ShellOptions, Pick<WritersOptions, "runShell"> {
  readonly order: object;
  /** The end of its timeout, by `performance.now()`. */
  readonly untilMs: number;
}

/** One order, from its sending to its answer. */
class OrderRun {
  readonly #writer: WriterChild;
  readonly #options: OrderOptions;
  readonly #mark: string;
  #output = new Uint8Array();
  #lastOutput = new Uint8Array();
  #droppedBytes = 0;
  /** The last shell step. */
  #step: Promise<StepEnd> | undefined;
  /** How a step ended if a signal has ended it. The writer itself knows only an exit code. */
  #signaled: ShellResult["end"] | undefined;

  constructor(writer: WriterChild, options: OrderOptions) {
    this.#writer = writer;
    this.#options = options;
    this.#mark = markOf(options.id);
  }

  /** Rejects with `HostError` if the shell of a step cannot be started. */
  async finish(): Promise<OrderResult> {
    const { signal, keepsLastOutput } = this.#options;
    const stop = Promise.withResolvers<"timed_out" | "aborted">();
    const cancelTimer = startTimer(this.#remainingMs(), () => stop.resolve("timed_out"));
    const onAbort = () => stop.resolve("aborted");
    signal?.addEventListener("abort", onAbort);
    try {
      const first = await Promise.race([this.#converse(), stop.promise]);
      const ended = typeof first === "string" ? await this.#kill(first) : first;
      const decoder = new TextDecoder();
      const hasLast = keepsLastOutput && this.#droppedBytes > 0;
      return {
        ...ended,
        output: decoder.decode(this.#output),
        droppedBytes: this.#droppedBytes,
        ...hasLast && { lastOutput: decoder.decode(this.#lastOutput) },
      };
    } catch (error) {
      this.#writer.close();
      throw error;
    } finally {
      cancelTimer();
      signal?.removeEventListener("abort", onAbort);
    }
  }

  async #converse(): Promise<Pick<OrderResult, "end" | "answer">> {
    const { order, environment } = this.#options;
    // Wait for the start: an order that is still in the pipe has no mark yet, and would survive its
    // cancellation.
    await this.#writer.started;
    this.#writer.send({ order, environment, mark: this.#mark });
    while (true) {
      const message = await this.#writer.receive();
      if (message === undefined) break;
      if (message.type === "answer") return this.#accept(message.answer);
      if (message.type === "print") this.#append(encodeUtf8(`${message.line}\n`));
      if (message.type === "run") {
        this.#step = this.#runStep(message.command);
        this.#writer.send(await this.#step);
      }
    }
    const { end, errors } = await this.#writer.readEnd();
    this.#append(errors);
    // Its shell reports a signal as a status above 128.
    if (end.type !== "exited" || end.code > 128) this.#append(encodeUtf8(KILLED));
    return { end };
  }

  #accept(answer: WriterAnswer): Pick<OrderResult, "end" | "answer"> {
    if (answer.error !== undefined) this.#append(encodeUtf8(`${answer.error}\n`));
    const signaled = answer.status === SIGNALED_STATUS ? this.#signaled : undefined;
    return { end: signaled ?? { type: "exited", code: answer.status }, answer };
  }

  async #runStep(command: string): Promise<StepEnd> {
    const { id, environment, signal, runShell } = this.#options;
    if (!this.#writer.isUsable) return { status: 1, isStopped: true };
    // The step has the mark of its order, so the order's timeout ends it. The step's own timeout closes its
    // pipes.
    const { end } = await runShell(command, {
      id,
      environment,
      timeoutMs: this.#remainingMs() + KILL_GRACE_MS,
      outputLimitBytes: 0,
      onOutput: (chunk) => this.#append(chunk),
      ...signal && { signal },
    });
    if (end.type === "exited") return { status: end.code, isStopped: false };
    if (end.type !== "signaled") return { status: 1, isStopped: true };
    this.#signaled = end;
    return { status: SIGNALED_STATUS, isStopped: false };
  }

  async #kill(type: "timed_out" | "aborted"): Promise<Pick<OrderResult, "end">> {
    const survivors = await this.#writer.kill(this.#mark);
    // Wait for the step: while it is being killed, it would also kill the next command with this id.
    await this.#step;
    return { end: { type, ...survivors !== undefined && { survivors } } };
  }

  #append(bytes: Uint8Array): void {
    const kept = bytes.subarray(0, this.#options.outputLimitBytes - this.#output.length);
    if (kept.length > 0) this.#output = concat([this.#output, kept]);
    this.#droppedBytes += bytes.length - kept.length;
    this.#lastOutput = concat([this.#lastOutput, bytes]).subarray(-LAST_OUTPUT_BYTES);
  }

  #remainingMs(): number {
    return Math.max(1, Math.round(this.#options.untilMs - performance.now()));
  }
}
