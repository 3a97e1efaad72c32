import { assertEquals, assertThrows } from "@std/assert";
import { Buffer } from "node:buffer";
import { UsageError } from "./errors.ts";
import { contentLines, decodeUserFile } from "./text_encoding.ts";

const TEXT = "name: Müller\n\n# 😀 \ufffd\n";
const utf16 = (text: string) => Buffer.from(text, "utf16le");
const utf32 = (text: string) =>
  Buffer.from(Uint32Array.from(text, (each) => each.codePointAt(0)!).buffer);

Deno.test("a user's file is the same with a byte order mark and with CRLF", () => {
  for (const text of [TEXT, TEXT.replaceAll("\n", "\r\n")]) {
    const marked = `\ufeff${text}`;
    const forms = [Buffer.from(text), Buffer.from(marked), utf16(marked), utf16(marked).swap16()];
    for (const bytes of forms) assertEquals(decodeUserFile(bytes, "f"), TEXT);
  }
});

Deno.test("a user's file in another encoding is refused with the line and the remedy", () => {
  const refused = [
    [Buffer.from("a\r\n# Müller\r\nMüller\r\n", "latin1"), 3],
    [Buffer.from("# a\rMüller\r", "latin1"), 1],
    [utf16("# a\nb\n"), 1],
    [utf16("\ufeffa\n\ud800b"), 2],
    [utf32("\ufeffa\n"), 1],
    [utf32("\ufeffa\n").swap32(), 1],
  ] as const;
  for (const [bytes, line] of refused) {
    const message = `f line ${line} is not text in UTF-8; save it as UTF-8`;
    assertThrows(() => decodeUserFile(bytes, "f"), UsageError, message);
  }
});

Deno.test("a comment line of a file of keys may have any bytes", () => {
  const bytes = Buffer.from(" # Müller\r\nkey\r\n", "latin1");
  assertEquals(contentLines(decodeUserFile(bytes, "f")), ["key"]);
});

Deno.test("a comment may follow a value in a list", () => {
  assertEquals(contentLines("# a\n web-1 # rack 3\r\n\t#b\nweb#2\t#\n"), ["web-1", "web#2"]);
});
