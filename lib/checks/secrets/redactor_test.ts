import { assertEquals, assertMatch } from "@std/assert";
import { concat } from "@std/bytes";
import { quote, quoteWord } from "../../base/quote.ts";
import { redact, Redacted, RedactedStream } from "./redactor.ts";

const VALUE = `it's "é" 50% \\n a&b\nsecond line`;
const VALUES = [new Redacted(VALUE, "[x]", 4)];

Deno.test("a value is found in each of its spellings", () => {
  const escaped = VALUE.replaceAll("&", "&amp;").replaceAll('"', "&quot;");
  for (
    const [text, expected] of [
      [`a${VALUE}b${VALUE}`, "a[x]b[x]"],
      [JSON.stringify(quoteWord(VALUE)), `"'[x]'"`],
      [encodeURIComponent(VALUE), "[x]"],
      [new URLSearchParams({ a: VALUE }).toString(), "a=[x]"],
      [escaped.toUpperCase().replaceAll("AMP", "amp").replaceAll("QUOT", "quot"), "[x]"],
      [quote(".".repeat(70) + VALUE), `"${".".repeat(70)}[x]…"`],
      [String.raw`b'it\'s "\xc3\xa9" 50% \\n a&b\nsecond line'`, "b'[x]'"],
      [JSON.stringify(String.raw`it's \x22\xC3\xA9\x22 50% \x5Cn a&b`), '"[x]"'],
      [String.raw`it's "\303\251" 50% \\n a&b, it's "\xe9" 50% \\n a&b`, "[x], [x]"],
      ['it\'s "\ufffd" 50% \\n a&b', "[x]"],
      ["a second line b", "a [x] b"],
      ["it's another text: it's", "it's another text: it's"],
    ]
  ) assertEquals(redact(text!, VALUES), expected);
  assertEquals(redact("it's%20%2", VALUES, { isCut: true }), "[x]");
});

Deno.test("a stream is redacted wherever it is split, and holds back only what may be a value", () => {
  const bytes = new TextEncoder().encode(`it ${VALUE}${encodeURIComponent(VALUE)}.\n`);
  for (let size = 1; size <= bytes.length; size++) {
    const chunks: Uint8Array[] = [];
    const stream = new RedactedStream(VALUES, (chunk) => chunks.push(chunk));
    for (let at = 0; at < bytes.length; at += size) stream.write(bytes.subarray(at, at + size));
    assertEquals(new TextDecoder().decode(concat(chunks)), "it [x][x].\n", `size ${size}`);
  }
});

Deno.test("a stream that repeats a value without end is not held back", () => {
  let passed = "";
  const write = (chunk: Uint8Array) => {
    passed += new TextDecoder().decode(chunk);
  };
  const stream = new RedactedStream([new Redacted("aaaaaa", "[x]", 4)], write);
  for (let count = 0; count < 100; count++) stream.write(new TextEncoder().encode("aaa"));
  assertEquals(passed, "[x]");
});

/** What a stream of `value` has passed on after each chunk, joined by `|`. */
function streamed(value: string, chunks: Iterable<string>): string {
  let passed = "";
  const write = (chunk: Uint8Array) => {
    passed += new TextDecoder().decode(chunk);
  };
  const stream = new RedactedStream([new Redacted(value, "[x]", 8)], write);
  for (const chunk of chunks) {
    stream.write(new TextEncoder().encode(chunk));
    passed += "|";
  }
  return passed;
}

Deno.test("a value is found in base64 wherever its lines are wrapped", () => {
  for (const value of ["hunter2-x", "0123456789abcdef".repeat(4)]) {
    for (const [width, end] of [[76, "\n"], [64, "\r\n"], [76, " "], [60, "\\n"]]) {
      for (let before = 36; before < 57; before++) {
        const text = btoa("\0".repeat(before) + value)
          .replace(new RegExp(`.{${width}}`, "g"), `$&${end}`) + ".";
        const redacted = redact(text, [new Redacted(value, "[x]", 8)]);
        assertMatch(redacted.replaceAll(end, ""), /^A+.?\[x\].?=*\.$/);
        if (before % 7 === 0) assertEquals(streamed(value, text).replaceAll("|", ""), redacted);
      }
    }
  }
});

Deno.test("a stream does not hold back an ordinary line that ends as the base64 begins", () => {
  assertEquals(streamed("hunter2-x", ["step a\n", "step b\n"]), "step a\n|step b\n|");
});

Deno.test("a value that overlaps itself leaves no part behind", () => {
  assertEquals(
    redact("<ab-secret-ab-secret-ab>", [new Redacted("ab-secret-ab", "[x]", 4)]),
    "<[x]>",
  );
});
