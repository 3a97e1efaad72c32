import { assertEquals, assertThrows } from "@std/assert";
import { encode, type ValueType } from "@std/msgpack";
import { BODIES, CHECKS, FINGERPRINT } from "../../tests/support/samples/check_samples.ts";
import { type DropReason, WireError } from "../base/errors.ts";
import { BATCH_BODY_MAX_BYTES, CHECKS_MAX } from "../base/limits.ts";
import {
  type BatchBody,
  type BodySummary,
  decodeBody,
  encodeBody,
  readBody,
  summaryOf,
} from "./body.ts";
import type { Check } from "./check.ts";

const ALL: readonly BatchBody[] = Object.values(BODIES).flat();

Deno.test("bodies come out as they went in", () => {
  for (const body of ALL) {
    assertEquals(decodeBody(encodeBody(body)), body);
    assertEquals(readBody(encodeBody(body)), body);
  }
});

Deno.test("a newer version may append to a body and to each check of it", () => {
  const check = [
    "a",
    "file_exists",
    { path: "/x" },
    null,
    5,
    ...Array<null>(30).fill(null),
    "more",
  ];
  const body = decodeBody(encode(["checks", [check], null, null, null, null, { more: 1 }]));
  assertEquals(body, {
    type: "checks",
    checks: [{
      name: "a",
      type: "file_exists",
      fields: { path: "/x" },
      actionTimeoutMs: 5,
      problem: "unsupported: the check has a setting that this node's version does not know",
    }],
  });
  assertEquals(decodeBody(encode(["keys", ["list", "more"], "more"])), {
    type: "keys",
    operation: { type: "list" },
  });
});

Deno.test("what is cut short or follows is refused, and changed bytes never do worse", () => {
  for (const body of ALL) {
    const bytes = encodeBody(body);
    for (let length = 0; length < bytes.length; length++) {
      assertThrows(() => decodeBody(bytes.subarray(0, length)), WireError);
    }
    const longer = new Uint8Array([...bytes, 0]);
    assertThrows(() => decodeBody(longer), WireError, "a batch's body is followed by 1 bytes");
    for (let index = 0; index < bytes.length; index++) {
      for (const byte of [0x00, 0x80, 0x91, 0xc1, 0xd9, 0xdd, 0xff]) {
        try {
          const read = decodeBody(bytes.with(index, byte));
          assertEquals(decodeBody(encodeBody(read)), read);
        } catch (error) {
          if (!(error instanceof WireError)) throw error;
        }
      }
    }
  }
});

function check(more: Partial<Check> = {}): Check {
  return { name: "a", type: "file_exists", fields: {}, actionTimeoutMs: 1, ...more };
}

function checks(count: number): readonly Check[] {
  return Array.from({ length: count }, (_, index) => check({ name: `c${index}` }));
}

Deno.test("what is over a bound is refused", () => {
  const bad: readonly (readonly [readonly Check[], string, DropReason])[] = [
    [[check({ name: "n".repeat(256) })], ".checks[0].name is 256 bytes long", "too_large"],
    [[check({ type: "t".repeat(65) })], ".checks[0].type is 65 bytes long", "too_large"],
    [[check({ action: "a".repeat(65_537) })], ".checks[0].action is 65537 bytes", "too_large"],
    [[check({ actionTimeoutMs: 86_400_001 })], ".checks[0].actionTimeoutMs is 86400", "too_large"],
    [[check(), check({ actionTimeoutMs: -1 })], ".checks[1].actionTimeoutMs must be", "malformed"],
    [
      checks(CHECKS_MAX + 1),
      `.checks has ${CHECKS_MAX + 1} entries; maximum ${CHECKS_MAX}`,
      "too_many",
    ],
    [[], ".checks must contain at least one check", "malformed"],
    [[check(), check({ type: "b" })], `.checks contains two checks named "a"`, "malformed"],
  ];
  for (const [checks, expected, reason] of bad) {
    const bytes = encodeBody({ type: "checks", checks });
    const error = assertThrows(() => decodeBody(bytes), WireError, `a batch's body${expected}`);
    assertEquals(error.reason, reason, expected);
  }
  const most: BatchBody = { type: "checks", checks: checks(CHECKS_MAX) };
  assertEquals(decodeBody(encodeBody(most)), most);
  assertThrows(() => decodeBody(new Uint8Array(100_000).fill(0x91)), WireError, "levels deep");
  assertThrows(() => decodeBody(new Uint8Array([0xdd, 0xff, 0xff, 0xff, 0xff])), WireError);
});

