import { assertEquals, assertStringIncludes } from "@std/assert";
import { ReportBuilder } from "./batch_report.ts";
import { TEXT_FORMAT } from "./formats/text.ts";

function compare(...texts) {
  const builder = new ReportBuilder();
  builder.state = { target: {}, cancelled: false, isCompared: true };
  texts.forEach((text, index) => {
    const output = { text, droppedBytes: 0, digest: text, status: 0 };
    const results = [{ check: "command", outcome: { status: "pass" }, durationMs: 1, output }];
    builder.update({ node: `n${index}`, state: "done", about: "checks", results });
  });
  const report = builder.report();
  return { ...report, text: TEXT_FORMAT.write(report, { color: false }) };
}

Deno.test("equal outputs pass and are not shown; of the minority only the difference is", () => {
  const equal = compare("usual", "usual");
  assertEquals([equal.exitCode, equal.text.includes("usual")], [0, false]);
  const { exitCode, counts, text } = compare("usual\nold", "usual\nnew", "usual\nnew");
  assertEquals([exitCode, counts.failed, text.includes("usual")], [1, 1, false]);
  assertStringIncludes(text, "- new");
  assertStringIncludes(text, "+ old");
});

Deno.test("without a majority all fail, and each output is shown", () => {
  const { exitCode, counts, text } = compare("left", "right");
  assertEquals([exitCode, counts.failed], [1, 2]);
  for (const output of ["left", "right"]) assertStringIncludes(text, output);
});
