import { assert, assertEquals, assertThrows } from "@std/assert";
import { isOutput, ShownIds, stepsOf, withOutput, withoutVarying } from "./document.ts";

const PAGE = `# A page
<!-- setup
web-2$ gossipcheckd
-->

\`\`\`json file.json
{}
\`\`\`

\`\`\`console
$ gcheck version
1.0

web-2$ true
\`\`\`

<!-- not run: it takes a day -->
\`\`\`console
$ sleep 1d
\`\`\`
`;

Deno.test("a page has commands with their hosts and outputs, files, and what is not run", () => {
  assertEquals(stepsOf(PAGE), [
    { type: "command", host: "web-2", command: "gossipcheckd", output: undefined, line: 3 },
    { type: "file", name: "file.json", content: "{}\n" },
    { type: "command", host: undefined, command: "gcheck version", output: ["1.0"], line: 11 },
    { type: "command", host: "web-2", command: "true", output: [], line: 14 },
    { type: "omission", reason: "it takes a day" },
  ]);
  assertThrows(
    () => stepsOf("```console\n1.0\n```"),
    Error,
    "line 2: the block starts with output",
  );
});

Deno.test("outputs are equal but for ids, times, addresses and the width of columns", () => {
  const shown = ["batch 01M87TTH1KRSWHYDHYA51ZA34N", "NODE   CHECK", "PASS in 0.02s"];
  const actual = ["batch 01M87TTH4H913RG7FPGDZFTZ4W", "NODE     CHECK", "PASS in 11.5s"];
  assert(isOutput(actual, shown));
  assert(!isOutput([...actual, "more"], shown));
  assert(isOutput([...actual, "more", "and more"], [...shown, "…"]));
  assert(isOutput(actual, ["…", "PASS in 1s"]));
  assert(!isOutput(actual, ["…", "FAIL in 1s"]));
  assertEquals(withoutVarying("a 10.0.0.1:80 at 2026-11-24T22:28:57.118Z  "), "a ADDRESS at TIME");
});

Deno.test("a real output replaces the one of the page", () => {
  const [, , step] = stepsOf(PAGE);
  assert(step?.type === "command");
  assert(
    withOutput(PAGE, { step, actual: ["2.0", "new"] }).includes("version\n2.0\nnew\n\nweb-2$"),
  );
});

Deno.test("ids of a real run stand for those that the page shows, in both directions", () => {
  const ids = new ShownIds();
  ids.learn(["key 00112233445566ff"], ["key 5773803236cab701"]);
  ids.learn(["two 0011223344556677 0011223344556688"], ["one db266e1a18df49d1"]);
  assertEquals(ids.toReal("gcheck keys use 5773803236cab701"), "gcheck keys use 00112233445566ff");
  assertEquals(ids.toShown("uses 00112233445566ff"), "uses 5773803236cab701");
  assertEquals(ids.toReal("gcheck keys use db266e1a18df49d1"), "gcheck keys use db266e1a18df49d1");
});

Deno.test("a renewed output leaves out the lines that the page has left out", () => {
  const page = "```console\n$ ls\nfirst\n…\nlast\n```";
  const renewed = withOutput(page, { step: stepsOf(page)[0], actual: ["a", "b", "c", "d"] });
  assertEquals(renewed, "```console\n$ ls\na\n…\nd\n```");
});
