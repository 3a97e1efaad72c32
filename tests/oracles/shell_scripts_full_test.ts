/** The shell scripts of the product, as ShellCheck judges them, and with bash as `/bin/sh`. */
import { assertEquals, assertGreater } from "@std/assert";
import { missingForHostView } from "../support/hosts/host_view.ts";
import { runCommand } from "../support/process.ts";
import { PROJECT } from "../support/programs.ts";
import { findShellScripts, type FoundScript } from "../support/shell_scripts.ts";

const LONG = { timeoutMs: 900_000 };

/** The rules that object to idioms of these scripts. */
const IGNORED_RULES = {
  1007: "`a= b=` empties two variables",
  1091: "the files of a host are not there to be followed",
  2016: "single quotes protect the formats of other programs",
  2283: "`=` is an argument of echo and tr",
  2317: "functions are called through their names",
  3013: "dash, bash and BusyBox have -ef and -nt",
};

/** The variables that may be unquoted (SC2086): lists of words, and then numbers and fixed words. */
const UNQUOTED = `
  automatic batch brought exclude GOSSIPCHECK_PACKAGES ids installs left level line marks old omitted
  others package_file packages planned purges removals request scope stat holds lifted unholds unlocked
  create cut names parts
  command GOSSIPCHECK_FOLLOW marked native operation pid process signal status
`.trim().split(/\s+/);

/** Findings that are intended: the rules, the line of the script, and the reason. */
const INTENDED: readonly [number[], RegExp, string][] = [
  [[1089], /^needs an upgrade to /, "it is a message"],
  [[2010, 2012, 2013, 2231], /\/proc\/|\/var\/lib\/rpm/, "these names have no blanks"],
  [[2015], /\|\| (continue|\{ rm -rf "\$copies")/, "it handles either failure"],
  [[2030, 2031], /\$exclude\b/, "only the subshell of autoremove adds the kept packages"],
  [[2030, 2031], /removals|purges/, "a subshell tries the resolver without them"],
  [
    [2034, 2154],
    /\$(work|exclude)\b|\b(exclude|scope)=/,
    "`SCOPE` and a query are joined at run time",
  ],
  [[2154], /"\$(preferences|lists)"/, "the output of apt-config sets them"],
  [[2046], /wc -c|\$work\/removable|Names=|select_listed/, "a number, or a list of names"],
  [[2046], /\$\(printf '%s\/(stat|cmdline|exe) '/, "a list of files in /proc"],
  [[2046], /\$\(echo "\$awaited"/, "a list of the names of services"],
  [[2094], /word<word/, "two placeholders"],
  [[2094], /exec 7>"\$file" 8<"\$file"/, "it is read only after it has been written"],
  [[2164], /cd "\$from"/, "an action also runs if the daemon's directory is gone"],
  [[2086], /set -- \$\{1##/, "it splits the fields of /proc/PID/stat"],
  [[2242], /exit gossipcheck-writer/, "a command line that is searched for"],
  [[2254], /in \$pattern\)/, "it is a pattern"],
  [[2320], /"\$GOSSIPCHECK_MARK" \$\?/, "each frame ends with an exit code"],
  [[3045], /ulimit -S -w .* \|\| ulimit -S -x/, "one form is for dash, and one for bash"],
];

/** What ShellCheck finds, apart from the exceptions above. */
async function findProblems(scripts: readonly FoundScript[]): Promise<string[]> {
  const directory = await Deno.makeTempDir();
  try {
    const files = scripts.map((_, index) => String(index));
    for (const file of files) await Deno.writeTextFile(`${directory}/${file}`, scripts[+file].text);
    const flags = ["--norc", "--shell=sh", "--severity=info", "--format=json1"];
    const args = [...flags, `--exclude=${Object.keys(IGNORED_RULES)}`, ...files];
    const { stdout } = await runCommand({ program: "shellcheck", args, directory }, LONG);
    return JSON.parse(stdout).comments.flatMap(({ file, line, column, code, message }) => {
      const { place, text } = scripts[file];
      const source = text.split("\n")[line - 1];
      const variable = /\w+/.exec(source.slice(column))?.[0] ?? "";
      if (code === 2086 && UNQUOTED.includes(variable)) return [];
      if (INTENDED.some(([codes, at]) => codes.includes(code) && at.test(source))) return [];
      return `${place}: SC${code}: ${message} ${source.trim()}`;
    });
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

const hasShellCheck =
  (await runCommand({ program: "sh", args: ["-c", "command -v shellcheck"] })).code === 0;

Deno.test(`ShellCheck accepts the scripts in lib/${hasShellCheck ? "" : " (needs shellcheck)"}`, {
  ignore: !hasShellCheck,
}, async () => {
  const scripts = await findShellScripts();
  assertGreater(scripts.length, 100);
  assertEquals(await findProblems(scripts), []);
  const bad = ["rm -r $1", "[[ -e a ]]", "cd a; rm b"].map((text) => ({ place: "", text }));
  assertEquals((await findProblems(bad)).length, bad.length);
});

/** The quick tests that run scripts in a real shell. `patch_full_test.ts` runs dnf and zypper with bash. */
const SHELL_TESTS = [
  "lib/base/deno/process/shell_test.ts",
  "lib/base/deno/process/detached_long_test.ts",
  "lib/base/deno/host/host_test.ts",
  "lib/base/deno/host/file_metadata_test.ts",
  "lib/base/deno/storage/git_checkout_test.ts",
  "tests/e2e/checks/package_types_long_test.ts",
  "tests/e2e/checks/service_types_long_test.ts",
];

const missing = await missingForHostView();

Deno.test(`the scripts work with bash as /bin/sh${missing ? ` (needs ${missing})` : ""}`, {
  ignore: missing !== undefined,
}, async () => {
  const test = [Deno.execPath(), "test", "--allow-all", "--no-check", ...SHELL_TESTS];
  const { code, stdout, stderr } = await runCommand({
    program: `${PROJECT}tests/with_bash.sh`,
    args: ["/bin/sh", "-c", ': "${BASH_VERSION:?}"; exec "$@"', "sh", ...test],
    directory: PROJECT,
  }, LONG);
  assertEquals(code, 0, stdout.slice(-4000) + stderr);
});
