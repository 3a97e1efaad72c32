import { testEdits } from "../../../tests/support/file_edits.ts";

const LATIN_1 = "# \xa9 2001\nname M\xfcller\n";
const UNDECIDED = /has bytes that are not UTF-8 where it may match/;

testEdits("file_lines edits Latin-1 only if the edit does not depend on it", "file_lines", [
  [LATIN_1, { lines: ["# Über"] }, /line 1 is not UTF-8, so .* would mix two encodings/],
  [LATIN_1, { lines: [{ line: "name é", replaces: "^name " }] }, /would mix two encodings/],
  ["name \xe9\n", { lines: [{ line: "name: ü", replaces: "^name" }] }, "name: \xc3\xbc\n"],
  [LATIN_1, { lines: [{ line: "name x", replaces: "^name M.ller$" }] }, "# \xa9 2001\nname x\n"],
  [LATIN_1, { lines: ["name Müller"] }, UNDECIDED],
  [LATIN_1, { lines: [{ absent: "Müller" }] }, UNDECIDED],
]);

for (const format of [{}, { format: "plain" }]) {
  const set = { line: "a 2", replaces: "^a " };
  const block = "# BEGIN m\nx\r\n# END m\n";
  testEdits(`file_lines keeps mixed line endings, with ${JSON.stringify(format)}`, "file_lines", [
    ["a 1\r\nb\nc\n", { ...format, lines: [set, "d"] }, "a 2\r\nb\nc\nd\n"],
    ["a 1\nb\r\nc\r\n", { ...format, lines: [set, "d"] }, "a 2\nb\r\nc\r\nd\r\n"],
    [block, { ...format, lines: [{ block: "y", marker: "# {mark} m" }] }, block.replace("x", "y")],
  ]);
}

for (const [type, fields] of [["file_lines", { lines: ["a"] }], ["json", { values: { a: 1 } }]]) {
  testEdits(`${type} edits no UTF-16`, type, [
    ["\xff\xfe{\0}\0", fields, /is in UTF-16LE; expected UTF-8: convert it/],
    ["\xfe\xff\x4e\x2d", fields, /is in UTF-16BE/],
  ]);
}

testEdits("json edits Latin-1 only if the edit does not depend on it", "json", [
  ['{"a":"\xe9"}', { values: { a: "x" } }, '{"a":"x"}'],
  ['{"a":"\xe9"}', { values: { a: "é" } }, UNDECIDED],
  ['{"gr\xf6\xdfe":1}', { absent: "größe" }, UNDECIDED],
]);
