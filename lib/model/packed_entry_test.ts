import { assertEquals, assertThrows } from "@std/assert";
import { WireError } from "../base/errors.ts";
import { decode } from "../base/npm/msgpack_decode.ts";
import { Encoder } from "../base/npm/msgpack_encode.ts";
import { decodeList, encodeListEntries } from "./artifact.ts";
import { readPackedEntry } from "./packed_entry.ts";

const TOP = { type: "directory", path: "", mode: 0o755 };
const FILE = {
  type: "file",
  path: "page",
  mode: 0o644,
  size: 200,
  digests: ["ab".repeat(32)],
  pack: { chunk: "cd".repeat(32), offset: 70_000 },
};

Deno.test("the short way reads what MessagePack reads, or nothing", () => {
  for (const entry of [FILE, { ...FILE, path: "p".repeat(40), size: 7 }]) {
    const bytes = encodeListEntries([entry]).subarray(4);
    assertEquals(readPackedEntry(bytes), entry);
    assertEquals(readPackedEntry(Uint8Array.of(...bytes, 0)), undefined);
    for (const at of bytes.keys()) {
      assertEquals(readPackedEntry(bytes.subarray(0, at)), undefined);
      for (const byte of [0, 0x7f, 0x80, 0xa1, 0xc0, 0xcb, 0xcc, 0xcd, 0xcf, 0xd9]) {
        const changed = bytes.with(at, byte);
        const read = readPackedEntry(changed);
        if (read === undefined) continue;
        const [type, path, mode, size, [digest], [chunk, offset]] = decode(changed);
        const pack = { chunk: chunk.toHex(), offset };
        assertEquals(read, { type, path, mode, size, digests: [digest.toHex()], pack });
      }
    }
  }
});

Deno.test("the short way writes what MessagePack writes, so a folder keeps its digest", () => {
  const [digest, chunk] = [FILE.digests[0], FILE.pack.chunk].map((hex) => Uint8Array.fromHex(hex));
  for (const path of ["café", ...[1, 31, 32, 255, 256].map((length) => "p".repeat(length))]) {
    for (const size of [1, 127, 128, 255, 256, 65_535, 65_536, 262_143]) {
      const entry = { ...FILE, path, size, pack: { ...FILE.pack, offset: size - 1 } };
      const row = ["file", path, FILE.mode, size, [digest], [chunk, size - 1]];
      assertEquals(encodeListEntries([entry]).subarray(4), new Encoder().encode(row));
    }
  }
});

Deno.test("the entry of a small file has the bounds of any other", () => {
  const read = (entry: object) => [...decodeList(encodeListEntries([TOP, { ...FILE, ...entry }]))];
  for (const path of ["page", "café", "p".repeat(300)]) {
    assertEquals(read({ path }), [TOP, { ...FILE, path }]);
  }
  const outside = { pack: { ...FILE.pack, offset: 262_100 } };
  for (const entry of [{ path: ".." }, { path: "a\0" }, { mode: 0o4755 }, { size: 0 }, outside]) {
    assertThrows(() => read(entry), WireError);
  }
});
