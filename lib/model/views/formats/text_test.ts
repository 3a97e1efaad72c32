import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { ReportBuilder } from "../batch_report.ts";
import { replacedFilesText } from "../text/differences.ts";
import { TEXT_FORMAT } from "./text.ts";

const TERMINAL = { color: false, terminal: true, columns: 80 };

/** The text of a batch in which each of the members web-1, web-2, … has one result. */
function show(results, options) {
  const builder = new ReportBuilder();
  builder.batchId = "01MA5ACRPNEKSAZ5FS44EFBPJ6";
  results.forEach((result, index) =>
    builder.update({ node: `web-${index + 1}`, state: "done", about: "checks", results: [result] })
  );
  return TEXT_FORMAT.write(builder.report({ elapsedMs: 10 }), options);
}

const result = (reason, status = "warning") => (
  { check: "load", outcome: { status, reason }, durationMs: 1 }
);
const listOverlong = (text) => text.split("\n").filter((line) => line.length > 80);

Deno.test("members that cross the same threshold share one entry on a terminal", () => {
  const loads = ["3.40", "2.10", "12.00"].map((load) => result(`load5 is ${load}, expected <2`));
  assertMatch(
    show(loads, TERMINAL),
    /web-1, web-2, web-3\s.*load5 is 2\.10 to 12\.00, expected <2\n/s,
  );
  for (const options of [{ color: false }, { ...TERMINAL, verbose: true }]) {
    assertEquals(show(loads, options).match(/load5 is [\d.]+,/g).length, 3);
  }
});

Deno.test("numbers that are not measurements against a threshold stay apart", () => {
  const codes = [404, 502].map((code) => result(`status is ${code}, expected 200`, "fail"));
  assertEquals(show(codes, TERMINAL).match(/status is \d+,/g).length, 2);
});

Deno.test("-v wraps descriptions, headings and the summary between words", () => {
  const description = "Restart the importer, and then empty its queue. ".repeat(4).trim();
  const end = { type: "refused", reason: "this member runs no actions, ".repeat(3).trim() };
  const action = { end, output: "none", droppedBytes: 0, durationMs: 1 };
  const results = ["warning", "fail", "error", "pass", "repaired", "skipped"]
    .map((status) => ({ ...result("it is slow", status), description, action }));
  const text = show(results, { ...TERMINAL, verbose: true });
  assertEquals(listOverlong(text), []);
  assertStringIncludes(text.replaceAll("\n  | ", " "), description);
});

Deno.test("the heading of a replaced file is wrapped on a terminal, and its diff is not", () => {
  const difference = `+${"option ".repeat(20)}end`;
  const file = {
    atMs: 0,
    node: "web-1",
    path: "/etc/nginx/sites-available/shop.example.com.conf",
    schedule: "web",
    check: "site",
    cause: "new_version",
    difference,
  };
  assertEquals(listOverlong(replacedFilesText([file], false, 80)), [`  | ${difference}`]);
  assertEquals(replacedFilesText([file]).split("\n").length, 3);
});
