import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { runnerBench } from "../../../tests/support/fakes/runner_bench.ts";
import { encodeExactSecret } from "../../base/secret_text.ts";
import type { Check, CheckResult } from "../../model/check.ts";
import { fillChecks } from "../variables/node.ts";
import { Revealed, SecretValues } from "./secrets.ts";

Deno.test("a reason keeps the name of a secret in stdin, and hides any other text there", () => {
  const reasonWith = (stdin: string) => {
    const fields = { command: "cat", stdin };
    const check = { name: "a", type: "command", fields, actionTimeoutMs: 1 };
    return new Revealed({ check, real: check, redacted: [] }).reason(`field stdin has ${stdin}`);
  };
  assertEquals(reasonWith("{{secrets.db}}"), "field stdin has {{secrets.db}}");
  assertEquals(reasonWith("a long password"), "field stdin has (hidden)");
});

/** The outcome of a check with `{{secrets.s}}` in `field`, on a host whose file `/f` has `content`. */
async function outcomeWith(secret: string, content: string, type: string, fields: Check["fields"]) {
  const files = new Map([["s", secret]]);
  const bench = runnerBench({ readSecrets: () => Promise.resolve({ directories: [], files }) });
  bench.host.files.set("/f", content).set(`/d/${content}`, "");
  const all = { path: "/f", ...fields };
  const check = {
    name: "a",
    type,
    fields: all,
    templates: Object.keys(fields),
    actionTimeoutMs: 1,
  };
  const [{ outcome }] = await bench.run(fillChecks([check], {}));
  return outcome;
}

const S = "{{secrets.s}}";
const SEARCHES: [string, Check["fields"]][] = [
  ["file_exists", { content: [S] }],
  ["file_exists", { content: [`/^${S}$/`] }],
  ["file_exists", { content: { "have-patterns": [`/${S}/i`] } }],
  ["file_exists", { content: { and: [{ "match-regexp": `^${S}$` }] } }],
  ["file_exists", { content: { "contain-substring": S } }],
  ["file_contains", { regex: [`^${S}`] }],
  ["file_contains", { check: S }],
];

Deno.test("a secret is a text wherever a field reads patterns", async () => {
  const other = "xy7-word";
  const secrets = [
    "!new-word",
    "/.*/",
    "/XY7/i",
    "\\xy7",
    "!!xy7",
    "/xy7",
    "x.7-word",
    "a|xy7",
    "((",
  ];
  for (const secret of secrets) {
    const statusOf = async (content: string, type: string, fields: Check["fields"]) => {
      const { status, reason = "" } = await outcomeWith(secret, content, type, fields);
      assert(!/new-word|\.7-word/.test(reason), reason);
      return status;
    };
    for (const [type, fields] of SEARCHES) {
      const found = [await statusOf(secret, type, fields), await statusOf(other, type, fields)];
      assertEquals(found, ["pass", "fail"], `${secret} in ${JSON.stringify(fields)}`);
    }
    const negated = (content: string) => statusOf(content, "file_exists", { content: [`!${S}`] });
    assertEquals([await negated(secret), await negated(other)], ["fail", "pass"], secret);
  }
  const path = { path: `/d/${S}` };
  assertEquals(await outcomeWith("a\\*$b", "a\\*$b", "file_exists", path), { status: "pass" });
});

Deno.test("a secret that cannot be looked for is an error that says why", async () => {
  const cases: [string, string, Check["fields"], string][] = [
    ...SEARCHES.map(([type, fields]) => ["", type, fields, "whose file is empty"]),
    ["", "file_contains", { check: `password=${S}` }, "whose file is empty"],
    ["a\nb", "file_exists", { content: [`!${S}`] }, "which has several lines"],
    ["*", "file_exists", { newest: S }, "which has a character that would be a wildcard"],
    ["a.b", "json", { absent: `tokens.${S}` }, "which has a character that would change the path"],
  ];
  for (const [secret, type, fields, why] of cases) {
    const { status, reason } = await outcomeWith(secret, "password=x", type, fields);
    assertEquals(status, "error", JSON.stringify(fields));
    assertStringIncludes(reason!, `has ${S}, ${why}`);
  }
});

Deno.test("a failure names white space at the end of a secret, which is kept", async () => {
  for (const secret of ["word ", "word\n", "word\n  "]) {
    const { reason } = await outcomeWith(secret, "word", "file_contains", { check: S });
    assertStringIncludes(reason!, `; the file of ${S} ends with a blank or an empty line`);
    assertEquals(await outcomeWith(secret, secret, "file_contains", { check: S }), {
      status: "pass",
    });
  }
});

