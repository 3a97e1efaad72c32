/** The content of a private copy is stored by its origin and its targets, and by nobody else. */
import { assert, assertEquals } from "@std/assert";
// The command loads these after its first request, while virtual time would pass.
import "../../../../lib/cli/commands/batches/copy_template.ts";
import "../../../../lib/checks/templates/render.ts";
import { encodeUtf8 } from "../../../../lib/base/utf8.ts";
import { DaemonWorld, type WorldDaemon } from "../../simulator/daemons.ts";

const TEXT = "DB_ROOT=Zq8vK2mW9xLp4TnB\n";
const KEY = `-----BEGIN PRIVATE KEY-----\n${"A".repeat(64)}\n`;
const PATH = "/srv/db.env";

function copy(origin: WorldDaemon, flags: string, { text = TEXT, mode = 0o644 } = {}) {
  const readInput = () => Promise.resolve({ bytes: encodeUtf8(text), mode });
  return origin.gcheck(`copy -nodes n1 ${flags} db.env ${PATH}`.replace("  ", " "), {
    context: { readInput },
  });
}

/** Whether its state has the text: plain, or in base64 at any offset, as inside a template. */
function stores(member: WorldDaemon, text: string): boolean {
  const forms = [0, 1, 2].map((offset) => btoa(text.slice(offset, offset + 18)));
  const state = member.dumpState();
  return [text.slice(0, 18), ...forms].some((form) => state.includes(form));
}

function readCopy({ machine }: WorldDaemon): string {
  return new TextDecoder().decode(machine.folders.entries.get(PATH)?.bytes);
}

for (
  const [name, flags, source, isPrivate] of [
    ["a public file", "", {}, false],
    ["a private file that is made public", "-mode 644", { mode: 0o600 }, false],
    ["a private file", "", { mode: 0o640 }, true],
    ["a file with a private -mode", "-mode 0600", {}, true],
    ["a private template", "-template -mode 600", {}, true],
    ["a private key of any mode", "", { text: KEY }, true],
  ] as const
) {
  Deno.test(`a member outside the target ${isPrivate ? "does not store" : "stores"} ${name}`, async () => {
    using world = await DaemonWorld.of(3);
    const [n0, n1, n2] = world.daemons;
    const { text = TEXT } = source;
    const { status, stdout, stderr } = await copy(n0, flags, source);
    assertEquals([status, stderr, readCopy(n1)], [0, "", text], stdout);
    await world.pass(60_000);
    assertEquals(stores(n2, text), !isPrivate);
  });
}

Deno.test("a target that was down gets a private copy after a restart of the origin, which then deletes it", async () => {
  using world = await DaemonWorld.of(2);
  const [n0, n1] = world.daemons;
  n1.kill();
  await copy(n0, "-mode 600 -expires 10m -no-wait");
  await world.pass(5_000);
  await n0.start();
  assert(stores(n0, TEXT));
  await n1.start();
  await world.pass(90_000);
  assertEquals(readCopy(n1), TEXT);
  await world.pass(11 * 60_000);
  assertEquals(n0.stored("batch_inputs").records, 0);
});
