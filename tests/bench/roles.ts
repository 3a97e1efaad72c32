/**
 * A role of 20 things that already hold, on 10 hosts, beside `ansible-playbook` with open connections.
 * Both run as dry runs, since the hosts share the accounts of this machine.
 * @module
 */
import { assertEquals } from "@std/assert";
import { join } from "@std/path";
import { pause } from "../support/faults/soak_batches.ts";
import { missingForNetwork } from "../support/hosts/namespaces.ts";
import { hasPrograms } from "../support/hosts/service_servers.ts";
import { type CommandLine, eventually, mustRun } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";
import { REST_MS } from "./bursts.ts";
import { type Figure, median, type Section } from "./figure.ts";
import { ansibleTool, startSshd } from "./peer_tools.ts";
import { startSite } from "./peers.ts";

const HOSTS = 10;
/** Users and groups of every Debian. */
const NAMES = ["root", "daemon", "bin", "sys", "games"];
/** Runs of `gcheck` before the playbook, which takes most of a minute, and after it. */
const ROUNDS = 5;
const TIMEOUT_MS = 900_000;

/** The section `roles`. */
export const ROLES: Section = {
  name: "roles",
  missing: async () =>
    hasPrograms("ansible-playbook", "sshd", "ssh")
      ? await missingForNetwork()
      : "ansible-playbook, sshd and ssh",
  measure,
};

async function measure(tell: (figure: Figure) => void): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const { site, server } = await startSite(stack, HOSTS);
  await startSshd(site);
  const things = NAMES.flatMap((name) => makeThings(name, join(site.folder, name)));
  const [role, play] = [join(site.folder, "role.json"), join(site.folder, "play.yaml")];
  const checks = things.map(({ check }, index) => [`thing ${index}`, { ...check, repair: true }]);
  Deno.writeTextFileSync(role, JSON.stringify(Object.fromEntries(checks)));
  const tasks = things.map(({ task }) => task);
  Deno.writeTextFileSync(play, JSON.stringify([{ hosts: "all", gather_facts: false, tasks }]));

  const time = async (line: CommandLine, answer: RegExp, count: number) => {
    await pause(REST_MS);
    const startedAtMs = performance.now();
    const output = await mustRun(site.inside(line), { timeoutMs: TIMEOUT_MS });
    assertEquals(output.match(answer)?.length, count, output);
    return performance.now() - startedAtMs;
  };
  const gcheck = commandOf("gcheck", [server, "-dry-run", "-output=jsonl", "check", role]);
  const playbook = ansibleTool(site, "ansible-playbook", ["--check", play]);
  const unchanged = new RegExp(`ok=${things.length} +changed=0`, "g");
  // Opens the connections.
  await eventually(
    () => time(ansibleTool(site, "ansible", ["all", "-m", "ping"]), /pong/g, HOSTS),
    {
      timeoutMs: TIMEOUT_MS,
    },
  );
  const ours: number[] = [];
  const timeOurs = async () => {
    for (let round = 0; round < ROUNDS; round++) {
      ours.push(await time(gcheck, /"check":.*"status":"pass"/g, HOSTS * things.length));
    }
  };
  await timeOurs();
  const theirs = await time(playbook, unchanged, HOSTS);
  await timeOurs();
  const what = `a role of ${things.length} things that hold, ${HOSTS} hosts`;
  const floor = { what: "ansible-playbook", value: theirs };
  tell({ what, value: median(ours), unit: "ms", floor });
  tell({
    what: "ansible-playbook takes",
    value: floor.value / median(ours),
    unit: "×",
    note: "as long",
  });
}

/** Makes a folder and a file. Returns these, a user and a group, each as a check and as a task. */
function makeThings(name: string, path: string): { check: object; task: object }[] {
  const [file, content] = [`${path}.conf`, "x\n"];
  Deno.mkdirSync(path, { mode: 0o700 });
  Deno.writeTextFileSync(file, content, { mode: 0o600 });
  return [
    { check: { type: "user", name }, task: { user: { name } } },
    { check: { type: "group", name }, task: { group: { name } } },
    {
      check: { type: "file_exists", path, filetype: "directory", mode: "0700" },
      task: { file: { path, state: "directory", mode: "0700" } },
    },
    {
      check: { type: "file_equals", path: file, content, mode: "0600" },
      task: { copy: { dest: file, content, mode: "0600" } },
    },
  ];
}
