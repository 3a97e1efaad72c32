/**
 * Each report format of the real programs, read by a parser that was made for it: junitparser, Perl's
 * TAP::Parser and Monitoring::Plugin, promtool, and cmark-gfm. Names and reasons contain markup,
 * quotes and line breaks.
 * @module
 */
import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { print } from "../../scripts/print.ts";
import { TestCluster } from "../support/cluster.ts";
import { freePort } from "../support/free_port.ts";
import { mustRun, runCommand } from "../support/process.ts";
import { commandOf } from "../support/programs.ts";

/** The files of the parsers, by Debian package. */
const PARSERS = {
  "python3-junitparser": "/usr/lib/python3/dist-packages/junitparser",
  "libmonitoring-plugin-perl": "/usr/share/perl5/Monitoring/Plugin.pm",
  prometheus: "/usr/bin/promtool",
  "cmark-gfm": "/usr/bin/cmark-gfm",
};
const missing = Object.entries(PARSERS).flatMap(([name, path]) => {
  try {
    Deno.statSync(path);
    return [];
  } catch {
    return [name];
  }
});
if (missing.length > 0) print(`skipped: report formats: ${missing.join(", ")} not installed`);

const NODE = "a<b>&|=\\#é";
const NAME = `*x* <i>"a"</i> 'b'=1 | \`c\` \\ # TODO ]]> [l](u) &amp;`;
const OUTPUT = '<b>"one"</b> & ```\nnot ok 9 - two\n\x1b[31m  ...\n';

const JUNIT = `
import json, sys, junitparser
xml = junitparser.JUnitXml.fromstring(sys.stdin.buffer.read())
stated = [xml.tests, xml.failures, xml.errors]
xml.update_statistics()
assert stated == [xml.tests, xml.failures, xml.errors]
print(json.dumps([[suite.name, case.name, [[type(r).__name__, r.message] for r in case.result],
                   case.system_out] for suite in xml for case in suite]))`;
const TAP = `
use TAP::Parser; use JSON::PP; local $/; my $tap = <STDIN>; $/ = "\\n";
my $parser = TAP::Parser->new({ tap => $tap }); my @details;
while (my $line = $parser->next) {
  die "not TAP: " . $line->raw if $line->is_unknown;
  push @details, $line->data if $line->is_yaml;
}
print JSON::PP->new->encode({ errors => [$parser->parse_errors], run => $parser->tests_run,
  failed => 0 + $parser->failed, skipped => 0 + $parser->skipped, details => \\@details });`;
const PERFORMANCE = `
use Monitoring::Plugin::Performance; use JSON::PP;
my @values = Monitoring::Plugin::Performance->parse_perfstring(scalar <STDIN>);
print JSON::PP->new->encode({ map { $_->label => [0 + $_->value, $_->uom // ""] } @values });`;

async function parsed(program: string, args: readonly string[], input: string) {
  return JSON.parse(await mustRun({ program, args }, { input }));
}

