import { assertEquals, assertNotEquals } from "@std/assert";
import { sha256Of } from "../probes/command_input.ts";
import { findType } from "../registry.ts";
import { COPY_SCRIPT, VALIDATING_COPY_SCRIPT } from "./copy_script.ts";

/** Whether a check is a copy, and the line that a policy sees. */
function identify(script, more = {}) {
  const fields = { command: ["copy", "a", "/a"], script, stdin: "x", ...more };
  const type = findType({ type: "command", fields });
  return [type.repair !== undefined, type.runs.formatCommand(fields)];
}

Deno.test("the short form of a script is the same copy to a policy, and allows nothing else", () => {
  for (const script of [COPY_SCRIPT, VALIDATING_COPY_SCRIPT]) {
    const short = `# copy ${sha256Of(script)}`;
    assertEquals(identify(short), [true, identify(script)[1]]);
    assertNotEquals(identify(short, { user: "www" })[1], identify(script)[1]);
  }
  assertEquals(identify(`# copy ${sha256Of("other")}`)[0], false);
});
