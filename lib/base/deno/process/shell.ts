/**
 * Runs the commands of actions with `/bin/sh`. Needs `--allow-run=/bin/sh`.
 *
 * Invariants:
 * - An action runs in its own session, and the processes that it starts inherit its mark.
 *   `marked_processes.ts` explains how processes are found that have lost the mark, as under `sudo`.
 * - A timeout or an abort ends all these processes. The result reports any survivor that can be detected.
 * - After a normal exit, background processes keep running, and never get SIGPIPE from their output.
 * - The shell's arguments do not contain the command. Process lists still show the arguments of the programs
 *   that the command starts.
 * - Output is read continuously, so an action never blocks on it, but only a limited amount is kept.
 * @module
 */
import { concat } from "@std/bytes";
import { LAST_OUTPUT_BYTES, type ShellOptions, type ShellResult } from "../../platform/host.ts";
import { encodeUtf8 } from "../../utf8.ts";
import type { ActionShells } from "./action_shells.ts";
import { BoundedOutput } from "./bounded_output.ts";
import { killQuietly, settledWithin } from "../host/helper.ts";
import { endMarked, markOf } from "./marked_processes.ts";
import { startTimer } from "../runtime.ts";

const LINE_FEED = 0x0a;
/** Maximum wait for the end of a shell that was killed, and of its output. */
const KILL_GRACE_MS = 1_000;
/**
 * How long output is read after the shell has ended, if a background process keeps the pipe open
 * and no drain says where the shell's output ends.
 */
const LAST_OUTPUT_MS = 250;
/**
 * How long to wait for the end of the output after the shell has exited. Without background processes, both
 * happen together.
 */
const SAME_TIME_MS = 1;
/** Maximum wait for the drain to mark the end of the shell's output. */
const END_MARK_MS = 10_000;

/**
 * Runs a command with one of the `shells`, in its own session, and waits until the shell exits. Background
 * processes keep running, and their later output is discarded. After `timeoutMs`, or if `signal` aborts, all
 * processes of the command get SIGTERM, and 2 s later SIGKILL. Rejects with `HostError` if the shell cannot
 * be started.
 */
export async function runAction(
  command: string,
  options: ShellOptions & { readonly shells: ActionShells },
): Promise<ShellResult> {
  const { signal, shells, environment, separateErrors = false, inputs = {}, onOutput } = options;
  if (signal?.aborted) return { end: { type: "aborted" }, output: "", droppedBytes: 0 };
  const mark = markOf(options.id);
  const { child, input: drain } = shells.start(command, {
    mark,
    environment,
    separateErrors,
    inputs,
  });
  // Output that could begin the mark is held back, so the mark begins with a rare character.
  const endMark = encodeUtf8(`\x1e${crypto.randomUUID()}`);
  const limitBytes = options.outputLimitBytes;
  const last = options.keepsLastOutput ? new LastBytes() : undefined;
  const output = new BoundedOutput(child.stdout, {
    limitBytes,
    endMark,
    onChunk: (chunk) => {
      last?.write(chunk);
      onOutput?.(chunk, "stdout");
    },
  });
  const errors = separateErrors
    ? new BoundedOutput(child.stderr, {
      limitBytes,
      endMark,
      onChunk: (chunk) => onOutput?.(chunk, "stderr"),
    })
    : undefined;
  const outputs = errors === undefined ? [output] : [output, errors];
  const close = () => Promise.all(outputs.map((each) => each.close()));
  const stop = Promise.withResolvers<"timed_out" | "aborted">();
  const cancelTimer = startTimer(options.timeoutMs, () => stop.resolve("timed_out"));
  const onAbort = () => stop.resolve("aborted");
  signal?.addEventListener("abort", onAbort);
  try {
    const first = await Promise.race([child.status, stop.promise]);
    if (first === "timed_out") await options.beforeTimeout?.();
    const end = typeof first === "string"
      ? { type: first, ...await endAll(child, outputs, mark) }
      : endOf(first);
    if (typeof first !== "string") await readToMark(drain, outputs, endMark);
    await close();
    return {
      end,
      ...textOf(output),
      ...(last && output.droppedBytes > 0 && { lastOutput: last.text() }),
      ...(errors && { errors: textOf(errors) }),
    };
  } finally {
    cancelTimer();
    signal?.removeEventListener("abort", onAbort);
    await close();
    if (outputs.every(({ isWhole }) => isWhole)) {
      await drain.write(Uint8Array.of(LINE_FEED)).catch(() => {});
    }
    await drain.close().catch(() => {});
  }
}

/** Keeps the last `LAST_OUTPUT_BYTES` of a stream. */
class LastBytes {
  #chunks: Uint8Array[] = [];
  #sizeBytes = 0;

  write(chunk: Uint8Array): void {
    this.#chunks.push(chunk.slice(-LAST_OUTPUT_BYTES));
    this.#sizeBytes += chunk.length;
    if (this.#sizeBytes < 4 * LAST_OUTPUT_BYTES) return;
    this.#chunks = [concat(this.#chunks).subarray(-LAST_OUTPUT_BYTES)];
    this.#sizeBytes = LAST_OUTPUT_BYTES;
  }

  text(): string {
    return new TextDecoder().decode(concat(this.#chunks).subarray(-LAST_OUTPUT_BYTES));
  }
}

/**
 * Reads everything that the shell wrote before it exited. If the pipe is still open, the drain writes an end
 * mark after that output. The last output is therefore not lost, and background processes are not waited for.
 */
async function readToMark(
  drain: WritableStreamDefaultWriter<Uint8Array>,
  outputs: readonly BoundedOutput[],
  endMark: Uint8Array,
): Promise<void> {
  if (outputs.every(({ isWhole }) => isWhole)) return;
  if (await endedWithin(outputs, SAME_TIME_MS)) return;
  // Without a drain the write fails at once.
  const timeoutMs = await drain.write(Uint8Array.of(...endMark, LINE_FEED))
    .then(() => END_MARK_MS, () => LAST_OUTPUT_MS);
  await endedWithin(outputs, timeoutMs);
}

/** Ends all that an action started, and reads its last output. Resolves with what still runs. */
async function endAll(
  child: Deno.ChildProcess,
  outputs: readonly BoundedOutput[],
  mark: string,
): Promise<{ survivors?: string }> {
  const survivors = await endMarked({ mark, group: String(child.pid) });
  // If no helper could be started, at least the shell itself is killed.
  if (!await settledWithin(child.status, KILL_GRACE_MS)) killQuietly(child);
  const isClosed = await endedWithin(outputs, survivors ? LAST_OUTPUT_MS : KILL_GRACE_MS);
  if (survivors !== undefined) return { survivors };
  // Such a process has lost its mark, its environment and its parent, as after `su - -c 'x &'`.
  return isClosed ? {} : { survivors: "an unidentified process that holds its output open" };
}

function endedWithin(outputs: readonly BoundedOutput[], timeoutMs: number): Promise<boolean> {
  return settledWithin(Promise.all(outputs.map(({ ended }) => ended)), timeoutMs);
}

function textOf(output: BoundedOutput): Pick<ShellResult, "output" | "droppedBytes"> {
  return { output: new TextDecoder().decode(output.bytes()), droppedBytes: output.droppedBytes };
}

function endOf({ code, signal }: Deno.CommandStatus): ShellResult["end"] {
  return signal === null ? { type: "exited", code } : { type: "signaled", signal };
}
