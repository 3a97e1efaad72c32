/** Each function of templates gives what it gives in the real Goss, for a table of arguments. */
import { assertEquals } from "@std/assert";
import { CheckFileError } from "../../lib/base/errors.ts";
import { renderTemplate } from "../../lib/base/go_templates/template.ts";
import { TemplateFunctions } from "../../lib/base/go_templates/functions.ts";
import { missingForGo } from "../support/go_tools.ts";
import { askGoss } from "../interop/support/real_goss.ts";

const missing = await missingForGo();
const needs = missing === undefined ? "" : ` (needs ${missing})`;
const ENVIRONMENT = { GOSSIPCHECK_OS: "debian" };

/** Texts in the syntax of templates, from a list with `;` between them. */
function texts(list) {
  return list.split(";").map((text) => JSON.stringify(text));
}

const LAYOUTS = "2006-01-02;2006-01-02T15:04:05Z07:00;Mon Jan _2 15:04:05 MST 2006;" +
  "Monday, 2-January-06 3:4:5 PM -0700;20060102150405.000;002 __2 03pm -07 5.999;Janet _2006";

/** Arguments by their kind. */
const ARGUMENTS = {
  text: texts(
    ";a;Web-1 x;  two  words here ;a,b,,c;<a href='x'>&=\"\\;one\ntwo;0123456789abcdefgh",
  ),
  word: texts(
    ";a;HTTPServer;FirstName;NoHTTPS;GO_PATH;GO PATH;http2xx;HTTP20xOK;Duration2m3s;Bld4Floor3rd;" +
      "_complex__case_;some words-here;x.y-z;a1;a1B2c;it's a_b c.d;Éa éB straße;a+b;v2.-x;a__",
  ),
  separator: texts(";,; ;ab"),
  count: ["-20", "-1", "0", "1", "2", "4", "5", "7", "10", "30"],
  small: ["-1", "0", "1", "2", "5"],
  number: ["0", "3", "-7", "0.1", "0.2", "2.5", "-1.25", "1234567.891", "true", "nil"]
    .concat(texts("12;1.5;0644;1e3;x;")),
  float: ["0.5", "0.3"],
  any: ["nil", "0", "1.5", "true", '""', '"a<b"', "(list)", '(list 1 "a" nil (list 2))', "(dict)"]
    .concat('(dict "b" (list 1 (dict)) "a" nil)', '(semver "1.2")'),
  list: ["(list)", "(list 1)", '(list 1 "1" 1.0 1 nil "" (list 2) (list 2))', "5"],
  map: [
    "(dict)",
    '(dict "a" 1 "b" "" "c" (dict "x" 1 "y" 0) "d" (list 1))',
    '(dict "a" 0 "b" 2 "c" (dict "y" 2 "z" (dict "k" 3)) "d" (list 2) "e" nil)',
    '(dict "a" nil "b" (dict "x" 1) "c" "text" "d" (list))',
  ],
  key: texts("a;c;y;none"),
  type: texts("string;int;float64;bool;slice;map;invalid;[]interface {};semver.Version"),
  pattern: texts(";a;a*;[0-9]+;(\\w)(?P<next>\\w)?;^;$;,|\\s+;(?i)WEB;\\b;("),
  replacement: texts(";_;<$1>;${1}x$1x;$next$$ $0 $9 ${ $"),
  version: texts(
    "0.0.0;0.0.3;0.2.0;0.2.9;1;1.2;v1.2.3;1.2.3-rc.1;1.2.3-rc.10+b5;1.2.4;1.3.0;2.0.0-0;2.0.0;01.2;" +
      "1.2.3-01;1.2.3.4;x",
  ),
  range: ["", "=", "!=", ">", "<", ">= ", "<=", "=<", "~", "~>", "^"]
    .flatMap((operator) =>
      [
        "*",
        "0",
        "0.0",
        "0.0.0",
        "0.0.3",
        "0.2",
        "1",
        "1.x",
        "1.2",
        "1.2.*",
        "v1.2.3",
        "1.2.3-rc.2",
        "1.2-0",
      ]
        .map((bound) => `"${operator}${bound}"`)
    )
    .concat(texts(";>1, <2;>1 <1.3 || 2;1.2 - 1.3;1 - 2 || 0.2.x;>1,;>>1;1 ||;>1<2")),
  path: texts(";/;.;a;/a/b.tar.gz;a/b/;//a//./b/..;../../a;/../a;a.d/b;.rc"),
  url: texts(
    ";https://u:p@Host.test:8080/a%20b/c?x=1&y=%20#top;HTTP://[::1]:80;mailto:a@b.test;/a/b?c;" +
      "file:///etc/x;//h/p;http://h:port/;http://h/%zz;http://a b/",
  ),
  base64: texts(";YQ==;w6k=;YWJj\nZA=="),
  base32: texts(";ME======;MFRGGZDF;MFRGGZDFMY======"),
  json: texts('{"a": [1, 2.5, null]};null;1000000;{;"é"'),
  layout: texts(LAYOUTS),
  time: ["0", "1709210096", '(toDate "2006-01-02 15:04:05Z07:00" "2023-07-04 00:05:06.25+02:00")'],
  date: texts(
    "2024-02-29;2023-02-29;2024-2-3;2024-03-01T10:20:30Z;2024-03-01T10:20:30.5-05:30;" +
      "Thu Feb  1 23:04:05 UTC 2024;Friday, 1-march-69 12:0:7 AM +0100;20240229235959.120;x",
  ),
  zone: texts("UTC;Local;Europe/Berlin;America/New_York;Asia/Kolkata;Nowhere"),
  duration: texts("0;1h;-1.5h;90s;2h10m5s;36h;2400h;10000h;1d;300ms;95;x"),
  seconds: ['(int64 "3700")', "(int64 -61)"],
  format: texts(
    "%v;%s;%d;%q;%t;%T;%5.2v|;%-6s|;%+v;%05d;%.3d;%c;%e;%.2f;%8.3g;%G;%;%z;%v %v;plain;" +
      "%[1]v %[1]v;%[3]v",
  ),
  shown: [
    "nil",
    "65",
    "-3",
    "0.000012345",
    "1250.5",
    "true",
    '"abc"',
    '(list 1 "a")',
    '(dict "a" 1)',
  ],
  variables: texts("$GOSSIPCHECK_OS-${GOSSIPCHECK_OS}x;$NO_SUCH_VARIABLE.;$;a $ b $1 ${"),
};

