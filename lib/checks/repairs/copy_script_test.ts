import { assertEquals, assertNotEquals } from "@std/assert";
import { sha256Of } from "../probes/command_input.ts";
import { findType } from "../registry.ts";
import { nameCopyScript } from "./copy_script.ts";

/** Whether a check is a copy, and the line that a policy sees. */
function identify(script, more = {}) {
  const fields = { command: ["copy", "a", "/a"], script, stdin: "x", ...more };
  const type = findType({ type: "command", fields });
  return [type.repair !== undefined, type.runs.formatCommand(fields)];
}

Deno.test("a copy has the line that earlier releases gave a policy, and allows nothing else", () => {
  for (
    const [kind, digest] of [
      [{}, "7a156e79c36bf33c7c6ccd9bc68ca791627561868dfcc13b28f3c5b2f4cf2eb8"],
      [{ validates: true }, "2a6294c83e68f62ec726334933a4a5c2d10d251b3663462d77e143dd15b9b694"],
      [{ isLarge: true }, "15160a9908aa96c3914dac888d94df39f04f5317498b91d73c39783da6fff553"],
    ]
  ) {
    const line = `script:${digest} stdin:${sha256Of("x")} copy a /a`;
    assertEquals(identify(nameCopyScript(kind)), [true, line]);
    assertNotEquals(identify(nameCopyScript(kind), { user: "www" })[1], line);
  }
  assertEquals(identify(`# copy ${sha256Of("other")}`)[0], false);
});
