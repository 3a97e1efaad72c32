import { assert, assertEquals } from "@std/assert";
import { listProcesses } from "./processes.ts";
import { ProcessSelection } from "./process_selection.ts";

Deno.test("the process list has this program as it is", async () => {
  const { processes, ownPid } = await listProcesses();
  const own = processes.find(({ pid }) => pid === Deno.pid);
  assertEquals([ownPid, own?.parentPid, own?.userId], [Deno.pid, Deno.ppid, Deno.uid()]);
  assertEquals([own?.executable, own?.workingDirectory], [Deno.execPath(), Deno.cwd()]);
  assert(own?.arguments.includes("test"));
});

Deno.test("a word selects its processes, their ancestors and their readers, and no others", async () => {
  const [sought, reader, other] = [0, 1, 2].map(() => crypto.randomUUID());
  // The subshells wait for the end of the test's pipe. Only their own arguments have the words.
  const script = `exec 3<&0; cd /
    sh -c 'echo >&2; read -r line <&3' "$SOUGHT" | sh -c 'echo >&2; read -r line' "$READER" &
    sh -c 'echo >&2; read -r line <&3' "$OTHER"; wait`;
  const shell = new Deno.Command("/bin/sh", {
    args: ["-c", script],
    env: { SOUGHT: sought, READER: reader, OTHER: other },
    ...{ stdin: "piped", stdout: "null", stderr: "piped" },
  }).spawn();
  try {
    let started = 0;
    for await (const chunk of shell.stderr) {
      started += chunk.length;
      if (started === 3) break;
    }
    const { processes } = await listProcesses([sought]);
    const find = (word: string) => processes.find((each) => each.arguments.includes(word));
    assertEquals([sought, reader, other].map((word) => find(word)?.parentPid), [
      shell.pid,
      shell.pid,
      undefined,
    ]);
    assertEquals(find(script)?.pid, shell.pid);
    const inGroups = await ProcessSelection.scan([sought], 1);
    assert(inGroups.candidates.includes(find(sought).pid));
  } finally {
    await shell.stdin.close();
    await shell.status;
  }
});
