import { assertEquals } from "@std/assert";
import { keepNewFileModes } from "./release_marks.ts";

Deno.test("only a schedule that was sent before 0.14.0 creates a readable file with a secret", () => {
  const check = {
    name: "a",
    type: "file_lines",
    fields: { create: true, secret: true },
    actionTimeoutMs: 0,
  };
  const marks = [undefined, ...["0.13.0", "0.14.0"].map((release) => ({ release, older: [] }))];
  const found = marks.map((mark) => keepNewFileModes([check], mark)[0]!.createsReadable);
  assertEquals(found, [true, true, undefined]);
});
