import { assertEquals, assertThrows } from "@std/assert";
import { CheckFileError } from "../../base/errors.ts";
import { CHECK_FILE_MAX_BYTES } from "../../base/limits.ts";
import { formatProblem } from "./problems.ts";
import { parseCheckFile } from "../../../tests/support/samples/check_file.ts";

function parse(text: string): ReturnType<typeof parseCheckFile> {
  return parseCheckFile(new TextEncoder().encode(text));
}

function problems(content: string | Uint8Array): string[] {
  const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
  const error = assertThrows(() => parseCheckFile(bytes), CheckFileError);
  return error.problems.map(formatProblem);
}

Deno.test("a valid file is parsed into its checks, in order", () => {
  const text = `{
    "a": {"type": "file_contains", "path": "/etc/resolv.conf", "check": "8.8.8.8",
          "action": "echo 8.8.8.8 >> /etc/resolv.conf", "action_timeout": "1m30s"},
    "b": {"type": "process_running", "check": "sshd"},
    "c": {"type": "file_exists", "path": "/x", "action": "true", "recheck": "0"},
    "d": {"type": "file_exists", "path": "/x", "action": "true", "recheck": "24h"},
    "e": {"type": "file_exists", "path": "/x", "action": "true", "recheck": "0", "serial": "apt get"},
    "f": {"type": "file_exists", "path": "/x", "action": "true", "recheck": "0", "detach": true},
    "g": {"type": "file_exists", "path": "/x", "action": "true", "recheck": "0", "detach": false}
  }`;
  assertEquals(parse(text), [
    {
      name: "a",
      type: "file_contains",
      fields: { path: "/etc/resolv.conf", check: "8.8.8.8" },
      action: "echo 8.8.8.8 >> /etc/resolv.conf",
      actionTimeoutMs: 90_000,
      recheckMs: 10_000,
    },
    {
      name: "b",
      type: "process_running",
      fields: { check: "sshd" },
      actionTimeoutMs: 300_000,
    },
    ...[
      { name: "c", recheckMs: 0 },
      { name: "d", recheckMs: 86_400_000 },
      { name: "e", recheckMs: 0, serial: "apt get" },
      { name: "f", recheckMs: 0, detach: true },
      { name: "g", recheckMs: 0 },
    ].map((more) => ({
      type: "file_exists",
      fields: { path: "/x" },
      action: "true",
      actionTimeoutMs: 300_000,
      ...more,
    })),
  ]);
  assertEquals(parse("\ufeff" + text).length, 7);
  assertEquals(parse(text.replace("{", '{"$schema": "checks.schema.json",')).length, 7);
});

Deno.test("a file that is not a check file is refused with the position of the error", () => {
  const cases: readonly (readonly [string, string])[] = [
    ["", "the file is empty; expected JSON"],
    [" \n", "the file is empty; expected JSON"],
    [
      '{\n  "a": }',
      "line 2, column 8: the file is not JSON: expected a value",
    ],
    [
      '{"a": {"type": "file_exists", "path": "/x"',
      "line 1, column 43: the file is not JSON: expected a comma or a closing brace, but the file ends",
    ],
    [
      '{"a": {"type": "file_exists", "path": "/x",}}',
      "line 1, column 44: the file is not JSON: expected a name in double quotes; a comma after the last property is not allowed",
    ],
    [
      "// x\n{}",
      "line 1, column 1: the file is not JSON: comments are not allowed in JSON; name the file .jsonc to allow them",
    ],
    ["[]", "line 1, column 1: the file is an array; expected an object keyed by check name"],
    [
      "null",
      'line 1, column 1: the file is empty; expected checks by their names, or "schedules" in a fleet file',
    ],
    ["{}", "line 1, column 1: the file has no checks; expected at least one"],
    [
      "[".repeat(100_000),
      "line 1, column 65: the file is nested over 64 levels deep",
    ],
    [
      " ".repeat(CHECK_FILE_MAX_BYTES + 1),
      "the file is 1048577 bytes long; maximum 1048576",
    ],
  ];
  for (const [text, expected] of cases) assertEquals(problems(text), [expected]);
});

