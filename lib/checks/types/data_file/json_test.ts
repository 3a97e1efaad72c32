import { assertEquals } from "@std/assert";
import { SeededRandom } from "../../../../tests/sim/simulator/time.ts";
import { editFile, testEdits } from "../../../../tests/support/file_edits.ts";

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
