/**
 * Controls the systemd unit of the daemon, for `gcheck init`, `join` and `leave`.
 * @module
 */
import { HostError } from "../../errors.ts";
import { passedVariables } from "../process/action_environment.ts";

/** The name of the unit. */
export const UNIT = "gossipcheck.service";

/** Runs `systemctl` on the unit and returns its output. Rejects with `HostError`. */
export function systemctl(...args: readonly string[]): Promise<string> {
  return run("systemctl", ...args, UNIT);
}

/** Makes systemd read the files of all units again. Rejects with `HostError`. */
export async function reloadUnits(): Promise<void> {
  await run("systemctl", "daemon-reload");
}

/** A property of the unit, such as `ActiveState`. Rejects with `HostError`. */
export function unitProperty(name: string): Promise<string> {
  return systemctl("show", "--value", `--property=${name}`);
}

/** Whether this process is part of the unit, as a command of the daemon is. Rejects with `HostError`. */
export async function runsInUnit(): Promise<boolean> {
  // Deno reads below /proc only with all permissions.
  return `${await run("cat", "/proc/self/cgroup")}\n`.includes(`/${UNIT}\n`);
}

/** The name of this host. Rejects with `HostError`. */
export function hostname(): Promise<string> {
  return run("uname", "-n");
}

/**
 * Returns the command that makes SELinux allow executable memory; undefined if that is allowed, or SELinux is
 * off.
 */
export async function findExecmemRemedy(): Promise<string | undefined> {
  for (const [name, wanted] of [["allow_execmem", "1"], ["deny_execmem", "0"]] as const) {
    const value = await run("cat", `/sys/fs/selinux/booleans/${name}`).catch(() => wanted);
    if (!value.startsWith(wanted)) return `setsebool -P ${name} ${wanted}`;
  }
  return undefined;
}

/** The last lines that the daemon has logged since a time. Rejects with `HostError`. */
export async function daemonLog(sinceMs: number): Promise<string[]> {
  await run("journalctl", "--sync");
  const since = `--since=@${(sinceMs / 1_000).toFixed(3)}`;
  const flags = ["--identifier=gossipcheckd", "--output=cat", "--quiet", "--lines=100", since];
  return (await run("journalctl", ...flags)).split("\n");
}

async function run(...words: readonly string[]): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command("/bin/sh", {
    args: ["-c", 'exec "$@"', "sh", ...words],
    clearEnv: true,
    env: passedVariables({}, []),
    stdin: "null",
  }).output();
  const text = new TextDecoder().decode(success ? stdout : stderr).trim();
  if (success) return text;
  throw new HostError(`${words.join(" ")} failed: ${text.split("\n")[0]}`);
}
