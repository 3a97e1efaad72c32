/** Templates of Goss files; `tests/oracles/goss_functions_full_test.ts` compares them with Go's. */
import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import { CheckFileError } from "../errors.ts";
import { SourceText } from "../data_formats/source.ts";
import { renderSource, renderTemplate } from "./template.ts";

const DATA = {
  vars: {
    users: ["ann", "bob"],
    debian: { packages: { vim: ["9.1"], curl: ["8.5"] }, proxy: "" },
    count: 3,
    ratio: 0.5,
    on: true,
    none: null,
    one: { a: 0 },
  },
  env: { OS: "debian" },
};

const CASES: readonly (readonly [template: string, text: string])[] = [
  ["plain {text}", "plain {text}"],
  ['{{printf "%d %[1]s %s" "a"}}', "%!d(string=a) a %!s(MISSING)"],
  ['{{regexReplaceAll "(a+)" "baac" "<$1>"}} {{snakecase "HTTPServer"}}', "b<aa>c http_server"],
  ['{{semverCompare "^1.2" "1.9.0"}} {{(semver "v2.3").Minor}}', "true 3"],
  ['{{(toDate "2006-01-02Z07" "2024-02-28Z" | dateModify "24h").Format "Jan 2"}}', "Feb 29"],
  [
    '{{addf 0.1 0.2}} {{b64enc "é"}} {{dir "/a/b/../c"}} {{dig "one" "a" 5 .Vars}}',
    "0.3 w6k= /a 0",
  ],
  ["a {{- /* comment */ -}} b", "ab"],
  ["a{{/**/}}b", "ab"],
  ["{{range list}}some{{else}}none{{end}} {{range list 1}}some{{else}}none{{end}}", "none some"],
  ['{{print 1 2 "a" 3 "b" "c"}}', "1 2a3bc"],
  ["{{$l := list 1 2 3}}{{first $l}} {{last $l}} {{rest $l}} {{initial $l}}", "1 3 [2 3] [1 2]"],
  ["{{until 2}} {{until -1}} {{untilStep 1 6 2}}", "[0 1] [0] [1 3 5]"],
  ["{{uniq (list 1 2 1)}} {{without (list 1 2 3) 2}} {{has 2 (list 1)}}", "[1 2] [1 3] false"],
  ["{{add1 1}} {{add 2 3}} {{sub 2 3}} {{mul 2 3}} {{mod 7 4}}", "2 5 -1 6 3"],
  ["{{max 1 3 2}} {{min 2 1 3}} {{default 5 0}} {{default 5 6}} {{empty 0}}", "3 1 5 6 true"],
  ['{{div 7 2}} {{trimAll "-" "--a-b-"}}', "3 a-b"],
  ["{{.Vars.count}} {{ .Vars.ratio }} {{.Env.OS | toUpper}}", "3 0.5 DEBIAN"],
  ["{{range .Vars.users}}{{.}};{{end}}", "ann;bob;"],
  ["{{range $i, $name := .Vars.users}}{{$i}}={{$name}} {{end}}", "0=ann 1=bob "],
  [
    '{{range $name, $vers := index .Vars .Env.OS "packages"}}{{$name}}:{{range $vers}} {{.}}{{end}};{{end}}',
    "curl: 8.5;vim: 9.1;",
  ],
  ['{{range mkSlice "/etc/PAsswD" "b"}}{{. | toLower}} {{end}}', "/etc/passwd b "],
  ['{{if .Env.OS | regexMatch "^deb"}}yes{{else}}no{{end}}', "yes"],
  ['{{if eq .Env.OS "centos"}}a{{else if eq .Env.OS "debian"}}b{{else}}c{{end}}', "b"],
  ['{{if index .Vars .Env.OS "proxy"}}proxy{{end}}', ""],
  ["{{with .Vars.debian}}{{.packages.vim}}{{else}}none{{end}}", "[9.1]"],
  ["{{$n := 0}}{{range .Vars.users}}{{$n = len .}}{{end}}{{$n}}", "3"],
  ["{{range .Vars.users}}{{if eq . `bob`}}{{break}}{{end}}{{.}}{{end}}", "ann"],
  ['{{ "hello!" | upper | repeat 2 }}', "HELLO!HELLO!"],
  ['{{getEnv "OS"}} {{getEnv "NO" "other"}}', "debian other"],
  ["{{and .Vars.on (gt .Vars.count 2) (not .Vars.none)}}", "true"],
  [
    "{{gt 1 1}} {{ge 1 1}} {{lt 1 1}} {{le 1 1}} {{gt `b` `a`}} {{lt 1.5 0.5}}",
    "false true false true true false",
  ],
  [
    '{{printf "%s has %03d: %q %.1f" .Env.OS .Vars.count "x\\t" 2.25}}',
    'debian has 003: "x\\t" 2.2',
  ],
  ['{{printf "%q" "\u007f\u0080"}}', '"\\x7f\\u0080"'],
  ['{{printf "%x %X %o %b" 255 255 8 5}}', "ff FF 10 101"],
  ['{{atoi "12"}} {{atoi "-9999999999999999999"}} {{atoi "x"}}', "12 -9223372036854775808 0"],
  ["{{if .Vars.one}}yes{{end}}{{if .Vars.one.a}}no{{end}}", "yes"],
  ["{{toJson .Vars.debian.packages}}", '{"curl":["8.5"],"vim":["9.1"]}'],
  [
    '{{define "user"}}<{{.}}>{{end}}{{range .Vars.users}}{{template "user" .}}{{end}}',
    "<ann><bob>",
  ],
  ["{{$m := findStringSubmatch `(?P<a>\\w)(?P<b>\\w)` .Env.OS}}{{$m.a}}-{{get $m `b`}}", "d-e"],
];

