/**
 * The daemon as containers run it: as process 1, with secrets that an orchestrator mounted. Needs
 * root, for namespaces of processes and mounts.
 * @module
 */
import { assertEquals, assertMatch } from "@std/assert";
import { TestCluster } from "../../support/cluster.ts";
import { gcheck } from "../../support/fakes/fake_daemon.ts";
import { GossipcheckNode } from "../../support/gossipcheck_node.ts";
import { elsewhere } from "../../support/programs.ts";
import { type CommandLine, eventually, runCommand } from "../../support/process.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

const ignore = Deno.build.os !== "linux" ||
  !new Deno.Command("unshare", { args: ["--pid", "--mount", "--fork", "true"] }).outputSync()
    .success;

/** Runs a daemon as process 1 of a PID namespace. */
function asFirstProcess(line: CommandLine): CommandLine {
  const args = ["--pid", "--fork", "--mount-proc", "--kill-child", line.program, ...line.args];
  return { ...line, program: "unshare", args };
}

/** The states of the children of a process, from procfs: `Z` for a zombie. */
function childStates(pid: number): string[] {
  const states: string[] = [];
  for (const { name } of Deno.readDirSync("/proc")) {
    if (!/^\d+$/.test(name)) continue;
    try {
      const stat = Deno.readTextFileSync(`/proc/${name}/stat`);
      const [state = "", parent] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
      if (Number(parent) === pid) states.push(state);
    } catch {
      // It has ended.
    }
  }
  return states;
}

function childrenOf(pid: number): number[] {
  const text = Deno.readTextFileSync(`/proc/${pid}/task/${pid}/children`);
  return text.split(" ").filter((word) => word !== "").map(Number);
}

Deno.test({
  name: "as process 1 the daemon reaps what actions left behind, and no child of its own",
  ignore,
  fn: async () => {
    await using cluster = new TestCluster();
    const node = await cluster.add("first", {
      wrap: (line) =>
        line.args.some((word) => word.startsWith("-state-dir")) ? asFirstProcess(line) : line,
    });
    const [daemon = 0] = childrenOf(node.pid);
    // The orphans end before and after the action, and while another one runs.
    const orphans = "for n in 1 2 3 4 5 6 7 8; do (sleep 0.$n &); done";
    const file = cluster.writeChecks(
      "orphans.json",
      Object.fromEntries(
        ["true", "sleep 1; exit 3", "exit 4"].map((end, index) => [`c${index}`, {
          type: "file_exists",
          path: cluster.path("never"),
          action: `${orphans}; ${end}`,
          recheck: "0",
        }]),
      ),
    );
    const answer = await cluster.check(file);
    const codes = answer.report.nodes[0]?.results?.map(({ action }) => action?.code);
    assertEquals(codes, [0, 3, 4], "the end of an action was lost");
    await eventually(() => {
      assertEquals(childStates(daemon), ["S"]);
      const spare = Deno.readTextFileSync(`/proc/${childrenOf(daemon)[0]}/cmdline`);
      assertMatch(spare, /gossipcheck-action/);
    }, { timeoutMs: 10_000 });
    assertEquals((await cluster.check(file)).report.nodes[0]?.state, "done");
    node.signal("SIGTERM");
  },
});

Deno.test("a daemon whose working directory was deleted runs checks and actions, in /", async () => {
  await using cluster = new TestCluster();
  const directory = cluster.path("gone");
  Deno.mkdirSync(directory);
  const node = await cluster.add("n", {
    wrap: (line) =>
      line.args.some((word) => word.startsWith("-state-dir")) ? elsewhere(line, directory) : line,
  });
  // The spare shell that follows an action is in the directory too.
  await cluster.check(cluster.writeStampCheck());
  await eventually(() => assertEquals(childrenOf(node.pid).length, 1));
  Deno.removeSync(directory);
  const file = cluster.writeChecks("checks.json", {
    acts: { type: "file_exists", path: cluster.path("never"), action: "pwd; exit 3" },
    process: { type: "process_running", path: "/" },
    guarded: { type: "file_contains", path: "/proc/self/status", check: "Name:" },
  });
  const { report } = await cluster.check(file);
  const results = report.nodes[0]?.results ?? [];
  assertEquals(results.map(({ status }) => status), ["fail", "pass", "pass"]);
  assertEquals([results[0]?.action?.code, results[0]?.action?.output], [3, "/\n"]);
});

