import { assertEquals, assertRejects } from "@std/assert";
import { CheckFileError } from "../../../base/errors.ts";
import { compileMatcher } from "../../matching/matchers/registry.ts";
import { loadChecks } from "./load.ts";

async function load(fields: string) {
  const warnings: string[] = [];
  const [check] = await loadChecks({
    paths: ["a.yaml"],
    warn: (each) => warnings.push(each.message),
  }, {
    read: () => Promise.resolve(new TextEncoder().encode(`a: {${fields}}`)),
    list: () => Promise.resolve(undefined),
  });
  return { ...check!, warnings };
}

Deno.test("durations and sizes are sent as they are written", async () => {
  for (const time of ["<1h30m", "> 5 min, <2 weeks", "<1.5 seconds", ">0"]) {
    assertEquals((await load(`type: uptime, time: "${time}"`)).fields, { time });
  }
  for (const size of [">10 GB", "<1.5Gi", "==3 bytes", ">.5k"]) {
    assertEquals((await load(`type: file_exists, path: /, size: "${size}"`)).fields.size, size);
  }
});

Deno.test("a limit without an operator gets a warning with its likely meaning", async () => {
  const warned = {
    "type: disk, path: /, free: 10%":
      'is 10%, which means exactly 10%; write ">=10%" for at least, or "=10%" if that is meant',
    "type: load, load5: 4":
      'is 4, which means exactly 4; write "<=4" for at most, or "=4" if that is meant',
    'type: disk, path: /, used: ">90%,<10%"':
      'is ">90%,<10%", which no value meets: all comparisons between commas must be true',
    "type: user, name: u, absent: true, uid: 5": 'has no effect with "absent"; remove it',
    'type: port, port: 22, open: false, latency: "<1s"':
      'has no effect with "open: false"; remove it',
    'type: ping, host: a, reachable: false, latency: "<1s"':
      'has no effect with "reachable: false"; remove it',
    "type: clock, within: 1s": 'has no effect without "server"; remove it',
    "type: dns, name: a, absent: true, answers: [b]": 'has no effect with "absent"; remove it',
  };
  for (const [fields, warning] of Object.entries(warned)) {
    assertEquals((await load(fields)).warnings, [warning]);
  }
  const meant = [
    'type: disk, path: /, free: "=10%", used: ">10%,<5G"',
    "type: swap, size: 0, used: 0%",
    'type: package, name: a, absent: true, versions: ["1"]',
    'type: dns, name: a, absent: true, latency: "<1s"',
    "type: file_exists, path: /, size: 1024",
    "type: process_running, comm: sh, count: 2",
    'type: load, load1: ">=1,<=1"',
  ];
  for (const fields of meant) assertEquals((await load(fields)).warnings, [], fields);
});

Deno.test("a threshold of warn that can never warn is refused", async () => {
  const never = {
    'type: disk, path: /, free: ">20%", warn: {free: ">10%"}':
      'free is ">10%", which can never warn: every value that violates it also violates ">20%", so the check ' +
      "fails; make it stricter, or remove it",
    'type: load, load1: "<4", warn: {load1: "<4"}': "load1 is",
    'type: uptime, time: ">1h,<7d", warn: {time: ">=60m,!=8d"}': "time is",
    'type: process_running, comm: a, count: ">0", warn: {count: ">=1"}': "count is",
    'type: disk, path: /, free: ">1%", warn: {used: "<=100%"}': "used is",
    'type: clock, warn: {offset: "<1h"}': "offset is",
    'type: file_exists, path: /a, absent: true, warn: {size: ">1M"}':
      'size can never warn with "absent"; remove it',
    'type: port, port: 22, open: false, warn: {latency: "<1s"}': "latency can never warn with",
  };
  for (const [fields, start] of Object.entries(never)) {
    const { problems } = await assertRejects(() => load(fields), CheckFileError, "", fields);
    assertEquals(problems.map(({ message }) => message.slice(0, start.length)), [start]);
  }
  const possible = [
    'type: disk, path: /, free: ">20%", warn: {free: ">1G", used: "<50%"}',
    'type: load, load1: ">0", warn: {load1: ">=1"}',
    'type: load, load1: "<=4", warn: {load1: "<4"}',
    'type: uptime, time: ">1h,<7d", warn: {time: ">1m,<6d"}',
    'type: load, load1: {lt: 4}, warn: {load1: "<3"}',
    'type: load, load1: "<{{tags.most}}", warn: {load1: "<3"}',
  ];
  for (const fields of possible) assertEquals((await load(fields)).warnings, [], fields);
});