Deno.test("a file that is not UTF-8 is refused with the line", () => {
  const message = "the file is not text in UTF-8; save it as UTF-8";
  assertEquals(problems(new Uint8Array([0x7b, 0x0a, 0xc3, 0x28])), [`line 2: ${message}`]);
  for (
    const [line, bytes] of [
      [1, [0xc3, 0x28]],
      [1, [0xff, 0x0a, 0x7d]],
      [3, [
        0x0a,
        0x0a,
        0x80,
      ]],
    ] as const
  ) {
    assertEquals(problems(Uint8Array.from(bytes)), [`line ${line}: ${message}`]);
  }
});

Deno.test("a file in UTF-16 is read", () => {
  const text = '\ufeff{"ü": {"type": "file_exists", "path": "/"}}\r\n';
  const bytes = new Uint8Array(Uint16Array.from(text, (each) => each.charCodeAt(0)).buffer);
  assertEquals(parseCheckFile(bytes).map(({ name }) => name), ["ü"]);
});

/** The value of a check in the file, and the expected problem. */
const BAD_CHECKS: readonly (readonly [string, string])[] = [
  ["5", 'column 7: check "a": must be an object with at least a "type", not a number'],
  [
    "{}",
    'column 2: check "a": field "type": is missing; expected a type such as "command"; "gcheck help types" lists all',
  ],
  [
    '{"type": "file_exist", "path": "/x"}',
    'column 16: check "a": field "type": is unknown: "file_exist"; the nearest known type is "file_exists"',
  ],
  [
    '{"type": "sysctl"}',
    'column 16: check "a": field "type": is unknown: "sysctl"; use "kernel_param"',
  ],
  ['{"type": 5}', 'column 16: check "a": field "type": must be a string, not a number'],
  [
    '{"type": "file_exists"}',
    'column 2: check "a": field "path": is missing; file_exists requires it',
  ],
  [
    '{"type": "file_exists", "path": ["/x"]}',
    'column 39: check "a": field "path": must be a string, not an array; for several, put the list into "for" and write "{{item}}" here',
  ],
  [
    '{"type": "file_exists", "path": null}',
    'column 39: check "a": field "path": must be a string, not null',
  ],
  [
    '{"type": "file_exists", "path": ""}',
    'column 39: check "a": field "path": must not be empty',
  ],
  [
    '{"type": "file_exists", "path": "x/y"}',
    'column 39: check "a": field "path": is a relative path, and nodes have different working directories; expected an absolute path, which starts with /',
  ],
  [
    '{"type": "file_exists", "path": "/x\\n"}',
    'column 39: check "a": field "path": begins or ends with white space; expected "/x"',
  ],
  [
    '{"type": "file_exists", "path": "~/x"}',
    'column 39: check "a": field "path": contains ~ (a home directory), which is not expanded; write the path in full, or two backslashes before the character if the name contains it',
  ],
  [
    '{"type": "file_exists", "path": "\\\\~/x"}',
    'column 39: check "a": field "path": is a relative path, and nodes have different working directories; expected an absolute path, which starts with /',
  ],
  [
    '{"type": "file_exists", "path": "/a/*.b"}',
    'column 39: check "a": field "path": contains * (a pattern), which is not expanded; write the path in full, or two backslashes before the character if the name contains it',
  ],
  [
    '{"type": "file_exists", "path": "/a\\u0000b"}',
    'column 39: check "a": field "path": contains a NUL character, which is not allowed in a path',
  ],
  [
    '{"type": "file_exists", "path": "/\\ud800"}',
    'column 39: check "a": field "path": contains a lone surrogate, which UTF-8 cannot encode',
  ],
  [
    '{"type": "file_exists", "path": "/x", "actoin": "true"}',
    'column 55: check "a": field "actoin": is unknown for type file_exists; the nearest known field is "action" (all: path, home, newest, age, filetype, mode, owner, group, uid, gid, size, linked_to, replace_file, content, secret, md5, sha256, sha512, same, follow, recursive, create, purge, absent, repair, warn, type, action, action_user, action_timeout, recheck, serial, detach, timeout, retry, severity, only_if, depends_on, after, for, skip, title, description)',
  ],
  [
    '{"type": "file_exists", "path": "/x", "path": "/y"}',
    'column 45: check "a": field "path": appears twice; remove one',
  ],
  [
    '{"type": "process_running"}',
    'column 2: check "a": process_running requires at least one of path, check, comm, user',
  ],
  [
    '{"type": "process_running", "check": "x", "scope": "pod"}',
    'column 58: check "a": field "scope": is "pod"; expected "all" or "host"',
  ],
  [
    '{"type": "file_exists", "path": "/x", "action": " "}',
    'column 55: check "a": field "action": must not be blank',
  ],
  [
    '{"type": "file_exists", "path": "/x", "action_timeout": 30}',
    'column 63: check "a": field "action_timeout": must be a string, such as "30s", not a number',
  ],
  [
    '{"type": "file_exists", "path": "/x", "action_timeout": "25h"}',
    'column 63: check "a": field "action_timeout": is out of range: "25h"; expected 1ms to 24h',
  ],
  [
    '{"type": "file_exists", "path": "/x", "action": "true", "action_timeout": "0"}',
    'column 81: check "a": field "action_timeout": is out of range: "0"; expected 1ms to 24h',
  ],
  [
    '{"type": "file_exists", "path": "/x", "action": "true", "recheck": 10}',
    'column 74: check "a": field "recheck": must be a string, such as "30s", not a number',
  ],
  [
    '{"type": "file_exists", "path": "/x", "action": "true", "recheck": "-1s"}',
    'column 74: check "a": field "recheck": is not a duration: "-1s"; expected a duration such as "30s", "5m" or "1h30m"',
  ],
  [
    '{"type": "file_exists", "path": "/x", "action": "true", "recheck": "25h"}',
    'column 74: check "a": field "recheck": is out of range: "25h"; expected 0 to 24h',
  ],
  [
    '{"type": "file_exists", "path": "/x", "recheck": "0"}',
    'column 56: check "a": field "recheck": has no effect without an action; add an action or remove it',
  ],
  [
    '{"type": "file_exists", "path": "/x", "action": "true", "serial": true}',
    'column 73: check "a": field "serial": must be a string, not a boolean',
  ],
  [
    '{"type": "file_exists", "path": "/x", "action": "true", "serial": " "}',
    'column 73: check "a": field "serial": must not be blank',
  ],
  [
    '{"type": "file_exists", "path": "/x", "action": "true", "serial": "a\\nb"}',
    'column 73: check "a": field "serial": contains a control character, which is not allowed in a name',
  ],
  [
    `{"type": "file_exists", "path": "/x", "action": "true", "serial": "${"é".repeat(128)}"}`,
    'column 73: check "a": field "serial": is 256 bytes long; maximum 255',
  ],
  [
    '{"type": "file_exists", "path": "/x", "action": "true", "detach": "true"}',
    'column 73: check "a": field "detach": must be true or false, not a string',
  ],
  [
    '{"type": "file_exists", "path": "/x", "detach": true}',
    'column 55: check "a": field "detach": has no effect without an action; add an action or remove it',
  ],
  [
    '{"type": "file_exists", "path": "/x", "serial": "apt"}',
    'column 55: check "a": field "serial": has no effect without an action; add an action or remove it',
  ],
  ...([
    ["timeout", '"0"', 'is out of range: "0"; expected 1ms to 24h'],
    ["retry", "3", 'must be an object, not a number; expected {"attempts": 3, "delay": "2s"}'],
    ["retry", '{"delay": "2s"}', 'has no attempts; expected {"attempts": 3, "delay": "2s"}'],
    [
      "retry",
      '{"attempts": 2, "pause": "2s"}',
      'has the unknown key "pause"; expected {"attempts": 3, "delay": "2s"}',
    ],
    ["retry", '{"attempts": 101}', "attempts is 101; expected a whole number from 1 to 100"],
    [
      "retry",
      '{"attempts": 2, "delay": 2}',
      'delay must be a string, such as "30s", not a number',
    ],
    ["severity", '"info"', 'is "info"; expected "critical" or "warning"'],
    ["skip", '"yes"', "must be true or false, not a string"],
    ["title", '"a\\nb"', "contains a control character, which is not allowed in one line"],
    ["title", `"${"é".repeat(128)}"`, "is 256 bytes long; maximum 255"],
    ["description", `"${"x".repeat(4_097)}"`, "is 4097 bytes long; maximum 4096"],
    ["depends_on", "[]", "must not be an empty list"],
    [
      "depends_on",
      '["b"]',
      'names "b", but no check has that name; expected the name of another check',
    ],
    ["depends_on", '"a"', 'forms a dependency cycle: "a" depends on "a"; remove one of them'],
    ["only_if", "5", "must be a target, a check, true or false, not a number"],
    [
      "only_if",
      '{"path": "/x"}',
      'has no type; expected a check such as {"type": "file_exists", "path": "/x"}',
    ],
    [
      "only_if",
      '{"type": "file_exist"}',
      'is not valid: field "type" is unknown: "file_exist"; the nearest known type is "file_exists"',
    ],
    [
      "only_if",
      '{"type": "file_exists", "path": "x"}',
      'is not valid: field "path" is a relative path, and nodes have different working directories; expected an absolute path, which starts with /',
    ],
    [
      "only_if",
      '{"type": "file_exists", "path": "/x", "action": "true"}',
      'is not valid: field "action" is unknown for type file_exists',
    ],
  ] as const).map(([field, value, message]) =>
    [
      `{"type": "file_exists", "path": "/x", "${field}": ${value}}`,
      `column ${49 + field.length}: check "a": field "${field}": ${message}`,
    ] as const
  ),
];

