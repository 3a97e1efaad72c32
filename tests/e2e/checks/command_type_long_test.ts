/** Checks that run commands, with real shells, programs and plugins. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { join } from "@std/path";
import type { FieldValues } from "../../../lib/checks/check_type.ts";
import { ask } from "../../support/hosts/ask_host.ts";
import { TestCluster } from "../../support/cluster.ts";
import { hasPrograms } from "../../support/hosts/service_servers.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

const PLUGINS = "/usr/lib/nagios/plugins";
const hasPlugins = hasPrograms(`${PLUGINS}/check_disk`, `${PLUGINS}/check_procs`);

/** The outcomes of checks that run commands: `pass`, or the status and the reason. */
async function outcomesOf(...checks: readonly FieldValues[]): Promise<string[]> {
  const answers = await ask(checks.map((fields) => ({ do: "probe", type: "command", fields })));
  return answers.map(({ result, error }) => {
    if (result === undefined) return `error: ${error}`;
    const { status, reason, performance } = result;
    const measured = performance === undefined ? "" : ` | ${performance}`;
    return reason === undefined ? `${status}` : `${status}: ${reason}${measured}`;
  });
}

Deno.test("a command is decided by its exit code, stdout and stderr", () =>
  inTemporaryFolder(async (folder) => {
    const syntaxError = Deno.env.has("GOSSIPCHECK_WITH_BASH")
      ? "eval: line 2: syntax error: unexpected end of file"
      : '1: eval: Syntax error: end of file unexpected (expecting ")")';
    const both = "echo out; echo 'no such thing' >&2; exit 3";
    assertEquals(
      await outcomesOf(
        { command: "true" },
        { command: both },
        { command: both, status: 3, stdout: "out", stderr: ["thing"] },
        { command: both, status: { gt: 3 }, stdout: "no", stderr: "" },
        // Nothing of a list is expanded, and no quote ends it.
        { command: ["printf", "%s|", "$HOME", "it's", "*"], stdout: "$HOME|it's|*|" },
        { command: "pwd; echo $A$GOSSIPCHECK_B", directory: folder, environment: { A: "1 $2" } },
        { command: "echo out; echo err >&2", trim: false, stdout: "out\n", stderr: "err\n" },
        { command: "(" },
        { command: "kill -9 $$" },
        { command: "true", directory: join(folder, "none") },
        { command: "true", user: "nobody-at-all" },
        { command: "yes | head -c 1100000" },
        { command: "yes | head -c 9000000 >&2" },
      ),
      [
        "pass",
        `fail: "${both}": status is 3 (no such thing), expected 0`,
        "pass",
        `fail: "${both}": status is 3 (no such thing), expected a number greater than 3; ` +
        'stdout is "out", expected "no"; stderr is "no such thing", expected ""',
        "pass",
        "pass",
        "pass",
        `fail: "(": status is 2 (gossipcheck-action: ${syntaxError}), expected 0`,
        "error: ProcessError: the shell of the command was ended by SIGKILL",
        `error: HostError: the working directory ${folder}/none does not exist`,
        'error: HostError: the user "nobody-at-all" does not exist',
        "pass",
        "pass",
      ],
    );
  }));

Deno.test("a plugin decides by its exit code, and its performance data is kept", async () => {
  const says = (text: string, code: number) => ({
    plugin: true,
    command: ["sh", "-c", 'printf "$0"; exit "$1"', text, `${code}`],
  });
  assertEquals(
    await outcomesOf(
      says("DISK OK - 3 free |/=5MB;8;9\n/home: 1\n/var: 2 |/home=1MB\n/var=2MB\n", 0),
      says("LOAD WARNING", 1),
      says("CRITICAL | a=1", 2),
      says("", 2),
      says("UNKNOWN", 3),
      says("odd", 77),
      { ...says("3 users", 0), stdout: ["4 users"] },
    ),
    [
      "pass: DISK OK - 3 free | /=5MB;8;9 /home=1MB /var=2MB",
      "warning: LOAD WARNING",
      "fail: CRITICAL | a=1",
      "fail: exit 2 without output",
      "error: UNKNOWN",
      "error: odd",
      `fail: "sh -c 'printf \\"$0\\"; exit \\"$1\\"' '3 users' 0": ` +
      'stdout is "3 users", expected lines with "4 users"',
    ],
  );
});

Deno.test({
  name: `real plugins say the same through a check${hasPlugins ? "" : " (skipped: none here)"}`,
  ignore: !hasPlugins,
  fn: async () => {
    const plugin = (command: string) => ({ plugin: true, command: `${PLUGINS}/${command}` });
    const [disk = "", load = "", procs = "", usage = ""] = await outcomesOf(
      plugin("check_disk -w 0% -c 0% -p /"),
      plugin("check_load -w 0,0,0 -c 9999,9999,9999"),
      plugin("check_procs -c 1:1 -a 'no such program'"),
      plugin("check_disk"),
    );
    assertMatch(disk, /^pass: DISK OK.* \| \/=\d+/);
    assertMatch(load, /^(warning: .*LOAD WARNING|pass: .*LOAD OK).* \| load1=/);
    assertMatch(procs, /^fail: PROCS CRITICAL: 0 processes/);
    assertMatch(usage, /^error: /);
  },
});

