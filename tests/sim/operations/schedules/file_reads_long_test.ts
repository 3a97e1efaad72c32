/** A repair reads its file once, and still notices every edit. */
import { assertEquals, assertMatch } from "@std/assert";
import { fileInMemory } from "../../../../lib/base/deno/host/file_stream.ts";
import { encodeUtf8 } from "../../../../lib/base/utf8.ts";
import { DaemonWorld } from "../../simulator/daemons.ts";

/** More than a member repairs at once, so most of them wait, and then look again. */
const PATHS = Array.from({ length: 40 }, (_, index) => `/srv/${index}`);
const file = Object.fromEntries(PATHS.map((path, index) => [
  `f${index}`,
  { type: "file_equals", path, content: "new\n", mode: "0644", repair: true, recheck: "1ms" },
]));

/** Returns the paths that the machine opens, and a function that edits a file in place. */
function watchFiles({ machine }) {
  const opened: string[] = [];
  const openFile = machine.openFile.bind(machine);
  machine.folders.wallMs = () => 1_000;
  for (const path of PATHS) machine.folders.put(path, "old\n");
  machine.openFile = (path, call) => {
    if (!PATHS.includes(path)) return openFile(path, call);
    opened.push(path);
    return Promise.resolve(fileInMemory(machine.folders.entries.get(path).bytes));
  };
  const edit = (path: string, text: string) => {
    const entry = machine.folders.entries.get(path);
    Object.assign(entry, { bytes: encodeUtf8(text), modifiedMs: entry.modifiedMs + 1 });
  };
  return { opened, edit };
}

Deno.test("each file of a role is read once, and its old text is recorded", async () => {
  using world = await DaemonWorld.of(1);
  const [daemon] = world.daemons;
  const { opened } = watchFiles(daemon);
  assertEquals((await daemon.gcheck("check c.json", { file })).status, 0);
  assertEquals(opened.toSorted(), PATHS.toSorted());
  assertMatch((await daemon.gcheck("history -diff")).stdout, /\| -old\n.*\| \+new\n/);
});

Deno.test("an edit of the same size while the repair waits is recorded", async () => {
  using world = await DaemonWorld.of(1);
  const [daemon] = world.daemons;
  const { edit } = watchFiles(daemon);
  daemon.machine.afterOrder = () => {
    if (daemon.machine.folders.text("/srv/39") === "old\n") edit("/srv/39", "fix\n");
  };
  assertEquals((await daemon.gcheck("check c.json", { file })).status, 0);
  assertMatch((await daemon.gcheck("history -diff")).stdout, /\| -fix\n/);
});

Deno.test("an edit of the same size just after the write fails the check", async () => {
  using world = await DaemonWorld.of(1);
  const [daemon] = world.daemons;
  const { edit } = watchFiles(daemon);
  daemon.machine.afterOrder = () => edit("/srv/0", "bad\n");
  const { status, stdout } = await daemon.gcheck("check c.json", { file: { f0: file.f0 } });
  assertEquals(status, 1);
  assertMatch(stdout, /content differs/);
});
