import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { shortenOutput } from "../../model/long_output.ts";
import { encodeUtf8, utf8Length } from "../../base/utf8.ts";
import { OutputCapture } from "./output_capture.ts";

function captured(stdout, stderr = "") {
  const capture = new OutputCapture();
  for (const [stream, data] of Object.entries({ stdout, stderr })) {
    const bytes = typeof data === "string" ? encodeUtf8(data) : data;
    for (let at = 0; at < bytes.length; at += 7_001) {
      capture.write(bytes.subarray(at, at + 7_001), stream);
    }
  }
  return capture.output();
}

Deno.test("text of any length keeps its two ends, and each byte is kept or counted", () => {
  for (const outLength of [1, 11_000, 22_000, 50_000, 400_000]) {
    for (const errLength of [1, 11_000, 400_000]) {
      const [stdout, stderr] = [`<${"€".repeat(outLength)}`, `${"ä".repeat(errLength)}>`];
      const whole = `${stdout}\n${stderr}`;
      const output = captured(stdout, stderr);
      for (const { text, end = "", droppedBytes, binary } of [output, shortenOutput(output, 99)]) {
        assert(whole.startsWith(text) && whole.endsWith(end) && (text + end).endsWith(">"));
        assertEquals(
          [utf8Length(text + end) + droppedBytes, binary],
          [utf8Length(whole), undefined],
        );
      }
    }
  }
});

Deno.test("the digest differs by a line end, by the stream, and by an invalid byte", () => {
  assertEquals(captured("a\n").digest, captured("a\n").digest);
  assertNotEquals(captured("a\n").digest, captured("a").digest);
  assertNotEquals(captured("a").digest, captured("", "a").digest);
  assertNotEquals(captured(Uint8Array.of(0xfe)).digest, captured(Uint8Array.of(0xff)).digest);
});

Deno.test("binary output of up to 64 KiB is whole, although its text is longer", () => {
  const bytes = new Uint8Array(64 * 1024).fill(0xff);
  assertEquals(captured(bytes).binary, { bytes, droppedBytes: 0 });
});
