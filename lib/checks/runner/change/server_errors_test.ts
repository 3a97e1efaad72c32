import { assertEquals } from "@std/assert";
import { ServerErrors } from "./server_errors.ts";

const reason = "status is 500";
const BROKEN = { status: "fail", reason, codes: [{ type: "server_error", text: reason }] };
const OUTCOMES = {
  x: BROKEN,
  w: { ...BROKEN, status: "warning" },
  s: { status: "fail", reason: "503" },
};

/** Notes one attempt a second, and returns the second at which the verification ends; -1 if it goes on. */
function findEnd(attempts: string, check = "site"): number {
  let nowMs = -1_000;
  const errors = new ServerErrors({ nowMs: () => nowMs }, ["site"]);
  return [...attempts].findIndex((letter) => {
    nowMs += 1_000;
    return errors.note(check, OUTCOMES[letter]);
  });
}

Deno.test("only an unbroken status 500 of a required check ends a verification", () => {
  assertEquals(findEnd("xxxxxxxx"), 5);
  assertEquals(findEnd("ssssssssxxxxxxxx"), 13);
  assertEquals(findEnd("xxxxxsxxxxxsssssss"), -1);
  assertEquals(findEnd("wwwwwwww"), -1);
  assertEquals(findEnd("xxxxxxxx", "failed before"), -1);
});