Deno.test("a request has a secret encoded as its template says, or is not sent", () => {
  const filled = (secret: string, fields: Check["fields"]) => {
    const check = { name: "a", type: "http", fields, templates: Object.keys(fields) };
    const values = new SecretValues({ directories: [], files: new Map([["s", secret]]) });
    const { check: { problem }, real } = values.reveal(fillChecks([check], {})[0]);
    return problem ?? real.fields.request_body ?? real.fields.url;
  };
  const request_headers = { "Content-Type": "application/x-www-form-urlencoded" };
  const json = `field request_body has ${S}, whose value would break the JSON; ` +
    'write "{{secrets.s | json}}" with these quotes';
  for (const secret of ['a"b', "a\\n", "a\nb", '","admin":"1']) {
    assertEquals(filled(secret, { request_body: `{"a\\"": 1, "p": "${S}"}` }), json);
    const body = filled(secret, { request_body: '{"p": "x {{secrets.s | json}}"}' });
    assertEquals(JSON.parse(body), { p: `x ${secret}` });
    assertEquals(filled(secret, { request_body: `p "${S}"` }), `p "${secret}"`);
  }
  assertEquals(filled("word", { request_body: `{"p": ${S}}` }), json);
  assertEquals(filled('{"a": 1}', { request_body: `{"p": ${S}}` }), '{"p": {"a": 1}}');
  assertStringIncludes(filled("a+b", { request_body: `p=${S}`, request_headers }), "| url}}");
  const form = { request_body: "p={{secrets.s | url}}", request_headers };
  assertEquals(filled("a+b&é", form), "p=a%2Bb%26%C3%A9");
  assertEquals(filled("a%20b", { url: "http://h/?p={{secrets.s|url}}" }), "http://h/?p=a%2520b");
});

Deno.test("with secret: true no reason quotes a file that is not valid", async () => {
  const texts = [
    "a: *hunter2",
    "a: !hunter2 b",
    '{"a": hunter2}',
    "hunter2 = 1\nhunter2 = 2",
    "<hunter2",
  ];
  for (const text of texts) {
    for (
      const [type, fields] of [
        ...["json", "yaml", "toml"].map((type) => [type, { values: { a: 1 } }]),
        ...["gjson", "xml"].map((name) => ["file_exists", { content: { [name]: { a: 1 } } }]),
      ]
    ) {
      const { status, reason } = await outcomeWith("", text, type, { ...fields, secret: true });
      assert(status !== "pass" && !reason.includes("hunter2"), `${type}: ${reason}`);
    }
  }
});

Deno.test("a check does not wait for a secret that only another check of its run names", async () => {
  const bench = runnerBench({
    readSecrets: (names) =>
      names.length > 0
        ? new Promise(() => {})
        : Promise.resolve({ directories: [], files: new Map() }),
  });
  const checks = [S, "/"].map((path) => ({ name: path, type: "file_exists", fields: { path } }));
  const decided = Promise.withResolvers<CheckResult>();
  const filled = fillChecks(checks.map((each) => ({ ...each, templates: ["path"] })), {});
  void bench.run(filled, { onResult: decided.resolve });
  assertEquals((await decided.promise).check, "/");
});

Deno.test("a secret is one whole text at every place of an expression", async () => {
  const cases = [
    ["a.b-c!word", `\\Q${S}\\E`, "a.b-c!word", "axb-c!word"],
    ["a\\E.c", `^\\Q.${S}.`, ".a\\E.c.", ".ax."],
    ["abcd", `^${S}?$`, "abcd", "abc"],
    ["abcd", `^\\Q${S}\\E{2}$`, "abcdabcd", "abcdd"],
    ["2", `^a{${S}}$`, "a{2}", "aa"],
    ["abcd", `^[[:alpha:]\\]]\\[${S}]\\\\${S}`, "x[abcd]\\abcd", "xa"],
  ];
  for (const [secret, regex, found, other] of cases) {
    for (
      const [type, fields] of [
        ["file_contains", { regex }],
        ["file_exists", { content: [`/${regex}/i`] }],
        ["file_exists", { content: { "match-regexp": regex } }],
      ]
    ) {
      const statusOf = async (text) => (await outcomeWith(secret, text, type, fields)).status;
      assertEquals([await statusOf(found), await statusOf(other)], ["pass", "fail"], regex);
    }
  }
  for (const regex of [`[${S}]`, `[^]a-${S}]+`, `\\${S}`, `\\p${S}`]) {
    const { status, reason } = await outcomeWith("Ldwx", "d", "file_contains", { regex });
    assertEquals(status, "error", regex);
    assertStringIncludes(reason, `has ${S} in a character class or an escape`);
  }
});

