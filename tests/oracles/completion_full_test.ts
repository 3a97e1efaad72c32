/**
 * Completion in the real Bash, zsh and fish on a terminal, and the manual pages in mandoc.
 * @module
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { CLIENT_FLAGS } from "../../lib/cli/client_flags.ts";
import { COMMANDS } from "../../lib/cli/definitions/groups.ts";
import { DAEMON_SETTINGS } from "../../lib/daemon/config/settings_table.ts";
import { exists } from "../../lib/base/deno/storage/exists.ts";
import { manPages } from "../../scripts/docs/man_pages.ts";
import { print } from "../../scripts/print.ts";
import { PATIENCE_MS, TestCluster } from "../support/cluster.ts";
import { freePort } from "../support/free_port.ts";
import { eventually, runCommand } from "../support/process.ts";
import { commandOf, elsewhere } from "../support/programs.ts";
import { TerminalSession } from "../support/terminal.ts";

function lacks(tool: string): boolean {
  if (exists(`/usr/bin/${tool}`)) return false;
  print(`skipped: ${tool} is not installed`);
  return true;
}

const ODD_NAME = "odd $(touch ran) `touch ran`;!x\\:y";

/** Each shell's arguments, and the line that loads the script. */
const SHELLS = {
  bash: [["--norc", "-i"], "source <(gcheck completion bash)"],
  zsh: [["-f", "-i"], "autoload -U compinit; compinit -u -D; source <(gcheck completion zsh)"],
  "zsh from a package": [
    ["-f", "-i"],
    "gcheck completion zsh > bin/_gcheck; fpath+=~/bin; autoload -U compinit; compinit -u -D",
  ],
  fish: [["--no-config", "-i"], "gcheck completion fish | source"],
} as const;

/** A `gcheck` that completes, and otherwise records the arguments that the shell gives it. */
function writeRecorder(folder: string): void {
  const { program, args } = elsewhere(commandOf("gcheck", []), folder);
  const real = [program, ...args].map((word) => `'${word}'`).join(" ");
  const script = `#!/bin/sh
case $1 in __complete|completion) HOME='${Deno.env.get("HOME")}' exec ${real} "$@";; esac
(IFS='|'; printf '%s\\n' "$*") >> '${folder}/typed'\n`;
  Deno.mkdirSync(`${folder}/bin`);
  for (const name of ["gcheck", "gossipcheckd"]) {
    Deno.writeTextFileSync(`${folder}/bin/${name}`, script, { mode: 0o755 });
  }
}

Deno.test("completion: Tab in each shell", async (t) => {
  await using cluster = new TestCluster();
  const node = await cluster.add(ODD_NAME, { tags: { role: "web" } });
  const file = cluster.writeChecks("base.json", { root: { type: "file_exists", path: "/" } });
  const { report } = await cluster.check(file);
  await node.gcheck(["schedule", "add", "nightly", "-every=1h", `-file=${file}`]);
  writeRecorder(cluster.directory);
  const server = `-server=${node.clientAddress}`;
  const nobody = `-server=127.0.0.1:${freePort()}`;
  const patient = { timeoutMs: PATIENCE_MS };
  const cases = [
    ["gcheck sched\tsh\t", "schedule|show"],
    [
      "gcheck check --dry\t-output=juni\t-file bas\t",
      "check|--dry-run|-output=junit|-file|base.json",
    ],
    ["gcheck check -file=bas\t", "check|-file=base.json"],
    ["gossipcheckd -state-dir stat\t", "-state-dir|state"],
    ["gossipcheckd -log-l\tw\t", "-log-level|warn"],
    [`gcheck ${server} -nodes a,o\t`, `${server}|-nodes|a,${ODD_NAME}`],
    [`gcheck ${server} -nodes "o\t`, `${server}|-nodes|${ODD_NAME}`],
    [`gcheck ${server} -target role=\t`, `${server}|-target|role=web`],
    [`gcheck ${server} results 0\t`, `${server}|results|${report.batch}`],
    [`gcheck ${server} schedule show n\t`, `${server}|schedule|show|nightly`],
    [`gcheck ${nobody} -nodes z\t`, `${nobody}|-nodes|z`],
  ] as const;
  for (const [name, [args, load]] of Object.entries(SHELLS)) {
    const shell = name.split(" ")[0]!;
    const fn = async () => {
      const { directory } = cluster;
      Deno.writeTextFileSync(cluster.path("typed"), "");
      const environment = {
        HOME: directory,
        TMPDIR: directory,
        PATH: `${directory}/bin:/usr/bin:/bin`,
      };
      const line = { program: shell, args, directory, environment };
      await using session = new TerminalSession(line, { columns: 200 });
      const typed = () => Deno.readTextFileSync(cluster.path("typed")).split("\n").slice(0, -1);
      const enter = async (keys: string) => {
        const index = typed().length;
        await session.type(`${keys}\r`);
        await eventually(() => assert(typed().length > index, session.screen), patient);
        // zsh takes back the slash after a directory.
        return typed()[index]!.replace(/\/$/, "");
      };
      await enter(`${load}; gcheck ready`);
      for (const [keys, words] of cases) {
        // On a loaded machine the daemon may answer later than a Tab waits.
        await eventually(async () => assertEquals(await enter(keys), words), patient);
      }
      assert(!exists(cluster.path("ran")));
      assert(!session.screen.includes("gcheck: "), session.screen);
    };
    await t.step({ name, ignore: lacks(shell), fn });
  }
});

Deno.test("manual pages: mandoc finds no fault, and shows each command and flag", {
  ignore: lacks("mandoc"),
}, async () => {
  const expected = {
    "man1/gcheck.1": [...Object.keys(COMMANDS), ...Object.keys(CLIENT_FLAGS).map((f) => `-${f}`)],
    "man5/gossipcheck-checks.5": ["depends_on", "url", "have-prefix"],
    "man8/gossipcheckd.8": Object.keys(DAEMON_SETTINGS).map((flag) => `-${flag}`),
  };
  const pages = manPages(new Date("2025-01-31"));
  for (const [path, heads] of Object.entries(expected)) {
    const mandoc = (format: string) =>
      runCommand({ program: "mandoc", args: ["-T", format] }, { input: pages.get(path)! });
    const lint = await mandoc("lint");
    assertEquals([lint.code, lint.stdout], [0, ""]);
    // deno-lint-ignore no-control-regex -- bold is a backspace between two equal characters
    const shown = (await mandoc("ascii")).stdout.replace(/.\x08/g, "");
    for (const head of heads) assertStringIncludes(shown, `\n       ${head}`);
  }
});
