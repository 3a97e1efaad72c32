import { gzipSync } from "node:zlib";
import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { concat } from "@std/bytes";
import { makeTar, memoryScratch } from "../../../../tests/support/fakes/memory_scratch.ts";
import { decodeList } from "../../../model/artifact.ts";
import { SourceListing } from "../source_listing.ts";
import { expandSparseFile } from "./sparse_files.ts";
import { unpackArchive } from "./unpack.ts";

const unpack = (bytes: Uint8Array, maxBytes?: number) =>
  unpackArchive(memoryScratch(bytes), memoryScratch(), { maxBytes });

/** A line for each entry that a member would get. */
async function listFolder(archive: Uint8Array, pattern: string, exclude: string[] = []) {
  const reader = (await unpack(archive)).select(pattern, "directory");
  const { list } = new SourceListing(reader, "/", { maxBytes: Infinity, remedy: "", exclude });
  return Array.from(
    decodeList(list),
    (entry) => `/${entry.path} ${entry.type === "symlink" ? entry.target : entry.mode.toString(8)}`,
  );
}

async function readFile(archive: Uint8Array, pattern: string): Promise<string> {
  using file = (await unpack(archive)).select(pattern, "file").open("/");
  return new TextDecoder().decode(file.readAt(0, new Uint8Array(100)));
}

const TOOL = makeTar(["./t-1/lib/tool", "t-1/bin/tool -> ../lib/tool", "t-1/same => t-1/lib/tool"]);

Deno.test("extract names one file, also through a link", async () => {
  for (const pattern of ["*/lib/tool", "./t-1/bin/tool", "*/same", "**/tool", "/t-[0-9]/s?me"]) {
    assertEquals(await readFile(TOOL, pattern), "./t-1/lib/tool", pattern);
  }
});

Deno.test("a pattern that names no single entry of the wanted type says what there is", async () => {
  const archive = makeTar(["a/tool", "b/tool", "b/gone -> nothing", "b/pipe|"]);
  for (
    const [pattern, message] of [
      ["tool", 'matches nothing; the archive has "a/tool", "b/tool"'],
      ["*/tool", 'matches several files: "a/tool", "b/tool"'],
      ["a", "is a folder: name a file in it"],
      ["b/gone", "a link to nothing in the archive"],
      ["b/pipe", "a device or a pipe"],
    ] as const
  ) await assertRejects(() => readFile(archive, pattern), Error, message);
  await assertRejects(() => listFolder(archive, "*"), Error, 'several folders: "a", "b"');
});

Deno.test("a folder has the folders that the archive leaves out, and no dangerous mode", async () => {
  const archive = makeTar(["top/a/b", "top/c/", "top/link -> a/b", "top/later -> c/x"], 0o7777);
  assertEquals(await listFolder(archive, "*"), [
    ...["/ 755", "/a 755", "/a/b 755", "/c 755", "/later c/x", "/link a/b"],
  ]);
});

Deno.test("a sparse file gets its holes, but only by a valid map", () => {
  const expand = (map: string, size: number) => {
    const encode = (text: string) => new TextEncoder().encode(text);
    const body = memoryScratch(encode(`${map.padEnd(512, "\0")}abc`));
    return new TextDecoder().decode(concat([...expandSparseFile(body, { bodyOffset: 0, size })]));
  };
  assertEquals(expand("2\n1\n2\n4\n1\n", 7), "\0ab\0c\0\0");
  for (const map of ["", "2\n0\n3\n", "1\n0\n2\n", "1\n0\n4\n", "1\n5\n3\n", "2\n1\n2\n2\n1\n"]) {
    assertThrows(() => expand(map, 7), Error, "map of a sparse file");
  }
});

Deno.test("no name and no link leads out", async () => {
  const link = "is outside the folder";
  for (
    const [entries, message] of [
      [["top/../../x"], "points outside the archive"],
      [["/etc/x"], "points outside the archive"],
      [["top/x => /etc/shadow"], "points outside the archive"],
      [["top/x => etc/shadow"], "which is not in the archive"],
      [["top/a -> /etc", "top/a/x"], "which is not a folder"],
      [["top/a/x", "top/a -> /etc"], "both as a folder and as something else"],
      [["top/a -> /etc"], link],
      [["other", "top/a -> ../other"], link],
      [["top/a -> ../top/b", "top/b"], link],
      [["top/here -> .", "top/a -> here/.."], link],
      [["top/a -> missing/../b"], link],
      [["top/a -> b", "top/b -> a"], link],
      [["top/in/a -> ../b", "top/a => top/in/a"], link],
    ] as const
  ) await assertRejects(() => listFolder(makeTar(entries), "top"), Error, message, `${entries}`);
  assertEquals(await listFolder(makeTar(["top/a -> /etc", "top/p|"]), "top", ["a", "p"]), [
    "/ 755",
  ]);
});

