import { assert, assertEquals } from "@std/assert";
import { COMMANDS } from "../definitions/groups.ts";
import { candidatesOf } from "./candidates.ts";
import { quoteForBash, splitLine } from "./shell_line.ts";

/** The words for a line; the daemon's only name is the kind that was asked for, and its flags. */
async function offered(line: string): Promise<string[] | string> {
  const found = await candidatesOf(
    splitLine(line).words,
    (kind, connection) => Promise.resolve([{ word: [kind, ...connection].join(" ") }]),
  );
  return typeof found === "string" ? found : found.map(({ word }) => word);
}

Deno.test("completion offers each command, and of the flags those that it takes", async () => {
  assertEquals(await offered("gcheck "), Object.keys(COMMANDS));
  for (const command of Object.keys(COMMANDS)) {
    const flags = [...Object.keys(COMMANDS[command].flags), "help"];
    assertEquals(await offered(`gcheck ${command} -`), flags.map((name) => `-${name}`));
  }
  assert(!(await offered("gcheck check -strict -")).includes("-strict"));
  assert((await offered("gcheck check -file a -")).includes("-file"));
});

Deno.test("completion offers what may follow the earlier words", async () => {
  const cases: Record<string, string[] | string> = {
    "gcheck tags ": ["set", "unset"],
    "gcheck tags unset a ": ["tag keys"],
    "gcheck forget a ": ["absent members"],
    "gcheck token revoke ": ["tokens"],
    "gcheck status ": ["schedules and checks"],
    "gcheck ls -n": ["-nodes"],
    "gcheck copy a ": [],
    "gcheck -cluster ": ["clusters"],
    "gcheck schedule list ": [],
    "gcheck -v -nodes results ca": ["cancel"],
    "A=b gcheck --expires=": ["--expires=never"],
    "gcheck -cluster prod -timeout 1h -output=json results ": ["batches -cluster=prod"],
    "gcheck -nodes members,": [],
    "gcheck check -sign ": "files",
    "gcheck keygen -sign -ou": ["-out", "-output"],
    "gcheck run ls -": [],
    "gcheck constructor -constructor=": [],
    "/usr/bin/gossipcheckd -state-dir ": "directories",
  };
  for (const [line, expected] of Object.entries(cases)) {
    assertEquals(await offered(line), expected, line);
  }
});

Deno.test("a quoted text is read back as it was, after any open quote", () => {
  const text = "a b$(c)`d`!'\"\\*?~#&;<>(){}[]é";
  for (const quote of ["", "'", '"'] as const) {
    assertEquals(splitLine(`x ${quote}${quoteForBash(text, quote)}`).words, ["x", text]);
  }
});
