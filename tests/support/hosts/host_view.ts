/**
 * Gives a daemon a view of its host that the test makes: a network of its own, or another
 * file of the system. Both are namespaces that end with the daemon.
 * @module
 */
import { runCommand } from "../process.ts";
import type { CommandLine } from "../process.ts";

/** What is missing to make such a view here; `undefined` if nothing is. */
export async function missingForHostView(): Promise<string | undefined> {
  if (Deno.build.os !== "linux") return "Linux namespaces";
  if (Deno.uid() !== 0) return "root, to make namespaces";
  const script = "ip link set lo up && ip link add probe0 type veth peer name probe1";
  const line = { program: "unshare", args: ["--net", "--mount", "sh", "-ec", script] };
  const { code, stderr } = await runCommand(line).catch((error) => ({
    code: 1,
    stderr: String(error),
  }));
  return code === 0 ? undefined : `network and mount namespaces (${stderr.trim()})`;
}

/** Returns a function that runs a line in a new network that `setup`, a shell script, makes. */
export function inOwnNetwork(setup: string): (line: CommandLine) => CommandLine {
  return inNamespace("--net", `ip link set lo up\n${setup}`);
}

/** Returns a function that runs a line in the network of the process `pid`. */
export function inNetworkOf(pid: number): (line: CommandLine) => CommandLine {
  return ({ program, args, ...rest }) => ({
    ...rest,
    program: "nsenter",
    args: ["--net", "--target", String(pid), program, ...args],
  });
}

/** Returns a function that runs a line with `file` in place of another one, such as `/etc/hosts`. */
export function withFileAt(path: string, file: string): (line: CommandLine) => CommandLine {
  return inNamespace("--mount", `mount --bind '${file}' '${path}'`);
}

/** `exec` keeps the process id, so that signals reach the program. */
function inNamespace(kind: string, setup: string): (line: CommandLine) => CommandLine {
  return ({ program, args, ...rest }) => ({
    ...rest,
    program: "unshare",
    args: [kind, "sh", "-ec", `${setup}\nexec "$@"`, "sh", program, ...args],
  });
}
