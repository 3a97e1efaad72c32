/** Decoders of check files, and of the bodies and reports of batches. @module */
import { concat } from "@std/bytes";
import { encode } from "@std/msgpack";
import { decodeBody, encodeBody, readBody, summaryOf } from "../../../lib/model/body.ts";
import {
  decodeReport,
  decodeResult,
  encodeReport,
  encodeResult,
  reportPassed,
} from "../../../lib/model/report.ts";
import { parseExpression } from "../../../lib/model/target_expression.ts";
import type { FormatName } from "../../../lib/base/data_formats/format_names.ts";
import { loadChecks } from "../../../lib/checks/language/files/load.ts";
import { formatProblem } from "../../../lib/checks/language/problems.ts";
import { parseCheckFile } from "../../support/samples/check_file.ts";
import { fillChecks } from "../../../lib/checks/variables/node.ts";
import { CheckFileError, UsageError, WireError } from "../../../lib/base/errors.ts";
import { formatDuration } from "../../../lib/base/duration.ts";
import type { Check } from "../../../lib/model/check.ts";
import { BODIES, REPORTS, RESULTS } from "../../support/samples/check_samples.ts";
import { type Subject, subject } from "../subject.ts";
import { MSGPACK_COSTLY } from "../msgpack_mutations.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

const FILES = [
  `{"a": {"type": "file_exists", "path": "/etc/motd"}}`,
  `{
  "resolver": {
    "type": "file_contains",
    "path": "/etc/resolv.conf",
    "check": "8.8.8.8",
    "action": "echo 'nameserver 8.8.8.8' >> /etc/resolv.conf",
    "action_timeout": "1m30s",
    "recheck": "0",
    "serial": "resolver",
    "detach": true
  },
  "größe": {"type": "process_running", "path": "/usr/sbin/sshd", "action": "service ssh start"}
}
`,
].map((text) => encoder.encode(text));

const YAML = `# comment
base: &base {type: file_exists, path: /etc, recheck: 0s, action: "true"}
other:
  <<: *base
  path: |-
    /srv
list: {type: process_running, check: 'sh', scope: "host"}
`;

const ROLE = `defaults:
  port: 80
  root: "/srv/{{vars.port}}"
  who: "{{tags.who}}"
  target os=a: {port: 81}
include: [{file: "{{item}}", for: [], with: {a: "{{item}}"}}]
a: {type: file_exists, path: "{{vars.root}}/{{vars.who}}", owner: "{{vars.owner | omit}}"}
`;

const TOML = `hosts = {type = "file_exists", path = "/etc/hosts", detach = true, action = 'true'}
[shell] # comment
type = "process_running"
check = """sh"""
["größe"]
type = 'file_exists'
path = "/\\u0041"
`;

/** The one file of a format, with the problems as people read them. */
async function load(format: FormatName, content: Uint8Array): Promise<readonly Check[]> {
  try {
    return await loadChecks(
      { paths: ["-"], format },
      { read: () => Promise.resolve(content), list: () => Promise.resolve(undefined) },
    );
  } catch (error) {
    if (error instanceof CheckFileError) error.problems.map(formatProblem).forEach(assertOneLine);
    throw error;
  }
}

/** Whatever stands in the file: a problem is one line that somebody reads. */
function assertOneLine(text: string): void {
  if (/[\n\r]/.test(text) || text.length > 600) throw new Error(`a problem reads: ${text}`);
}

/** A check file with these checks. */
function fileOf(checks: readonly Check[]): string {
  const entries = checks.map((check) => {
    const { name, type, fields, action, actionTimeoutMs, recheckMs, serial, detach } = check;
    const rest = {
      ...(action && { action, serial, detach }),
      action_timeout: formatDuration(actionTimeoutMs),
      ...(recheckMs === undefined ? {} : { recheck: formatDuration(recheckMs) }),
    };
    return `${JSON.stringify(name)}:${JSON.stringify({ type, ...fields, ...rest })}`;
  });
  // Not as an object: that would put names that are numbers first.
  return `{${entries.join(",")}}`;
}

/** The body of one check, which is given in hex. */
function bodyOf(check: string): Uint8Array {
  return concat([Uint8Array.of(0x92), encode("checks"), Uint8Array.fromHex(`91${check}`)]);
}

/** Costly MessagePack where a sender may put what it likes: ["checks", [["n", "t", {"k": …}, null, 1]]]. */
const COSTLY_FIELDS = Object.fromEntries(
  Object.entries(MSGPACK_COSTLY).map(([name, make]) => [
    `${name} in a field`,
    (bytes: number) =>
      concat([
        Uint8Array.fromHex("92a6636865636b739195a16ea17481a16b"),
        make(bytes),
        Uint8Array.fromHex("c001"),
      ]),
  ]),
);

