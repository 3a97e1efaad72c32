import { assert, assertEquals, assertThrows } from "@std/assert";
import { UsageError } from "../../base/errors.ts";
import { parseReceivers } from "./receiver_settings.ts";
import { tryBody } from "./receivers/body.ts";

const HOOK = { name: "ops", webhook: "https://example.com/hidden" };

Deno.test("a receiver gets all severities, and reminders every four hours", () => {
  assertEquals(parseReceivers(JSON.stringify([HOOK])), [
    { kind: "webhook", url: HOOK.webhook, name: "ops", severity: "warning", repeatMs: 14_400_000 },
  ]);
});

Deno.test("an address may be in quotes", () => {
  const item = { name: "a", email: '"a@b", "c.d"@e', from: '"f@g"', smtp: "smtp://mail" };
  const [{ to, from }] = parseReceivers(JSON.stringify([item]));
  assertEquals([to, from], [["a@b", '"c.d"@e'], "f@g"]);
});

Deno.test("a bad receiver is refused without its secrets", () => {
  const cases: [unknown, string][] = [
    [HOOK, "expected a list"],
    [[null], "expected a list"],
    [[{ name: "a" }], "receiver a: expected exactly one of the keys webhook,"],
    [[HOOK, { ...HOOK, name: "hidden/" }], "receiver 2: name: expected up to 64"],
    [[{ ...HOOK, repeat: 0 }], 'repeat: bad value "0": expected 1s or more, or never'],
    [[{ ...HOOK, repeat: 3600 }], "expected 1s or more, or never"],
    [[{ ...HOOK, timeout: 30 }], "expected a duration from 1s to 2m"],
    [[{ ...HOOK, token: 123 }], "token: expected a string: put it in quotes"],
    [[{ ...HOOK, command: "hidden" }], "exactly one"],
    [[{ webhook: HOOK.webhook }], "name is missing"],
    [[HOOK, HOOK], "two receivers have the name ops"],
    [[{ ...HOOK, webhook: "example.com/hidden" }], "webhook: expected a URL"],
    [[{ ...HOOK, severty: "critical" }], 'no key "severty": expected severity'],
    [[{ ...HOOK, timeout: "3m" }], "expected a duration from 1s to 2m"],
    [[{ ...HOOK, repeat: "often" }], "expected 1s or more, or never"],
    [[{ ...HOOK, after: 15 }], "after: bad value 15: expected a duration of 1s or more"],
    [[{ ...HOOK, after: "15m", deploys: "summary" }], "remove deploys"],
    [[{ ...HOOK, token: "hidden\r\n" }], "token: expected ASCII"],
    [[{ ...HOOK, match: {} }], "match: expected a map with any of schedule, check, target"],
    [[{ ...HOOK, match: { nodes: "a" } }], 'match: unknown key "nodes"'],
    [[{ ...HOOK, match: { check: [] } }], "check has 0 patterns"],
    [[{ ...HOOK, match: { schedule: "web,db" } }], 'schedule: no schedule can match "web,db"'],
    [[{ ...HOOK, headers: { Title: "hidden {{ .cluster }}" } }], "only body is a template"],
    [[{ ...HOOK, match: { target: "a~(" } }], "match: target: "],
    [[{ ...HOOK, headers: { "X-Key": "hidden\r\nA: b" } }], "X-Key: expected one line"],
    [[{ ...HOOK, headers: { "X-Key: hidden": "a" } }], "not the name of a header"],
    [[{ ...HOOK, headers: { "Content-Length": 1 } }], "not the name of a header"],
    [[{ ...HOOK, text_limit: 10 }], "at least 500"],
    [[{ name: "a", email: "a@b", from: "c@d" }], "smtp is missing"],
    [[{ name: "a", email: ["a@b", "c"] }], 'bad address "c"'],
  ];
  for (const [value, expected] of cases) {
    const error = assertThrows(() => parseReceivers(JSON.stringify(value)), UsageError, expected);
    assert(!error.message.includes("hidden"));
  }
});

Deno.test("a template is tried on each kind of notification, and its error has no secret", () => {
  const tried = (body: string, headers = {}) =>
    tryBody(parseReceivers(JSON.stringify([{ ...HOOK, body, headers }]))[0]);
  const cases = {
    '{"hidden": "{{ .text }}"}': "receiver ops: body: the result is not JSON",
    '{"hidden": {{ .txt | toJson }}}': 'line 1, column 15: there is no value "txt"',
    '{"hidden": {{ index (first .alerts).reasons 0 | toJson }}}': "line 1, column 15",
    '{{ readFile "/etc/hostname" }}': "readFile works only",
    "{{ if .test }}": "body: line 1",
  };
  for (const [body, expected] of Object.entries(cases)) {
    assert(!assertThrows(() => tried(body), UsageError, expected).message.includes("hidden"));
  }
  tried("{{ range .alerts }}{{ .url }} {{ .check }}{{ end }}", { "Content-Type": "text/plain" });
});

Deno.test("a password that would be read as a port and a path is refused, with its cause", () => {
  const mail = (smtp) => ({ name: "a", email: "a@b", from: "c@d", smtp });
  const parse = (item) => parseReceivers(JSON.stringify([item]));
  for (
    const password of ["hidden/x", "/hidden", "25/hidden", "25?hidden", "#hidden", "a@b/hidden"]
  ) {
    const proxy = `http://u:${password}@proxy:3128`;
    for (const item of [mail(`smtp://u:${password}@mail`), { ...HOOK, proxy }]) {
      const error = assertThrows(() => parse(item), UsageError, "write / as %2F");
      assert(!error.message.includes("hidden"));
    }
  }
  for (const password of ["a/b", "/b", "1#b", "a?b", "a\\b"]) {
    assertThrows(() => parse({ ...HOOK, webhook: `https://u:${password}@h/` }), UsageError, "%2F");
  }
  parse(mail("smtp://ops@example.com:a%2Fb@c+d:e@mail:587/"));
  parse({ ...HOOK, webhook: "https://u:p@example.com:8443/hooks/1@2?to=a@b" });
});

Deno.test("from is one address, with an optional display name", () => {
  const parse = (from) =>
    parseReceivers(JSON.stringify([{ name: "a", email: "a@b", from, smtp: "smtp://mail" }]))[0];
  const names = {
    "c@d": undefined,
    "<c@d>": undefined,
    " Büro, Ops <c@d> ": "Büro, Ops",
    '"Ops \\"EU\\"" <c@d>': 'Ops "EU"',
  };
  for (const [text, name] of Object.entries(names)) {
    const { from, fromName } = parse(text);
    assertEquals([from, fromName], ["c@d", name]);
  }
  for (const text of ["Ops c@d", "Ops <>", "Ops <c@d", "A <a@b>, C <c@d>", "A\r\nBcc: e@f <c@d>"]) {
    assertThrows(() => parse(text), UsageError, "from: bad address");
  }
});
