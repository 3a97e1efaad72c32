import { assertEquals, assertObjectMatch, assertRejects } from "@std/assert";
import { probeHere, problemOf } from "../../../tests/support/hosts/service_servers.ts";
import { DenoHost } from "../../base/deno/host/host.ts";
import { checkType } from "../registry.ts";
import type { FieldValues } from "../check_type.ts";

Deno.test("command refuses bad values", () => {
  const command = "a";
  const cases: readonly (readonly [FieldValues, string | undefined])[] = [
    [{ command: ["printf", "", "it's"], environment: { A_1: "" } }, undefined],
    [{}, "command is missing; command requires it"],
    [{ command: "" }, "command must not be empty"],
    [{ command: [] }, "command must not be an empty list"],
    [{ command: ["a", 1] }, "command must contain strings, not a number"],
    [{ command: ["a\0b"] }, "command contains a NUL character or half a surrogate pair"],
    [{ command, environment: "A=1" }, "environment must be an object, not a string"],
    [
      { command, environment: { "A B": "1" } },
      'environment has the name "A B"; expected a name such as "LC_ALL"',
    ],
    [{ command, stdin: { base64: "%" } }, "stdin has a base64 that is not valid"],
    [{ command, stdin: 1 }, 'stdin must be a text, or an object such as {"base64": "AAE="}'],
    [{ command, script: "a\0" }, "script contains a NUL character; expected text"],
    [{ command, plugin: 1 }, "plugin must be true or false, not a number"],
    [{ command, directory: 1 }, "directory must be a string, not a number"],
  ];
  for (const [fields, problem] of cases) {
    assertEquals(problemOf({ type: "command", ...fields }), problem);
  }
});

Deno.test("command shows its output on demand", async () => {
  const command = "echo out; echo err >&2";
  assertEquals(await probeHere({ type: "command", command }), { status: "pass" });
  assertObjectMatch(await probeHere({ type: "command", command, output: true }), {
    status: "pass",
    output: { text: "out\nerr", droppedBytes: 0, status: 0 },
  });
});

Deno.test("command compares up to 1 MiB of each output, and may write more", async () => {
  const write = (bytes: number) => `head -c ${bytes} /dev/zero`;
  const some = { not: "" };
  const most = { command: `${write(2 ** 20)}; ${write(2 ** 20)} >&2`, stdout: some, stderr: some };
  assertEquals(await probeHere({ type: "command", ...most }), { status: "pass" });
  for (
    const [name, other, to] of [["stdout", "stderr", ""], ["stderr", "stdout", ">&2"]] as const
  ) {
    const more = { type: "command", command: `${write(2 ** 21)} ${to}` };
    assertEquals(await probeHere({ ...more, [other]: "" }), { status: "pass" });
    const compared = () => probeHere({ ...more, [name]: some });
    await assertRejects(compared, Error, `the command wrote more than 1048576 bytes to ${name}`);
  }
});

Deno.test("command compares the number that it prints, and nothing else", async () => {
  const probe = (command: string, more = {}) =>
    probeHere({ type: "command", command, value: "<60", warn: { value: "<10" }, ...more });
  assertEquals(await probe("echo ' -1.5'"), { status: "pass" });
  assertObjectMatch(await probe("echo 10"), { status: "warning" });
  assertObjectMatch(await probe("echo 6e1"), { reason: '"echo 6e1": value is 60, expected <60' });
  assertObjectMatch(await probe("echo -3", { value: ">-2" }), { status: "fail" });
  assertObjectMatch(await probe("exit 2"), { status: "fail" });
  for (const command of ["true", "echo 5 s", "echo 0x1", "echo NaN", "echo 1; echo 2"]) {
    await assertRejects(() => probe(command), Error, "to stdout; expected one number");
  }
  assertEquals(await probe("echo 11", { secret: true }), {
    status: "warning",
    reason: "the command: value is not as expected",
  });
});

Deno.test("the message of a plugin keeps what is no performance data", async () => {
  const rows = [
    ["DOWN: 09:15|billing|no card | n=1", "DOWN: 09:15|billing|no card", "n=1"],
    ["DOWN: a || b", "DOWN: a || b"],
    ["DOWN|code=5 no card", "DOWN|code=5 no card", "code=5 no card"],
    ["DOWN | 'a b'=1s;2;3 c=U | d=1|", "DOWN", "'a b'=1s;2;3 c=U d=1"],
  ];
  for (const [text, reason, performance] of rows) {
    const context = {
      host: new DenoHost({ environment: {} }),
      signal: new AbortController().signal,
    };
    const found = await checkType("command")!.probe(
      { plugin: true, command: ["echo", text] },
      context,
    );
    assertEquals([found.reason, found.performance], [reason, performance]);
  }
});
