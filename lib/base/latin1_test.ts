import { Buffer } from "node:buffer";
import { assertEquals } from "@std/assert";
import { decodeLatin1 } from "./latin1.ts";

Deno.test("Latin-1 keeps every byte, at any length and offset", () => {
  const all = Uint8Array.from({ length: 300_000 }, (_, at) => at + (at >> 8));
  for (const length of [0, 1, 512, 8191, 8192, 8193, 299_997]) {
    const bytes = all.subarray(3, 3 + length);
    assertEquals(decodeLatin1(bytes), Buffer.from(bytes).toString("latin1"));
    const ascii = bytes.map((byte) => byte & 0x7f);
    assertEquals(decodeLatin1(ascii), Buffer.from(ascii).toString("latin1"));
  }
});
