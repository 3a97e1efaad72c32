/**
 * The process of the writer. It needs the C library, for which a running daemon has revoked its permission.
 * @module
 */
import { errorText, HostError } from "../../errors.ts";
import { quoteWord } from "../../quote.ts";
import { encodeUtf8 } from "../../utf8.ts";
import type { WriterSystem } from "../../platform/folders.ts";
import type { OrderRequest, StepEnd, WriterAnswer, WriterMessage } from "../../platform/writer.ts";
import { readJsonLines } from "../process/json_lines.ts";
import { openCLibrary } from "../startup/c_library.ts";
import { readEnvironment } from "../startup/own_process.ts";
import { printMessage, writeAll } from "../write_all.ts";
import { openFolderCache } from "./folder_cache.ts";
import { openFileSystem } from "./open_entry.ts";

/** Its name in process lists, so that an action which ends the daemon by name does not end it. */
const PROCESS_NAME = "gcheck-writer";
const SYMBOLS = {
  prctl: { parameters: ["i32", "buffer"], result: "i32" },
  getrlimit: { parameters: ["i32", "buffer"], result: "i32" },
  setrlimit: { parameters: ["i32", "buffer"], result: "i32" },
} as const;
const PR_SET_NAME = 15;
const RLIMIT_LOCKS = 10;
/** Deno refuses to start a program with a variable of the dynamic linker, so the shell sets these itself. */
const OF_LINKER = /^(LD|DYLD)_\w*$/;
/**
 * The command is passed in the environment: it may contain a secret, and every user can read a command line.
 */
const EVALUATE = 'eval "unset GOSSIPCHECK_STEP; $GOSSIPCHECK_STEP"';
/** The signal that has ended a command may still be on its way to this process. */
const SIGNAL_DELAY_MS = 200;

type Variables = Readonly<Record<string, string>>;

/** Carries out an order. */
export type CarryOut<Order> = (order: Order, system: WriterSystem) => Promise<WriterAnswer>;

/** Takes orders as lines of JSON, as `lib/base/platform/writer.ts` describes, until stdin is closed. */
export function serveOrders<Order>(carryOut: CarryOut<Order>): Promise<never> {
  return exitAfter(async () => {
    const { openSystem, closeAll, setMark } = openProcess();
    const requests = readJsonLines(Deno.stdin.readable);
    const send = (message: WriterMessage) => writeQuietly(`${JSON.stringify(message)}\n`);
    const print = (line: string) => send({ type: "print", line });
    const run = (command: string) =>
      watchStop(async () => {
        send({ type: "run", command });
        const { value = { status: 1, isStopped: true } } = await requests.next();
        return value as StepEnd;
      });
    send({ type: "ready" });
    for await (const request of requests) {
      const { order, mark, environment } = request as OrderRequest;
      setMark(mark);
      const system = openSystem({ ...environment, GOSSIPCHECK_MARK: mark });
      const answer = await carryOut(order as Order, { ...system, print, run });
      // Release everything, so that an idle writer blocks no unmount, and is not killed with the processes of
      // its last order.
      closeAll();
      setMark(undefined);
      send({ type: "answer", answer });
    }
    return 0;
  });
}

/** Carries out the one order in stdin, and exits with its status. Stdout gets only the answer, as JSON. */
export function runOneOrder<Order>(carryOut: CarryOut<Order>): Promise<never> {
  return exitAfter(async () => {
    const system = openProcess().openSystem({});
    const order: Order = JSON.parse(await new Response(Deno.stdin.readable).text());
    const print = (line: string) => printMessage(`${line}\n`);
    const run = (command: string) =>
      watchStop(async () => {
        const script = `exec >&2; ${EVALUATE}`;
        const env = { GOSSIPCHECK_STEP: command };
        const { code } = await startShell(script, [], { stdin: "null", env }).status;
        return { status: code, isStopped: false };
      });
    const { followUp: _, ...answer } = await carryOut(order, { ...system, print, run });
    if (answer.error !== undefined) printMessage(`${answer.error}\n`);
    writeQuietly(`${JSON.stringify(answer)}\n`);
    return answer.status;
  });
}

async function exitAfter(work: () => Promise<number>): Promise<never> {
  try {
    Deno.exit(await work());
  } catch (error) {
    printMessage(`${error instanceof HostError ? "" : "internal error: "}${errorText(error)}\n`);
    Deno.exit(1);
  }
}

/** Opens the C library, and then gives up the permissions that no order needs. */
function openProcess() {
  const c = openCLibrary(SYMBOLS);
  c?.prctl(PR_SET_NAME, encodeUtf8(`${PROCESS_NAME}\0`));
  const files = openFileSystem();
  for (const name of ["ffi", "net"] as const) Deno.permissions.revokeSync({ name });
  const limits = new BigUint64Array(2);
  c?.getrlimit(RLIMIT_LOCKS, limits);
  return {
    /** Sets the mark of `marked_processes.ts`, or removes it. */
    setMark(mark: string | undefined): void {
      limits[0] = mark === undefined ? limits[1]! : BigInt(mark);
      c?.setrlimit(RLIMIT_LOCKS, limits);
    },
    closeAll: files.closeAll,
    openSystem: (env: Variables): Omit<WriterSystem, "print" | "run"> => ({
      root: files.openRoot(),
      userId: Deno.uid()!,
      token: crypto.getRandomValues(new Uint8Array(8)).toHex(),
      survey: files.survey,
      openCache: openFolderCache,
      async ask(script, { args = [], input = "" } = {}) {
        const streams = { stdin: "piped", stdout: "piped", stderr: "null" } as const;
        const child = startShell(script, args, { ...streams, env });
        // If the script ends without reading, its status says why.
        void new Blob([input]).stream().pipeTo(child.stdin).catch(() => {});
        const { code, stdout } = await child.output();
        return { status: code, output: new TextDecoder().decode(stdout) };
      },
    }),
  };
}

/** During a shell step, SIGTERM only marks the step as stopped, so that the writer can still tidy up. */
async function watchStop(step: () => Promise<StepEnd>): Promise<StepEnd> {
  let isAsked = false;
  const stop = () => {
    isAsked = true;
  };
  Deno.addSignalListener("SIGTERM", stop);
  try {
    const { status, isStopped } = await step();
    if (status > 128) await new Promise((resolve) => setTimeout(resolve, SIGNAL_DELAY_MS));
    return { status, isStopped: isStopped || isAsked };
  } finally {
    Deno.removeSignalListener("SIGTERM", stop);
  }
}

/**
 * Ignores write errors: an order must continue even if its daemon is gone, or the disk for its answer is
 * full.
 */
function writeQuietly(text: string): void {
  try {
    writeAll(Deno.stdout, text);
  } catch {
    // There is nowhere to report the error.
  }
}

function startShell(
  script: string,
  args: readonly string[],
  { env, ...streams }: Pick<Deno.CommandOptions, "stdin" | "stdout" | "stderr" | "env">,
): Deno.ChildProcess {
  const variables = Object.entries({ ...readEnvironment(), ...env });
  const exports = variables.filter(([name]) => OF_LINKER.test(name))
    .map(([name, value]) => `export ${name}=${quoteWord(value)}; `);
  return new Deno.Command("/bin/sh", {
    args: ["-c", exports.join("") + script, "/bin/sh", ...args],
    clearEnv: true,
    env: Object.fromEntries(variables.filter(([name]) => !OF_LINKER.test(name))),
    ...streams,
  }).spawn();
}
