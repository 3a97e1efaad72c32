import { assertEquals, assertMatch } from "@std/assert";
import { SeededRandom } from "../../../../tests/sim/simulator/time.ts";
import { editFile, testAdvice, testEdits } from "../../../../tests/support/file_edits.ts";

const set = (values: object) => ({ values });

testEdits("the repair of json keeps the rest of the file byte for byte", "json", [
  [
    '{ "a" :1.0,"n":12345678901234567890 ,"b":"\\u00e9"}',
    set({ a: "x" }),
    '{ "a" :"x","n":12345678901234567890 ,"b":"\\u00e9"}',
  ],
  [
    '{\r\n\t"a": [1,  2]\r\n}',
    set({ "b.c": true }),
    '{\r\n\t"a": [1,  2],\r\n\t"b": {\r\n\t\t"c": true\r\n\t}\r\n}',
  ],
  ['{"a": 1}', set({ "b\\.c": "3", "\\@d": 3 }), '{"a": 1, "b.c": "3", "@d": 3}'],
  ['\xef\xbb\xbf{"a":1}', set({ a: 'é"' }), '\xef\xbb\xbf{"a":"\xc3\xa9\\""}'],
  ['{"a":"\xe9"}', set({ b: "é" }), '{"a":"\xe9","b":"\\u00e9"}'],
  [
    '{\n  "a": 1,\n  "b": [ 1 ],\n  "c": null\n}\n',
    { absent: ["a", "c", "d.e"] },
    '{\n  "b": [ 1 ]\n}\n',
  ],
  ['[{"a":1}]', { absent: "0.a" }, "[{}]"],
  [undefined, { ...set({ a: 1, b: 2 }), create: true }, '{\n  "a": 1,\n  "b": 2\n}\n'],
  ["", { ...set({ a: 1 }), create: true }, '{\n  "a": 1\n}\n'],
]);

testEdits("the repair of json writes what its matcher means", "json", [
  ['{"a":["x"]}', set({ a: ["y", "x", "z"] }), '{"a":["x","y","z"]}'],
  ['{"a":["x"]}', set({ a: { equal: ["y"] }, b: { equal: null } }), '{"a":["y"],"b":null}'],
  [
    '{"a":"3","b":["x"],"c":[80]}',
    set({ a: 5, b: "x", c: ["443"] }),
    '{"a":"5","b":"x","c":[80,443]}',
  ],
  ['{"a":1}', set({ a: "12345678901234567891" }), '{"a":12345678901234567891}'],
  ['{"a":"x"}', set({ a: ["y"] }), /is not a list/],
  ['{"a":"auto","b":null}', set({ a: 5, "b.c": 1 }), '{"a":5,"b":{"c":1}}'],
  ['{"a":80,"b":true,"c":"1"}', set({ a: "81", b: "false", c: "2" }), '{"a":81,"b":false,"c":"2"}'],
  ['{"a":3}', set({ a: { equal: "3" } }), '{"a":"3"}'],
  ['{"a":1}', set({ "__proto__.b": 1 }), '{"a":1,"__proto__":{"b":1}}'],
]);

testEdits("the repair of json does not guess", "json", [
  ['{"a":1,"a":2}', set({ a: 3 }), /twice/],
  ['{"a":"x"}', set({ "a.b": 3 }), /is a string, expected an object/],
  ['{"a":[1,2]}', { absent: "a.0" }, /next element/],
  ['{"a":[]}', set({ "a.3": 1 }), /no such element/],
  ["{}", set({ "a.0": 1 }), /a list or an object/],
  ['{"a":1,}', set({ a: 2 }), /is not JSON/],
  ["{\0}\0", set({ a: 2 }), /UTF-16/],
  ["{}", set({ a: { gt: 1 } }), /has a condition at "a"/],
  ["{}", set({ "a.*": 1 }), /has the path/],
  ["{}", { ...set({ "a.b": 1 }), absent: "a" }, /overlaps/],
]);

const BIG = "9223372036854775807";
const written = (type: string, values: object) => ({ values, longIntegers: { [BIG]: type } });

testEdits("an integer beyond 2^53 keeps the type that was written", "json", [
  ['{"a":1}', written("number", { a: { equal: BIG }, b: BIG }), `{"a":${BIG},"b":${BIG}}`],
  ['{"a":"x"}', written("number", { a: BIG, b: [BIG] }), `{"a":${BIG},"b":[${BIG}]}`],
  [`{"a":["${BIG}"]}`, written("number", { a: { equal: [BIG] } }), `{"a":[${BIG}]}`],
  ['{"a":"1"}', written("number", { a: BIG }), `{"a":"${BIG}"}`],
  ['{"a":1}', written("string", { a: { equal: BIG }, b: BIG }), `{"a":"${BIG}","b":"${BIG}"}`],
  ['{"a":{"b":1}}', set({ a: { equal: { b: BIG, c: BIG } } }), `{"a":{"b":${BIG},"c":"${BIG}"}}`],
]);