/** Calls, in which `<kind>` stands for each argument of that kind, and `a|b` for each name. */
const CALLS = [
  "hello",
  "html|js|urlquery|regexQuoteMeta|b64enc|b32enc|sha1sum|sha256sum|sha512sum|adler32sum <text>",
  "title|untitle|swapcase|camelcase|snakecase|kebabcase|upper|lower|toUpper|toLower <word>",
  "initials|nospace|trim <text>",
  "trunc|abbrev|wrap <count> <text>",
  "substr|abbrevboth <count> <count> <text>",
  "wrapWith <count> <separator> <text>",
  "splitn <separator> <small> <text>",
  "split|splitList|trimall <separator> <text>",
  "replace <separator> <separator> <text>",
  "plural <key> <key> <small>",
  "regexFind|mustRegexFind|regexMatch|mustRegexMatch|findStringSubmatch <pattern> <text>",
  "regexFindAll|mustRegexFindAll|regexSplit|mustRegexSplit <pattern> <text> <small>",
  "regexReplaceAll|mustRegexReplaceAll <pattern> <text> <replacement>",
  "regexReplaceAllLiteral|mustRegexReplaceAllLiteral <pattern> <text> `$1`",
  "semver <version>",
  "(semver <version>).Major|).Minor|).Patch|).Prerelease|).Metadata|).Original|).IncPatch|).IncMinor",
  "(semver <version>).Compare|).LessThan|).Equal (semver <version>)",
  "semverCompare <range> <version>",
  "float64|int|toDecimal|ceil|floor|add1f <number>",
  "addf|subf|mulf|divf|maxf|minf|biggest <number> <number>",
  "round <number> <small>",
  "round <number> 1 <float>",
  "seq <small>",
  "seq <small> <small>",
  "seq <small> <small> <count>",
  "toJson|toPrettyJson|toRawJson|mustToJson|mustToPrettyJson|mustToRawJson <any>",
  "toStrings|sortAlpha|typeOf|kindOf|tuple <any>",
  "deepCopy|mustDeepCopy <map>",
  "all|any|deepEqual <any> <any>",
  "typeIs|typeIsLike|kindIs <type> <any>",
  "fromJson|mustFromJson <json>",
  "mustFirst|mustLast|mustRest|mustInitial|mustReverse|mustUniq|mustCompact|slice <list>",
  "push|mustPush|mustAppend|mustPrepend|mustWithout <list> <any>",
  "has|mustHas <any> <list>",
  "slice|mustSlice <list> <small> <small>",
  "chunk|mustChunk 3 <list>",
  "unset|pick|omit <map> <key>",
  "pluck <key> <map> <map>",
  "merge|mustMerge|mergeOverwrite|mustMergeOverwrite <map> <map>",
  "dig <key> <key> `default` <map>",
  "b64dec <base64>",
  "b32dec <base32>",
  "base|dir|clean|ext|isAbs|osBase|osDir|osClean|osExt|osIsAbs <path>",
  "urlParse <url>",
  "urlJoin (urlParse <url>)",
  "expandenv <variables>",
  "date <layout> <time>",
  "dateInZone|date_in_zone <layout> <time> <zone>",
  "htmlDate <time>",
  "htmlDateInZone <time> <zone>",
  "toDate|mustToDate <layout> <date>",
  "unixEpoch|toJson (toDate <layout> <date>)",
  "dateModify|date_modify|mustDateModify|must_date_modify <duration> (toDate `2006` `2024`)",
  "(toDate `2006-01-02` <date>).Year|).Month|).Day|).YearDay|).Weekday|).Unix|).UTC|).IsZero",
  "(toDate `2006-01-02` `2024-01-31`).AddDate <small> <small> <small>",
  "duration|durationRound <duration>",
  "duration <seconds>",
  "durationRound (ago (dateModify `-50h` now))",
  "printf <format> <shown>",
  "printf `%x %#[1]x %[1]X` <count>",
  "printf `%x %#[1]x %[1]X` <text>",
  "printf `%*d` <small> 7",
];

