/**
 * Runs the system's `ssh` for `gcheck`, through `/bin/sh`, which is the only program that it may start.
 * @module
 */
import { within } from "../../platform/on_abort.ts";
import type { SshProcess } from "../../platform/ssh_process.ts";
import { DenoTimers } from "../runtime.ts";
import { isOfLinker } from "./action_environment.ts";
import { PipeStream } from "./pipe_stream.ts";

/**
 * `ssh` stays in the foreground, where it can ask for a password, but ignores Control-C: `gcheck` still has
 * requests to send then. Without `ControlPersist`, it must not become the master of a shared connection, since its
 * end would cut the other sessions. The options that put `ssh` into the background or take its command away are
 * overridden only if they are set, because OpenSSH before 8.7 does not know them.
 */
const RUN_SSH = `command -v ssh >/dev/null || exit 127
trap '' INT
settings=$(ssh -G "$@" </dev/null 2>/dev/null)
case $settings in
  *'controlpersist no'*) set -- -o ControlMaster=no "$@" ;;
esac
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
if read -r _; then read -r _; else children=$(cat "/proc/$1/task/$1/children"); fi
kill "$1"
for child in $children; do kill "$child"; done`;

const ERRORS_MAX_LENGTH = 4_096;
/** How long stderr is read after the end of `ssh`. A process that it has left in the background may keep it open. */
const ERRORS_WAIT_MS = 200;

/** Starts `ssh` with these arguments and variables. */
export function startSsh(
  args: readonly string[],
  environment: Readonly<Record<string, string>>,
): SshProcess {
  const env = Object.fromEntries(Object.entries(environment).filter(([name]) => !isOfLinker(name)));
  const spawn = (script: string, words: readonly string[], output: "piped" | "null") =>
    new Deno.Command("/bin/sh", {
      args: ["-c", script, "sh", ...words],
      clearEnv: true,
      env,
      stdin: "piped",
      stdout: output,
      stderr: output,
    }).spawn();
  const ssh = spawn(RUN_SSH, args, "piped");
  const watchdog = spawn(WATCHDOG, [String(ssh.pid)], "null");
  const leash = watchdog.stdin.getWriter();
  let errors = "";
  const errorsRead = ssh.stderr.pipeThrough(new TextDecoderStream()).pipeTo(
    new WritableStream({
      write(text) {
        errors = (errors + text).slice(-ERRORS_MAX_LENGTH);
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

function killQuietly(child: Deno.ChildProcess): void {
  try {
    child.kill("SIGKILL");
  } catch {
    // It has ended.
  }
}
