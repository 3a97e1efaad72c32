/** Actions and helpers, run by the shell of this host. */
import { assert, assertEquals, assertNotEquals, assertRejects } from "@std/assert";
import { join } from "@std/path";
import { inTemporaryFolder } from "../../../../tests/support/temporary_folder.ts";
import { VirtualTime } from "../../../../tests/support/fakes/virtual_time.ts";
import { HostError } from "../../errors.ts";
import type { ShellOptions } from "../../platform/host.ts";
import { ActionShells, isOwnShell } from "./action_shells.ts";
import { runHelper } from "../host/helper.ts";
import { endMarked, markOf } from "./marked_processes.ts";
import { runAction } from "./shell.ts";

const HOUR_MS = 3_600_000;

function run(command: string, options: Partial<ShellOptions & { shells: ActionShells }> = {}) {
  return runAction(command, {
    id: crypto.randomUUID(),
    environment: {},
    shells: new ActionShells({ environment: {} }),
    timeoutMs: HOUR_MS,
    outputLimitBytes: 1_000,
    ...options,
  });
}

/** Waits for a file that another process creates, and reads it. */
async function arrived(path: string): Promise<string> {
  for (;;) {
    const text = await Deno.readTextFile(path).catch(() => "");
    if (text.endsWith("\n")) return text.trim();
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

/** Whether a process has ended; one that its parent has not waited for has. */
async function hasEnded(pid: string): Promise<boolean> {
  const script = '[ ! -e "/proc/$1" ] || grep -q " Z " "/proc/$1/stat"';
  const { code } = await runHelper(script, { args: [pid], outputLimitBytes: 100 });
  return code === 0;
}

Deno.test("an action has its exit code, its environment and its output in order", async () => {
  const command = 'echo "$WHAT"; echo err >&2; printf out; exit 7';
  assertEquals(await run(command, { environment: { WHAT: "a b" } }), {
    end: { type: "exited", code: 7 },
    output: "a b\nerr\nout",
    droppedBytes: 0,
  });
  assertEquals((await run("kill -s KILL $$")).end, { type: "signaled", signal: "SIGKILL" });
  assertEquals(await run('read line; echo "read $?"'), {
    end: { type: "exited", code: 0 },
    output: "read 1\n",
    droppedBytes: 0,
  });
});

Deno.test("of the output the first bytes are kept and the others counted", async () => {
  for (
    const [limit, output, droppedBytes] of [[10, "0123456789", 0], [9, "012345678", 1]] as const
  ) {
    const result = await run("printf 01234; printf 56789", { outputLimitBytes: limit });
    assertEquals([result.output, result.droppedBytes], [output, droppedBytes]);
  }
  const large = await run("head -c 300000 /dev/zero", { outputLimitBytes: 0 });
  assertEquals([large.output, large.droppedBytes], ["", 300_000]);
});

Deno.test("an action that takes too long is ended", async () => {
  assertEquals((await run("exec sleep 3600", { timeoutMs: 1 })).end, { type: "timed_out" });
});

Deno.test("an aborted action is ended with its children; one that was aborted before is not begun", () =>
  inTemporaryFolder(async (folder) => {
    const path = join(folder, "pid");
    const abort = new AbortController();
    const running = run('sleep 3600 & echo $! >"$FILE.new"; mv "$FILE.new" "$FILE"; wait', {
      environment: { FILE: path },
      signal: abort.signal,
    });
    const pid = await arrived(path);
    assertEquals(await hasEnded(pid), false);
    abort.abort();
    assertEquals((await running).end, { type: "aborted" });
    while (!await hasEnded(pid));
    await Deno.remove(path);
    const late = await run('echo begun >"$FILE"', {
      environment: { FILE: path },
      signal: abort.signal,
    });
    assertEquals(late, { end: { type: "aborted" }, output: "", droppedBytes: 0 });
    assertEquals([...Deno.readDirSync(folder)], []);
  }));

Deno.test("a helper has its arguments, and gives its output and its exit code", async () => {
  const { pid, stdout, code } = await runHelper('printf "$1|$2|$$"; exit 3', {
    args: ["a b", "c"],
    outputLimitBytes: 100,
  });
  assertEquals([new TextDecoder().decode(stdout), code], [`a b|c|${pid}`, 3]);
});

Deno.test("a helper that writes more than it may is an error", async () => {
  const write = (bytes: number) => runHelper(`head -c ${bytes} /dev/zero`, { outputLimitBytes: 9 });
  assertEquals((await write(9)).stdout.length, 9);
  const error = await assertRejects(() => write(10), HostError);
  assertEquals(error.message, "a helper script of /bin/sh wrote over 9 bytes");
});

Deno.test("the shells of gossipcheck know themselves by their command lines, others do not", async () => {
  const script = "tr '\\0' ' ' </proc/$$/cmdline";
  const { stdout } = await runHelper(script, { outputLimitBytes: 10_000 });
  assert(isOwnShell(new TextDecoder().decode(stdout)));
  const { output } = await run(script, { outputLimitBytes: 10_000 });
  assert(isOwnShell(output), output);
  // What it is for a moment, before it has a session of its own.
  assert(isOwnShell(`/usr/bin/setsid ${output}`));
  for (const other of ["", "/bin/sh", "/bin/sh -c true", "sh -c gossipcheck-action x"]) {
    assert(!isOwnShell(other), other);
  }
});

Deno.test("a shell that has no session of its own yet is ended as well", async () => {
  const child = new Deno.Command("/bin/sh", { args: ["-c", "exec sleep 60"] }).spawn();
  assertEquals(await endMarked({ mark: markOf("of nobody"), group: String(child.pid) }), undefined);
  assertEquals((await child.status).signal, "SIGTERM");
});

Deno.test("an action has the same mark in every release: an updated daemon finds what runs", () => {
  assertEquals(markOf("01JGFJJZ00ABCDEFGHJKMNPQRS"), "1438181616400465");
});

Deno.test("an action has the LC_ALL that it is given, or none", async () => {
  const seen = async (environment: Record<string, string>) =>
    (await run("env | grep ^LC_ALL", { environment })).output;
  assertEquals(await seen({ LANG: "C.UTF-8" }), "");
  assertEquals(await seen({ LC_ALL: "C.UTF-8" }), "LC_ALL=C.UTF-8\n");
  assertEquals(await seen({ LC_ALL: "" }), "LC_ALL=\n");
});

Deno.test("a command and its variables arrive unchanged, and are in no process list", async () => {
  const codes = Array.from({ length: 0x17f }, (_, index) => String.fromCharCode(index + 1));
  const text = ` ${codes.join("")}\u{1f600}'"$2"'\\\n\n `;
  const options = { environment: { GOSSIPCHECK_MESSAGE: text }, outputLimitBytes: 100_000 };
  assertEquals((await run("exec printenv GOSSIPCHECK_MESSAGE", options)).output, `${text}\n`);
  const long = text.repeat(90);
  assertEquals((await run(`exec cat <<'END'\n${long}\nEND`, options)).output, `${long}\n`);
  const { output } = await run("cat /proc/$$/cmdline; env # hunter2", options);
  assert(!output.includes("hunter2"), output);
});

Deno.test("a command with a NUL character is refused, and does not run without it", async () => {
  await assertRejects(() => run("ec\0ho"), HostError, "NUL character");
  await assertRejects(() => run(":", { environment: { GOSSIPCHECK_X: "\0" } }), HostError, "NUL");
});

/** Shells with a spare one in virtual time, which have run an action. */
async function afterAction() {
  const time = new VirtualTime();
  const environment = { OF_TEST: crypto.randomUUID() };
  const shells = new ActionShells({ environment, spareTimers: time });
  await run(":", { shells, environment: { GOSSIPCHECK_OLD: "old" } });
  /** The id of a process that has the environment of these shells, if there is one. */
  const find = async () => {
    const script = 'grep -lsF "$1" /proc/[0-9]*/environ | cut -d/ -f3';
    const options = { args: [environment.OF_TEST], outputLimitBytes: 1_000 };
    return new TextDecoder().decode((await runHelper(script, options)).stdout).trim();
  };
  while (await find() !== "");
  await time.pass(300);
  let spare = "";
  // Linux shows no environment while a process starts another program.
  for (let tries = 0; spare === "" && tries < 100; tries++) spare = await find();
  assertNotEquals(spare, "");
  return { shells, time, spare };
}

Deno.test("the next action runs in a spare shell, unless it needs another environment", async () => {
  const { shells, spare } = await afterAction();
  const other = await run('echo "$$ $WHAT"', { shells, environment: { WHAT: "this" } });
  assert(other.output.endsWith(" this\n") && !other.output.startsWith(`${spare} `), other.output);
  const { output } = await run('echo "$$ $GOSSIPCHECK_OLD$GOSSIPCHECK_NEW$WHAT"', {
    shells,
    environment: { GOSSIPCHECK_NEW: "new" },
  });
  assertEquals(output, `${spare} new\n`);
  assertNotEquals((await run("echo $$", { shells })).output, `${spare}\n`);
});

Deno.test("a spare shell ends after a minute", async () => {
  const { time, spare } = await afterAction();
  await time.pass(59_000);
  assertEquals(await hasEnded(spare), false);
  await time.pass(1_000);
  for (let tries = 0; !await hasEnded(spare); tries++) assert(tries < 1_000);
});

Deno.test("if the spare shell was killed, the next action starts another one", async () => {
  const { shells, spare } = await afterAction();
  const script = 'kill "$1"; while [ -e "/proc/$1" ]; do :; done';
  await runHelper(script, { args: [spare], outputLimitBytes: 0 });
  assertEquals((await run("echo runs", { shells })).output, "runs\n");
});

Deno.test("an action keeps the end of a long output if it is asked to", async () => {
  const { lastOutput } = await run("seq 200000; echo fatal >&2", { keepsLastOutput: true });
  assertEquals([lastOutput?.length, lastOutput?.slice(-13)], [48 * 1024, "200000\nfatal\n"]);
});

Deno.test("an input arrives whole if the temporary directory is unusable", async () => {
  const { end, output } = await run("cat <&6; cat <&7; echo $TMPDIR", {
    environment: { TMPDIR: "/proc/missing" },
    inputs: { 6: new TextEncoder().encode("input\n"), 7: new Uint8Array() },
  });
  assertEquals([end, output], [{ type: "exited", code: 0 }, "input\n/proc/missing\n"]);
});
