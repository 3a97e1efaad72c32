import { assertEquals, assertRejects } from "@std/assert";
import { encodeUtf8 } from "../../../base/utf8.ts";
import { formatProblem } from "../problems.ts";
import { loadChecks } from "./load.ts";

/** The errors of a file, without their columns. */
async function errorsOf(text) {
  const access = { read: () => Promise.resolve(encodeUtf8(text)), list: () => Promise.resolve() };
  const { problems } = await assertRejects(() => loadChecks({ paths: ["c.yaml"] }, access));
  return problems.map((problem) => formatProblem({ ...problem, column: undefined }));
}

Deno.test("a field without a space after its colon gets one error, which hides its value", async () => {
  const joined = (field) =>
    `line 1: check "a", field "${field}": is joined to its value; ` +
    `put a space after the colon, as in "${field}: …"`;
  assertEquals(await errorsOf("a: {type:package}"), [joined("type")]);
  assertEquals(await errorsOf("a: {type:package, name:nginx}"), [joined("type"), joined("name")]);
  assertEquals(await errorsOf("a: {type: package, name:nginx, repair: true}"), [joined("name")]);
  assertEquals(await errorsOf("a: {type: package, name: b, repair:true}"), [joined("repair")]);
  assertEquals(await errorsOf("a:\n  type:package\n  name:nginx\n"), [
    'line 2: check "a": must be an object with at least a "type", not a string; ' +
    'put a space after the colon, as in "type: …"',
  ]);
});

Deno.test("a no-break space after a colon is named", async () => {
  assertEquals(await errorsOf("a:\n  type:\u00a0package\n"), [
    'line 2: check "a": must be an object with at least a "type", not a string; ' +
    '"type:" is followed by a no-break space (U+00A0); write a plain space',
  ]);
});

Deno.test("fields that are not indented get one error, at the name of their check", async () => {
  const error = (line) => `line ${line}: check "a": has no fields; indent them below the name`;
  assertEquals(await errorsOf("a:\ntype: package\nname: nginx\n"), [error(1)]);
  assertEquals(await errorsOf("a:\nname: b\ntype: package\nc:\ntype: user\nname: d\n"), [error(1)]);
  assertEquals(await errorsOf("b: { type: port, port: 1 }\na:\ntype: port\nport: 2\n"), [error(2)]);
});