testEdits("a key with dots gets no nested twin", "json", [
  ['{"a.b":1}', set({ "a.b": 2 }), /write the path as a\\\.b, or as a\|b /],
  ['{"x":[{"a.b":{}}]}', set({ "x.0.a.b.c": 2 }), /as x\.0\.a\\\.b\.c,/],
  ['{"a":{},"a.b":1}', set({ "a.b": 2 }), /with a dot/],
  ['{"a.b":1}', { absent: "a.b" }, /with a dot/],
  ['{"a.b":1,"a":{"b":1}}', set({ "a.b": 2 }), '{"a.b":1,"a":{"b":2}}'],
  ['{"a.b":1}', set({ "a.c": 2 }), '{"a.b":1,"a":{"c":2}}'],
  ['{"a.b":1,"a":{"b":1}}', { ...set({ "a\\.b": 2 }), absent: "a.b" }, '{"a.b":2,"a":{}}'],
]);

Deno.test("absent sees a key with dots", async () => {
  for (const repair of [true, false]) {
    const { outcome } = await editFile("json", { absent: "a.b", repair }, '{"a.b":1}');
    assertEquals(outcome.status, "fail");
    assertMatch(outcome.reason, /write the path as/);
  }
});

testEdits("the repair of json leaves a file that its check can read", "json", [
  [`{"a":"${"x".repeat(2 ** 20 - 10)}"}`, set({ b: 1 }), /larger than 1M/],
  ["{}", set({ [`${"a.".repeat(63)}a`]: [1] }), /over 64 levels/],
  [
    '{"b":1}',
    set({ [`${"a.".repeat(63)}a`]: 1 }),
    `{"b":1,"a":${'{"a":'.repeat(63)}1${"}".repeat(64)}`,
  ],
]);

const equal = (path: string, value: unknown) => ({
  ...set({ [path]: { equal: value } }),
  absent: undefined,
});

testAdvice("the advice of json works", "json", {}, [
  ['{"a.b":1}', set({ "a.b": 2 }), /as a\\\.b, or as a\|b/, set({ "a\\.b": 2 }), set({ "a|b": 2 })],
  ['{"a.b":1}', { absent: "a.b" }, /as a\\\.b, or as a\|b/, { absent: "a\\.b" }, { absent: "a|b" }],
  ['{"a":[1]}', set({ "a.1": 2 }), /with \{ equal: LIST/, equal("a", [1, 2])],
  ['{"a":[1]}', { absent: "a.0" }, /with \{ equal: LIST/, equal("a", [])],
  ["[1]", set({ 1: 2 }), /"@this": \{ equal: LIST/, equal("@this", [1, 2]), set({ "@this": [2] })],
  ["[1]", { absent: "0" }, /"@this": \{ equal: LIST/, equal("@this", [])],
  ['{"a":1}', set({ a: [2] }), /write \{ equal: LIST/, equal("a", [2])],
  ["{}", set({ "a.0": 1 }), /set the parent with \{ equal/, equal("a", [1]), equal("a", { 0: 1 })],
  ['{"a":[1]}', set({ a: [1, 1] }), /write it as \{ equal/, equal("a", [1, 1])],
  ["{}", set({ "@type": 1 }), /write a backslash/, set({ "\\@type": 1 })],
  ["{}", set({ "a*": 1 }), /write a backslash/, set({ "a\\*": 1 })],
  ["{}", set({ a: { gt: 1 } }), /write a string, number/, set({ a: 2 }), equal("a", null)],
  ["{}", { ...set({ "a.b": 1 }), absent: "a" }, /remove one/, { absent: undefined }],
]);

Deno.test("a file with comments, or with a key twice, can be edited as its message says", async () => {
  const text = '{\n  // why\n  "a": 1\n}\n';
  const run = (before) => editFile("json", set({ a: 2 }), before);
  assertMatch((await run(text)).refusal, /remove them, or use the type file_lines/);
  assertMatch((await run(text.replace("// why", ""))).after, /"a": 2/);
  const lines = { line: '  "a": 2', replaces: '"a":' };
  assertEquals((await editFile("file_lines", { lines }, text)).after, text.replace("1", "2"));
  assertMatch((await run('{"a":1,"a":3}')).refusal, /remove one/);
  assertEquals((await run('{"a":3}')).after, '{"a":2}');
});

Deno.test("an edit of any JSON file changes only its value", async () => {
  const keys = ["a", "b", "c"];
  for (let seed = 0; seed < 300; seed++) {
    const random = new SeededRandom(seed);
    const some = (make) =>
      Object.fromEntries(keys.filter(() => random.chance(0.6)).map((key) => [key, make()]));
    const value = () => random.pick([1, 'x,"}', null, [], [1, {}], {}]);
    const data = some(() => some(value));
    const before = JSON.stringify(data, undefined, random.pick(["", "\t", "    "]));
    const [outer, inner] = [random.pick(keys), random.pick(keys)];
    const path = `${outer}.${inner}`;
    const wanted = value();
    const removes = random.chance(0.5);
    const fields = removes ? { absent: path } : set({ [path]: { equal: wanted } });
    if (removes) delete data[outer]?.[inner];
    else data[outer] = { ...data[outer], [inner]: wanted };
    assertEquals(JSON.parse((await editFile("json", fields, before)).after), data, `${seed}`);
  }
});