Deno.test("a comma in a number is refused with the number that is meant", async () => {
  for (const [size, meant] of [["<1,5M", "<1.5M"], [">1,000,000", ">1000000"]]) {
    const fields = `type: file_exists, path: /, size: "${size}"`;
    const { problems } = await assertRejects(() => load(fields), CheckFileError);
    assertEquals(problems[0]?.message.split(" such as ")[1], `"${meant}"`);
  }
});

Deno.test("the flags of a pattern count, and are sent inside its expression", async () => {
  const matches = (pattern: string) => compileMatcher({ "have-patterns": [pattern] }).matches;
  assertEquals(["Level DEBUG", "info"].map(matches("/level debug/i")), [true, false]);
  assertEquals(["Level DEBUG", "info"].map(matches("!/^level/ism")), [false, true]);
  const { fields } = await load(`type: command, command: x, stdout: ["!/a/i", "/{{tags.b}}/i"],
    stderr: {not: {have-patterns: ["/^c/ms"]}}`);
  assertEquals(
    [fields.stdout, fields.stderr],
    [["!/(?i)a/", "/(?i){{tags.b}}/"], { not: { "have-patterns": ["/(?ms)^c/"] } }],
  );
});

Deno.test("a path that ends like flags stays a text, with a warning if it could be either", async () => {
  const warnings = { "/usr/bin/ss": 0, "/bin/su": 0, "/usr/bin/ms": 1, "/opt/ms": 1, "/^a b/g": 1 };
  for (const [pattern, count] of Object.entries(warnings)) {
    const check = await load(`type: file_exists, path: /, content: ["${pattern}"]`);
    assertEquals([check.fields.content, check.warnings.length], [[pattern], count]);
  }
});

Deno.test("a size in a target is spelled as in a field", async () => {
  const { onlyIf } = await load('type: load, load1: "<1", only_if: "memory >= 4 GB, memory<1.5Ti"');
  assertEquals(onlyIf, { type: "target", target: { where: "memory >= 4GB, memory<1.5TiB" } });
});

Deno.test("a no-break space in a command or a path gets a warning", async () => {
  const warning = "has a no-break space (U+00A0); replace it unless it is meant";
  assertEquals((await load("type: command, command: a\u00a0b, title: a\u00a0b")).warnings, [
    warning,
  ]);
  const both = await load("type: file_exists, path: /a\u00a0b, action: a\u00a0b");
  assertEquals(both.warnings, [warning, warning]);
});

Deno.test("a pattern with a backspace, and an exception for every line, get a warning", async () => {
  const warningsOf = async (fields) => (await load(`type: log, path: /a, ${fields}`)).warnings;
  assertEquals(await warningsOf(String.raw`regex: "\bERROR\b"`), [
    String
      .raw`has a backspace; for a word boundary, write \b in single quotes, or \\b in double ones`,
  ]);
  assertEquals(await warningsOf("except: [a, 'b|']"), [
    'has "b|", which matches every line; make it narrower',
  ]);
  assertEquals(await warningsOf(String.raw`regex: '\bERROR\b|', except: '^$'`), []);
});

Deno.test("a pattern that needs a line feed is refused wherever single lines are searched", async () => {
  const forms = (pattern) => [
    `type: file_contains, path: /a, absent: true, regex: '${pattern}'`,
    `type: file_contains, path: /a, regex: [x, '${pattern}']`,
    `type: file_exists, path: /a, content: ['!/${pattern}/i']`,
    `type: command, command: ls, stdout: {not: {have-patterns: ['/${pattern}/']}}`,
    `type: load, load1: '<1', only_if: {type: file_contains, path: /a, regex: '${pattern}'}`,
  ];
  const never = ["a\\n\\s*b", "a\\r?\\n", "(a\\n)+b", "a[\\r\\n]+b", "a\\x0A|(b|c)\\012"];
  const text = 'type: file_exists, path: /a, content: ["!a\\nb"]';
  for (const fields of [...never.flatMap(forms), text]) {
    const { problems } = await assertRejects(() => load(fields), CheckFileError);
    assertEquals(problems.map(({ message }) => /never matches/.test(message)), [true], fields);
  }
  const possible = [
    "a\\n?",
    "a(\\n|$)",
    "a[^\\n]*",
    "C:\\\\new",
    "a\\n|b",
    "(a\\n)*b",
    "\\Q\\n\\E",
  ];
  const whole = "type: file_exists, path: /a, content: {match-regexp: '(?s)a\\n.'}";
  for (const fields of [...possible.flatMap(forms), whole]) {
    assertEquals((await load(fields)).warnings, [], fields);
  }
  for (const fields of forms("(?s)a.*b")) {
    assertEquals((await load(fields)).warnings.map((each) => /flag s/.test(each)), [true], fields);
  }
});