Deno.test("report formats are read by their parsers", { ignore: missing.length > 0 }, async (t) => {
  await using cluster = new TestCluster();
  const origin = await cluster.add(NODE);
  const other = await cluster.add("other");
  await cluster.together();
  const good = { type: "disk", path: "/", free: ">=0%" };
  const path = `/none/<a href="x">&'|_b_\nline`;
  const checks = {
    [NAME]: { type: "file_exists", path },
    talks: { type: "command", command: ["printf", "%s", OUTPUT], output: true },
    warns: { type: "file_exists", path: "/none", severity: "warning" },
    skips: { type: "file_exists", path: "/none", skip: true },
    "disk 'a'": good,
  };
  const file = `-file=${cluster.writeChecks("all.json", checks)}`;
  const { report, result } = await cluster.check(file.slice("-file=".length));
  const reason = result(NODE, NAME)!.reason!;
  assertStringIncludes(reason, "<a href=");
  const stored = (format: string) => other.gcheck([`-output=${format}`, "results", report.batch!]);
  const local = (format: string, ...flags: string[]) =>
    runCommand(commandOf("gcheck", [`-output=${format}`, ...flags, "local-check"]));
  const only = (name: string, check: unknown) => `-file=${cluster.writeChecks(name, { check })}`;

  await t.step("junit", async () => {
    const { code, stdout } = await origin.gcheck([file, "-output=junit", "check"]);
    const cases = await parsed("/usr/bin/python3", ["-c", JUNIT], stdout);
    assertEquals([code, cases.length], [1, 10]);
    assertEquals(cases.slice(0, 2), [
      [NODE, NAME, [["Failure", reason]], null],
      [NODE, "talks", [], OUTPUT.replace("\x1b", "\\x1b")],
    ]);
    assertEquals([cases[2][2][0][0], cases[3][2][0][0]], ["Failure", "Skipped"]);
  });

  await t.step("tap", async () => {
    const { code, stdout } = await stored("tap");
    const { details, ...counts } = await parsed("perl", ["-e", TAP], stdout);
    assertEquals([code, counts], [1, { errors: [], run: 10, failed: 4, skipped: 2 }]);
    assertEquals(details[0], { status: "fail", message: reason });
    assertStringIncludes(details[1].output, '<b>"one"</b> & ```\nnot ok 9 - two\n');
  });

  await t.step("nagios", async () => {
    const { code, stdout } = await stored("nagios");
    const [status, data, ...more] = stdout.split("|");
    assertEquals([code, more], [2, []]);
    assertMatch(status!, /^GOSSIPCHECK CRITICAL - 2 nodes answered: .*$/);
    const values = await parsed("perl", ["-e", PERFORMANCE], data!.split("\n")[0]!);
    assertEquals([Object.keys(values).length, values.failed], [12, [2, ""]]);
    assertEquals(values["other/disk _a_/free"][1], "B");
    assertEquals(values["other/disk _a_/free_percent"][1], "%");
  });

  await t.step("nagios: a warning is 1, and all that is not known is 3", async () => {
    const nobody = `-server=127.0.0.1:${freePort()}`;
    const cases = [
      ["OK", 0, () => origin.gcheck(["-output=nagios", "run", "true"])],
      ["WARNING", 1, () => local("nagios", only("warns.json", checks.warns))],
      ["UNKNOWN", 3, () => local("nagios", only("bad.json", { type: "nothing" }))],
      ["UNKNOWN", 3, () => local("nagios", "-no-such-flag")],
      [
        "UNKNOWN",
        3,
        () => runCommand(commandOf("gcheck", [nobody, "-output", "nagios", "run", "true"])),
      ],
    ] as const;
    for (const [state, status, run] of cases) {
      const { code, stdout } = await run();
      assertEquals([code, stdout.split(" - ")[0]], [status, `GOSSIPCHECK ${state}`], stdout);
    }
  });

  await t.step("prometheus", async () => {
    const { code, stdout } = await stored("prometheus");
    await mustRun({ program: "promtool", args: ["check", "metrics"] }, { input: stdout });
    assertEquals(code, 1);
    assertStringIncludes(stdout, "\ngcheck_success 0\n");
    const labels = `node=${JSON.stringify(NODE)},check=${JSON.stringify(NAME)}`;
    assertStringIncludes(stdout, `\ngcheck_check_success{${labels}} 0\n`);
    assertMatch(stdout, /^gcheck_check_value\{node="other",.*,name="free",unit="bytes"\} \d+$/m);
  });

  await t.step("checks that measure give their value when they pass", async () => {
    const [host, port] = origin.clientAddress.split(":");
    const measuring = cluster.writeChecks("measures.json", {
      disk: good,
      memory: { type: "memory", available: ">=0%" },
      load: { type: "load", load5: ">=0" },
      port: { type: "port", host, port: Number(port), latency: "<1m" },
    });
    const { code, stdout } = await local("prometheus", `-file=${measuring}`);
    const found = stdout.matchAll(/^gcheck_check_value.*name="(\w+)",unit="(\w*)"\} [\d.e-]+$/gm);
    assertEquals(
      [code, Array.from(found, ([, name, unit]) => `${name} ${unit}`)],
      [0, [
        "free bytes",
        "free_percent ratio",
        "available bytes",
        "available_percent ratio",
        "load5 ",
        "latency seconds",
      ]],
    );
  });

  await t.step("after a repair, the value is the one that passed", async () => {
    const path = cluster.path("log");
    Deno.writeTextFileSync(path, "too long");
    const log = { type: "file_exists", path, size: "<5", action: `echo > ${path}` };
    const { result } = await cluster.check(cluster.writeChecks("log.json", { log }), [
      "-nodes=other",
    ]);
    const { status, performance } = result("other", "log")!;
    assertEquals([status, performance], ["repaired", [{ label: "size", value: 1, unit: "B" }]]);
  });

  await t.step("markdown", async () => {
    const { code, stdout } = await stored("markdown");
    const args = ["--unsafe", ...["table", "autolink", "strikethrough"].flatMap((e) => ["-e", e])];
    const html = await mustRun({ program: "cmark-gfm", args }, { input: stdout });
    const tags = new Set(Array.from(html.matchAll(/<(\w+)/g), ([, tag]) => tag));
    assertEquals(
      [code, [...tags].join(" ")],
      [1, "p strong table thead tr th tbody td ul li pre code"],
    );
    const unescaped = (text: string) =>
      text.replace(
        /&(lt|gt|quot|amp);/g,
        (_, name) => ({ lt: "<", gt: ">", quot: '"' })[name as "lt"] ?? "&",
      );
    const cells = Array.from(html.matchAll(/<td>(.*)<\/td>/g), ([, text]) => unescaped(text!));
    assertEquals(cells.slice(0, 4), [`${NODE}, other`, NAME, "fail", reason.replace("\n", "\\n")]);
    assert(html.trimEnd().endsWith("</code></pre>"));
  });

  await t.step("-quiet prints nothing if all passed, and else the whole report", async () => {
    const passes = await origin.gcheck(["-quiet", "-output=jsonl", "run", "echo", "loud"]);
    assertEquals(passes, { code: 0, stdout: "", stderr: "" });
    const fails = await origin.gcheck([file, "-quiet", "-output=jsonl", "check"]);
    assertEquals([fails.code, fails.stdout.trimEnd().split("\n").length], [1, 10]);
  });

  await t.step("a format for reports is refused where there is no report", async () => {
    for (const args of [["list-members"], ["results"], ["-no-wait", "run", "true"]]) {
      const { code, stdout, stderr } = await origin.gcheck(["-output=junit", ...args]);
      assertEquals([code, stdout], [2, ""]);
      assertStringIncludes(stderr, "flag -output junit needs the results of checks");
    }
  });
});