Deno.test("a reason shows a pattern as it was written, whatever the secret begins with", async () => {
  for (const secret of ["plain", "!bang.*[x", "/^abc.*$/", "\\word", `!${"long".repeat(30)}`]) {
    for (const pattern of [S, `${S}.x`, `/${S}/`, `/^${S}?x/`]) {
      const { reason } = await outcomeWith(secret, "other", "file_exists", { content: [pattern] });
      const cut = secret.length > 80 ? reason.replaceAll(/[^}]*…/g, "") : undefined;
      if (cut === undefined) assertStringIncludes(reason, `a mismatch for "${pattern}"`);
      else assertStringIncludes(cut, `a mismatch for "${pattern.split(S)[0]}${S}`);
    }
  }
});

Deno.test("a cut text of the check is not taken for a secret that the check does not name", () => {
  const secret = "http://127.0.0.1:8080/hook/abcdefgh";
  const values = new SecretValues({ directories: [], files: new Map() })
    .after({ directories: [], files: new Map([["s", secret]]) });
  const reasonOf = (command: string, reason: string) =>
    values.reveal({ name: "a", type: "command", fields: { command } })
      .reason(reason);
  const own = "curl http://127.0.0.1:8099/";
  assertEquals(reasonOf(own, '"curl http://127.0.0.1:80…"'), '"curl http://127.0.0.1:80…"');
  assertEquals(reasonOf(own, "http://127.0.0.1:8080/hook/abc…"), `${S}…`);
  assertEquals(reasonOf(`curl ${secret}`, "http://127.0.0.1:8080/hook/abc…"), `${S}…`);
});

Deno.test("a secret does not lead out of the directory before it", async () => {
  for (const [secret, path] of [["..", S], ["a/../..", S], [".", `.${S}`], [".", S]]) {
    const { status, reason } = await outcomeWith(secret, "x", "file_exists", {
      path: `/d/${path}/f`,
    });
    assertEquals(status, "error", secret);
    assertStringIncludes(reason, `has ${S}, whose value would change the path before it`);
  }
  for (const [secret, path] of [["a..b", `/d/${S}`], ["/d/a..b", S]]) {
    assertEquals(await outcomeWith(secret, "a..b", "file_exists", { path }), { status: "pass" });
  }
});

Deno.test("a request is not sent if its header would lose blanks of a secret", () => {
  const filled = (secret: string, header: string) => {
    const fields = { request_headers: { "X-Token": header } };
    const check = { name: "a", type: "http", fields, templates: ["request_headers"] };
    const values = new SecretValues({ directories: [], files: new Map([["s", secret]]) });
    const { check: { problem }, real } = values.reveal(fillChecks([check], {})[0]);
    return problem ?? real.fields.request_headers["X-Token"];
  };
  for (const [secret, header] of [[" ab", S], ["ab\t", S], ["ab ", `Bearer ${S}`]]) {
    assertStringIncludes(filled(secret, header), `has ${S}, whose blanks a header would lose`);
  }
  assertEquals([filled("a b", S), filled(" a ", `"${S}"`)], ["a b", '" a "']);
});

Deno.test("a value that is compared with a secret is hidden, and other values are not", async () => {
  const text = '{"password": "hunter2", "port": 80}';
  const cases: [string, Check["fields"]][] = [
    ["json", { values: { password: S } }],
    ["yaml", { values: { password: { "have-prefix": S } } }],
    ["file_exists", { content: S }],
    ["file_exists", { content: { gjson: { password: S } } }],
    ["file_exists", { content: { or: [{ "match-regexp": S }] } }],
  ];
  for (const [type, fields] of cases) {
    const { status, reason } = await outcomeWith("new-word", text, type, fields);
    assert(status === "fail" && !reason.includes("hunter2"), `${type}: ${reason}`);
  }
  const { reason } = await outcomeWith("new-word", text, "json", {
    values: { password: S, port: 1 },
  });
  assertEquals(reason, `/f: password is (hidden), expected "${S}"; port is 80, expected 1`);
});

Deno.test("the value before a rotation is redacted in the checks that name the secret", () => {
  const read = (value: string) => ({ directories: [], files: new Map([["s", value]]) });
  const sent = { name: "a", type: "command", fields: { command: S }, templates: ["command"] };
  const [check] = fillChecks([sent], {});
  const rotated = new SecretValues(read("")).after(read("word")).after(read("word-2"));
  const restarted = new SecretValues(read(""))
    .after({ ...read("word-2"), former: new Map([["s", ["word"]]]) });
  for (const values of [rotated.after(read("word-2")), restarted]) {
    const output = values.reveal(check).output("a word, a word-2.");
    assertEquals(output, `a (former ${S}), a ${S}.`);
  }
});