Deno.test("templates are rendered as Go renders them", () => {
  for (const [template, text] of CASES) {
    assertEquals(renderTemplate(template, DATA), text, template);
  }
});

const MAXIMUM = "characters; maximum 1048576";
const REFUSED: readonly (readonly [template: string, place: string, message: string])[] = [
  ["a\nb {{ lowr .Env.OS }}", "2:6", 'unknown function "lowr"'],
  ["{{if false}}{{ nope }}{{end}}", "1:16", 'unknown function "nope"'],
  [
    ...["{{ .Vars.missing }}", "1:9"] as const,
    'there is no variable "missing"; give it with -var missing=… or -vars FILE',
  ],
  ["{{ .Vars.debian.x }}", "1:16", 'there is no value "x"'],
  ["{{ .Env.HOME }}", "1:8", 'the environment of gcheck has no variable "HOME"'],
  ["{{ .Vars.count.x }}", "1:15", 'an integer has no field "x"'],
  ["{{if true}}", "1:3", "{{if}} has no {{end}}"],
  ["{{ end }}", "1:4", "unexpected {{end}}"],
  ["x\n{{ .Vars", "2:1", "the braces {{ are not closed; expected }}"],
  ["{{ $x }}", "1:4", "the variable $x is not declared"],
  ["{{ toLower 5 }}", "1:4", "toLower needs a string, not an integer"],
  ["{{ toLower }}", "1:4", "toLower has 0 arguments; expected 1"],
  ['{{ eq "1" 1 }}', "1:4", "cannot compare a string with an integer"],
  ["{{ index .Vars.users 2 }}", "1:4", "the index 2 is out of range; there are 2 items"],
  ["{{ break }}", "1:4", "break is outside a range"],
  ['{{ "a" "b" }}', "1:4", '"\\"a\\"" has arguments, but is not a function'],
  ["{{ ~ }}", "1:4", 'unexpected "~" in the braces of a template'],
  ["{{ repeat 2000000 `x` }}", "1:4", `makes a string of at least 2000000 ${MAXIMUM}`],
  [
    "{{$s := list 1}}{{range until 60}}{{$s = concat $s $s}}{{end}}",
    "1:42",
    "makes a list of 524288 items; maximum 500000",
  ],
  [
    "{{$s := repeat 600000 `x`}}{{replace `x` $s $s}}",
    "1:30",
    `makes a string of at least 1200000 ${MAXIMUM}`,
  ],
  [
    "{{$s := repeat 600000 `x`}}{{join $s (until 9999)}}",
    "1:30",
    `makes a string of at least 1200003 ${MAXIMUM}`,
  ],
  [
    "{{$s := repeat 600000 `x`}}{{range 3}}{{$s = list $s $s}}{{end}}{{deepCopy $s}}",
    "1:67",
    `makes a string of at least 1200001 ${MAXIMUM}`,
  ],
  [
    "{{$s := 1}}{{range 40}}{{$s = list $s $s}}{{end}}",
    "1:31",
    "list makes a value of over 200000000 bytes, with each repeated item counted",
  ],
  [
    "{{$s := 1}}{{range 40}}{{$s = dict 1 $s 2 $s}}{{end}}",
    "1:31",
    "dict makes a value of over 200000000 bytes, with each repeated item counted",
  ],
  [
    "{{$s := 1}}{{range 12}}{{$s = list $s $s}}{{end}}{{range 9999}}{{$_ := deepCopy $s}}{{end}}",
    "1:72",
    "the functions of the template handle over 200000000 bytes in all",
  ],
  [
    "{{$one := list}}{{range 999}}{{$one = append (list) (repeat 999999 `x`)}}{{end}}",
    "1:54",
    "the functions of the template handle over 200000000 bytes in all",
  ],
  [
    "{{if false}}{{genCA}}{{end}}{{genCA}}",
    "1:31",
    "genCA is not supported; pass its result as a variable",
  ],
  ["{{semverCompare `>1` `one`}}", "1:3", '"one" is not a semantic version such as 1.2.3'],
  [
    "{{range until 2000}}{{repeat 1000 `x`}}{{end}}",
    "1:23",
    "the template produces over 1048576 characters",
  ],
  [
    "{{range until 2000}}{{range until 2000}}{{end}}{{end}}",
    "1:23",
    "the template takes over 500000 steps",
  ],
  [
    '{{define "a"}}{{template "a"}}{{end}}{{template "a"}}',
    "1:1",
    "the template is nested too deep",
  ],
  [`{{${"(".repeat(9_999)}1${")".repeat(9_999)}}}`, "1:1", "the template is nested too deep"],
];

