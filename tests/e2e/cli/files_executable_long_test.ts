/**
 * What `gcheck` reads and writes: check files from pipes, output to pipes of every kind, and paths
 * that no program expands.
 * @module
 */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { withCluster } from "../../support/cluster.ts";
import { gcheck, quoted } from "../../support/fakes/fake_daemon.ts";
import { commandOf, elsewhere } from "../../support/programs.ts";
import {
  type CommandLine,
  type CommandResult,
  runCommand,
  TestProcess,
} from "../../support/process.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

const FILE = '{"hosts": {"type": "file_exists", "path": "/etc/hosts"}}';

/** Runs a command line of a shell that has process substitution. */
function bash(script: string): Promise<CommandResult> {
  const { directory } = gcheck();
  return runCommand({
    program: "bash",
    args: ["-c", script],
    ...(directory === undefined ? {} : { directory }),
  });
}

Deno.test("a check file comes from stdin under all its names, from a FIFO and from a process", () =>
  inTemporaryFolder(async (folder) => {
    const file = `${folder}/checks.json`;
    const fifo = `${folder}/fifo`;
    Deno.writeTextFileSync(file, FILE);
    await runCommand({ program: "mkfifo", args: [fifo] });
    const validate = (path: string) => quoted(gcheck("validate", "-output=json", "-file", path));
    const sources: Record<string, string> = {
      "-": `cat '${file}' | ${validate("-")}`,
      "/dev/stdin": `cat '${file}' | ${validate("/dev/stdin")}`,
      "/dev/stdin of a file": `${validate("/dev/stdin")} < '${file}'`,
      "/dev/fd/0": `cat '${file}' | ${validate("/dev/fd/0")}`,
      "/proc/self/fd/0": `cat '${file}' | ${validate("/proc/self/fd/0")}`,
      "a FIFO": `cat '${file}' > '${fifo}' & ${validate(fifo)}`,
      "a slow pipe": `(sleep 0.3; cat '${file}') | ${validate("/dev/stdin")}`,
      "a process": `${quoted(gcheck("validate", "-output=json", "-file"))} <(cat '${file}')`,
    };
    for (const [source, script] of Object.entries(sources)) {
      const { code, stdout, stderr } = await bash(script);
      assertEquals([code, stderr], [0, ""], source);
      assertEquals(JSON.parse(stdout).checks, ["hosts"], source);
    }
    const both = await runCommand(gcheck("check", "-file=-", "-sign=/dev/stdin"), { input: FILE });
    assertMatch(
      both.stderr,
      /^gcheck: flags -file and -sign both read stdin: give one of them a file/,
    );
    assertEquals(both.code, 2);
  }));

Deno.test("check files of every format are read, each by its library", () =>
  inTemporaryFolder(async (folder) => {
    const files = {
      "checks.jsonc": `// A comment.\n${FILE}`,
      "checks.yaml": "hosts: {type: file_exists, path: &hosts /etc/hosts}\n",
      "checks.toml": '[hosts]\ntype = "file_exists"\npath = "/etc/hosts"\n',
      "goss.yaml": "file:\n  /etc/hosts:\n    exists: true\n",
    };
    for (const [name, text] of Object.entries(files)) {
      const path = `${folder}/${name}`;
      Deno.writeTextFileSync(path, text);
      const { code, stdout, stderr } = await runCommand(gcheck(`-file=${path}`, "local-check"));
      assertEquals([code, stderr], [0, ""], name);
      assertMatch(stdout, /^PASS {2}1 passed/m, name);
    }
  }));

Deno.test("the first Control-C ends the wait for a check file", () =>
  inTemporaryFolder(async (folder) => {
    const fifo = `${folder}/fifo`;
    await runCommand({ program: "mkfifo", args: [fifo] });
    const ends = async (args: readonly string[], begun: () => Promise<unknown>) => {
      await using process = new TestProcess(gcheck(...args));
      await begun();
      assertEquals((await process.stop("SIGINT")).code, 130, args.join(" "));
    };
    for (const command of ["check", "local-check", "validate"]) {
      // The open waits until gcheck has opened the other end.
      let writer: Deno.FsFile | undefined;
      await ends(
        [command, "-file", fifo],
        async () => {
          writer = await Deno.open(fifo, { write: true });
        },
      );
      writer?.close();
    }
    const pause = () => new Promise((resolve) => setTimeout(resolve, 1_000));
    await ends(["check", "-file", fifo], pause);
    await ends(["check", "-file", "-"], pause);
  }));

/** Runs a command with a full non-blocking pipe as its stdout, and reads it after a second. */
const LATE_READER = `
  use Fcntl;
  pipe(my $reader, my $writer) or die;
  fcntl($writer, F_SETFL, O_WRONLY | O_NONBLOCK) or die;
  fcntl($writer, 1031, 4096) or die; # F_SETPIPE_SZ
  syswrite($writer, "x"); # With it, the end of a write of 4096 bytes does not fit.
  my $pid = fork();
  if ($pid == 0) { open(STDOUT, ">&", $writer); close($reader); exec(@ARGV) or die; }
  close($writer);
  sleep(1);
  getc($reader);
  print while <$reader>;
  waitpid($pid, 0);
  exit($? >> 8);
`;

function readLate(line: CommandLine): Promise<CommandResult> {
  return runCommand({
    ...line,
    program: "perl",
    args: ["-e", LATE_READER, line.program, ...line.args],
  });
}

