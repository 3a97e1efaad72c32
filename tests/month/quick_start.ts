/** The cluster of the README's quick start, on real systemd and sshd. It needs `deno task build`. */
import { assertEquals } from "@std/assert";
import { isOutput, stepsOf, withoutWaits } from "../support/hosts/document.ts";
import { bootSshHosts } from "../support/hosts/ssh_hosts.ts";
import { PROJECT } from "../support/programs.ts";
import { TerminalSession } from "../support/terminal.ts";
import { DELIVERED } from "./company.ts";

/** The text of a page. */
export const readPage = (page) => Deno.readTextFileSync(PROJECT + page);

/** The steps of each block that a page leaves to the tests of the quick start. */
export function readTypedBlocks(page) {
  return readPage(page).matchAll(/quick_start_\w+\.ts types it -->\s*(```console[^`]*```)/g)
    .map(([, block]) => stepsOf(block)).toArray();
}

const [[, KEY, ...QUICK_START]] = readTypedBlocks("README.md");
/** The cluster has no receiver yet. */
const AWAIT_FAILURE =
  "for try in $(seq 60); do gcheck status | grep -q crashed && break; sleep 1; done";

const toWords = (lines) => lines.join(" ").split(" ").filter(Boolean);

/** Types a line on a terminal of a host, and answers each question with yes. */
export async function typeLine(host, directory, line) {
  await using session = new TerminalSession(host.inside({
    program: "sh",
    args: ["-c", `${KEY.command}; ${line}`],
    directory,
    environment: { TERM: "xterm", LANG: "C.UTF-8" },
  }));
  let answers = 0;
  const timer = setInterval(() => {
    if (session.raw.split("[y/N]").length - 1 <= answers) return;
    answers++;
    session.type("y\n").catch(() => {});
  }, 100);
  return await session.ended(1_200_000).finally(() => clearInterval(timer));
}

/** Types the steps of a page. A step that shows no output must succeed. */
export async function typeSteps(laptop, directory, steps) {
  for (const { type, name, content, command, output = [] } of steps) {
    if (type === "file") await laptop.run({ program: "tee", args: [name], directory }, content);
    if (type !== "command") continue;
    const line = command.startsWith("await-text") ? AWAIT_FAILURE : command;
    const { code, screen } = await typeLine(laptop, directory, line);
    const shown = toWords(withoutWaits(screen.trimEnd().split("\n")));
    const isRight = output.length === 0 ? code === 0 : isOutput(shown, toWords(output));
    assertEquals(isRight, true, `$ ${line}\n${screen}`);
  }
}

/** Boots `laptop`, `web-1`, `web-2`, `db-1` and further bare servers, and types the quick start. */
export async function bootQuickStart(further = []) {
  await using starting = new AsyncDisposableStack();
  const hosts = starting.use(await bootSshHosts(["laptop", "web-1", "web-2", "db-1", ...further]));
  const [laptop, ...servers] = hosts.all;
  await Promise.all(servers.map((host) => host.sh(DELIVERED)));
  await laptop.sh(`${PROJECT}scripts/install-ssh.sh laptop`);
  const steps = QUICK_START.filter(({ command }) => !command.startsWith("gcheck ui"));
  await typeSteps(laptop, PROJECT, steps);
  starting.move();
  return hosts;
}
