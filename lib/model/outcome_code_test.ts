import { assert, assertEquals } from "@std/assert";
import { decodeMessage, encodeMessage, taggedRow, text } from "../base/msgpack_codec.ts";
import { OUTCOME } from "./check_codec.ts";

const line = "the password hunter2 is wrong";
const reason = `"login": status is 1 (${line}), expected 0`;
const code = { type: "command_failed", text: reason, command: '"login"', status: 1, line };
const read = (bytes, codec = OUTCOME) => decodeMessage(bytes, { codec, what: "it" });

Deno.test("codes travel without their texts, and a release without codes reads the outcome", () => {
  const outcome = { status: "fail", reason: `still failing: ${reason}`, codes: [code] };
  const bytes = encodeMessage(OUTCOME, outcome);
  assertEquals(read(bytes), outcome);
  assert(bytes.length < outcome.reason.length + 50);
  const released = taggedRow("status", { fail: { reason: text({ max: 1_000 }) } });
  assertEquals(read(bytes, released), { status: "fail", reason: outcome.reason });
});

Deno.test("an outcome whose reason was redacted or cut travels without codes", () => {
  for (const other of [reason.replace("hunter2", "(hidden)"), reason.slice(0, 30)]) {
    const bytes = encodeMessage(OUTCOME, { status: "fail", reason: other, codes: [code] });
    assertEquals(read(bytes), { status: "fail", reason: other });
  }
});

Deno.test("unknown or malformed codes leave the reason", () => {
  const any = { encode: (value) => value };
  const all = [
    [["later", [0, 2]]],
    [["lines_lost", "other text"]],
    [["flag", [0, 2]]],
    [1],
    {},
    [],
  ];
  for (const codes of all) {
    assertEquals(read(encodeMessage(any, ["fail", "no", codes])), { status: "fail", reason: "no" });
  }
});
