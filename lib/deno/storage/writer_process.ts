/**
 * The process of the writer. It needs the C library, which a daemon has given up.
 * @module
 */
import { errorText, HostError } from "../../base/errors.ts";
import { quoteWord } from "../../base/quote.ts";
import { encodeUtf8 } from "../../base/utf8.ts";
import type { WriterSystem } from "../../runtime/folders.ts";
import { openCLibrary } from "../startup/c_library.ts";
import { printMessage, printOut } from "../write_all.ts";
import { openRootDirectory } from "./open_entry.ts";

/** Its name in process lists, so that an action which ends the daemon by name does not end it. */
const PROCESS_NAME = "gcheck-writer";
const PR_SET_NAME = 15;
/** Deno starts no program with a variable of the dynamic linker, so the shell sets them itself. */
const OF_LINKER = /^(LD|DYLD)_\w*$/;
/** A step may hold a secret, and every user can read a command line. */
const EVALUATE = 'eval "unset GOSSIPCHECK_STEP; $GOSSIPCHECK_STEP"';

/** Passes stdin to `write`, and exits with the status that it resolves with. */
export async function runWriterProcess(
  write: (input: string, system: WriterSystem) => Promise<number>,
): Promise<never> {
  try {
    const system = openSystem();
    for (const name of ["ffi", "net"] as const) Deno.permissions.revokeSync({ name });
    Deno.exit(await write(readInput(), system));
  } catch (error) {
    printMessage(`${error instanceof HostError ? "" : "internal error: "}${errorText(error)}\n`);
    Deno.exit(1);
  }
}

function openSystem(): WriterSystem {
  openCLibrary({ prctl: { parameters: ["i32", "buffer"], result: "i32" } })
    ?.prctl(PR_SET_NAME, encodeUtf8(`${PROCESS_NAME}\0`));
  return {
    root: openRootDirectory(),
    userId: Deno.uid()!,
    token: crypto.getRandomValues(new Uint8Array(8)).toHex(),
    print: (line) => printOut(`${line}\n`),
    async ask(script, { args = [], input = "" } = {}) {
      const child = startShell(script, args, { stdin: "piped", stdout: "piped", stderr: "null" });
      // If the script ends without reading, its status says why.
      void new Blob([input]).stream().pipeTo(child.stdin).catch(() => {});
      const { code, stdout } = await child.output();
      return { status: code, output: new TextDecoder().decode(stdout) };
    },
    async run(command) {
      let isStopped = false;
      const stop = () => void (isStopped = true);
      Deno.addSignalListener("SIGTERM", stop);
      const { code, signal } = await startShell(EVALUATE, [], {
        stdin: "null",
        env: { GOSSIPCHECK_STEP: command },
      }).status;
      // The signal that has ended the command may still be on its way to this process.
      if (signal !== null || code > 128) await new Promise((resolve) => setTimeout(resolve, 200));
      return { status: code, isStopped };
    },
  };
}

function startShell(
  script: string,
  args: readonly string[],
  { env, ...streams }: Pick<Deno.CommandOptions, "stdin" | "stdout" | "stderr" | "env">,
): Deno.ChildProcess {
  const variables = Object.entries(Deno.env.toObject());
  const exports = variables.filter(([name]) => OF_LINKER.test(name))
    .map(([name, value]) => `export ${name}=${quoteWord(value)}; `);
  return new Deno.Command("/bin/sh", {
    args: ["-c", exports.join("") + script, "/bin/sh", ...args],
    clearEnv: true,
    env: { ...Object.fromEntries(variables.filter(([name]) => !OF_LINKER.test(name))), ...env },
    ...streams,
  }).spawn();
}

function readInput(): string {
  const [decoder, buffer] = [new TextDecoder(), new Uint8Array(256 * 1024)];
  let text = "";
  for (let count; (count = Deno.stdin.readSync(buffer)) !== null;) {
    text += decoder.decode(buffer.subarray(0, count), { stream: true });
  }
  return text;
}
