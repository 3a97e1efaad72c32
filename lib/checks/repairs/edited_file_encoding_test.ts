import { testEdits } from "../../../tests/support/file_edits.ts";

const LATIN_1 = "# \xa9 2001\nname M\xfcller\n";
const UNDECIDED = /has bytes that are not UTF-8 where it may match/;

testEdits("file_lines edits Latin-1 only if the edit does not depend on it", "file_lines", [
  [LATIN_1, { lines: ["# Über"] }, `${LATIN_1}# \xc3\x9cber\n`],
  [LATIN_1, { lines: [{ line: "name x", replaces: "^name M.ller$" }] }, "# \xa9 2001\nname x\n"],
  [LATIN_1, { lines: ["name Müller"] }, UNDECIDED],
  [LATIN_1, { lines: [{ absent: "Müller" }] }, UNDECIDED],
]);

testEdits("json edits Latin-1 only if the edit does not depend on it", "json", [
  ['{"a":"\xe9"}', { values: { a: "x" } }, '{"a":"x"}'],
  ['{"a":"\xe9"}', { values: { a: "é" } }, UNDECIDED],
  ['{"gr\xf6\xdfe":1}', { absent: "größe" }, UNDECIDED],
]);
