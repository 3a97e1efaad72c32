/** The exit codes of the documents, which scripts rely on. */
import { assertEquals } from "@std/assert";
import * as errors from "./errors.ts";

Deno.test("each exit code is the one that the documents give", () => {
  assertEquals(
    { ...errors.EXIT_CODE },
    {
      ok: 0,
      failed: 1,
      usage: 2,
      unanswered: 3,
      unreachable: 4,
      identity: 5,
      interrupted: 130,
      terminated: 143,
    },
  );
});

Deno.test("an error ends a program with the status of its class", () => {
  const expected: readonly (readonly [errors.GossipcheckError, string, number])[] = [
    [new errors.UsageError("x"), "UsageError", 2],
    [new errors.CheckFileError("x", { problems: [] }), "CheckFileError", 2],
    [new errors.AddressError("x"), "AddressError", 2],
    [new errors.StreamError("x"), "StreamError", 1],
    [new errors.RefusedError("x"), "RefusedError", 4],
    [new errors.StoreError("x"), "StoreError", 1],
    [new errors.IdentityError("x"), "IdentityError", 5],
    [new errors.UnreachableError("x"), "UnreachableError", 4],
    [new errors.BusyError("x"), "BusyError", 1],
    [new errors.HostError("x"), "HostError", 1],
    [new errors.WireError("malformed", "x"), "WireError", 1],
  ];
  for (const [error, name, status] of expected) {
    assertEquals([error.name, error.exitCode], [name, status]);
  }
  const cause = new Error("why");
  assertEquals(new errors.UsageError("x", { cause }).cause, cause);
  assertEquals("cause" in new errors.UsageError("x"), false);
});
