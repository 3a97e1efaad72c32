/**
 * Types the README's example and the tutorial into one shell, which has its own network, processes and `/var`.
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { stripVTControlCharacters } from "node:util";
import { isOutput, stepsOf, withoutWaits } from "../support/hosts/document.ts";
import { mustRun } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { shell } from "../support/sources.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";
import { TerminalSession } from "../support/terminal.ts";

const README = Deno.readTextFileSync(`${PROJECT}README.md`);
const TUTORIAL = Deno.readTextFileSync(`${PROJECT}docs/guide/tutorial.md`);

const INSTALL = Deno.readTextFileSync(`${PROJECT}docs/reference/install.md`);
const OTHER_WAYS = /## Other ways[^]*?```sh\n([^`]*)```/.exec(INSTALL)[1].split("\n");
/** A line for the daemon, and the same for the client, as the manual says to write it. */
const withClient = (line: string) =>
  `${line}\n${line.replaceAll("gossipcheckd", "gcheck").replace("main.ts", "cli.ts")}`;

/** The manual's other ways to get the programs, as shell commands for a clone. */
export const RUN = withClient(
  `alias gossipcheckd="${OTHER_WAYS[0].replace("main.ts", "$PWD/$&")}"`,
);
export const COMPILE = withClient(OTHER_WAYS[1]);
export const CURL = `${/deno task .*/.exec(OTHER_WAYS[2])[0]}\n${OTHER_WAYS[2]}`;
/** Precedes a command that an ordinary user runs. */
export const AS_USER = "unshare --map-user=1000 --map-group=1000";

const TOOLS = `shopt -s expand_aliases
  await() { for _ in $(seq 240); do eval "$1" >~/awaited 2>&1 && return; sleep 0.5; done; cat ~/awaited; false; }
  await-members() { await "gcheck list-members | tee /dev/stderr | grep '^$1 members: $1 alive$'"; }
  await-text() { await "grep -F '$1' $2"; }`;

/** The README's example. Its last step stops the daemons. */
export const BASIC_JOB = [
  stepsOf(README).find(({ type }) => type === "file"),
  ...stepsOf(/first_hour\.ts types it -->\s*(```[^`]*```)/.exec(README)[1])
    .flatMap((step) =>
      step.command.includes("has joined") ? [{ command: "await-members 2" }, step] : step
    ),
];

/** A daemon with `-http` serves the web UI and its data, and warns once, without naming a flag. */
export const WEB_UI = [
  { command: "rm daemons.log" },
  { command: "gossipcheckd -bind 127.0.0.1:2000 -http 127.0.0.1:3507" },
  { command: `await 'gcheck ui'; link=$(cat awaited); curl -fsS "$link" | grep -q assets/page.js` },
  { command: "test $(curl -fsS --compressed 127.0.0.1:3507/assets/page.js | wc -c) -gt 10000" },
  {
    command:
      `curl -fsS -c cookies --json '{"code":"'\${link#*=}'"}' 127.0.0.1:3507/api/v1/session >session`,
  },
  { command: "curl -fsS -b cookies 127.0.0.1:3507/api/v1/members | grep -q alive" },
  { command: "grep -c ' warn ' daemons.log; ! grep ' warn .*[ (]-' daemons.log", output: ["1"] },
];

/** The lines of a shell that make `home` the user's, and keep the caches. */
export async function logIn(home: string): Promise<string> {
  const { denoDir } = JSON.parse(await mustRun(shell(home, "deno info --json")));
  return `export DENO_DIR='${denoDir}' HOME='${home}' PATH='${home}/.local/bin':$PATH
    unset XDG_STATE_HOME XDG_CONFIG_HOME XDG_CACHE_HOME; cp -n ~root/.npmrc ~ 2>/dev/null || true`;
}

/** Types the example, the same without `-name`, and the tutorial, without cleaning up between them. */
export function walkFirstHour({ isRoot = false, isFromSource = false }): Promise<void> {
  const tasks = /```sh\n([^`]*)```/.exec(TUTORIAL)[1]
    .replaceAll(/npx -y deno@\S+ task/g, `deno task -c ${PROJECT}deno.json`);
  const unnamed = BASIC_JOB.filter(({ command }) => command)
    .map((step) => ({ command: step.command.replace(/-name \w+ /, ""), output: ["…"] }));
  const steps = [
    { aliases: isFromSource ? RUN : "PATH=$PWD/dist:$PATH" },
    ...BASIC_JOB,
    ...unnamed,
    { aliases: isFromSource ? tasks : "" },
    ...stepsOf(TUTORIAL),
  ];
  return inTemporaryFolder((home) => typeSteps(home, steps, { isRoot }));
}

/** Types the steps on a terminal, and compares each output and exit code with what the document shows. */
export async function typeSteps(home: string, steps, { isRoot = false } = {}): Promise<void> {
  for (const { name, content } of steps.filter(({ type }) => type === "file")) {
    await Deno.writeTextFile(`${home}/${name}`, content);
  }
  await Deno.writeTextFile(`${home}/typed.sh`, [TOOLS, ...steps.map(toShell)].join("\n"));
  await using session = new TerminalSession(shell(
    home,
    `${await logIn(home)}
    exec unshare --net --pid --mount-proc --fork --kill-child sh -ec '
      ip link set lo up; mount -t tmpfs none /var/tmp; mount -t tmpfs -o mode=755 none /var/lib
      no_proxy=127.0.0.1 ${isRoot ? "" : AS_USER} bash typed.sh'`,
  ));
  // Deno draws a progress bar while it loads the source.
  const screen = stripVTControlCharacters((await session.ended(900_000)).screen);
  const results = Array.from(screen.matchAll(/([^]*?)^exit code (\d+)$\n?/gm));
  const log = await Deno.readTextFile(`${home}/daemons.log`).catch(String);
  for (const [index, { command, output = [] }] of steps.filter((step) => step.command).entries()) {
    const [, text = "", code] = results[index] ?? [];
    const message = `$ ${command}\n${text}\n--- the screen:\n${screen}\n--- the log:\n${log}`;
    assert(isOutput(toWords(withoutWaits(text.split("\n"))), toWords(output)), message);
    const showsFailure = output.some((line) => /^FAIL|^Deploy failed| fail /.test(line));
    // `plan` has its own exit code for pending changes.
    if (!command.includes(" plan ")) assertEquals(code, showsFailure ? "1" : "0", message);
  }
}

/** Outputs are compared word by word, so that `…` may also stand for a part of a line. */
function toWords(lines: readonly string[]): string[] {
  return lines.join(" ").split(" ").filter(Boolean);
}

function toShell({ aliases, command }): string {
  if (aliases !== undefined) return `cd '${PROJECT}'\n${aliases}\ncd`;
  if (command === undefined) return "";
  const end = 'echo "exit code $?"';
  if (command.startsWith("kill ")) return `${command}\n${end}; wait; jobs >/dev/null`;
  if (!command.startsWith("gossipcheckd ")) return `${command}\n${end}`;
  return `${command.replace(/&$/, "")} </dev/tty 2>>daemons.log &\n${end}`;
}
