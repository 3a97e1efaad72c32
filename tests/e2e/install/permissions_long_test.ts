/** Withholds Deno's permissions from both programs: the result is correct, or one line names the flag. */
import { assertEquals, assertMatch, assertNotMatch, assertStringIncludes } from "@std/assert";
import { freePort } from "../../support/free_port.ts";
import { runCommand, TestProcess } from "../../support/process.ts";
import { PROJECT } from "../../support/programs.ts";
import { inTemporaryFolder } from "../../support/temporary_folder.ts";

const ALL = ["net", "read", "write", "run", "env", "sys", "ffi"];
const WAIT = { timeoutMs: 120_000 };

function withhold(names: string[], args: string, environment = {}) {
  const flags = ALL.filter((name) => !names.includes(name)).map((name) => `--allow-${name}`);
  return {
    program: Deno.execPath(),
    args: ["run", "-q", ...flags, ...args.split(" ")],
    directory: PROJECT,
    environment,
  };
}

async function assertNamesFlag(line: ReturnType<typeof withhold>, name: string): Promise<string> {
  const { code, stderr } = await runCommand(line, WAIT);
  assertMatch(stderr, new RegExp(`^(.* warn .*\\n)*g\\w+: .*grant --allow-${name}.*\\n$`));
  assertEquals(code, 2);
  return stderr;
}

for (const name of ALL) {
  Deno.test(`without ${name}, a check is correct or names the flag`, () =>
    inTemporaryFolder(async (folder) => {
      const file = `${folder}/checks.json`;
      await Deno.writeTextFile(
        file,
        JSON.stringify({
          text: { type: "file_contains", path: "/etc/passwd", check: "root" },
          process: { type: "process_running", path: Deno.execPath() },
          file: { type: "file_exists", path: `${folder}/made`, action: `touch ${folder}/made` },
        }),
      );
      const server = `127.0.0.1:${freePort()}`;
      const start =
        `main.ts -config none -bind 127.0.0.1:${freePort()} -cli-bind ${server} -state-dir ${folder}/state`;
      const check = withhold([name], `cli.ts -server ${server} -file ${file} check`);
      const isNeeded = ["net", "read", "write"].includes(name);
      if (isNeeded) await assertNamesFlag(withhold([name], start), name);
      if (name === "net" || name === "read") return void await assertNamesFlag(check, name);

      await using daemon = new TestProcess(withhold(isNeeded ? [] : [name], start));
      await daemon.stderr.wait((text) => text.includes("is up"), { what: "its start", ...WAIT });
      const { code, stdout, stderr } = await runCommand(check, WAIT);
      assertNotMatch(stdout + stderr, /internal error/);
      assertStringIncludes(
        stdout,
        name === "run" ? "--allow-run" : "2 passed, 1 repaired",
        stdout + stderr,
      );
      assertEquals(code === 0, name !== "run");
    }));
}

Deno.test("a setting in the environment is never dropped", async () => {
  const start = "main.ts -config none -state-dir none -bind 127.0.0.1:1 -check-config";
  const setting = { GOSSIPCHECK_NO_ACTIONS: "true" };
  const { stdout } = await runCommand(withhold(["env"], start, setting), WAIT);
  assertStringIncludes(stdout, "GOSSIPCHECK_NO_ACTIONS");
  await assertNamesFlag(withhold(["env", "run"], start, setting), "env");
  await assertNamesFlag(withhold(["env"], `--deny-env ${start}`, setting), "env");
});

const hasUserNamespaces = await runCommand({
  program: "unshare",
  args: ["--map-user=1000", "true"],
})
  .then(({ code }) => code === 0, () => false);

Deno.test(
  `without write, only a trial on loopback gives up its state${
    hasUserNamespaces ? "" : " (skipped: needs unshare)"
  }`,
  { ignore: !hasUserNamespaces },
  () =>
    inTemporaryFolder(async (folder) => {
      const start = (flags: string) => {
        const line = withhold(["write"], `main.ts -config none -check-config ${flags}`, {
          XDG_STATE_HOME: folder,
        });
        return {
          ...line,
          program: "unshare",
          args: ["--map-user=1000", line.program, ...line.args],
        };
      };
      const assertExits = async (flags: string) =>
        assertStringIncludes(await assertNamesFlag(start(flags), "write"), "-state-dir none");
      const trial = "-bind 127.0.0.1:2000";
      const { code, stderr } = await runCommand(start(trial), WAIT);
      assertMatch(stderr, /remembers nothing.*no audit log/);
      assertEquals(code, 0);
      await assertExits("-bind :2000");
      await assertExits(`${trial} -cli-bind :2001`);
      await assertExits(`${trial} -keyring-file ${folder}/key`);
      await Deno.mkdir(`${folder}/gossipcheck/one`, { recursive: true });
      await assertExits(trial);
      assertMatch((await runCommand(start(trial), WAIT)).stderr, /state of an earlier daemon/);
      assertEquals((await runCommand(start(`${trial} -state-dir none`), WAIT)).code, 0);
    }),
);