Deno.test({
  name: "in an image without a shell files are checked, and what needs one says so",
  ignore,
  async fn() {
    await using cluster = new TestCluster();
    const hide = `mount --bind '${cluster.path("empty")}' '${
      Deno.realPathSync("/bin")
    }'\nexec "$@"`;
    Deno.mkdirSync(cluster.path("empty"));
    await cluster.add("n", {
      wrap: (line) => ({
        ...line,
        program: "unshare",
        args: ["--mount", "sh", "-ec", hide, "sh", line.program, ...line.args],
      }),
    });
    const file = cluster.writeChecks("checks.json", {
      text: { type: "file_contains", path: "/etc/passwd", check: "root" },
      acts: { type: "file_exists", path: cluster.path("never"), action: "true" },
      process: { type: "process_running", path: "/" },
    });
    const { report } = await cluster.check(file);
    const results = report.nodes[0]?.results ?? [];
    assertEquals(results.map(({ status }) => status), ["pass", "fail", "error"]);
    const why = "/bin/sh cannot be started: this system has none";
    assertEquals([results[1]?.action?.reason, results[2]?.reason], [why, why]);
  },
});

/** A shell that mounts a file system with one secret, and then runs the command after it. */
const MOUNT = `
  mount -t tmpfs -o mode=755 none "$1"
  printf %s "$2" > "$1/secret"
  chmod "$3" "$1/secret"
  [ "$4" = rw ] || mount -o remount,ro "$1"
  shift 4
  exec "$@"
`;

const KEY = `${"k".repeat(43)}=\n`;
const TOKEN = `${"5a".repeat(32)}\n`;

/** How a secret is mounted, and whether a daemon may use it. */
const SECRETS: readonly { mode: string; mount: "ro" | "rw"; message?: RegExp }[] = [
  { mode: "0400", mount: "rw" },
  { mode: "0400", mount: "ro" },
  { mode: "0440", mount: "ro" },
  { mode: "0444", mount: "ro" },
  { mode: "0440", mount: "rw", message: /can be read or written by others \(mode 0440\)/ },
  { mode: "0444", mount: "rw", message: /can be read or written by others \(mode 0444\)/ },
  { mode: "0464", mount: "ro", message: /can be read or written by others \(mode 0464\)/ },
  { mode: "0446", mount: "ro", message: /can be read or written by others \(mode 0446\)/ },
];

interface MountedSecret {
  readonly folder: string;
  readonly secret: string;
  readonly mode: string;
  readonly mount: "ro" | "rw";
}

/** Runs a command with `folder` mounted, in a mount namespace of its own. */
function mounted(line: CommandLine, { folder, secret, mode, mount }: MountedSecret): CommandLine {
  const args = ["--mount", "sh", "-c", MOUNT, "sh", folder, secret, mode, mount];
  return { ...line, program: "unshare", args: [...args, line.program, ...line.args] };
}

Deno.test({
  name: "a secret that others can read is accepted on a read-only mount, and nowhere else",
  ignore,
  fn: () =>
    inTemporaryFolder(async (parent) => {
      const [folder, checks] = [`${parent}/secrets`, `${parent}/checks.json`];
      Deno.mkdirSync(folder);
      Deno.writeTextFileSync(checks, '{"x": {"type": "file_exists", "path": "/x"}}');
      for (const { mode, mount, message } of SECRETS) {
        for (const [flag, secret] of [["keyring-file", KEY], ["token-file", TOKEN]] as const) {
          const starting = GossipcheckNode.start({
            name: "n",
            flags: [`-${flag}=${folder}/secret`],
            wrap: (line) => mounted(line, { folder, secret, mode, mount }),
          });
          const started = await starting.then(
            async (node) => {
              await node[Symbol.asyncDispose]();
              return "started";
            },
            (error) => String(error),
          );
          assertMatch(started, message ?? /^started$/, `${flag} ${mode} ${mount}`);
        }
        const commands: [string[], string, { code: number; message: RegExp }][] = [
          [["results", "-token-file"], TOKEN, { code: 4, message: /no gossipcheckd answers/ }],
          [["check", `-file=${checks}`, "-sign"], KEY, {
            code: 2,
            message: /is not an Ed25519 private key/,
          }],
          [["keys", "install", "-key-file"], KEY, { code: 4, message: /no gossipcheckd answers/ }],
        ];
        for (const [args, secret, usable] of commands) {
          const line = gcheck("-server=127.0.0.1:1", ...args, `${folder}/secret`);
          const asked = await runCommand(mounted(line, { folder, secret, mode, mount }));
          assertMatch(asked.stderr, message ?? usable.message, args.join(" "));
          assertEquals(asked.code, message === undefined ? usable.code : 2);
        }
      }
    }),
});