Deno.test("the unpacked size is bounded", async () => {
  const archive = gzipSync(makeTar(["12345", "67890"]));
  await unpack(archive, 10);
  await assertRejects(() => unpack(archive, 9), Error, "its files are over 9B long when unpacked");
});

Deno.test("gzip may have several members, and padding", async () => {
  const parts = [gzipSync(TOOL.subarray(0, 700)), gzipSync(TOOL.subarray(700)), new Uint8Array(99)];
  assertEquals(await readFile(concat(parts), "*/same"), "./t-1/lib/tool");
});

Deno.test("another format is named, and a damaged archive gives nothing", async () => {
  const text = new TextEncoder().encode("text\n".repeat(200));
  for (
    const [bytes, message] of [
      [Uint8Array.fromHex("425a6839"), "compressed with bzip2; expected tar, zip, gzip, xz or"],
      [Uint8Array.fromHex("fd377a585a000004"), "it is a damaged archive"],
      [Uint8Array.fromHex("28b52ffd"), "it is a damaged archive"],
      [gzipSync(TOOL.subarray(0, 520)), "it is a damaged archive"],
      [text, "it is not an archive"],
      [TOOL.subarray(0, 520), "it is a damaged archive"],
      [Uint8Array.fromHex("504b0304"), "it is a damaged archive"],
    ] as const
  ) await assertRejects(() => unpack(bytes), Error, message);
});

Deno.test("a pattern for a folder must not match files beside it", async () => {
  const flat = makeTar(["README", "tool", "docs/a"]);
  await assertRejects(() => listFolder(flat, "*"), Error, 'also "README", "tool"; write "." for');
  assertEquals(await listFolder(flat, "d*"), ["/ 755", "/a 644"]);
  assertEquals(await listFolder(makeTar(["t-1/a", "t -> t-1"]), "*"), ["/ 755", "/a 644"]);
});

Deno.test("only a compressed tar archive may lack the mark of its end", async () => {
  const whole = makeTar(["a/", "a/b", "a/zeros"]);
  whole.fill(0, 2048, 2560);
  await unpack(whole);
  for (const end of [512, 1536, 2560]) {
    const cut = whole.subarray(0, end);
    await assertRejects(() => unpack(cut), Error, "it is a damaged archive");
    await unpack(gzipSync(cut));
  }
});

const PROGRAM = "#!/bin/sh\necho tool\n";
/** `PROGRAM` as the real tools write it. */
const COMPRESSED = {
  gzip: gzipSync(PROGRAM),
  xz: Uint8Array.fromBase64(
    "/Td6WFoAAATm1rRGAgAhARYAAAB0L+WjAQATIyEvYmluL3NoCmVjaG8gdG9vbAoA+jJoXFc9JfYAASwU+AptAx+2830BAAAAAARZWg==",
  ),
  zstd: Uint8Array.fromBase64("KLUv/QRYoQAAIyEvYmluL3NoCmVjaG8gdG9vbAqHZo4I"),
};

Deno.test("one compressed file is unpacked whole, within the bound, and is not a folder", async () => {
  for (const [name, bytes] of Object.entries(COMPRESSED)) {
    for (const pattern of ["*", ".", "file"]) assertEquals(await readFile(bytes, pattern), PROGRAM);
    assertEquals(await readFile(concat([bytes, bytes]), "*"), PROGRAM + PROGRAM, name);
    await assertRejects(() => unpack(bytes, 19), Error, "over 19B long when unpacked");
    await assertRejects(
      () => listFolder(bytes, "."),
      Error,
      "a single compressed file, not an archive",
    );
    for (let end = 8; end < bytes.length; end++) {
      await assertRejects(() => unpack(bytes.subarray(0, end)), Error, "damaged", `${name} ${end}`);
    }
  }
});

Deno.test("what macOS adds to an archive does not count as a match", async () => {
  const archive = makeTar(["._t-1", "t-1/a", "__MACOSX/t-1/._a"]);
  assertEquals(await listFolder(archive, "*"), ["/ 755", "/a 644"]);
});

Deno.test("a tar.xz of GNU tar is unpacked, although its reader stops before the padding", async () => {
  const archive = Uint8Array.fromBase64(
    "/Td6WFoAAATm1rRGAgAhARYAAAB0L+Wj4Cf/AGldADob7NgA3P0Uib2CFMk7LM1O1mZKFS9HXe4nBE62pmtoAwMt1SxguNx3y5rtb2yx34ySSTgxWMe1wSWJsjkSsDrBiLzMPxW+rLm6jIrkDL0Skoc5TPyybentbSkN7sU0x5jTk8hg6bIAAAAAAACtmUS7/AQUVgABhQGAUAAAjeCtMbHEZ/sCAAAAAARZWg==",
  );
  for (const _ of [1, 2]) assertEquals(await readFile(archive, "tool"), "hi\n");
});