/** All calls that one of `CALLS` stands for. */
function expand(call) {
  const [kind] = /<\w+>/.exec(call) ?? [];
  const [names] = /(?:\)\.)?\w+(?:\|(?:\)\.)?\w+)+/.exec(call) ?? [];
  if (names) return names.split("|").flatMap((name) => expand(call.replace(names, name)));
  if (kind === undefined) return [call];
  const [before, after] = [
    call.slice(0, call.indexOf(kind)),
    call.slice(call.indexOf(kind) + kind.length),
  ];
  const rests = expand(after);
  return ARGUMENTS[kind.slice(1, -1)].flatMap((each) => rests.map((rest) => before + each + rest));
}

/** The text; `undefined` if the template has an error. */
function render(template) {
  try {
    return renderTemplate(template, { vars: {}, env: ENVIRONMENT });
  } catch (error) {
    if (error instanceof CheckFileError) return undefined;
    throw error;
  }
}

Deno.test({
  name: `functions of templates give what those of the real Goss give${needs}`,
  ignore: missing !== undefined,
  async fn() {
    const templates = CALLS.flatMap(expand).map((call) => `{{${call}}}`);
    const [names, ...answers] = await askGoss([
      { functions: true, env: ENVIRONMENT },
      ...templates.map((template) => ({ template })),
    ]);
    const functions = new TemplateFunctions({ env: {} });
    assertEquals(names.text.split("\n").filter((name) => !functions.has(name)), []);
    const different = templates.flatMap((template, index) => {
      const { text = "", error } = answers[index];
      const [here, goss] = [render(template), error === undefined ? text : undefined];
      return here === goss ? [] : [`${template} gives ${here}; Goss: ${goss ?? error}`];
    });
    assertEquals(different.join("\n"), "", `${different.length} of ${templates.length} differ`);
  },
});
