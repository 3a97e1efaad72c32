/** Which kinds of stdin `gcheck run` refuses. */
import { assertEquals } from "@std/assert";
import { TestCluster } from "../../support/cluster.ts";
import { runCommand } from "../../support/process.ts";
import { commandOf } from "../../support/programs.ts";

/** Shell commands in which `"$@"` is gcheck, with its exit code and the input that is left after it. */
const ROWS = [
  ['{ "$@"; echo $?; cat; } <"$F"', "2 one two"],
  ['"$@" </dev/null; echo $?', "0"],
  ['"$@" <&-; echo $?', "0"],
  [': >"$F.empty"; "$@" <"$F.empty"; echo $?', "0"],
  ['cat "$F" | { "$@"; echo $?; cat; }', "0 one two"],
  ['while read -r word; do "$@"; echo $? $word; done <"$F"', "0 one 0 two"],
  ['printf \'"$@"\\necho $?\\n\' >"$F.sh"; sh -s -- "$@" <"$F.sh"', "0"],
];

Deno.test("run refuses only an unread file on stdin, and reads nothing", async () => {
  await using cluster = new TestCluster();
  const file = cluster.path("input");
  Deno.writeTextFileSync(file, "one\ntwo\n");
  const { clientAddress } = await cluster.add("a");
  const line = commandOf("gcheck", ["-server", clientAddress, "run", "cat"]);
  for (const [script, expected] of ROWS) {
    const args = ["-c", `F='${file}'; ${script}`, "sh", line.program, ...line.args];
    const { stdout, stderr } = await runCommand({ ...line, program: "sh", args });
    assertEquals(stdout.match(/^(\d|one|two).*/gm)?.join(" "), expected, `${script}: ${stderr}`);
  }
});
