/** Which processes satisfy `process_running`, through the real programs. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { join } from "@std/path";
import type { CommandLine } from "../../support/process.ts";
import { eventually, runCommand, TestProcess } from "../../support/process.ts";
import {
  gcheckAsOther,
  missingForOtherUser,
  OTHER_USER_FOLDER,
  OTHER_USER_ID,
} from "../../support/hosts/other_user.ts";
import { GossipcheckNode } from "../../support/gossipcheck_node.ts";

/** A node, and how the next `gcheck` is called: its command line is wrapped by `call`. */
async function node(): Promise<{
  daemon: GossipcheckNode;
  callThrough: (call: ((line: CommandLine) => CommandLine) | undefined) => void;
}> {
  let call: ((line: CommandLine) => CommandLine) | undefined;
  const daemon = await GossipcheckNode.start({
    name: "one",
    wrap: (line) => call?.(line) ?? line,
  });
  return {
    daemon,
    callThrough: (next) => {
      call = next;
    },
  };
}

/** A shell word that stands for exactly this text. */
function quoted(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}

function shellText({ program, args }: CommandLine): string {
  return [program, ...args].map(quoted).join(" ");
}

/** A name that no process has. */
function freshName(): string {
  return `service-${crypto.randomUUID().slice(0, 13)}`;
}

/** Ways to call `gcheck` that carry the name of the service in arguments, by name. */
function callers(
  { name, directory }: { name: string; directory: string },
): Record<string, (line: CommandLine) => CommandLine> {
  const prefixed = (program: string, ...before: string[]) => (line: CommandLine): CommandLine => ({
    ...line,
    program,
    args: [...before, line.program, ...line.args],
  });
  const script = (program: string, line: string) => (call: CommandLine): CommandLine => {
    const path = join(directory, `watch-${name}`);
    Deno.writeTextFileSync(path, line.replace("CALL", shellText(call)));
    return { ...call, program, args: [path, "--of", name] };
  };
  const shell = (text: string) => (line: CommandLine): CommandLine => ({
    ...line,
    program: "sh",
    args: ["-c", text.replace("CALL", shellText(line))],
  });
  return {
    "gcheck itself": (line) => line,
    "sh -c": shell(`: ${name}; CALL; exit $?`),
    "a wrapper that runs it as a child": prefixed("timeout", "60"),
    "a wrapper with a session of its own": prefixed("setsid", "-w"),
    "a pseudoterminal": (line) => ({
      ...line,
      program: "script",
      args: ["-qec", `: ${name}; ${shellText(line)}`, join(directory, name)],
    }),
    "a shell script": script("sh", "CALL; exit $?\n"),
    "a script of another interpreter": script(
      "perl",
      'system("/bin/sh", "-c", q\u0001CALL\u0001); exit $? >> 8;\n',
    ),
    "a pipe": shell(`CALL | tee ${join(directory, name)}.log | cat ${name} - 2>/dev/null`),
  };
}