Deno.test({
  name: "a command runs as another user",
  ignore: Deno.uid() !== 0,
  fn: async () => {
    const fields = { user: "nobody", environment: { A: "it's" } };
    const command = 'echo "$(id -un) $A"; exit 5';
    assertEquals(await outcomesOf({ command, status: 5, stdout: "nobody it's", ...fields }), [
      "pass",
    ]);
  },
});

Deno.test("a command needs the rights of an action, and is on record", async () => {
  await using cluster = new TestCluster();
  const allowed = cluster.path("allowed");
  await Deno.writeTextFile(allowed, "echo yes\n", { mode: 0o644 });
  await cluster.add("all");
  await cluster.add("listed", { flags: ["-no-actions", `-allow-commands=${allowed}`] });
  await cluster.add("none", { flags: ["-no-actions"] });
  await cluster.together();
  const file = cluster.writeChecks("commands.json", {
    yes: { type: "command", command: "echo yes" },
    no: { type: "command", command: "echo no" },
    where: {
      type: "command",
      command: 'echo "$GOSSIPCHECK_NODE $GOSSIPCHECK_CHECK $GOSSIPCHECK_BATCH"',
      stdout: ["/^all where [0-9A-Z]{26}$/"],
    },
  });
  const answer = await cluster.check(file);
  const outcomes = (node: string) =>
    ["yes", "no"].map((name) => {
      const { status, reason } = answer.result(node, name) ?? {};
      return reason === undefined ? status : `${status}: ${reason}`;
    });
  const notListed = "error: the command is not in this node's -allow-commands file";
  const noActions = "error: this node runs no actions (-no-actions)";
  assertEquals(outcomes("all"), ["pass", "pass"]);
  assertEquals(answer.result("all", "where")?.status, "pass");
  assertEquals(outcomes("listed"), ["pass", notListed]);
  assertEquals(outcomes("none"), [noActions, noActions]);
  const log = await Deno.readTextFile(join(cluster.path("state"), "all", "audit.log"));
  assertStringIncludes(log, '"check":"no","command":"echo no"');
});

Deno.test("a sender cannot change what an allowed command runs", async () => {
  await using cluster = new TestCluster();
  const allowed = cluster.path("allowed");
  await Deno.writeTextFile(allowed, "uname\n", { mode: 0o644 });
  await Deno.writeTextFile(cluster.path("uname"), "#!/bin/sh\necho other\n", { mode: 0o755 });
  const flags = ["-no-actions", `-allow-commands=${allowed}`];
  await cluster.add("exact", { flags });
  await cluster.add("loose", { flags: [...flags, "-exact-commands=false"] });
  await cluster.together();
  const uname = { type: "command", command: "uname" };
  const other = { ...uname, environment: { PATH: cluster.path(""), A: "" }, stdout: "other" };
  const checks = { plain: uname, other, elsewhere: { ...uname, directory: "/tmp" } };
  const statuses = async (node: string, checks: Record<string, object>) => {
    const answer = await cluster.check(cluster.writeChecks("commands.json", checks));
    return Object.keys(checks).map((name) => answer.result(node, name));
  };
  const statusOf = (result?: { status?: string }) => result?.status;
  assertEquals((await statuses("loose", checks)).map(statusOf), ["pass", "pass", "pass"]);
  const refused = await statuses("exact", checks);
  assertEquals(refused.map(statusOf), ["pass", "error", "error"]);

  const line = `${/with:[0-9a-f]{64}/.exec(refused[1]?.reason ?? "")?.[0]} uname`;
  await Deno.writeTextFile(allowed, `${line}\n`);
  cluster.origin.signal("SIGHUP");
  await cluster.origin.events.wait(({ event }) => event === "reloaded", { what: "the reload" });
  const reordered = { ...other, environment: { A: "", PATH: cluster.path("") } };
  const posing = { ...uname, command: line };
  const results = await statuses("exact", { ...checks, reordered, posing });
  assertEquals(results.map(statusOf), ["error", "pass", "error", "pass", "error"]);
});

Deno.test("gcheck run shows what a command writes on each node, equal outputs once", async () => {
  await using cluster = new TestCluster();
  for (const name of ["n1", "n2", "n3"]) await cluster.add(name);
  await cluster.together();
  const run = (...args: string[]) => cluster.origin.gcheck(["run", ...args]);
  const same = await run("-timeout=20s", "echo", "$HOME", "-v");
  assertEquals([same.code, same.stderr], [0, ""]);
  assertStringIncludes(same.stdout, "\nn1, n2, n3:\n  | $HOME -v\nPASS  3 nodes answered");
  // Only the first one can make the directory.
  const other = await run("-nodes=n1,n2", `seq 9; mkdir ${cluster.path("one")} 2>&1 || exit 4`);
  assertEquals(other.code, 1);
  assertMatch(other.stdout, /n[12] +command +fail +"seq 9.*status is 4/);
  assertMatch(other.stdout, /\nn[12]( \(exit 4\))?: as n[12], but\n +\| [+-] mkdir: /);
  const late = await run("-timeout=4s", "sleep 50");
  assertEquals(late.code, 1);
  assertStringIncludes(late.stdout, "timed out after 2 s");
});
