/**
 * Files of the host as a check sees them. Below /proc and /dev Deno lets only programs with all
 * permissions read, which these tests do not have: a helper of the shell reads there.
 */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { equals } from "@std/bytes";
import { join } from "@std/path";
import { inTemporaryFolder } from "../../../../tests/support/temporary_folder.ts";
import { streamChunks } from "../../../checks/probes/text/file_chunks.ts";
import { HostError } from "../../errors.ts";
import type { OpenFile } from "../../platform/host.ts";
import { DenoHost } from "./host.ts";
import { runHelper } from "./helper.ts";
import { SMALL_FILE_MAX_BYTES } from "./files.ts";

const HOST = new DenoHost({ environment: {} });

/** Reads to the end in chunks of at most `size` bytes. */
async function readAll(file: OpenFile | undefined, size: number): Promise<string> {
  assert(file !== undefined, "there is no such file");
  const buffer = new Uint8Array(size);
  const bytes: number[] = [];
  try {
    while (true) {
      const count = await file.read(buffer);
      if (count === undefined) break;
      bytes.push(...buffer.subarray(0, count));
    }
  } finally {
    file.close();
  }
  return new TextDecoder().decode(Uint8Array.from(bytes));
}

Deno.test("the type of a file, links followed; what does not exist has none", () =>
  inTemporaryFolder(async (folder) => {
    Deno.writeTextFileSync(join(folder, "file"), "x");
    const make = new Deno.Command("/bin/sh", {
      args: ["-c", 'cd "$0" && mkfifo fifo && ln -s file link && ln -s nowhere dangling', folder],
    });
    assertEquals((await make.output()).code, 0);
    const types: readonly (readonly [string, string | undefined])[] = [
      [join(folder, "file"), "file"],
      [join(folder, "link"), "file"],
      [folder, "directory"],
      [join(folder, "fifo"), "pipe"],
      [join(folder, "dangling"), undefined],
      [join(folder, "missing"), undefined],
      [join(folder, "file", "below"), undefined],
      ["/proc/version", "file"],
      ["/proc/self", "directory"],
      ["/dev/full", "character-device"],
      ["/proc/no/such/file", undefined],
      ["/proc/version/below", undefined],
    ];
    for (const [path, type] of types) {
      assertEquals((await HOST.fileStatus(path))?.type, type, path);
    }
  }));

Deno.test("a file is read to its end, whatever the size of the chunks", () =>
  inTemporaryFolder(async (folder) => {
    const path = join(folder, "file");
    Deno.writeTextFileSync(path, "0123456789");
    const version = await readAll(await HOST.openFile("/proc/version"), 4_096);
    assert(version.startsWith("Linux version "), version);
    for (const size of [1, 3, 10, 4_096]) {
      assertEquals(await readAll(await HOST.openFile(path), size), "0123456789");
      assertEquals(await readAll(await HOST.openFile("/proc/version"), size), version);
    }
    assertEquals(await HOST.openFile(join(folder, "missing")), undefined);
    assertEquals(await HOST.openFile("/proc/no/such/file"), undefined);
  }));

Deno.test("the chunks of a file are its content, also of a large one; it can be left at any chunk", () =>
  inTemporaryFolder(async (folder) => {
    const path = join(folder, "file");
    for (const length of [100_000, 9 * 2 ** 20 + 1]) {
      const content = new Uint8Array(length).map((_, index) =>
        index ^ (index >> 8) ^ (index >> 16)
      );
      Deno.writeFileSync(path, content);
      const read = async (chunks: number) => {
        const file = await HOST.openFile(path);
        assert(file !== undefined);
        let bytes = 0;
        for await (const chunk of streamChunks(file, new AbortController())) {
          assert(equals(chunk, content.subarray(bytes, bytes + chunk.length)), `at ${bytes}`);
          bytes += chunk.length;
          if (--chunks === 0) break;
        }
        return bytes;
      };
      assertEquals(await read(Infinity), length);
      assert(await read(1) <= length);
    }
  }));

Deno.test("a guarded file that is closed before its end leaves no process", async () => {
  const file = await HOST.openFile("/proc/kallsyms");
  assert(file !== undefined);
  assertEquals(await file.read(new Uint8Array(10)), 10);
  file.close();
});

Deno.test("what cannot be read is an error that names the path", () =>
  inTemporaryFolder(async (folder) => {
    for (const path of [folder, "/proc/self"]) {
      const error = await assertRejects(() => HOST.openFile(path), HostError);
      assertEquals(error.message, `${path} is a directory; expected a regular file`);
    }
  }));

Deno.test("small files that are read together are each read as they are", () =>
  inTemporaryFolder(async (folder) => {
    const contents: Record<string, Uint8Array> = {
      text: new TextEncoder().encode("a line\n\n"),
      "without a line feed": new TextEncoder().encode("é"),
      "of any bytes\nwith a line feed in its name": Uint8Array.from({ length: 1_000 }, (_, i) => i),
      largest: new Uint8Array(SMALL_FILE_MAX_BYTES).fill(48),
    };
    for (const [name, bytes] of Object.entries(contents)) {
      Deno.writeFileSync(join(folder, name), bytes);
    }
    const names = [...Object.keys(contents), "missing"];
    const read = await Promise.all(names.map((name) => HOST.openFile(join(folder, name))));
    assertEquals(read.map((file) => file?.content), names.map((name) => contents[name]));
  }));

Deno.test("checks that read files of the kernel at the same time each get their text", async () => {
  const names = ["ostype", "none", "ostype"];
  const found = await Promise.all(names.map((name) => HOST.kernelText(`/proc/sys/kernel/${name}`)));
  assertEquals(found, ["Linux\n", undefined, "Linux\n"]);
});

Deno.test("a helper names a program that it lacks", async () => {
  const run = () => runHelper("true", { programs: ["cat", "no-such-cat"], outputLimitBytes: 100 });
  await assertRejects(run, HostError, "no-such-cat is not installed, or not in the PATH");
});
