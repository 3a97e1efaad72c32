/**
 * A scratch file in memory, and small tar archives.
 * @module
 */
import { concat } from "@std/bytes";
import type { ScratchFile } from "../../../lib/base/platform/url_files.ts";

/** A file that begins with these bytes. */
export function memoryScratch(start: Uint8Array = new Uint8Array()): ScratchFile {
  let bytes = start;
  return {
    get sizeBytes() {
      return bytes.length;
    },
    readAt(offset, buffer) {
      const part = bytes.subarray(offset, offset + buffer.length);
      buffer.set(part);
      return buffer.subarray(0, part.length);
    },
    append: (more) => {
      bytes = concat([bytes, more]);
    },
  };
}

/**
 * A ustar archive. An entry is a file `NAME` whose content is its name, a folder `NAME/`, a link
 * `NAME -> TARGET`, a hard link `NAME => TARGET`, or a pipe `NAME|`.
 */
export function makeTar(entries: readonly string[], mode = 0o644): Uint8Array {
  const encode = (text: string) => new TextEncoder().encode(text);
  const blocks = entries.flatMap((entry) => {
    const [, name, kind, target = ""] = /^(.*?)( [-=]> |\|$|\/$|$)(.*)$/s.exec(entry)!;
    const flag = { "": "0", " => ": "1", " -> ": "2", "/": "5", "|": "6" }[kind!]!;
    const body = encode(flag === "0" ? name! : "");
    const [head, data] = [new Uint8Array(512), new Uint8Array(body.length > 0 ? 512 : 0)];
    const octal = (value: number, width: number) => value.toString(8).padStart(width, "0");
    const fields = { 0: name!, 100: octal(mode, 7), 124: octal(body.length, 11), 156: flag };
    const all = { ...fields, 148: " ".repeat(8), 157: target, 257: "ustar\x0000" };
    for (const [offset, text] of Object.entries(all)) head.set(encode(text), Number(offset));
    head.set(encode(`${octal(head.reduce((sum, byte) => sum + byte), 6)}\0`), 148);
    data.set(body);
    return [head, data];
  });
  return concat([...blocks, new Uint8Array(1024)]);
}
