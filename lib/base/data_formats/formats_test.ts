import { assertEquals } from "@std/assert";
import { formatOfText } from "./formats.ts";

Deno.test("the format of a text is that of its first line that is neither empty nor a comment", () => {
  const lines = {
    json: ["{", '{"a": {}}', "// a comment", "/* a comment */", "[", "[]", '["a", "b"]', ""],
    toml: ["[a]", "[a.b-c] # a comment", '["a, b"]', "a = 1", '"a b" = {}'],
    yaml: ["a:", "---", "a: b=c", '"a = b":', "/etc/hosts:"],
  };
  for (const start of ["", "\n", "# a comment\n\n"]) {
    for (const [format, some] of Object.entries(lines)) {
      for (const line of some) assertEquals(formatOfText(start + line), format, start + line);
    }
  }
});
