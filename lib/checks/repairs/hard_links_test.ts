import { assertEquals } from "@std/assert";
import { fileStatusOf } from "../../base/deno/host/file_status.ts";
import { planEdit } from "./edited_file.ts";
import { planFile } from "./whole_file.ts";

Deno.test("the plan of a write says if the file has other hard links", () => {
  const content = Uint8Array.of(1);
  const notes = [
    "",
    " (1 other hard link keeps the old file)",
    " (2 other hard links keep the old file)",
  ];
  for (const [others, note] of notes.entries()) {
    const file = fileStatusOf({ mode: 0o100_644, size: 0, nlink: others + 1 });
    const [write] = planFile({ path: "/a" }, { file, content, difference: {}, other: {} });
    const seen = { file, bytes: "", otherAccounts: {} };
    const [edit] = planEdit({ path: "/a", create: false }, seen, {
      content,
      count: 1,
      unit: "line",
    });
    assertEquals([write.words, write.report], [`write /a${note}`, `changed: content${note}`]);
    assertEquals(edit.words, `edit 1 line of /a${note}`);
  }
});
