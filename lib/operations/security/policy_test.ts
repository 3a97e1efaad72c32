import { assertEquals, assertThrows } from "@std/assert";
import { UsageError } from "../../base/errors.ts";
import { parseAllowedCommands, Policy } from "./policy.ts";

Deno.test("a policy allows what no flag restricts", () => {
  const policy = new Policy({});
  assertEquals(policy.refusal("reboot"), undefined);
  assertEquals(policy.checkTypeAllowed("file_exists"), true);
});

Deno.test("a policy compares commands whole", () => {
  const allowedActions = parseAllowedCommands(
    "# fix\n\nservice nginx restart\r\n touch a\nb \t\nc\\ \n  \n",
    {
      source: "f",
    },
  );
  const policy = new Policy({ allowedActions });
  const cases: [string, boolean][] = [
    ["service nginx restart", true],
    [" touch a", true],
    ["touch a", false],
    ["service nginx restart ", false],
    ["service nginx restart; reboot", false],
    ["b", true],
    ["c\\", false],
    ["", false],
    ["# fix", false],
  ];
  for (const [command, allowed] of cases) {
    assertEquals(policy.refusal(command) === undefined, allowed, command);
  }
});

Deno.test("no actions wins over allowed ones, and says why", () => {
  const policy = new Policy({ noActionsBecause: "why", allowedActions: new Set(["a"]) });
  assertEquals(policy.refusal("a"), "why");
});

Deno.test("a check may run the commands of its own list, without one those of actions", () => {
  const because = { noActionsBecause: "why" };
  assertEquals(new Policy({}).commandRefusal("a"), undefined);
  assertEquals(new Policy(because).commandRefusal("a"), "why");
  const listed = new Policy({ ...because, allowedCommands: new Set(["a"]) });
  assertEquals(listed.commandRefusal("a"), undefined);
  assertEquals(
    listed.commandRefusal("a b"),
    "the command is not in this node's -allow-commands file",
  );
  assertEquals(new Policy({ allowedActions: new Set(["a"]) }).commandRefusal("a"), undefined);
});

Deno.test("only listed check types are allowed", () => {
  const policy = new Policy({ allowedCheckTypes: new Set(["file_exists"]) });
  assertEquals(policy.checkTypeAllowed("file_exists"), true);
  assertEquals(policy.checkTypeAllowed("process_running"), false);
});

Deno.test("a NUL byte in the file of allowed actions is refused", () => {
  assertThrows(() => parseAllowedCommands("a\nb\0c", { source: "f" }), UsageError, "f line 2");
});

Deno.test("a comment at the end of a line is left out only where the shell would leave it out", () => {
  const cases = {
    "systemctl restart nginx  # for #12": "systemctl restart nginx",
    "grep ' #' \"$HOME/a\"\t# why": "grep ' #' \"$HOME/a\"",
    "rm '/a #b'": undefined,
    "rm /a\\ #b": undefined,
    "rm /a#b": undefined,
    "rm ${a:-/ #b}": undefined,
  };
  for (const [line, command] of Object.entries(cases)) {
    assertEquals(
      [...parseAllowedCommands(line, { source: "f" })],
      command ? [line, command] : [line],
    );
  }
});
