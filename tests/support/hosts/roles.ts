/**
 * Runs checks with `repair: true` in a container.
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { eventually } from "../process.ts";
import { commandOf } from "../programs.ts";
import type { Container } from "./container.ts";

/** Checks by name, without the field `repair`. */
export type Role = Readonly<Record<string, object>>;

/** Starts a daemon in a container, with its pid in /daemon.pid, and waits until it answers. */
export async function startDaemon(container: Container, ...flags: string[]): Promise<void> {
  const common = ["-insecure", "-state-dir", "/var/lib/node"];
  const { program, args, ...rest } = commandOf("gossipcheckd", [...common, ...flags]);
  const script = '"$@" </dev/null >/daemon.log 2>&1 & echo $! >/daemon.pid';
  await container.run({ ...rest, program: "sh", args: ["-c", script, "sh", program, ...args] });
  await eventually(async () => {
    const { code } = await container.run(commandOf("gcheck", ["list-members"]));
    assertEquals(code, 0, await container.sh("cat /daemon.log"));
  }, { timeoutMs: 60_000, intervalMs: 500 });
}

/**
 * Runs a role, and asserts a line for each check: `pass`, `repaired: LAST LINE OF OUTPUT`, `would WORDS`,
 * `refused: REASON`, `error: REASON`, or the status and `LAST LINE OF OUTPUT`. `expected` is for all
 * checks, or by name. Returns the lines.
 */
export async function assertRole(
  container: Container,
  role: Role,
  expected: string | RegExp | Readonly<Record<string, string | RegExp>>,
  flags: readonly string[] = [],
): Promise<Record<string, string>> {
  const lines = await describeRole(container, role, { flags });
  const isForAll = typeof expected === "string" || expected instanceof RegExp;
  const wrong = Object.entries(lines).flatMap(([name, line]) => {
    const wanted = isForAll ? expected : expected[name];
    if (wanted instanceof RegExp ? wanted.test(line) : wanted === line) return [];
    return [`${name} ${JSON.stringify(role[name])} is "${line}"; expected ${wanted}`];
  });
  assert(wrong.length === 0, wrong.join("\n"));
  return lines;
}

/** Runs a role, and returns the lines of `assertRole`. `withReasons` appends the reason to a status. */
export async function describeRole(
  container: Container,
  role: Role,
  { flags = [], withReasons = false }: { flags?: readonly string[]; withReasons?: boolean },
): Promise<Record<string, string>> {
  const checks = Object.entries(role)
    .map(([name, fields]) => [name, { repair: true, timeout: "2m", ...fields }]);
  const args = ["-file", "-", "-format", "json", "-output", "jsonl", ...flags, "check"];
  const input = JSON.stringify(Object.fromEntries(checks));
  const { stdout, stderr } = await container.run(commandOf("gcheck", args), input);
  const results = stdout.split("\n").filter(Boolean).map((line) => JSON.parse(line))
    .filter(({ check }) => check);
  assertEquals(results.length, checks.length, stderr + stdout);
  return Object.fromEntries(results.map(({ check, status, reason, action }) => {
    if (action?.end === "would_run") return [check, `would ${action.words}`];
    if (action?.end === "refused") return [check, `refused: ${action.reason}`];
    const detail = action ? action.output.trimEnd().split("\n").at(-1) || action.end : reason;
    return [
      check,
      status === "pass" ? status : `${status}: ${detail}${withReasons ? `; ${reason}` : ""}`,
    ];
  }));
}

/** A line of `authorized_keys` whose key follows from a number below 256. */
export function sshKey(number: number, comment = `key-${number}`): string {
  const bytes = `\0\0\0\x0bssh-ed25519\0\0\0\x20${String.fromCharCode(number).repeat(32)}`;
  return `ssh-ed25519 ${btoa(bytes)} ${comment}`;
}
