/** Published values of MurmurHash3_x86_32, and of another implementation where none are published. */
import { assertEquals } from "@std/assert";
import { murmur3 } from "./hashes.ts";

function wordsOf(bytes: Uint8Array<ArrayBuffer>): Uint32Array {
  return new Uint32Array(bytes.buffer);
}

const text = (value: string) => new TextEncoder().encode(value);

Deno.test("the hash is that of other implementations", () => {
  const cases: readonly (readonly [Uint8Array<ArrayBuffer>, number, number])[] = [
    [new Uint8Array(0), 0, 0],
    [new Uint8Array(0), 1, 0x514e28b7],
    [new Uint8Array(0), 0xffffffff, 0x81f16f39],
    [new Uint8Array(4).fill(0xff), 0, 0x76293b50],
    [new Uint8Array(4), 0, 0x2362f9de],
    [text("test"), 0, 0xba6bd213],
    [text("test"), 0x9747b28c, 0x704b81dc],
    [text("The quick brown "), 0, 0x9bf5473d],
    [text("The quick brown "), 0x9747b28c, 0x6d284847],
    [new Uint8Array(16), 0, 0x8134cdf8],
    [Uint8Array.from({ length: 16 }, (_, index) => 240 + index), 0xffffffff, 0xe5a83844],
  ];
  for (const [bytes, seed, expected] of cases) {
    assertEquals(
      murmur3(wordsOf(bytes), 0, bytes.length / 4, seed),
      expected,
      `${bytes} with seed ${seed}`,
    );
  }
});

Deno.test("only the words that are meant are hashed", () => {
  const words = wordsOf(text("....test...."));
  assertEquals(murmur3(words, 1, 1, 0), 0xba6bd213);
});
