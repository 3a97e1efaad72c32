import { assertEquals } from "@std/assert";
import { encodeBody } from "./body.ts";
import { describeBatch } from "./description.ts";
import { isCopy } from "./views/changes.ts";

const COMMAND = { name: "command", type: "command", fields: { command: "copy a b", output: true } };
const FOLDER = { name: "folder", type: "directory_equals", fields: { path: "/a", repair: true } };

/** The command line of a batch with one check, and whether it counts as a copy. */
function describe(check, sender) {
  const body = encodeBody({ type: "checks", checks: [{ ...check, actionTimeoutMs: 1_000 }] });
  const description = describeBatch({ body, sender, signature: new Uint8Array() });
  return [description.command, isCopy(description)];
}

Deno.test("the sender says whether a batch is a run or a copy, whatever the names in it", () => {
  assertEquals(describe(COMMAND, { command: "run" }), ["copy a b", false]);
  assertEquals(describe(COMMAND, { command: "copy" }), ["copy a b", true]);
  assertEquals(describe(FOLDER, { command: "copy" }), ["copy (folder) /a", true]);
  for (const check of [COMMAND, FOLDER]) {
    assertEquals(describe(check, { command: "check" }), [undefined, false]);
  }
});

Deno.test("a run and a copy of 0.14.0 are recognized by their checks", () => {
  assertEquals(describe(COMMAND, { user: "ada" }), ["copy a b", true]);
  assertEquals(describe(FOLDER, undefined), ["copy (folder) /a", true]);
  assertEquals(describe(FOLDER, { file: "site.yaml" }), [undefined, false]);
});