Deno.test("output to a non-blocking pipe that is read late is whole", async () => {
  const programs = [gcheck("help"), commandOf("gossipcheckd", ["-help"])];
  for (const line of programs) {
    const whole = await runCommand(line);
    const late = await readLate(line);
    assertEquals([late.code, late.stdout.length], [0, whole.stdout.length]);
    assertEquals(late.stdout, whole.stdout);
  }
});

Deno.test("a closed pipe ends both programs quietly, and a full disk is one line", async () => {
  for (const line of [gcheck("help"), commandOf("gossipcheckd", ["-help"])]) {
    const closed = await bash(`{ sleep 0.3; ${quoted(line)}; echo $? >&2; } | true`);
    assertEquals(closed.stderr, "141\n");
    const full = await bash(`${quoted(line)} > /dev/full`);
    assertMatch(
      full.stderr,
      /^\w+: cannot write to stdout: No space left on device; the output is truncated\n$/,
    );
    assertEquals(full.code, 1);
  }
  const nobody = await bash(`${quoted(gcheck("help"))} 2>&- >&-`);
  assertEquals([nobody.code, nobody.stderr], [0, ""]);
  const asking = quoted(gcheck("results", "-server=127.0.0.1:1"));
  const script = `exec 3>&1; { sleep 0.3; ${asking} 2>&1 > /dev/null; echo $? >&3; } | true`;
  const messages = await bash(script);
  assertEquals(messages.stdout, "4\n", "a closed stderr changed the exit status");
});

/** Paths that a shell would expand, with a part of the message. */
const UNEXPANDED: readonly [string, string][] = [
  ["~/x", "~ (a home directory)"],
  ["~root/x", "~ (a home directory)"],
  ["$HOME/x", "$HOME (a variable)"],
  ["/home/${USER}/x", "${USER} (a variable)"],
  ["%h/x", "%h (a specifier)"],
  ["/etc/*.conf", "* (a pattern)"],
  ["/etc/{a,b}", "{a,b} (alternatives)"],
  ["$(pwd)/x", "$(pwd) (a command)"],
];

Deno.test("a path that is not expanded is refused in a check file, and no repair runs", () =>
  withCluster({ size: 1 }, async (cluster) => {
    const action = `touch '${cluster.path("ran")}'`;
    const fields: Record<string, (path: string) => Record<string, string>> = {
      file_exists: (path) => ({ path }),
      file_contains: (path) => ({ path, check: "x" }),
      process_running: (path) => ({ path }),
    };
    const relative: [string, string] = ["x/y", "is a relative path"];
    for (const [type, fieldsOf] of Object.entries(fields)) {
      const wrong = type === "process_running" ? UNEXPANDED : [...UNEXPANDED, relative];
      const checks = wrong.map(([path], index) => [index, { type, action, ...fieldsOf(path) }]);
      const file = cluster.writeChecks("wrong.json", Object.fromEntries(checks));
      const { code, stdout, stderr } = await cluster.origin.gcheck([`-file=${file}`, "check"]);
      assertEquals([code, stdout, stderr.split("\n").length], [2, "", wrong.length + 1], stderr);
      for (const [, message] of wrong) assertStringIncludes(stderr, message);
    }
    assertEquals((await cluster.origin.gcheck(["results"])).stdout, "no batches\n");

    const odd = cluster.path("a*b[1] $HOME");
    Deno.writeTextFileSync(odd, "text");
    const path = odd.replace(/[*[$]/g, "\\$&");
    const file = cluster.writeChecks("odd.json", {
      there: { type: "file_exists", path, action },
      holds: { type: "file_contains", path, check: "text", action },
    });
    assertEquals((await cluster.check(file)).code, 0);
  }));

Deno.test("a path that is not expanded is refused in every flag and variable, and makes nothing", () =>
  inTemporaryFolder(async (folder) => {
    const flags: [CommandLine, string][] = [
      ...UNEXPANDED.slice(1, 3).flatMap(([path]): [CommandLine, string][] => [
        [gcheck("validate", `-file=${path}`), "flag -file"],
        [gcheck("keygen", `-out=${path}`), "flag -out"],
        [gcheck("results", `-token-file=${path}`), "flag -token-file"],
        [{ ...gcheck("results"), environment: { GOSSIPCHECK_TOKEN: path } }, "GOSSIPCHECK_TOKEN"],
      ]),
      ...["state-dir", "keyring-file", "token-file", "trusted-keys", "allow-actions"].map((
        flag,
      ): [CommandLine, string] => [commandOf("gossipcheckd", [`-${flag}=~/x`]), `flag -${flag}`]),
    ];
    for (const [line, where] of flags) {
      const { code, stdout, stderr } = await runCommand(elsewhere(line, folder));
      assertMatch(stderr, / is not expanded; write the path in full, or a backslash before /);
      assertStringIncludes(stderr, `: ${where}: bad path "`);
      assertEquals([code, stdout, stderr.split("\n").length], [2, "", 2], stderr);
    }
    assertEquals([...Deno.readDirSync(folder)], []);
  }));

Deno.test("validate refuses a broken resource of a Goss file, also after convert", async () => {
  const goss = (more = "") => `echo 'file: {/: {exists: true, mode: rw${more}}}'`;
  const [validate, convert] = ["validate", "convert"].map((name) =>
    quoted(gcheck(name, "-file=-"))
  );
  const broken = await bash(`${goss()} | ${validate}`);
  assertMatch(broken.stdout, /line 1, column \d+: check "file \/", field "mode"/);
  const converted = await bash(`${goss()} | ${convert} | ${validate}`);
  assertStringIncludes(converted.stdout, "is always an error");
  const skipped = await bash(`${goss(", skip: true")} | ${validate}`);
  assertEquals([broken.code, converted.code, skipped.code], [2, 2, 0]);
});