Deno.test("a body is as long as its bound and no longer", () => {
  const padding = (length: number) =>
    encodeBody({ type: "checks", checks: [check({ fields: { text: "x".repeat(length) } })] });
  const room = BATCH_BODY_MAX_BYTES - padding(100_000).length + 100_000;
  assertEquals(padding(room).length, BATCH_BODY_MAX_BYTES);
  assertEquals(decodeBody(padding(room)).type, "checks");
  const error = assertThrows(() => decodeBody(padding(room + 1)), WireError);
  assertEquals(
    [error.reason, error.message],
    [
      "too_large",
      `a batch's body is ${BATCH_BODY_MAX_BYTES + 1} bytes long; maximum ${BATCH_BODY_MAX_BYTES}`,
    ],
  );
});

Deno.test("a body of no known type is unreadable, and the node says why", () => {
  const cases: [ValueType, string][] = [
    [["schedule", []], "a batch's body.type must be one of checks, guarded, dry_run, keys, tags"],
    [[], "a batch's body.type must be one of checks, guarded, dry_run, keys, tags"],
    [["constructor"], "a batch's body.type must be one of checks, guarded, dry_run, keys, tags"],
    [
      [["a", "file_exists", {}, null, 1]],
      "a batch's body.type must be one of checks, guarded, dry_run, keys, tags",
    ],
    [{ type: "checks" }, "a batch's body must be an array"],
    [["checks", [{ name: 1 }]], "a batch's body.checks[0] must be an array"],
    [["checks", [[1]]], "a batch's body.checks[0].name must be text in UTF-8"],
    [["keys", ["rotate"]], "a batch's body.operation.type must be one of install, use, remove"],
  ];
  for (const [value, expected] of cases) {
    const error = assertThrows(() => decodeBody(encode(value)), WireError, expected);
    assertEquals(readBody(encode(value)), { type: "unreadable", reason: error.message });
  }
  assertEquals(readBody(new Uint8Array(0)).type, "unreadable");
});

Deno.test("a summary names the checks, or the step of a change of keys and not its key", () => {
  const cases: [BatchBody, BodySummary][] = [
    [
      { type: "checks", checks: CHECKS },
      { type: "checks", names: ["resolv", "later"], hasActions: true },
    ],
    ...BODIES.keys.map((body): [BatchBody, BodySummary] => [
      body,
      { type: "keys", step: body.operation.type },
    ]),
  ];
  for (const [body, expected] of cases) {
    assertEquals(summaryOf(body), expected);
    assertEquals(JSON.stringify(summaryOf(body)).includes(FINGERPRINT), false);
  }
  assertEquals(summaryOf({ type: "unreadable", reason: "why" }), { type: "unreadable" });
});

Deno.test("the meta of a check travels beside the checks, where release 0.1.0 skips it", () => {
  const plain = { name: "a", type: "load", fields: {}, actionTimeoutMs: 5 };
  const body = { type: "checks", checks: [plain, { ...plain, name: "b", meta: { id: [1] } }] };
  assertEquals(decodeBody(encodeBody(body)), body);
  const without = encodeBody({ type: "checks", checks: [plain, { ...plain, name: "b" }] });
  assertEquals(encodeBody(body).subarray(0, without.length - 2), without.subarray(0, -2));
});

Deno.test("long integers travel behind all that earlier releases read", () => {
  const plain = { name: "a", type: "json", fields: {}, actionTimeoutMs: 1 };
  const checks = [{ ...plain, longIntegers: { "9223372036854775807": "number" } }];
  for (const body of [{ type: "checks" }, { type: "dry_run", showsFiles: true }]) {
    const sent = encodeBody({ ...body, checks });
    assertEquals(decodeBody(sent), { ...body, checks });
    // The first byte has the length of the row.
    const known = encodeBody({ ...body, checks: [plain] }).slice(1);
    assertEquals(sent.slice(1, known.length + 1), known);
  }
});

Deno.test("the mark of a rollback travels behind all that earlier releases read", () => {
  const checks = [{ name: "a", type: "json", fields: {}, actionTimeoutMs: 1 }];
  const body = { type: "dry_run", checks, showsFiles: true };
  const sent = encodeBody({ ...body, isRollback: true });
  assertEquals(decodeBody(sent), { ...body, isRollback: true });
  const known = encodeBody(body).slice(1);
  assertEquals(sent.slice(1, known.length + 1), known);
});

Deno.test("enabled_as travels beside its check, where earlier releases skip it", () => {
  const plain = { name: "a", type: "service", fields: { name: "ssh" }, actionTimeoutMs: 1 };
  const checks = [{ ...plain, fields: { name: "ssh", enabled_as: "systemctl" } }];
  const sent = encodeBody({ type: "checks", checks });
  assertEquals(decodeBody(sent), { type: "checks", checks });
  const known = encodeBody({ type: "checks", checks: [plain] }).slice(0, -1);
  assertEquals(sent.slice(0, known.length), known);
});