Deno.test("an error in a template has its line and column", () => {
  for (const [template, place, message] of REFUSED) {
    const error = assertThrows(() => renderTemplate(template, DATA), CheckFileError);
    const [problem] = error.problems;
    const found = [`${problem?.line}:${problem?.column}`, problem?.message];
    assertEquals(found, [place, message], template.slice(0, 80));
  }
});

Deno.test("a position in the output is the one in the template", () => {
  const template = new SourceText(
    "{{/* none */}}\nfile:\n{{range .Vars.users}}\n  {{.}}: bad\n{{end}}",
  );
  const output = renderSource(template, DATA);
  assertEquals(output.text, "\nfile:\n\n  ann: bad\n\n  bob: bad\n");
  assertEquals(output.position(output.text.indexOf("bob")), { line: 4, column: 5 });
  assertEquals(output.position(output.text.lastIndexOf("bad")), { line: 4, column: 10 });
  assertEquals(output.line(output.text.indexOf("file")), 2);
});

Deno.test("random values have their length and their characters", () => {
  const template = "{{randAlpha 6}} {{randNumeric 3}} {{randAlphaNum 4}} {{randInt 5 6}} " +
    "{{randBytes 3}} {{shuffle `ab`}} {{len (randAscii 9)}} {{len uuidv4}}";
  assertMatch(renderTemplate(template, DATA), /^[a-z]{6} \d{3} \w{4} 5 [\w+/]{4} (ab|ba) 9 36$/i);
});
