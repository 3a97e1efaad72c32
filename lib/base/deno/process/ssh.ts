/**
 * Runs the system's `ssh` for `gcheck`, through `/bin/sh`, which is the only program that it may start.
 * @module
 */
import { within } from "../../platform/on_abort.ts";
import type { SshProcess, SshRunOptions } from "../../platform/ssh_process.ts";
import { DenoTimers } from "../runtime.ts";
import { isOfLinker } from "./action_environment.ts";
import { PipeStream } from "./pipe_stream.ts";
import { CHOOSE_MASTER, MASTER_MARK } from "./ssh_sharing.ts";

/**
 * `ssh` stays in the foreground, where it can ask for a password, but ignores Control-C: `gcheck` still has
 * requests to send then. It also ignores Control-Z, since its jump host may carry the commands of other terminals.
 * The options that put `ssh` into the background or take its command away are overridden only
 * if they are set, because OpenSSH before 8.7 does not know them.
 */
const RUN_SSH = `command -v ssh >/dev/null || exit 127
trap '' INT TSTP
reuse=$1 by_default=$2
shift 2
settings=$(ssh -G "$@" </dev/null 2>/dev/null)
${CHOOSE_MASTER}
case $settings in
  *'forkafterauthentication yes'* | *'stdinnull yes'* | *'sessiontype none'* | *'sessiontype subsystem'*)
    set -- -o ForkAfterAuthentication=no -o StdinNull=no -o SessionType=default "$@" ;;
esac
exec ssh "$@"`;

/**
 * Ends the process $1 when stdin ends, which it also does if `gcheck` is killed. A line says that the login has
 * succeeded. Until then, `ssh` would leave a `ProxyCommand` behind.
 */
const WATCHDOG = `trap '' INT HUP TERM
if read -r _; then read -r _; else children=$(cat "/proc/$1/task/$1/children" || pgrep -P "$1"); fi
kill "$1"
for child in $children; do kill "$child"; done`;

const ERRORS_MAX_LENGTH = 4_096;
/** How long stderr is read after the end of `ssh`. A process that it has left in the background may keep it open. */
const ERRORS_WAIT_MS = 200;

type Environment = Readonly<Record<string, string>>;

/**
 * Starts `ssh` with these arguments and variables. Only on a terminal does it open a shared connection unasked: a job
 * of CI must not get the login of the job before it.
 */
export function startSsh(
  args: readonly string[],
  environment: Environment,
  { mayReuse, isTerminal, onReuse, onMessage }: SshRunOptions & { readonly isTerminal: boolean },
): SshProcess {
  const spawn = (script: string, words: readonly string[], output: "piped" | "null") =>
    makeShell(script, words, { environment, stdin: "piped", stdout: output, stderr: output })
      .spawn();
  const switches = [mayReuse, isTerminal && !environment.CI].map((isOn) => isOn ? "1" : "");
  const ssh = spawn(RUN_SSH, [...switches, ...args], "piped");
  const watchdog = spawn(WATCHDOG, [String(ssh.pid)], "null");
  const leash = watchdog.stdin.getWriter();
  let errors = "";
  const errorsRead = ssh.stderr.pipeThrough(new TextDecoderStream()).pipeTo(
    new WritableStream({
      write(chunk) {
        const hasMark = errors === "" && chunk.startsWith(MASTER_MARK);
        const text = hasMark ? chunk.slice(MASTER_MARK.length) : chunk;
        if (hasMark) onReuse();
        if (text === "") return;
        errors = (errors + text).slice(-ERRORS_MAX_LENGTH);
        onMessage(text);
      },
    }),
  ).catch(() => {});
  const ending = ssh.status.then(async ({ code }) => {
    // Another process may get the id now.
    killQuietly(watchdog);
    await within(errorsRead, ERRORS_WAIT_MS, new DenoTimers());
    return { code, errors };
  });
  return {
    stream: new PipeStream(ssh.stdout, ssh.stdin, () => void leash.close().catch(() => {})),
    ending,
    onLoggedIn: () => void leash.write(Uint8Array.of(0x0a)).catch(() => {}),
  };
}

/** The socket that `IdentityAgent` names for a login with these arguments; undefined if it names none. */
export async function findIdentityAgent(
  args: readonly string[],
  environment: Environment,
): Promise<string | undefined> {
  const options = { environment, stdin: "null", stdout: "piped", stderr: "null" } as const;
  const { stdout } = await makeShell('exec ssh -G "$@"', args, options).output();
  const [, value] = /^identityagent (.+)$/m.exec(new TextDecoder().decode(stdout)) ?? [];
  if (value === undefined || value === "none" || value === "SSH_AUTH_SOCK") return undefined;
  // Older releases of OpenSSH print the path as it was written.
  return value.startsWith("$")
    ? environment[value.slice(1)]
    : value.replace(/^(?:~|%d)(?=\/)/, () => environment.HOME ?? "~");
}

function makeShell(
  script: string,
  words: readonly string[],
  { environment, ...streams }: Deno.CommandOptions & { readonly environment: Environment },
): Deno.Command {
  const env = Object.fromEntries(Object.entries(environment).filter(([name]) => !isOfLinker(name)));
  const args = ["-c", script, "sh", ...words];
  return new Deno.Command("/bin/sh", { args, clearEnv: true, env, ...streams });
}

function killQuietly(child: Deno.ChildProcess): void {
  try {
    child.kill("SIGKILL");
  } catch {
    // It has ended.
  }
}
