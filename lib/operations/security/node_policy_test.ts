import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import { CHECK_TYPES } from "../../checks/registry.ts";
import { UsageError } from "../../base/errors.ts";
import {
  needsProcesses,
  networkActionsRefusal,
  nodePolicy,
  type PolicyFlags,
} from "./node_policy.ts";

const KNOWN = [
  { name: "file_exists", runs: { program: "own", onlyFor: "newest" } },
  { name: "file_contains", runs: { program: "none" } },
  { name: "process_running", runs: { program: "own" } },
];

function policy(flags: Partial<PolicyFlags>, text = "fix a\n") {
  const readRulesFile = (path: string) => {
    if (path === "absent") throw new UsageError("absent is not there");
    return text;
  };
  return nodePolicy({ noActions: false, ...flags }, { readRulesFile, knownTypes: KNOWN });
}

Deno.test("flags that are not given restrict nothing", () => {
  assertEquals(policy({}).refusal("reboot"), undefined);
  assertEquals(policy({}).checkTypeAllowed("any"), true);
});

Deno.test("each flag restricts what it names, and says so", () => {
  assertMatch(policy({ noActions: true }).refusal("fix a") ?? "", /\(-no-actions\)/);
  const some = policy({ allowActionsFile: "file" });
  assertEquals(some.refusal("fix a"), undefined);
  assertMatch(some.refusal("fix b") ?? "", /-allow-actions/);
  const types = policy({ checkTypes: ["file_exists"] });
  assertEquals(types.checkTypeAllowed("file_exists"), true);
  assertEquals(types.checkTypeAllowed("file_contains"), false);
});

Deno.test("a flag that cannot be followed stops the node with its name", () => {
  assertThrows(
    () => policy({ checkTypes: ["file_exists", "process_runing"] }),
    UsageError,
    'flag -checks: unknown check type "process_runing": the nearest known one is process_running',
  );
  const cases: [string, string, string][] = [
    ["absent", "", "flag -allow-actions: absent is not there"],
    ["file", "a\0b", "flag -allow-actions: file line 1"],
  ];
  for (const [allowActionsFile, text, expected] of cases) {
    assertThrows(() => policy({ allowActionsFile }, text), UsageError, expected);
  }
});

Deno.test("processes are needed by actions and by some check types alone", () => {
  const needs = (flags: PolicyFlags) => needsProcesses(flags, KNOWN);
  assertEquals(needs({ noActions: false, checkTypes: ["file_exists"] }), true);
  assertEquals(needs({ noActions: true }), true);
  assertEquals(needs({ noActions: true, checkTypes: ["process_running"] }), true);
  const checkTypes = ["file_exists", "file_contains"];
  assertEquals(needs({ noActions: true, checkTypes }), false);
  assertEquals(needs({}), true, "actions run unless a flag forbids them");
});

Deno.test("with -no-actions, only these check types let a daemon give up starting processes", () => {
  const names = CHECK_TYPES.map(({ name }) => name)
    .filter((name) => !needsProcesses({ noActions: true, checkTypes: [name] }, CHECK_TYPES));
  assertEquals(
    names.join(" "),
    "file_exists file_contains file_equals file_lines directory_equals json yaml toml " +
      "port http tls cert_file dns clock matching invalid",
  );
});

Deno.test("the network may run actions over a key, on loopback, or where the operator insists", () => {
  const refusal = (host: string, flags = {}) => networkActionsRefusal(flags, { host, port: 3505 });
  assertMatch(refusal("192.0.2.1") ?? "", /^this node listens at 192\.0\.2\.1:3505 without/);
  for (const host of ["0.0.0.0", "::", "10.0.0.1", "2001:db8::1"]) {
    assertEquals(refusal(host) === undefined, false);
  }
  for (const host of ["127.0.0.1", "127.8.8.8", "::1"]) assertEquals(refusal(host), undefined);
  assertEquals(refusal("192.0.2.1", { keyringFile: "f" }), undefined);
  assertEquals(refusal("192.0.2.1", { insecure: true }), undefined);
});
