import { assertEquals } from "@std/assert";
import { concat } from "@std/bytes";
import { join } from "@std/path";
import { inTemporaryFolder } from "../../tests/support/temporary_folder.ts";
import { embedFiles, readEmbeddedFiles } from "./embedded_files.ts";

const RUNTIME = new Uint8Array(101).fill(1);
/** Three bytes and the trailer, as `deno compile` of 2.6.8 writes it. */
const PAYLOAD = Uint8Array.fromHex("020202" + "1e500000" + "a7020000" + "1300000000000000");
const FILES = new Map([["a.js", Uint8Array.of(3, 4, 5)], ["a.cache", Uint8Array.of(6)]]);
const EXECUTABLE = Uint8Array.of(...RUNTIME, ...PAYLOAD);

function readFrom(executable: Uint8Array, suffix = "") {
  return inTemporaryFolder(async (folder) => {
    const path = join(folder, "program");
    await Deno.writeFile(path, executable);
    return readEmbeddedFiles(path + suffix, ["a.cache", "a.js"]);
  });
}

Deno.test("embedded files are read by name, also after an upgrade; runtime and payload stay", async () => {
  const embedded = concat(embedFiles(EXECUTABLE, FILES)!);
  assertEquals(embedded.slice(0, RUNTIME.length), RUNTIME);
  assertEquals(embedded.slice(-PAYLOAD.length), PAYLOAD);
  for (const suffix of ["", " (deleted)"]) {
    assertEquals(await readFrom(embedded, suffix), [...FILES.values()].reverse());
  }
});

Deno.test("an executable of another format gets no files, and none are found where none were put", async () => {
  assertEquals(embedFiles(RUNTIME, FILES), undefined);
  assertEquals([await readFrom(RUNTIME), await readFrom(EXECUTABLE)], [[], []]);
});