Deno.test("a problem of a check names the check, the field and the position", () => {
  for (const [body, expected] of BAD_CHECKS) {
    const problem = expected.replace('check "a": field', 'check "a", field');
    assertEquals(problems(`{"a": ${body}}`), [`line 1, ${problem}`]);
  }
});

Deno.test("the summary counts the problems", () => {
  const summary = (content: string) => {
    const bytes = new TextEncoder().encode(content);
    return assertThrows(() => parseCheckFile(bytes), CheckFileError).message;
  };
  assertEquals(summary('{"a": 1}'), "the check file has 1 problem");
  assertEquals(summary('{"a": 1, "b": 2}'), "the check file has 2 problems");
  const many = (count: number) =>
    `{${Array.from({ length: count }, (_, at) => `"c${at}": 1`).join(",")}}`;
  assertEquals(summary(many(100)), "the check file has 100 problems");
});

Deno.test("columns count characters, each once", () => {
  for (const name of ["x", "\ud7ff", "\uffff", "\u{10000}", "🦕"]) {
    const message = `line 1, column 7: check "${name}": must be an object`;
    const [problem] = problems(`{"${name}": 5}`);
    assertEquals(problem?.startsWith(message), true, problem);
  }
});

Deno.test("every problem of a file is listed", () => {
  const text = `{
    "a": {"type": "file_exist"},
    "b": {"type": "file_contains", "path": 5, "action": ""},
    "b": {"type": "file_exists", "path": "/x"},
    "": {"type": "file_exists", "path": "/x"}
  }`;
  assertEquals(problems(text).map((problem) => problem.split(":")[0]), [
    "line 2, column 19",
    "line 3, column 57",
    "line 3, column 44",
    "line 3, column 5",
    "line 4, column 5",
    "line 5, column 5",
  ]);
});
