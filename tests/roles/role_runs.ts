/**
 * Runs the roles of examples/roles in a container.
 * @module
 */
import { assertEquals, assertMatch, assertNotEquals, assertNotMatch } from "@std/assert";
import { print } from "../../scripts/print.ts";
import type { Container } from "../support/hosts/container.ts";
import { startDaemon } from "../support/hosts/roles.ts";
import { commandOf, PROJECT } from "../support/programs.ts";

/** The folder of the roles. */
export const ROLES = `${PROJECT}examples/roles`;
/** The `secrets-dir` of the daemon. */
export const SECRETS = "/etc/gossipcheck/secrets";
/** The files, accounts and units of a host, and the processes of its services. */
const PICTURE =
  `find /etc /home /usr/local /usr/sbin /var/www -printf '%p %m %u %s %T@\\n' 2>&1 | sort
  systemctl show -p Id,MainPID,ExecReload 'nginx*' 'ssh*' 'postgresql*' 'pong*' | sort`;

/** The parameters of each include of a role. */
type Uses = readonly object[];

/** Starts the daemon of a bare host. */
export async function startMember(host: Container, ...flags: string[]): Promise<void> {
  // debootstrap leaves this file to an installer.
  await host.sh('echo "127.0.0.1 localhost $(hostname)" >/etc/hosts');
  await startDaemon(host, ...flags);
}

/** Runs a role, by its name or its path. Returns the exit code, what was printed, and the names of the checks by their ends. */
export async function run(host: Container, role: string, uses: Uses, ...flags: string[]) {
  const include = uses.map((parameters) => ({
    file: role.startsWith("/") ? role : `${ROLES}/${role}.yaml`,
    with: parameters,
  }));
  const args = ["check", "-file=-", "-output=jsonl", "-timeout=170s", ...flags];
  const { code, stdout, stderr } = await host.run(
    commandOf("gcheck", args),
    JSON.stringify({ include }),
  );
  const ends: Record<string, string[]> = {};
  for (const line of stdout.split("\n").filter(Boolean)) {
    const { check, status, action } = JSON.parse(line);
    if (check) {
      const end = /^(would_run|refused)$/.test(action?.end) ? action.end : status;
      ends[end] ??= [];
      ends[end].push(check);
    }
  }
  assertNotMatch(stderr, /warning(?!.*skipped on every member)/);
  return { code, ends, printed: stdout + stderr };
}

/** A dry run changes nothing and foresees each repair; the first run repairs, and the second only passes. */
export async function assertSetsUp(host: Container, role: string, uses: Uses): Promise<void> {
  const bare = await host.sh(PICTURE);
  const dry = await run(host, role, uses, "-dry-run");
  assertEquals([dry.ends.refused, dry.ends.error], [undefined, undefined], dry.printed);
  assertEquals(await host.sh(PICTURE), bare);

  const startMs = performance.now();
  const first = await run(host, role, uses);
  const firstMs = performance.now() - startMs;
  assertEquals(first.code, 0, first.printed);
  assertEquals(
    first.ends.repaired!.filter((name) => !dry.ends.would_run!.includes(name)),
    [],
    dry.printed,
  );

  const [set, againMs] = [await host.sh(PICTURE), performance.now()];
  const second = await run(host, role, uses);
  print(`${role}: ${firstMs.toFixed()} ms, and then ${(performance.now() - againMs).toFixed()} ms`);
  const { skipped = [], ...others } = second.ends;
  assertEquals(Object.keys(others), ["pass"], second.printed);
  for (const name of skipped) assertMatch(name, /^(shell of|new user) /);
  assertEquals(await host.sh(PICTURE), set);
}

/** Runs a role that must succeed, and returns the names of the checks by their ends. */
export async function assertPasses(
  host: Container,
  role: string,
  parameters: object = {},
  ...flags: string[]
) {
  const { code, ends, printed } = await run(host, role, [parameters], ...flags);
  assertEquals(code, 0, printed);
  return ends;
}

/** Asserts that a role refuses each of some changes of its parameters, and repairs nothing. */
export async function assertRefuses(
  host: Container,
  role: string,
  good: object,
  changes: Uses,
): Promise<void> {
  for (const change of changes) {
    const { code, ends, printed } = await run(host, role, [{ ...good, ...change }]);
    assertNotEquals(code, 0, printed);
    assertMatch(printed, /\bexpected/);
    assertEquals(ends.repaired, undefined, printed);
  }
}

/** Writes a file that only root can read. */
export async function save(host: Container, path: string, text: string): Promise<void> {
  await host.run({ program: "install", args: ["-D", "-m600", "/dev/stdin", path] }, text);
}