Deno.test("a dead service is not found in the command that asks for it", async () => {
  const directory = await Deno.makeTempDir({ prefix: "gossipcheck-e2e-" });
  const { daemon, callThrough } = await node();
  await using _stopped = daemon;
  try {
    const name = freshName();
    const file = join(directory, `${name}.json`);
    const checks = { dead: { type: "process_running", check: name } };
    await Deno.writeTextFile(file, JSON.stringify(checks));
    for (const [how, call] of Object.entries(callers({ name, directory }))) {
      callThrough(call);
      const { stdout, stderr } = await daemon.gcheck(["-file", file, "check"]);
      assertStringIncludes(stdout, `"${name}" in its command line`, `${how}: ${stdout}${stderr}`);
      assertStringIncludes(stdout, "FAIL", how);
      const local = await daemon.gcheck(["-file", file, "local-check"]);
      assertStringIncludes(local.stdout, "FAIL", `${how}, local: ${local.stdout}`);
    }
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

interface CheckRecord {
  readonly check: string;
  readonly status: string;
  readonly reason?: string;
}

/** Runs checks on the node and returns their outcomes by name, each with its reason. */
async function outcomes(
  daemon: GossipcheckNode,
  checks: Readonly<Record<string, Readonly<Record<string, string>>>>,
): Promise<Record<string, string>> {
  const typed = Object.entries(checks).map(([name, fields]) =>
    [name, { type: "process_running", ...fields }] as const
  );
  const input = JSON.stringify(Object.fromEntries(typed));
  const { stdout, stderr } = await daemon.gcheck(["-file", "-", "-output", "json", "check"], {
    input,
  });
  assert(stdout !== "", stderr);
  const { nodes } = JSON.parse(stdout) as { nodes: readonly { results: CheckRecord[] }[] };
  return Object.fromEntries(
    nodes.flatMap(({ results }) => results).map(({ check, status, reason }) =>
      [check, reason === undefined ? status : `${status}: ${reason}`] as const
    ),
  );
}

Deno.test("a daemon finds itself by its program, and not by its flags", async () => {
  const flag = freshName();
  await using daemon = await GossipcheckNode.start({ name: "one", flags: ["-tags", `r=${flag}`] });
  assertEquals(
    await outcomes(daemon, {
      by_path: { path: "gossipcheckd" },
      by_text: { check: "gossipcheckd" },
      by_flag: { check: flag },
    }),
    {
      by_path: "pass",
      by_text: "pass",
      by_flag: `fail: no process has "${flag}" in its command line`,
    },
  );
});

Deno.test("what a running action does is not found, what it left running is", async () => {
  const [acting, left] = [freshName(), freshName()];
  await using daemon = await GossipcheckNode.start({ name: "one" });
  const directory = await Deno.makeTempDir({ prefix: "gossipcheck-e2e-" });
  try {
    const started = join(directory, "started");
    const pidFile = join(directory, "pid");
    const service = join(directory, left);
    await Deno.copyFile("/bin/sleep", service);
    const action = `(${service} 60 & echo $! > ${pidFile}); touch ${started}; ` +
      `env -i sh -c 'sleep 30; : ${acting}'; : ${acting}`;
    const checks = { repair: { type: "file_exists", path: join(directory, "no"), action } };
    const sent = await daemon.gcheck(["-file", "-", "-no-wait", "check"], {
      input: JSON.stringify(checks),
    });
    assertEquals(sent.code, 0, sent.stderr);
    await eventually(() => Deno.stat(started));
    const found = await outcomes(daemon, { acting: { check: acting }, left: { check: left } });
    assertStringIncludes(found["acting"] ?? "", "fail: ");
    assertEquals(found["left"], "pass");
  } finally {
    const pid = await Deno.readTextFile(join(directory, "pid")).catch(() => "");
    if (pid !== "") Deno.kill(Number(pid), "SIGKILL");
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("a program is found by a link to it, and a script by its interpreter", async () => {
  const directory = await Deno.realPath(await Deno.makeTempDir({ prefix: "gossipcheck-e2e-" }));
  try {
    const [program, service, other] = ["program", "service", "other"].map((name) =>
      join(directory, `${name}-1.2`)
    ) as [string, string, string];
    await Deno.copyFile("/bin/sleep", program);
    await Deno.symlink(program, join(directory, "program"));
    for (const script of [service, other]) {
      await Deno.writeTextFile(script, "#!/bin/sh\nwhile :; do sleep 1; done\n", { mode: 0o755 });
    }
    await Deno.symlink(service, join(directory, "service"));
    await Deno.symlink(directory, join(directory, "link"));
    await using daemon = await GossipcheckNode.start({ name: "one" });
    const paths = {
      program: { path: join(directory, "program") },
      service: { path: service },
      service_link: { path: join(directory, "service") },
      service_through_link: { path: join(directory, "link", "service-1.2") },
    };
    const statuses = async () =>
      Object.values(await outcomes(daemon, paths)).map((text) => text.split(":")[0]);
    {
      // Their arguments name the programs, which do not run.
      await using _tail = new TestProcess({ program: "tail", args: ["-F", program, service] });
      await using _sh = new TestProcess({ program: "sh", args: [other, service, program] });
      assertEquals(await statuses(), ["fail", "fail", "fail", "fail"]);
    }
    await using _program = new TestProcess({ program, args: ["60"] });
    await using _service = new TestProcess({
      program: "./service-1.2",
      args: [],
      directory,
    });
    assertEquals(await statuses(), ["pass", "pass", "pass", "pass"]);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

/** Whether kernel threads are visible here: kthreadd is process 2 of the host. */
const KERNEL_THREADS = (await Deno.readTextFile("/proc/2/comm").catch(() => "")) === "kthreadd\n";

Deno.test({
  name: "a kernel thread is found by its name",
  ignore: !KERNEL_THREADS,
  async fn() {
    await using daemon = await GossipcheckNode.start({ name: "one" });
    const found = await outcomes(daemon, {
      thread: { check: "[kthreadd]" },
      part: { check: "kthread" },
      path: { path: "kthreadd" },
      none: { check: "[kthreadd2]" },
    });
    assertEquals(found, {
      thread: "pass",
      part: "pass",
      path: "pass",
      none: 'fail: no process has "[kthreadd2]" in its command line',
    });
  },
});

Deno.test({
  name: "scope host leaves out the processes of containers",
  ignore: Deno.uid() !== 0,
  async fn() {
    const seconds = `60.${crypto.getRandomValues(new Uint32Array(1))[0]}`;
    const text = `sleep ${seconds}`;
    await using daemon = await GossipcheckNode.start({ name: "one" });
    const ask = () =>
      outcomes(daemon, {
        default: { check: text },
        all: { check: text, scope: "all" },
        host: { check: text, scope: "host" },
      });
    // Its number is not in the arguments of `unshare`, which runs on the host.
    const args = ["--pid", "--fork", "--kill-child", "sh", "-c", 'exec sleep "60.$N"'];
    const environment = { N: seconds.slice(3) };
    await using _container = new TestProcess({ program: "unshare", args, environment });
    await eventually(async () => assertEquals((await ask())["all"], "pass"));
    assertEquals(await ask(), {
      default: "pass",
      all: "pass",
      host: `fail: no process of the host itself has "${text}" in its command line`,
    });
    await using _host = new TestProcess({ program: "sleep", args: [seconds] });
    assertEquals((await ask())["host"], "pass");
  },
});

Deno.test({
  name: "with hidepid, a process that is not seen makes an error, and one that is seen passes",
  ignore: missingForOtherUser() !== undefined,
  async fn() {
    for (const mode of ["1", "2"]) {
      const directory = await Deno.makeTempDir({ prefix: "gossipcheck-e2e-" });
      const seconds = `60.${crypto.getRandomValues(new Uint32Array(1))[0]}`;
      try {
        await using _hidden = new TestProcess({ program: "sleep", args: [`${seconds}1`] });
        const checks = {
          hidden: { type: "process_running", check: `sleep ${seconds}1` },
          own: { type: "process_running", check: `sleep ${seconds}2` },
        };
        await Deno.writeTextFile(join(directory, "c.json"), JSON.stringify(checks));
        const line = await gcheckAsOther(
          ["-output", "jsonl", "-file", `${OTHER_USER_FOLDER}/c.json`, "local-check"],
          { folder: directory },
        );
        const remount = `mount -t proc -o hidepid=${mode} proc /proc && ` +
          `{ setpriv --reuid=${OTHER_USER_ID} --regid=${OTHER_USER_ID} --clear-groups ` +
          `sleep ${seconds}2 & } && "$@"; status=$?; kill $!; exit $status`;
        const result = await runCommand({
          program: "unshare",
          args: ["-m", "sh", "-c", remount, "sh", line.program, ...line.args],
        });
        const found = result.stdout.trimEnd().split("\n").map((text) => JSON.parse(text));
        const [hidden, own] = found.filter(({ check }) => check !== undefined);
        assertEquals(hidden?.status, "error", JSON.stringify(result));
        assertStringIncludes(hidden.reason, "cannot tell: /proc hides processes of other users");
        assertEquals(own?.status, "pass", JSON.stringify(result));
      } finally {
        await Deno.remove(directory, { recursive: true });
      }
    }
  },
});