/** Redacts as a command does that names the secret `s`, and as one that does not. */
function listRedactors(...history: string[]) {
  const values = history.reduce(
    (last, value) => last.after({ directories: [], files: new Map([["s", value]]) }),
    new SecretValues({ directories: [], files: new Map() }),
  );
  const sent = { name: "a", type: "command", fields: { command: "cat" } };
  const naming = { ...sent, fields: { command: "cat", stdin: S }, templates: ["stdin"] };
  return fillChecks([naming, sent], {}).map((check) => values.reveal(check));
}

Deno.test("the passwords among the settings of a secret are redacted, and ordinary values stay", () => {
  const hidden = {
    "DB_PASSWORD=sunshine": "sunshine",
    'export API_KEY="two words" # rotated': "two words",
    "SESSION=Zq81xk20vv\r": "Zq81xk20vv",
    '  "client_secret": "a\\"b-c-d-e",': 'a"b-c-d-e',
    "LOGIN=correct horse battery": "correct horse battery",
    "DB_AUTH='blue-elephant'": "blue-elephant",
    "code: 20481024": "20481024",
    "requirepass moonlight": "moonlight",
    "DATABASE_URL=postgres://shop:daybreak@db/shop": "daybreak",
  };
  const open = [
    "shop",
    "production",
    "db1.example.com",
    "/var/lib/postgresql",
    "10485760",
    "10.20.30.40",
  ];
  const names = ["DB_USER", "APP_ENV", "dbHost", "DATA", "max_size", "REPLICA"];
  const settings = open.map((value, index) => `${names[index]}=${value}`);
  const lines = [...settings, "USE_TOKEN=false", "TLS_KEY=/etc/a.key"];
  for (const revealed of listRedactors([...lines, ...Object.keys(hidden)].join("\n"))) {
    for (const value of Object.values(hidden)) {
      assertEquals(revealed.output(`<${value}>`), `<${S}>`);
    }
    for (const value of [...open, "false", "/etc/a.key", "moon"]) {
      assertEquals(revealed.output(`is ${value}`), `is ${value}`);
    }
  }
});

Deno.test("an ordinary word of a secret stays in the reason of a check that has it too", () => {
  const files = new Map([["s", "APP=shopfront\nDB_PASSWORD=sunshine"]]);
  const values = new SecretValues({ directories: [], files: new Map() })
    .after({ directories: [], files });
  const reasonOf = (path: string) =>
    values.reveal({ name: "a", type: "file_exists", fields: { path } })
      .reason("shopfront, sunshine");
  assertEquals(reasonOf("/srv/other"), `${S}, ${S}`);
  assertEquals(reasonOf("/srv/shopfront/sunshine"), `shopfront, ${S}`);
});

Deno.test("a binary secret is redacted as bytes, as decoded text and by its printable parts", () => {
  const raw = "\x05\x02\x00EXAMPLE.COM\xff\x00Zqbin555eee\xfe\n";
  const bytes = Uint8Array.from(raw, (each) => each.charCodeAt(0));
  const python = String.raw`\x05\x02\x00EXAMPLE.COM\xff\x00Zqbin555eee\xfe\n`;
  for (const revealed of listRedactors(encodeExactSecret(bytes, ""))) {
    for (const text of [raw, new TextDecoder().decode(bytes).trim(), python, "Zqbin555eee"]) {
      assertEquals(revealed.output(`<${text}> example.com`), `<${S}> example.com`);
    }
    let passed = "";
    const stream = revealed.stream((chunk) => {
      passed += new TextDecoder().decode(chunk);
    });
    stream.write(bytes);
    stream.end();
    assertEquals(passed, S);
  }
});

Deno.test("the last 8 values of a secret are redacted, and no more are kept", () => {
  const history = Array.from("abcdefghij", (letter) => `${letter}-password`);
  for (const revealed of listRedactors(...history)) {
    assertEquals(
      history.map((value) => revealed.output(value)),
      ["a-password", ...Array(8).fill(`(former ${S})`), S],
    );
  }
});

Deno.test("the random fragments of a password that a shell or a URL parser has split are redacted", () => {
  for (
    const value of [
      "pg://me:Zq02S33+tb/e4=@db01.example/shop",
      "a shop;Zq02S33+tb b",
      "A=1\nPW=x&Zq02S33+tb",
    ]
  ) {
    for (const revealed of listRedactors(value)) {
      assertEquals(revealed.output('db01.example shop: "Zq02S33+tb"'), `db01.example shop: "${S}"`);
    }
  }
});