/** All of them. */
export const CHECK_DECODERS: readonly Subject[] = [
  subject({
    name: "check files",
    form: "text",
    samples: FILES,
    decode: (content) => {
      try {
        return parseCheckFile(content);
      } catch (error) {
        if (error instanceof CheckFileError) {
          error.problems.map(formatProblem).forEach(assertOneLine);
        }
        throw error;
      }
    },
    again: (checks) => parseCheckFile(encoder.encode(fileOf(checks))),
    errors: [CheckFileError],
    costly: {
      "many checks of no type on one line": (bytes) =>
        encoder.encode(
          `{${Array.from({ length: bytes / 10 }, (_, at) => `"${at}": {}`).join(",")}}`,
        ),
      "one name again and again on one line": (bytes) =>
        encoder.encode(`{${Array(Math.floor(bytes / 6)).fill(`"a":1`).join(",")}}`),
      "one field again and again on one line": (bytes) =>
        encoder.encode(`{"a":{${Array(Math.floor(bytes / 6)).fill(`"b":1`).join(",")}}}`),
      "fields that are not known on one line": (bytes) => {
        const fields = Array.from({ length: bytes / 12 }, (_, at) => `"f${at}":"${at}"`).join(",");
        return encoder.encode(`{"a":{"type":"file_exists","path":"/x",${fields}}}`);
      },
      "short lines": (bytes) => encoder.encode(`{"a":${"\n".repeat(bytes)}1}`),
      "lists in a field": (bytes) => encoder.encode(`{"a":{"type":[${"[],".repeat(bytes / 3)}1]}}`),
      "what is not UTF-8 at the end": (bytes) =>
        new Uint8Array([...encoder.encode("{\n".repeat(bytes / 2)), 0xff]),
    },
  }),
  subject({
    name: "conditions of targets",
    form: "text",
    samples: [
      "role=web,zone!=b",
      "os=debian, memory>=4G, not (zone=a or zone!~'^b(c|d)$') and os_version>=12.5",
      `"my tag"='a, b' or cores>2`,
    ].map((text) => encoder.encode(text)),
    decode: (bytes) => parseExpression(decoder.decode(bytes)),
    errors: [UsageError],
    costly: {
      parentheses: (bytes) => encoder.encode("(".repeat(bytes)),
      "parentheses in a value": (bytes) => encoder.encode(`a=${"(".repeat(bytes - 2)}`),
      blanks: (bytes) => encoder.encode(`a=b${" ".repeat(bytes - 3)}`),
      conditions: (bytes) => encoder.encode("a=b,".repeat(bytes / 4)),
    },
  }),
  subject({
    name: "check files in YAML",
    form: "text",
    samples: [encoder.encode(YAML)],
    regressions: {
      "a long word that its error quotes": encoder.encode(`a: |${"9".repeat(1_000)}`),
      "an alias with a long name": encoder.encode(`a: *${"b".repeat(1_000)}`),
    },
    decode: (content) => load("yaml", content),
    again: (checks) => load("yaml", encoder.encode(fileOf(checks))),
    errors: [CheckFileError],
    // Aliases stand for up to 100,000 values.
    valueMaxBytes: (bytes) => 40 * bytes + 3_200_000,
    costly: {
      "lists in lists": (bytes) => encoder.encode("[".repeat(bytes)),
      "maps in maps": (bytes) => encoder.encode("a: ".repeat(bytes / 3)),
      "anchors of one name": (bytes) => encoder.encode("- &a x\n".repeat(bytes / 7)),
      "aliases of a long list": (bytes) =>
        encoder.encode(`a: &a [${"1,".repeat(bytes / 4)}]\nb: [${"*a,".repeat(bytes / 6)}]`),
      "short lines": (bytes) => encoder.encode(`a: 1${"\n".repeat(bytes)}b: 1`),
    },
  }),
  subject({
    name: "check files with defaults",
    form: "text",
    samples: [encoder.encode(ROLE)],
    decode: (content) => load("yaml", content),
    errors: [CheckFileError, UsageError],
    costly: {
      "defaults that double": (bytes) => {
        const lines = Array.from(
          { length: bytes / 50 },
          (_, at) => `  v${at + 1}: ["{{vars.v${at}}}", "{{vars.v${at}}}"]\n`,
        );
        return encoder.encode(`defaults:\n  v0: a\n${lines.join("")}`);
      },
    },
  }),
  subject({
    name: "check files in TOML",
    form: "text",
    samples: [encoder.encode(TOML)],
    decode: (content) => load("toml", content),
    errors: [CheckFileError],
    costly: {
      "lists in lists": (bytes) => encoder.encode(`a = ${"[".repeat(bytes)}`),
      "one table again and again": (bytes) => encoder.encode("[[a]]\n".repeat(bytes / 6)),
      "a long name": (bytes) => encoder.encode(`[${"a.".repeat(bytes / 2)}a]`),
      "short lines": (bytes) => encoder.encode(`a = 1${"\n".repeat(bytes)}b = 1`),
    },
  }),
  subject({
    name: "templates that a node fills in",
    form: "text",
    samples: [
      `echo "{{tags.a | default 'x'}}" $(id {{node.name}}) '{{"{{"}}' # {{env.X}}`,
      "{{ tags.a | default true | default -1.5 }}; case $(echo {{tags.a}}) in a) ;; esac",
      `echo {{vars.a ("default": "x", "target a~b": [1], "member n,m-[1-2]": 2) | default 1}}`,
    ].map((text) => encoder.encode(text)),
    decode: (content) => {
      const action = new TextDecoder().decode(content);
      const check = { name: "a", type: "file_exists", fields: { path: "/x" }, actionTimeoutMs: 1 };
      const [filled] = fillChecks([{ ...check, action, templates: ["action"] }], {
        node: new Map([["name", "n"]]),
        env: new Map([["X", "x"]]),
        tags: new Map([["a", "$(id)"]]),
      });
      if (filled?.problem !== undefined) throw new UsageError(filled.problem);
      return filled?.action;
    },
    errors: [UsageError],
    costly: {
      "names": (bytes) => encoder.encode("{{tags.a}}".repeat(bytes / 10)),
      "defaults": (bytes) => encoder.encode(`{{tags.b${"|default tags.b".repeat(bytes / 15)}}}`),
      "quotes": (bytes) => encoder.encode(`'"$(`.repeat(bytes / 4) + "{{tags.a}}"),
      "a text that is not closed": (bytes) => encoder.encode(`{{"${"{{'".repeat(bytes / 3)}`),
      "backslashes": (bytes) => encoder.encode(`{{"${"\\".repeat(bytes)}`),
      "blanks": (bytes) => encoder.encode(`{{${" ".repeat(bytes)}`),
      "values by target": (bytes) =>
        encoder.encode(`{{vars.a ("default": 1, "target a=b": 2)}}`.repeat(bytes / 42)),
    },
  }),
  subject({
    name: "bodies of batches",
    form: "msgpack",
    samples: Object.values(BODIES).flat().map(encodeBody),
    regressions: {
      // ["n", "t", {"k": <extension>}, null, 1]
      "a field that is an extension": bodyOf("95a16ea17481a16bc70001c001"),
      // [<half a surrogate pair>, "t", {}, null, 1], and the same as a field and as its value
      "a name that is no UTF-8": bodyOf("95a3eda080a17480c001"),
      "a field that is no UTF-8": bodyOf("95a16ea17481a3eda08000c001"),
      "a field's value that is no UTF-8": bodyOf("95a16ea17481a16ba3eda080c001"),
    },
    decode: (bytes) => {
      summaryOf(readBody(bytes));
      return decodeBody(bytes);
    },
    again: (body) => decodeBody(encodeBody(body)),
    errors: [WireError],
    costly: { ...MSGPACK_COSTLY, ...COSTLY_FIELDS },
  }),
  subject({
    name: "reports of nodes",
    form: "msgpack",
    samples: Object.values(REPORTS).flat().map(encodeReport),
    regressions: {
      // ["checks", [[<half a surrogate pair>, ["pass"], 5, null]]]
      "a check that is no UTF-8": Uint8Array.fromHex(
        "92a6636865636b739194a3eda08091a47061737305c0",
      ),
    },
    decode: (bytes) => {
      const report = decodeReport(bytes);
      reportPassed(report);
      return report;
    },
    again: (report) => decodeReport(encodeReport(report)),
    errors: [WireError],
    costly: MSGPACK_COSTLY,
  }),
  subject({
    name: "results of the journal",
    form: "msgpack",
    samples: RESULTS.map(encodeResult),
    regressions: {
      // [<half a surrogate pair>, ["pass"], 5, null]
      "a check that is no UTF-8": Uint8Array.fromHex("94a3eda08091a47061737305c0"),
    },
    decode: decodeResult,
    again: (result) => decodeResult(encodeResult(result)),
    errors: [WireError],
    costly: MSGPACK_COSTLY,
  }),
];
