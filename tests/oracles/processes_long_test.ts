/**
 * Compares `process_running` with `pgrep`, `pidof` and `ps` on generated processes. Each difference is a rule
 * in docs/reference/types/process_running.md.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { basename } from "@std/path";
import { hasPrograms, probeHere } from "../support/hosts/service_servers.ts";
import { eventually, mustRun, runCommand, TestProcess } from "../support/process.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";

const TOOLS = ["pgrep", "pidof", "ps", "python3", "perl", "bash", "awk"];
const lacksTools = !hasPrograms(...TOOLS);
const needs = lacksTools ? ` (needs ${TOOLS.join(", ")})` : "";

/** Each program prints a line when it is ready, and waits for its stdin. */
const python = (code: string) =>
  `#!/usr/bin/python3\nimport ctypes, os, sys, threading\n${code}\nprint(flush=True)\nsys.stdin.read()\n`;
const perl = (code: string) => `#!/usr/bin/perl\n$| = 1; ${code}; print "\\n"; <STDIN>;\n`;
const PROGRAMS = {
  binary: undefined,
  sh: "#!/bin/sh\necho; read -r line\n",
  "sh that moves": "#!/bin/sh\ncd /; echo; read -r line\n",
  "bash that moves": "#!/bin/bash\ncd /; echo; read -r line\n",
  awk: '#!/usr/bin/awk -f\nBEGIN { print ""; fflush(); getline }\n',
  python: python(""),
  "python that moves": python("os.chdir('/')"),
  "perl with a title": perl('$0 =~ s{.*/}{}; $0 .= ": idle"'),
  "python without its main thread": "#!/usr/bin/python3\nimport ctypes, sys, threading, time\n" +
    "def work():\n" +
    "  while ') Z' not in open('/proc/self/stat', errors='replace').read(): time.sleep(0.01)\n" +
    "  print(flush=True); sys.stdin.read()\n" +
    "threading.Thread(target=work).start()\nctypes.CDLL(None).pthread_exit(None)\n",
};
/** Each gets eight random letters first. The third is cut inside a letter, and the last after a blank. */
const NAMES = ["", "-a-very-long-name", "-orderüber", "-) S 1 (x"];
const STARTS = ["absolute", "relative", "link", "deleted"];

/** The cases in which the check cannot tell the program by its path. */
function isUnidentified(kind: string, start: string): boolean {
  return kind === "perl with a title" || (kind === "python that moves" && start === "relative");
}

async function check(fields: object): Promise<string> {
  try {
    const { status, reason } = await probeHere({ type: "process_running", ...fields });
    return status === "pass" ? status : `${status}: ${reason}`;
  } catch (error) {
    return `error: ${error.message}`;
  }
}

async function output(program: string, ...args: string[]): Promise<string> {
  return (await runCommand({ program, args, environment: { LC_ALL: "C" } })).stdout.trim();
}

/** Starts a program that is at `path` or, by a link, at `linked`. */
async function start(
  kind: string,
  how: string,
  path: string,
  linked: string,
): Promise<TestProcess> {
  const directory = path.slice(0, path.lastIndexOf("/"));
  const text = PROGRAMS[kind];
  // Another process writes it: a file that this one has open for writing could not be executed.
  const write = text === undefined ? 'cp /bin/bash "$0"' : 'cat >"$0"; chmod +x "$0"';
  await mustRun({ program: "sh", args: ["-c", write, path] }, { input: text ?? "" });
  const called = { relative: `./${basename(path)}`, link: linked }[how] ?? path;
  const rest = text === undefined ? ["-c", "echo; read -r line"] : [];
  const args = ["-c", 'exec "$@"', "sh", called, ...rest];
  const process = new TestProcess({ program: "sh", args, directory });
  await process.stdout.wait(() => true, { what: `the start of ${path}` });
  if (how === "deleted") await Deno.remove(path);
  return process;
}

async function compare(folder: string, kind: string, how: string, suffix: string): Promise<void> {
  const unique = crypto.randomUUID().slice(0, 8);
  const name = unique + suffix;
  const [path, linked] = [`${folder}/real/${name}`, `${folder}/link/${name}`];
  const what = `${kind}, ${how}, ${name}`;
  await using process = await start(kind, how, path, linked);
  const { pid } = process;
  const [byPath, byLink, byName, byText, elsewhere] = await Promise.all([
    { path, exact: true, count: 1 },
    { path: linked, exact: true, absent: true },
    { comm: kind === "perl with a title" ? `${name}: idle` : name, count: 1 },
    { check: unique, count: 1 },
    { path: `${folder}/other/${name}`, exact: true, absent: true },
  ].map(check));

  assertEquals([byName, byText], ["pass", "pass"], what);
  assertEquals(await output("pgrep", `^${unique}`), `${pid}`, what);
  const isHeadless = kind === "python without its main thread";
  // ps shows a zombie, and pgrep -f has only its name.
  assertEquals((await output("ps", "-o", "state=", "-p", `${pid}`)) === "Z", isHeadless, what);
  assertEquals(await output("pgrep", "-f", unique), `${pid}`, what);
  if (kind === "binary" && suffix === "") assertEquals(await output("pidof", name), `${pid}`, what);

  if (isUnidentified(kind, how)) {
    for (const each of [byPath, byLink, elsewhere]) {
      assertStringIncludes(each, `error: cannot tell: pid ${pid} may be`, what);
    }
    return;
  }
  assertEquals(byPath, "pass", what);
  assertStringIncludes(byLink, `fail: pid ${pid} has`, what);
  assertEquals(elsewhere, "pass", what);
}

for (const [index, kind] of Object.keys(PROGRAMS).entries()) {
  Deno.test(`process_running agrees with pgrep, pidof and ps: ${kind}${needs}`, {
    ignore: lacksTools,
  }, () =>
    inTemporaryFolder(async (temporary) => {
      const folder = await Deno.realPath(temporary);
      await Deno.mkdir(`${folder}/real`);
      await Deno.symlink("real", `${folder}/link`);
      for (const [turn, how] of STARTS.entries()) {
        await compare(folder, kind, how, NAMES[(index + turn) % NAMES.length]);
      }
    }));
}

Deno.test(
  `a zombie is absent, although pgrep lists it${needs}`,
  { ignore: lacksTools },
  async () => {
    const name = crypto.randomUUID().slice(0, 8);
    const code = '$| = 1; if (!fork) { $0 = $ENV{NAME}; exit } print "\\n"; <STDIN>; wait';
    const line = { program: "perl", args: ["-e", code], environment: { NAME: name } };
    await using parent = new TestProcess(line);
    await eventually(async () => {
      assertEquals(
        await output("ps", "-o", "state=", "-p", await output("pgrep", "-x", name)),
        "Z",
      );
    });
    assertEquals(await check({ comm: name, absent: true }), "pass");
    await parent.endInput();
    await parent.status;
  },
);
