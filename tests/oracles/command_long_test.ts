/** The check type `command` beside `/bin/sh` itself: exit code, stdout and stderr of each command. */
import { assert, assertEquals } from "@std/assert";
import { join } from "@std/path";
import { eventually, runCommand } from "../support/process.ts";
import { probeHere } from "../support/hosts/service_servers.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";

/** Runs until the tests have ended, so a check that waits for it times out. */
const CHILD = `tail -f --pid=${Deno.pid} /dev/null`;

const COMMANDS = [
  // The exit codes of sh(1).
  "true",
  "false",
  "exit 255",
  "exit 256",
  "no-such-program 2>/dev/null",
  "/etc/passwd 2>/dev/null",
  "exec 2>/dev/null; eval '('",
  "! true",
  "false | true",
  "set -e; false; echo unreached",
  "exec sh -c 'exit 7'",
  "trap 'echo last; exit 4' EXIT",
  "exec 2>/dev/null; sh -c 'kill -s TERM $$'",
  "exec 2>/dev/null; sh -c 'kill -s KILL $$'",
  // Output.
  "printf 'no line end'; printf '\\n\\n' >&2",
  "printf 'a\\0b\\r\\n\\303\\251'",
  "echo out; echo err >&2; echo more; exit 3",
  "echo 'su: not an error of su' >&2",
  "exec >&- 2>&-; exit 5",
  "seq 100000; seq 100000 >&2",
  "yes | head -n 1",
  // What the command finds.
  'echo "$# [$1] [$command] [$GOSSIPCHECK_COMMAND]"',
  "cat; read line; echo $?",
  "ls /proc/self/fd",
  "cat <<'END'\n$HOME\nEND\n# a comment",
  // Children in the background, which keep the pipes open.
  `${CHILD} & echo started`,
  `(${CHILD}; echo late; echo late >&2) & echo early >&2; exit 6`,
  `setsid ${CHILD} >/dev/null & echo started`,
  "(sleep 0.1; echo waited) & wait",
];

/** What the shell gives. It writes to files, so that it ends without its children. */
async function ofShell(command: string, folder: string) {
  const [stdout, stderr] = [1, 2].map(() => join(folder, crypto.randomUUID()));
  const script = 'exec /bin/sh -c "$0" </dev/null >"$1" 2>"$2"';
  const { code } = await runCommand({
    program: "/bin/sh",
    args: ["-c", script, command, stdout!, stderr!],
  });
  return {
    status: code,
    stdout: Deno.readTextFileSync(stdout!),
    stderr: Deno.readTextFileSync(stderr!),
  };
}

for (const user of [undefined, "nobody"]) {
  const ignore = user !== undefined && Deno.uid() !== 0;
  Deno.test(
    `a command ends as in the shell${user ? `, as ${user}` : ""}`,
    { ignore },
    () =>
      inTemporaryFolder(async (folder) => {
        for (const command of COMMANDS) {
          const wanted = await ofShell(command, folder);
          const check = { type: "command", command, trim: false, ...(user && { user }) };
          assertEquals(await probeHere({ ...check, ...wanted }), { status: "pass" }, command);
        }
      }),
  );
}

Deno.test("output of any length leaves the exit code as in the shell", async () => {
  const command = "seq 2000000; seq 2000000 >&2; exit 3";
  assertEquals(await probeHere({ type: "command", command, status: 3 }), { status: "pass" });
  assertEquals((await probeHere({ type: "command", command })).status, "fail");
});

Deno.test("a child in the background may go on writing after the check", () =>
  inTemporaryFolder(async (folder) => {
    const command = "(until [ -e go ]; do sleep 0.05; done; seq 99999 && seq 99999 >&2 && >done) &";
    const outcome = await probeHere({ type: "command", command, directory: folder });
    Deno.writeTextFileSync(join(folder, "go"), "");
    assertEquals(outcome, { status: "pass" });
    await eventually(() => Deno.stat(join(folder, "done")));
  }));

Deno.test("a command needs no program in its own PATH", async () => {
  const fields = { command: "echo $PATH >&2", environment: { PATH: "/none" }, stderr: "/none" };
  assertEquals(await probeHere({ type: "command", ...fields }), { status: "pass" });
});

Deno.test("a killed program fails with the name of the signal, also under timeout(1)", async () => {
  for (
    const [command, cause] of [
      ["sh -c 'kill -s KILL $$'", "137 (killed by SIGKILL, as by the OOM killer or a timeout)"],
      ["timeout -s KILL 0.1 sleep 9", "137 (killed by SIGKILL"],
      [
        "echo no answer; timeout --preserve-status 0.1 sleep 9",
        "143 (killed by SIGTERM: no answer)",
      ],
    ]
  ) {
    const { status, reason } = await probeHere({ type: "command", command });
    assertEquals(status, "fail");
    assert(reason.includes(cause), reason);
  }
});
