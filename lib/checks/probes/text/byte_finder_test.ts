import { assertEquals } from "@std/assert";
import { SeededRandom } from "../../../../tests/sim/simulator/time.ts";
import { ByteFinder } from "./text_search.ts";

/** Of a long needle only the start decides how far to skip: with this behind them, both texts are long ones. */
const LONG = "-".repeat(300);

/** Whether it is found, in this and with a long needle. */
function found(haystack: string, options: { needle: string; chunkLength: number }): boolean {
  const short = foundIn(haystack, options);
  const needle = options.needle + LONG;
  const long = foundIn(haystack.replaceAll(options.needle, needle), { ...options, needle });
  assertEquals(long, short, `${options.needle} in ${haystack}`);
  return short;
}

function foundIn(haystack: string, options: { needle: string; chunkLength: number }): boolean {
  const encoder = new TextEncoder();
  const bytes = encoder.encode(haystack);
  // Only a long chunk makes a finder use its table of skips.
  const [plain, skipping] = [0, 4_096].map((padding) => {
    const finder = new ByteFinder(encoder.encode(options.needle));
    finder.push(new Uint8Array(padding).fill(0xff));
    for (let start = 0; start < bytes.length; start += options.chunkLength) {
      if (finder.push(bytes.subarray(start, start + options.chunkLength))) return true;
    }
    return false;
  });
  assertEquals(skipping, plain);
  return plain;
}

Deno.test("a needle is found for every split into chunks", () => {
  const cases: readonly (readonly [string, string])[] = [
    ["8.8.8.8", "nameserver 8.8.8.8\n"],
    ["8.8.8.8", "8.8.8.4 8.8.88.8.8.8"],
    ["aab", "aaaaab"],
    ["abab", "abaabab"],
    ["x", "aaax"],
    ["abcabd", "abcabcabd"],
    ["aaa", "aabaaa"],
    ["é", "caf\u00e9"],
    ["needle", "missing"],
    ["aab", "aaaa"],
    ["longer than it", "longer"],
    ["ab", ""],
  ];
  for (const [needle, haystack] of cases) {
    for (let chunkLength = 1; chunkLength <= haystack.length + 1; chunkLength++) {
      const expected = haystack.includes(needle);
      assertEquals(found(haystack, { needle, chunkLength }), expected, `${needle} ${chunkLength}`);
    }
  }
});

Deno.test("the result equals String.includes for every short text of two letters", () => {
  const words = (length: number): string[] =>
    length === 0 ? [""] : words(length - 1).flatMap((word) => [`${word}a`, `${word}b`]);
  for (const needle of [...words(1), ...words(3), ...words(4)]) {
    for (const haystack of words(8)) {
      const expected = haystack.includes(needle);
      assertEquals(found(haystack, { needle, chunkLength: 3 }), expected, `${needle} ${haystack}`);
    }
  }
});

Deno.test("a needle is found for every split of text of any script, and between bytes that are none", () => {
  const encoder = new TextEncoder();
  const texts = ["日本é🙂 é🙂日", "aé\u0000é🙂日é", "\ufeffé🙂日"].map((text) =>
    encoder.encode(text)
  );
  const stray = [[0xff], [0xc3], [0xe6, 0x97], [0x80, 0xf0, 0x9f], [0xed, 0xa0, 0x80], []];
  for (const needle of ["é🙂日", "é", "日", "🙂 é", "本é🙂 é🙂日", "\ufeffé", "\ufffd"]) {
    const wanted = encoder.encode(needle);
    for (const text of texts) {
      for (const bytes of stray.map((other) => Uint8Array.from([...other, ...text, ...other]))) {
        const expected = bytes.some((_, start) =>
          wanted.every((byte, index) => bytes[start + index] === byte)
        );
        for (let length = 1; length <= bytes.length; length++) {
          const finder = new ByteFinder(wanted);
          let isFound = false;
          for (let start = 0; start < bytes.length; start += length) {
            isFound ||= finder.push(bytes.subarray(start, start + length));
          }
          assertEquals(isFound, expected, `${needle} in ${bytes}, ${length} at a time`);
        }
      }
    }
  }
});

Deno.test("no skip passes a needle, whatever its length and its place", () => {
  const random = new SeededRandom(1);
  const word = (length: number) => Array.from({ length }, () => random.pick([..."abcq"])).join("");
  for (const length of [2, 3, 7, 26, 255, 256, 257]) {
    for (let place = 0; place <= 2 * length + 2; place++) {
      const needle = word(length);
      for (const before of [word(place), "-".repeat(place)]) {
        for (const haystack of [before + needle, before + needle.slice(1) + before]) {
          const chunkLength = 1 + random.below(4 * length);
          assertEquals(foundIn(haystack, { needle, chunkLength }), haystack.includes(needle));
        }
      }
    }
  }
});
