/** Goss files on the real programs. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { runCommand } from "../support/process.ts";
import { commandOf, elsewhere } from "../support/programs.ts";
import { inTemporaryFolder } from "../support/temporary_folder.ts";

Deno.test("the templates of a Goss file see the variables and the environment of gcheck", () =>
  inTemporaryFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/vars.yaml`, "users: [root]\nname: web\n");
    const input = `
user:
{{- range .Vars.users}}
  {{.}}: {exists: true}
{{- end}}
file: {"/{{.Env.STAGE}}/{{.Vars.name}}": {exists: true}}
`;
    const args = ["-output=jsonl", "-file=-", `-vars=${folder}/vars.yaml`, "-var=name=app"];
    const line = commandOf("gcheck", [...args, "local-check"]);
    const environment = { ...line.environment, STAGE: "live" };
    const { stdout, stderr } = await runCommand({ ...line, environment }, { input });
    const found = stdout.trim().split("\n").map((text) => JSON.parse(text));
    assertEquals(
      [stderr, ...found.map(({ check, reason }) => [check, reason])],
      ["", ["user root", undefined], ["file /live/app", "/live/app does not exist"]],
    );
  }));

/** Runs `local-check` in a folder; returns its exit code, its results and its stderr. */
async function localCheck(input, args, { directory = "/", ...variables } = {}) {
  const line = commandOf("gcheck", ["-output=jsonl", "-file=-", ...args, "local-check"]);
  const environment = { ...line.environment, ...variables };
  const ended = await runCommand({ ...elsewhere(line, directory), environment }, { input });
  return { ...ended, results: ended.stdout.trim().split("\n").map((text) => JSON.parse(text)) };
}

Deno.test("local-check runs a Goss file in the caller's environment and directory", () =>
  inTemporaryFolder(async (directory) => {
    Deno.writeTextFileSync(`${directory}/stage`, "live\n");
    const input = `
command:
  environment:
    exec: echo "$STAGE $LD_STAGE"
    exit-status: 0
    stdout: ['{{readFile "stage"}} linked']
    meta: {id: [1.1], server: true}
file:
  stage: {exists: true}
  ~: {exists: true}
  ~root/no-such-file: {exists: {or: [true, false]}, mode: "0600"}
  ~no-such-user/a: {exists: false}
  /: {exists: true, contents: ["/(/"]}
{{if not .Vars.typed}}user: {root: {exists: true}}{{end}}
{{if not .Vars.text}}group: {root: {exists: true}}{{end}}
`;
    const args = ['-vars-inline={"typed": false}', "-var=text=false"];
    const variables = { directory, STAGE: "live", LD_STAGE: "linked" };
    const { code, results, stderr } = await localCheck(input, args, variables);
    assertEquals(results.map(({ check, status }) => `${check}: ${status}`), [
      "command environment: pass",
      "file stage: pass",
      "file ~: pass",
      "file ~root/no-such-file: pass",
      "file ~no-such-user/a: error",
      "file /: error",
      "user root: pass",
    ]);
    assertEquals([code, results[0].meta], [1, { id: [1.1], server: true }]);
    assertStringIncludes(stderr, "warning: -var text=false is a string");
  }));

Deno.test("commands of a check file get HOME and LANG of the caller, and no other", async () => {
  const input = `a: {type: command, command: 'echo "$HOME $LANG $STAGE."', stdout: /h C .}`;
  const { results } = await localCheck(input, [], { HOME: "/h", LANG: "C", STAGE: "live" });
  assertEquals([results[0].status, results[0].reason], ["pass", undefined]);
});

Deno.test("-retry-timeout runs the checks again, and prints the last attempt", () =>
  inTemporaryFolder(async (directory) => {
    const input = "command: {'echo >>runs; test $(wc -l <runs) = 3': {exit-status: 0}}";
    const third = await localCheck(input, ["-retry-timeout=1h", "-sleep=1ms"], { directory });
    assertEquals([third.code, third.results.map(({ status }) => status)], [0, ["pass"]]);
    assertEquals(third.stderr.match(/retrying in 1ms/g)?.length, 2);
    const never = await localCheck(input, ["-retry-timeout=1m", "-sleep=1h"], { directory });
    assertEquals([never.code, never.results.map(({ status }) => status)], [1, ["fail"]]);
    assertStringIncludes(never.stderr, "did not pass; -retry-timeout 1m is over");
  }));
