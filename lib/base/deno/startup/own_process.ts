/**
 * What this process knows about itself: its environment, its user and its host.
 *
 * Deno's permission `run` includes `env` and `sys` in effect, because a child process inherits the
 * environment. So a program that has only `run` asks a shell, and never drops a setting in silence. A
 * permission that was denied with `--deny-*` is respected.
 * @module
 */
import process from "node:process";
import { UsageError } from "../../errors.ts";
import { restoreEnvironment, restorePath } from "./host_environment.ts";

type Variables = Readonly<Record<string, string>>;

/** What a shell has answered. Like the permissions that it stands in for, it belongs to the whole process. */
const FROM_SHELL: { variables?: Variables; userId?: number } = {};

/** Whether this program has a permission. Never prompts. */
export function isGranted(permission: Deno.PermissionDescriptor): boolean {
  return Deno.permissions.querySync(permission).state === "granted";
}

/** The output of a command that stands in for a missing permission. Raises `UsageError`. */
function askShell(
  command: string,
  { subject, permission }: {
    readonly subject: string;
    readonly permission: Deno.EnvPermissionDescriptor | Deno.SysPermissionDescriptor;
  },
): string {
  const isDenied = Deno.permissions.querySync(permission).state === "denied";
  const mayRun = isGranted({ name: "run", command: "/bin/sh" });
  if (!isDenied && mayRun) {
    const shell = new Deno.Command("/bin/sh", { args: ["-c", command], stdin: "null" });
    const { success, stdout } = shell.outputSync();
    if (success) return new TextDecoder().decode(stdout);
  }
  const other = isDenied || mayRun ? "" : " or --allow-run";
  throw new UsageError(`${subject} cannot be read: grant --allow-${permission.name}${other}`);
}

/** All environment variables, without those of Deno itself. Call it before `forgetEnvironment`. Raises `UsageError`. */
export function readEnvironment(): Variables {
  const permission = { name: "env" } as const;
  if (isGranted(permission)) return restoreEnvironment(Deno.env.toObject());
  if (FROM_SHELL.variables !== undefined) return FROM_SHELL.variables;
  hideFromLibraries();
  const text = askShell("/usr/bin/env -0", { subject: "the environment", permission });
  const pairs = text.matchAll(/([^=\0]+)=([^\0]*)\0/g).map(([, name, value]) => [name, value]);
  const variables = restoreEnvironment(Object.fromEntries(pairs));
  FROM_SHELL.variables = variables;
  return variables;
}

/** One environment variable. Raises `UsageError`. */
export function readVariable(name: string): string | undefined {
  if (isGranted({ name: "env", variable: name })) {
    const value = Deno.env.get(name);
    return name === "PATH" ? restorePath(value) : value;
  }
  const variables = readEnvironment();
  return Object.hasOwn(variables, name) ? variables[name] : undefined;
}

/** Gives up the access to the environment. */
export function forgetEnvironment(): void {
  Deno.permissions.revokeSync({ name: "env" });
  FROM_SHELL.variables = {};
  hideFromLibraries();
}

/** Libraries that look for their own variables, as the YAML parser does, find none and go on. */
function hideFromLibraries(): void {
  Object.defineProperty(process, "env", { value: {} });
}

/** The id of this process's user. Call it once before `run` is revoked. Raises `UsageError`. */
export function readUserId(): number | null {
  const permission = { name: "sys", kind: "uid" } as const;
  if (isGranted(permission)) return Deno.uid();
  FROM_SHELL.userId ??= Number(
    askShell("command -p id -u", { subject: "the user id", permission }),
  );
  return FROM_SHELL.userId;
}

/** The name of this host. Raises `UsageError`. */
export function readHostName(): string {
  const permission = { name: "sys", kind: "hostname" } as const;
  if (isGranted(permission)) return Deno.hostname();
  return askShell("command -p uname -n", { subject: "the host name", permission }).trim();
}

/** The seconds since the host has booted. Raises `UsageError`. */
export function readUptime(): number {
  const permission = { name: "sys", kind: "osUptime" } as const;
  if (isGranted(permission)) return Deno.osUptime();
  return parseFloat(askShell("command -p cat /proc/uptime", { subject: "the uptime", permission }));
}

/** An address of a network interface. */
export type InterfaceAddress = Pick<Deno.NetworkInterfaceInfo, "name" | "family" | "address">;

/** The addresses of the host's network interfaces. Raises `UsageError`, and the errors of Deno. */
export function readInterfaces(): readonly InterfaceAddress[] {
  const permission = { name: "sys", kind: "networkInterfaces" } as const;
  if (isGranted(permission)) return Deno.networkInterfaces();
  const command = "PATH=/usr/sbin:/usr/bin:/sbin:/bin:$PATH ip -o address show up";
  const text = askShell(command, { subject: "the addresses of this host", permission });
  return Array.from(
    text.matchAll(/^\d+: (\S+) +inet(6?) ([^/ ]+)/gm),
    ([, name, six, address]) => ({ name: name!, family: six ? "IPv6" : "IPv4", address: address! }),
  );
}
